/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: a VM's disks, interfaces and CD drives. */
/* clang-format off */
COMMAND("disk", "list", "VM", "a VM's disks and drives, with their sizes",
	"SIZE is what the guest sees. USED is what the disk's file and all files below it take on storage.\n"
	"That includes a base which other disks share. Both are left out if the storage does not answer within 2 s.",
	1, 1, OPTIONS(SHOWS), SENDS_REQUEST(DISK_LIST), cmd_disk_list, ANSWER(json_disks), .by_grant = true)
COMMAND("disk", "add", "VM [SIZE] [SETTING=VALUE]...", "create a disk, empty or from an image, and attach it",
	"SIZE has a unit: 40G. The qcow2 file lies beside the VM's first disk, or at file=PATH. The other\n"
	"settings are those of 'disk set'. With storage=NAME it is in that storage; on Ceph it is an image.\n"
	"A VM whose first disk is on Ceph gets an image there by default. PATH is not checked on the other hosts.\n\n"
	"image=PATH converts a qcow2, raw, VMDK, VHDX, VHD or VDI file, and leaves it unchanged. The VM's host must\n"
	"see it, so put it on a share. Without SIZE the disk has the size of the image.",
	2, CLI_ARGS_MAX, OPTIONS(ACTS, OPT_SKIP_HOST_CHECK), SENDS_COMMAND(VM_TASK), cmd_device_add,
	.keys = "storage,file,image,target,bus,iops,throughput", .waits = true, ANSWER(json_disk_added), .by_grant = true)
COMMAND("disk", "attach", "VM IMAGE|PATH [SETTING=VALUE]...", "attach an existing image or block device",
	"Settings: format=qcow2 or raw, where the name does not tell it; readonly=on; those of 'disk set'.\n"
	"A VHDX, VHD, VMDK or VDI image must be converted: see 'hvcluster help disk add'.\n"
	"With storage=NAME, IMAGE is the name of an image in that Ceph storage.",
	2, CLI_ARGS_MAX, OPTIONS(ACTS, OPT_SKIP_HOST_CHECK), SENDS_COMMAND(VM_TASK), cmd_device_add,
	.keys = "storage,format,readonly,target,bus,iops,throughput", .waits = true, ANSWER(json_disk_added))
COMMAND("disk", "set", "VM DISK SETTING=VALUE...", "limit a disk, or change its bus",
	"iops=500 limits requests a second, throughput=100M bytes a second. 'unlimited' removes a limit.\n"
	"bus=virtio, sata or scsi moves the disk of a stopped VM, and may give it another name.\n"
	"That VM must have no snapshots.",
	3, CLI_ARGS_MAX, OPTIONS(ACTS), SENDS_COMMAND(VM_TASK), cmd_device_change, .keys = "bus,iops,throughput", .waits = true,
	ANSWER(json_accepted), .by_grant = true)
COMMAND("disk", "resize", "VM DISK SIZE", "grow a disk: to 60G, or by +20G",
	NULL, 3, 3, OPTIONS(ACTS), SENDS_COMMAND(VM_TASK), cmd_disk_resize, .waits = true, ANSWER(json_accepted), .by_grant = true)
COMMAND("disk", "move", "VM DISK STORAGE|FOLDER", "move a disk to another storage or folder, also while the VM runs",
	"DISK may be 'all'. The copy is a sparse qcow2 file, or a raw image on Ceph. The old one is deleted unless something\n"
	"else needs it. Snapshots go along, except into or out of Ceph. A LUN is copied only if it is named, and is kept.\n"
	"The seed for cloud-init and the NVRAM file follow the first disk; a running VM's NVRAM does so at its next start.\n\n"
	"  hvcluster disk move web1 vdb fast --wait\n"
	"  hvcluster disk move web1 all /srv/new --bandwidth 100M",
	3, 3, OPTIONS(ACTS, OPT_KEEP_OLD, OPT_MOVE_BANDWIDTH, OPT_NEW_FORCE, OPT_IGNORE_IMAGES), SENDS_COMMAND(VM_TASK), cmd_disk_move,
	ANSWER(json_accepted))
COMMAND("disk", "compact", "VM DISK", "free the room that a disk's holes take, also while the VM runs",
	"For a storage that cannot free the middle of a file, such as a shared LUN. Run fstrim in the guest first.\n"
	"The disk is copied within its storage as by 'disk move', which needs room for its data for a while.\n"
	"Of a disk with snapshots only the oldest layer gets smaller, so delete them first.",
	2, 2, OPTIONS(ACTS, OPT_MOVE_BANDWIDTH, OPT_COMPACT_FORCE, OPT_IGNORE_IMAGES), SENDS_COMMAND(VM_TASK), cmd_disk_compact,
	ANSWER(json_accepted))
DESTROYS("disk", "remove", "VM DISK", "detach a disk or drive; its file is kept",
	"Unmount the disk in the guest first.",
	2, 2, OPTIONS(ACTS, OPT_DELETE_FILE, OPT_PURGE, OPT_YES), SENDS_COMMAND(VM_TASK), cmd_device_change, loss_of_disk, .waits = true,
	ANSWER(json_accepted), .by_grant = true)

LIST("nic", "list", "VM", "a VM's network interfaces",
	NULL, 1, 1, OPTIONS(SHOWS), NIC_LIST, ">NIC=number|MAC=*mac|TYPE=type|SOURCE=source|NETWORK=network|MODEL=model|SLOT=-address|LINK=link|LIMITS=limits"
	"|IP=ips|GUARD=guard|ADDRESSES=addresses",
	"The VM has no network interface.", ANSWER(nic_list_response), .by_grant = true)
COMMAND("nic", "add", "VM NETWORK|BRIDGE [SETTING=VALUE]...", "add a network interface",
	"It is on a named network ('network list'), a bridge of the hosts, or libvirt's network:NAME. Settings: mac=ADDRESS;\n"
	"model=virtio, e1000e, e1000, rtl8139 or vmxnet3 (default: by the VM's os); the others as in 'nic set'.",
	2, CLI_ARGS_MAX, OPTIONS(ACTS, OPT_SKIP_HOST_CHECK), SENDS_COMMAND(VM_TASK), cmd_device_add,
	.keys = "mac,model,link,inbound,outbound,guard,addresses,ip,serves", .waits = true, ANSWER(json_nic_added), .by_grant = true)
COMMAND("nic", "set", "VM NIC SETTING=VALUE...", "change an interface's bridge, link, limits, address or guards",
	"NIC is a MAC address, or a number of 'nic list'. Settings: network=NETWORK, or a bridge; link=up or down;\n"
	"inbound=10M and outbound=10M in bytes a second, or unlimited; model=MODEL, of a stopped VM;\n"
	"guard=on, which keeps the guest from posing as another machine; addresses=10.0.7.4, the only ones that it may use;\n"
	"ip=auto or ip=10.0.7.4, an address of the network's subnet; ip=gateway, for the network's router; serves=dhcp.",
	3, CLI_ARGS_MAX, OPTIONS(ACTS, OPT_SKIP_HOST_CHECK), SENDS_COMMAND(VM_TASK), cmd_nic_set,
	.keys = "network,bridge,model,link,inbound,outbound,guard,addresses,ip,serves", .waits = true, ANSWER(json_accepted), .by_grant = true)
COMMAND("nic", "remove", "VM NIC", "remove a network interface",
	NULL, 2, 2, OPTIONS(ACTS), SENDS_COMMAND(VM_TASK), cmd_device_change, .waits = true, ANSWER(json_accepted), .by_grant = true)

COMMAND("media", "insert", "VM IMAGE|PATH [DRIVE]", "put an ISO image into a VM's CD drive",
	"A VM without a drive gets one.",
	2, 3, OPTIONS(ACTS, OPT_EJECT_FORCE, OPT_SKIP_HOST_CHECK), SENDS_COMMAND(VM_TASK), cmd_media_insert, .waits = true,
	ANSWER(json_accepted), .by_grant = true)
COMMAND("media", "eject", "VM [DRIVE]", "empty a VM's CD drive",
	NULL, 1, 2, OPTIONS(ACTS, OPT_EJECT_FORCE, OPT_WITH_TAGS), SENDS_COMMAND(VM_TASK), cmd_device_change,
	MANY("changed", "! template copy superseded ", 0), .waits = true, ANSWER(json_accepted), .by_grant = true)
/* clang-format on */
