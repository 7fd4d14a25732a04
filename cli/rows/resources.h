/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: CPU model, storages, networks and images. */
/* clang-format off */
COMMAND("", "cpu", "", "the CPU model that every host can give its guests",
	"New VMs get this CPU, so that they can move to any host. It is computed again when a host joins, leaves\n"
	"or changes; VMs that exist keep theirs. --xml prints it as an element for a domain XML.",
	0, 0, OPTIONS(SHOWS, OPT_XML), SENDS_REQUEST(CPU), cmd_cpu, ANSWER(cpu_response))
LIST("", "storage", "[PATH]", "the storage of VMs' disks: which VMs need it, and where it cannot be used",
	"With PATH only that folder or device and what is below it, and the VMs that need it: for example\n"
	"those that the restart of an NFS server would stop. Hosts look at storage every few seconds.",
	0, 1, OPTIONS(SHOWS, OPT_HOST, OPT_NODE), STORAGE, "STORAGE=path|>VMS=vms|NEEDED BY=names|CANNOT BE USED ON=!unusable",
	"No VM of the cluster has a disk in such a folder or device.", ANSWER(storage_response))
COMMAND("storage", "list", "", "the storages: size, free space, and the hosts that have shown that they have them",
	"A host has a folder if it reads the same marker file there as the others. A device and a read-only folder\n"
	"need no marker.",
	0, 0, OPTIONS(SHOWS), SENDS_REQUEST(STORAGE_LIST), cmd_storage_list, ANSWER(json_storages), .by_grant = true)
COMMAND("storage", "show", "STORAGE", "one storage: what each host sees of it, its disks, and files that no VM needs",
	"The cluster never deletes the files that no VM needs.",
	1, 1, OPTIONS(SHOWS), SENDS_REQUEST(STORAGE_LIST), cmd_storage_list, ANSWER(json_storage))
COMMAND("storage", "stats", "STORAGE", "a storage's size and free space over an hour, a day, a week, a month or a year",
	"The keys of --json are those of 'vm stats'.",
	1, 1, OPTIONS(SHOWS, OPT_RANGE, OPT_STATS_HOST), SENDS_QUERY(LOAD), cmd_storage_stats, ANSWER(json_load))
COMMAND("storage", "add", "NAME [PATH]", "name a folder, a device or a Ceph pool, mount an NFS export, or format a shared LUN",
	"PATH is the same on all hosts, and includes the folders below it. Folders of VMs that are in no storage\n"
	"become storages by themselves. Adding the same NAME and PATH again replaces the storage.\n"
	"PATH may also be libvirt's pool:NAME. --nfs mounts with the options hard,vers=4,lookupcache=pos.\n"
	"--lun takes the place of PATH. It refuses a LUN that is not blank, and waits until the hosts have the storage.\n"
	"Repeat the command if it was interrupted.\n\n"
	"  hvcluster storage add san --lun 3600a098038304437415d4b6a59684a52\n"
	"  hvcluster storage add vms /srv/vms\n"
	"  hvcluster storage add own /data/vms --local\n"
	"  hvcluster storage add ceph rbd --monitors mon1,mon2,mon3 --pool vms --user hv --key-file hv.keyring\n"
	"  hvcluster storage add nas /srv/nas --nfs nas1:/export/vms\n"
	"  hvcluster storage add fast /srv/fast --hosts host1,host2",
	1, 2, OPTIONS(SHOWS, OPT_NFS, OPT_LOCAL_STORAGE, OPT_ONLY_HOSTS, OPT_ZONE,
		OPT_LUN, OPT_FULL_SIZE, OPT_UNMAP, OPT_TAKE_OVER, OPT_NO_FORMAT, OPT_LUN_DRY_RUN, OPT_YES,
		OPT_RBD_MONITORS, OPT_RBD_POOL, OPT_RBD_USER, OPT_RBD_KEY_FILE, OPT_RBD_BLOCKLIST, OPT_RBD_SKIP_HOSTS),
	SENDS_COMMAND(STORAGE_ADD), cmd_storage_add, ANSWER(json_accepted_or_tried))
COMMAND("storage", "set", "STORAGE", "change a storage's hosts, zone, export, provisioning or access to Ceph, and keep the rest",
	"'--hosts all' ends a limit to some hosts. Ceph's key stays unless --key-file is given. The kind, the path and\n"
	"the pool cannot change.\n\n"
	"  hvcluster storage set ceph --monitors mon2,mon3,mon4",
	1, 1, OPTIONS(SHOWS, OPT_NFS, OPT_ONLY_HOSTS, OPT_RBD_MONITORS, OPT_RBD_USER, OPT_RBD_KEY_FILE, OPT_RBD_BLOCKLIST,
		OPT_RBD_NO_BLOCKLIST, OPT_RBD_SKIP_HOSTS, OPT_ZONE, OPT_FULL_SIZE, OPT_THIN, OPT_UNMAP, OPT_NO_UNMAP),
	SENDS_COMMAND(STORAGE_ADD), cmd_storage_set, ANSWER(json_accepted))
COMMAND("storage", "luns", "", "the shared LUNs: size, each host's paths, and what uses them",
	"PATHS has the working and the known paths. A LUN that is 'free' can become a storage, and a 'foreign' one can be\n"
	"taken over.",
	0, 0, OPTIONS(SHOWS), SENDS_QUERY(LUNS), cmd_storage_luns, ANSWER(lun_list))
COMMAND("storage", "grow", "STORAGE", "enlarge a storage on shared LUNs, by what they have grown or by a further one",
	"Each host reads the LUNs' sizes again, and all that are up must see the same. VMs keep running.",
	1, 1, OPTIONS(SHOWS, OPT_FURTHER_LUN, OPT_DRY_RUN), SENDS_COMMAND(STORAGE_ADD), cmd_storage_grow, ANSWER(json_grown_or_tried))
COMMAND("storage", "repair", "STORAGE", "restore the damaged metadata of a storage on shared LUNs",
	"Restores LVM's metadata from the copy in the storage's catalog. It also accepts a LUN that the array has rolled\n"
	"back to a snapshot. The contents of disks are not changed.",
	1, 1, OPTIONS(SHOWS, OPT_FROM_COPY, OPT_REPAIR_FORCE, OPT_YES), SENDS_COMMAND(STORAGE_ADD), cmd_storage_repair, ANSWER(lun_storage))
COMMAND("storage", "recount", "STORAGE", "take the paths that the hosts have to a storage's LUNs now as those that they should have",
	"For a path that you have removed for good. 'array remove' does this by itself.",
	1, 1, OPTIONS(SHOWS), SENDS_COMMAND(PATHS_RECOUNT), cmd_storage_recount, ANSWER(json_accepted))
COMMAND("storage", "browse", "WWID,...", "the VMs on an array's snapshot or clone of a storage",
	"Map the copy to at least one host, under a WWID of its own. Of a storage with several LUNs, name the copy of each.\n"
	"Nothing is written to it.",
	1, 1, OPTIONS(SHOWS), SENDS_QUERY(VM_RECORDS), cmd_storage_browse, ANSWER(copied_vms))
COMMAND("storage", "fetch", "WWID,... VM NAME", "copy a VM from an array's snapshot or clone of a storage to a new, stopped one",
	"VM is its name at that time, or its UUID. The new VM has new MAC addresses, and no snapshots. Its disks are as\n"
	"after a power cut if it was running. Disks on other storages are left out.\n\n"
	"  hvcluster storage fetch 3600a098038304437415d4b6a59684a77 db db-monday --wait",
	3, 3, OPTIONS(ACTS, LABELS, OPT_FOLDER, OPT_NEW_STORAGE, OPT_NETS, OPT_TRUST, OPT_NEW_FORCE, OPT_DRY_RUN),
	SENDS_COMMAND(VM_TASK), cmd_storage_fetch, ANSWER(json_new_vm))
COMMAND("storage", "remove", "STORAGE", "forget a storage, and unmount what the cluster has mounted; no file is deleted",
	NULL, 1, 1, OPTIONS(SHOWS, OPT_STORAGE_FORCE), SENDS_COMMAND(STORAGE_REMOVE), cmd_storage_remove, ANSWER(json_accepted))
COMMAND("storage", "drain", "STORAGE", "move the disks of all VMs out of a storage, and name what cannot move",
	"Moves one VM after the other, as 'disk move' does. The drain is an operation of the cluster, and goes on\n"
	"without this command and its host. The command waits for it, unless --no-wait is given.\n\n"
	"  hvcluster storage drain old --to new --dry-run",
	1, 1, OPTIONS(ACTS, OPT_TO_STORAGE, OPT_DRY_RUN, OPT_KEEP_OLD, OPT_MOVE_BANDWIDTH, OPT_NEW_FORCE), SENDS_COMMAND(STORAGE_DRAIN), cmd_storage_drain,
	.waits_by_default = true, ANSWER(json_storage_drain))

COMMAND("array", "list", "", "the iSCSI arrays: each host's login at each portal, and its initiator's name",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_QUERY(PORTALS), cmd_array_list, ANSWER(array_list))
COMMAND("array", "add", "NAME", "let all hosts log in to an iSCSI array, now and after each outage",
	"The hosts find the targets by themselves, also hosts that join later. Logins that were made by hand at these\n"
	"portals are taken over. A new portal at which no host can log in is not kept.\n"
	"For an array that exists, this adds portals or targets, or changes the secret. It always looks for new LUNs.\n\n"
	"  hvcluster array add big --portals 10.1.0.10,10.2.0.10 --chap-user hv --chap-secret-file -",
	1, 1, OPTIONS(SHOWS, OPT_PORTALS, OPT_ISCSI_TARGETS, OPT_CHAP_USER, OPT_CHAP_SECRET, OPT_ARRAY_FORCE),
	SENDS_COMMAND(ARRAY_ADD), cmd_array_add, ANSWER(json_accepted))
COMMAND("array", "remove", "ARRAY", "let the hosts log out of an array, or of some of its portals",
	"It is refused if a host would lose its last path to a LUN that is in use. Afterwards the hosts are no longer\n"
	"expected to have these paths.",
	1, 1, OPTIONS(SHOWS, OPT_FORMER_PORTALS), SENDS_COMMAND(ARRAY_REMOVE), cmd_array_remove, ANSWER(json_accepted))

COMMAND("network", "list", "[NETWORK]", "the named networks: their VMs, and the hosts that have them",
	NULL, 0, 1, OPTIONS(SHOWS), SENDS_REQUEST(NETWORK_LIST), cmd_network_list, ANSWER(json_networks), .by_grant = true)
COMMAND("network", "show", "NETWORK", "one network: its hosts, its VMs and their addresses",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(NETWORK_LIST), cmd_network_list, ANSWER(json_networks), .by_grant = true)
COMMAND("network", "add", "NAME", "name a bridge of the hosts, or let them make one for a VLAN or a private network",
	"VMs join the network with '--net NAME' or 'nic add'. The hosts' own addresses are never changed, and the hosts\n"
	"get none on a VLAN. Adding the same NAME with the same bridge or VLAN again replaces its uplinks and hosts.\n"
	"A project's owners may add private networks that are called PROJECT.NAME.\n\n"
	"  hvcluster network add lan --bridge br0\n"
	"  hvcluster network add backend --private --subnet 10.0.7.0/24\n"
	"  hvcluster network add dmz --vlan 20 --uplink eno1\n"
	"  hvcluster network add lab --vlan 30 --uplink bond0 --uplink host3=enp5s0",
	1, 1, OPTIONS(SHOWS, OPT_NETWORK_BRIDGE, OPT_VLAN, OPT_UPLINKS, OPT_ONLY_HOSTS, OPT_NETWORK_SKIP_HOSTS, OPT_PRIVATE,
		      OPT_NETWORK_PROJECT, OPT_MTU,
		      OPT_SUBNETS, OPT_SUBNET_GATEWAYS, OPT_SUBNET_RANGES, OPT_SUBNET_DNS, OPT_SUBNET_DOMAIN, OPT_DHCP,
		      OPT_DHCP_ADDRESSES, OPT_FORWARD_DNS, OPT_SUBNET_FORCE),
	SENDS_COMMAND(NETWORK_ADD), cmd_network_add, ANSWER(json_accepted), .by_grant = true)
COMMAND("network", "set", "NETWORK", "change a network's uplinks, hosts, MTU or subnets, and keep the rest",
	"'--uplink HOST=' gives that host the common uplink again, and '--hosts all' ends a limit to some hosts.\n"
	"The bridge and the VLAN cannot change, because VMs' definitions have them. Owners may change the\n"
	"subnets of their projects' own networks.\n\n"
	"  hvcluster network set dmz --uplink host3=enp5s0\n"
	"  hvcluster network set backend --subnet 10.0.7.0/24 --gateway 10.0.7.1",
	1, 1, OPTIONS(SHOWS, OPT_UPLINKS, OPT_ONLY_HOSTS, OPT_NETWORK_SKIP_HOSTS, OPT_MTU,
		      OPT_SUBNETS, OPT_SUBNET_GATEWAYS, OPT_SUBNET_RANGES, OPT_SUBNET_DNS, OPT_SUBNET_DOMAIN, OPT_DHCP,
		      OPT_DHCP_ADDRESSES, OPT_FORWARD_DNS, OPT_SUBNET_FORCE),
	SENDS_COMMAND(NETWORK_ADD), cmd_network_set, ANSWER(json_accepted), .by_grant = true)
COMMAND("network", "remove", "NETWORK", "forget a network that no VM uses; the hosts remove the interfaces that they made for it",
	NULL, 1, 1, OPTIONS(SHOWS, OPT_NETWORK_FORCE), SENDS_COMMAND(NETWORK_REMOVE), cmd_network_remove,
	.gentle = true, ANSWER(json_accepted), .by_grant = true)

COMMAND("device", "list", "", "the hosts' GPUs, virtual functions, USB devices and huge pages, and how many are free",
	NULL, 0, 0, OPTIONS(SHOWS, OPT_DEVICE_ALL), SENDS_REQUEST(NAMED_DEVICES), cmd_named_device_list, ANSWER(json_named_devices))
COMMAND("device", "show", "NAMED_DEVICE", "one named device: each of its units, and the VM that has it",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(NAMED_DEVICES), cmd_named_device_list, ANSWER(json_named_devices))
COMMAND("device", "add", "NAME HOST=UNITS...", "give equal cards or USB devices of the hosts one name",
	"After 'vm set VM devices=NAME' the VM gets a free unit at each start, and fails over to a host that has one.\n"
	"A unit is a PCI function, a card with all of its functions, each virtual function of an adapter, or a USB device.\n\n"
	"  hvcluster device add a100 host1=0000:65:00,0000:ca:00 host2=0000:17:00\n"
	"  hvcluster device add fast host1=vf:0000:3b:00.0 host2=vf:0000:3b:00.0\n"
	"  hvcluster device add dongle host1=usb:0529:0001",
	2, CLI_ARGS_MAX, OPTIONS(SHOWS, OPT_DEVICE_MODEL, OPT_DEVICE_SKIP_HOSTS), SENDS_COMMAND(DEVICE_ADD), cmd_named_device_add,
	ANSWER(json_accepted))
COMMAND("device", "set", "NAMED_DEVICE [HOST=UNITS...]", "replace a device's units on some hosts, and keep the rest",
	"HOST=none takes that host's units away. Running VMs keep the units that they have.\n\n"
	"  hvcluster device set a100 host3=0000:65:00 host2=none",
	1, CLI_ARGS_MAX, OPTIONS(SHOWS, OPT_DEVICE_MODEL, OPT_DEVICE_SKIP_HOSTS), SENDS_COMMAND(DEVICE_ADD), cmd_named_device_set,
	ANSWER(json_accepted))
COMMAND("device", "remove", "NAMED_DEVICE", "forget a device that no VM asks for",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_COMMAND(DEVICE_REMOVE), cmd_named_device_remove, .gentle = true, ANSWER(json_accepted))

COMMAND("image", "list", "[STORAGE]", "the ISOs and disk images in the storages, and the VMs that use them",
	"Each is named STORAGE:NAME, which 'vm create', 'vm import', 'media insert' and 'disk attach' take in place of a file.\n\n"
	"An image's name ends in .iso, .qcow2, .img, .raw, .vmdk, .vdi, .vhd, .vhdx, .ova or .tar. All but an ISO may\n"
	"be compressed, with .gz, .xz, .zst or .bz2 added. Disks that VMs write to are left out.\n\n"
	"The keys of --json are images (id, storage, name, kind, path, size_bytes, modified_wall_ms, used_by) and\n"
	"storages (name, folder, is_default, writable, elsewhere, local, free_bytes, error).",
	0, 1, OPTIONS(SHOWS), SENDS_QUERY(IMAGE_LIST), cmd_image_list, ANSWER(image_list), .by_grant = true)
COMMAND("image", "add", "FILE|URL", "copy an ISO or disk image into a storage, or fetch it from a URL",
	"FILE '-' is the standard input. The image appears when it is complete, and never replaces another.\n"
	"A URL is http or https. A checksum is its digits, alone or after a prefix such as sha256:, or the output of\n"
	"sha256sum. Of several lines, the one with the file's name counts.\n\n"
	"The keys of --json are image, sha256 and warning. --progress prints a line with progress (bytes,\n"
	"total_bytes) at the start and after each MiB. A total of 0 is not known.\n\n"
	"  hvcluster image add debian-13.iso\n"
	"  hvcluster image add https://example.org/cloud.qcow2 --checksum sha512:9f3c...\n"
	"  xzcat router.img.xz | hvcluster image add - --name router.img --storage nas",
	1, 1, OPTIONS(SHOWS, OPT_IMAGE_STORAGE, OPT_IMAGE_NAME, OPT_CHECKSUM, OPT_IMAGE_SIZE, OPT_PROGRESS), LOCAL_ROOT, cmd_image_add,
	.remote = true, .streams = true, ANSWER(json_image_add))
DESTROYS("image", "remove", "IMAGE", "delete an image that no VM and no snapshot uses",
	"IMAGE is STORAGE:NAME, as in 'hvcluster image list'.\n"
	"The command asks first only on a terminal.",
	1, 1, OPTIONS(SHOWS, OPT_YES), SENDS_QUERY(IMAGE_REMOVE), cmd_image_remove, loss_of_image, ANSWER(json_image))
COMMAND("trash", "list", "[ENTRY]", "the VMs, disks and former states that can be brought back",
	"What a command discards stays on its storage for trash_days days. When the storage gets short of room, the\n"
	"oldest entries go earlier. So does one whose base is changed, such as the snapshot below a reverted state.\n\n"
	"The keys of --json are trash_days, unreadable, and entries (id, kind, vm, uuid, project, cause, wall_ms,\n"
	"expires_wall_ms, bytes, disks, snapshots, macs, places, node, problem, was_running, bases). The kinds are vm, disk,\n"
	"replaced, reverted and copy.",
	0, 1, OPTIONS(SHOWS), SENDS_QUERY(TRASH_LIST), cmd_trash_list, ANSWER(json_trash), .by_grant = true)
COMMAND("trash", "restore", "ENTRY", "undo a removal, a restore in place or a revert",
	"A removed VM comes back stopped, with its disks, snapshots, firmware state, UUID and project, and with its\n"
	"backup jobs, rules, grants and replication. It gets a new UUID and new MAC addresses if one of them is\n"
	"in use, or if another site may run it. The answer names what does not return.\n\n"
	"A removed disk is attached to its VM again, with its settings. All else comes back as a new, stopped VM beside\n"
	"the present one; so does a disk with --as, for an owner, or if its VM is gone. Nothing is overwritten.\n\n"
	"With --swap a replaced or reverted state, or a disk, goes back into its own VM. The present state goes to\n"
	"the trash, so another swap undoes this one.",
	1, 1, OPTIONS(ACTS, OPT_TRASH_AS, OPT_TRASH_FORCE, OPT_TRASH_SWAP, OPT_TRASH_STOP, OPT_TRASH_START, OPT_YES), SENDS_COMMAND(VM_TASK), cmd_trash_restore, .waits = true,
	ANSWER(json_trash_restored), .by_grant = true)
DESTROYS("trash", "empty", "[ENTRY]...", "delete entries of the trash for good",
	"The name of a VM stands for all its entries. With --all a script needs --yes.",
	0, CLI_ARGS_MAX, OPTIONS(SHOWS, OPT_TRASH_ALL, OPT_HELD_FORCE, OPT_YES), SENDS_QUERY(TRASH_EMPTY), cmd_trash_empty,
	loss_of_trash, ANSWER(trash_list), .by_grant = true)
/* clang-format on */
