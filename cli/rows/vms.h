/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: VMs and their tags. */
/* clang-format off */
COMMAND("vm", "create", "NAME", "make a new VM with its disks, and start it",
	"hvcluster vm create web1 --memory 4G --vcpus 2 --disk 40G --net br0 --image cloud.qcow2 \\\n"
	"    --user admin --ssh-key ~/.ssh/id_ed25519.pub --wait\n\n"
	"hvcluster vm create win1 --os windows --disk 64G --net br0 --cdrom /srv/vms/windows.iso\n\n"
	"All hosts are asked first whether they can run the VM. --dry-run prints its definition.\n"
	"A size needs a unit, as in 512M, 4G or 1.5T. A VM takes at most four ISOs. Secure Boot starts only loaders\n"
	"that Microsoft or Debian has signed. The extents of an image NAME.vmdk must lie beside it, as\n"
	"NAME-flat.vmdk, NAME-f001.vmdk or NAME-s001.vmdk and so on.",
	1, 1, OPTIONS(MAKES_VM, OPT_MEMORY_SIZE, OPT_MAX_MEMORY, OPT_VCPUS, OPT_MAX_VCPUS, OPT_DISKS, OPT_CDROM,
		OPT_IMAGE, OPT_CLOUD_INIT, OPT_USER, OPT_SSH_KEYS, OPT_UEFI, OPT_NEW_STOPPED, OPT_PRIORITY,
		OPT_OS, OPT_BIOS, OPT_SECURE_BOOT, OPT_NO_SECURE_BOOT, OPT_TPM, OPT_NO_TPM, OPT_DISK_BUS, OPT_NIC_MODEL,
		OPT_BOOT, OPT_NEW_STORAGE, OPT_USER_PASSWORD, OPT_IPS, OPT_GATEWAYS, OPT_DNS, OPT_DNS_SEARCH, OPT_NEW_HOST, OPT_NEW_NODE,
		OPT_MACS, OPT_ORIGIN),
	SENDS_COMMAND(VM_TASK), cmd_vm_create, ANSWER(json_new_vm), .by_grant = true)
COMMAND("vm", "systems", "", "the hardware that 'vm create --os' gives each system",
	NULL, 0, 0, OPTIONS(SHOWS), ANY_USER, cmd_vm_systems, ANSWER(json_systems), .by_grant = true)
COMMAND("vm", "clone", "VM NAME", "make a new VM from a template, a VM or a snapshot",
	"hvcluster vm clone debian web1 --disk 40G --memory 4G --ssh-key ~/.ssh/id_ed25519.pub --start --wait\n\n"
	"A template's clone is thin: it stores only its own changes. Other clones are full copies. "
	"The clone has a new UUID and new MAC addresses. Snapshots and rules are not copied.\n"
	"Attributes, UEFI settings and the TPM are copied. Each of --user, --ssh-key, --password-file and\n"
	"--cloud-init replaces the original's user data.",
	2, 2, OPTIONS(MAKES_VM, OPT_NEW_START, OPT_IPS, OPT_GATEWAYS, OPT_DNS, OPT_DNS_SEARCH, OPT_CLONE_FULL, OPT_CLONE_LIVE,
		OPT_CLONE_SNAPSHOT, OPT_CLONE_DISKS, OPT_IMPORT_MEMORY, OPT_IMPORT_VCPUS, OPT_CLONE_MAX_MEMORY, OPT_CLONE_MAX_VCPUS,
		OPT_CLOUD_INIT, OPT_USER, OPT_SSH_KEYS, OPT_USER_PASSWORD, OPT_NEW_STORAGE, OPT_MACS, OPT_ORIGIN,
		OPT_IGNORE_IMAGES),
	SENDS_COMMAND(VM_TASK), cmd_vm_clone, ANSWER(json_new_vm), .by_grant = true)
COMMAND("vm", "template", "VM", "make a stopped VM a template for thin clones",
	"A template cannot be started, and its disks cannot be changed. 'hvcluster vm clone' makes VMs of it.\n"
	"The VM must have neither snapshots nor a replica.",
	1, 1, OPTIONS(ACTS, OPT_IGNORE_IMAGES), SENDS_COMMAND(VM_TASK), cmd_vm_template, .waits = true, ANSWER(json_accepted))
COMMAND("vm", "untemplate", "VM", "make a template without thin clones a VM again",
	NULL, 1, 1, OPTIONS(ACTS), SENDS_COMMAND(VM_TASK), cmd_vm_template, .waits = true, ANSWER(json_accepted))
COMMAND("vm", "rename", "VM NAME", "give a stopped VM another name",
	"The VM keeps its UUID, rules and files.",
	2, 2, OPTIONS(ACTS), SENDS_COMMAND(VM_TASK), cmd_vm_rename, .waits = true, ANSWER(json_accepted), .by_grant = true)
COMMAND("vm", "export", "VM PATH", "write a stopped VM with its disks into one file",
	"PATH is a new tar archive on this host. It is no OVA: only 'vm import' reads it.",
	2, 2, OPTIONS(ACTS, OPT_IGNORE_IMAGES), SENDS_COMMAND(VM_TASK), cmd_vm_export, ANSWER(json_accepted))
COMMAND("vm", "import", "PATH [NAME]", "add a VM of VMware, Proxmox VE or Hyper-V, an OVA, or a file of 'vm export'",
	"hvcluster vm import /mnt/esx/shop/shop.vmx --net lan --instant --original-off --wait\n"
	"hvcluster vm import /mnt/esx --all --map-net 'VM Network=lan' --dry-run\n\n"
	"PATH is a .vmx, a .conf of Proxmox VE, a VHDX, an OVA, an OVF, a file of 'vm export', or a folder of them.\n\n"
	"A VM of another product keeps its firmware and MAC addresses, also with NAME. --dry-run shows what it becomes, "
	"what is dropped, and which options are still needed. Give --net for each of its interfaces; 'none' leaves one out.\n\n"
	"With --instant the VM starts at once on overlays of its original disks, which all hosts must see. The cluster\n"
	"then moves the disks while the VM runs. The original is only read, and is the way back, without the later writes.\n\n"
	"A VHDX has no settings: give --os, --memory, --vcpus, and --uefi or --bios. Further disks are --disk disk2=PATH\n"
	"and so on, and each --net is an interface.\n\n"
	"Of a folder, --dry-run lists and checks each VM. --all or --vm imports those that are ready, one after the other,\n"
	"and always waits. Its keys of --json are vms (path, name, result, text, and the keys below), networks and failed.\n\n"
	"An export keeps its name, UUID and MAC addresses. With NAME it is a copy with new ones.\n\n"
	"An interface of another product without --net joins the network that --map-net names, or else the named network\n"
	"with its VLAN tag. Without a tag it joins the one with the name of its former network, or else the bridge that it\n"
	"had in Proxmox VE. For --map-net a tagged network is BRIDGE.TAG.\n\n"
	"The exit status of --dry-run is 7 if options are still needed. Further keys of --json are definition\n"
	"(origin, vms, name, uuid, os, memory_mib, vcpus, firmware, secure_boot, tpm, disks, nics, sockets, cores,\n"
	"threads, boot_order, clock, smbios), dropped, needs (option, text), warnings and originals.",
	1, 2, OPTIONS(MAKES_VM, OPT_NEW_START, OPT_TRUST, OPT_PRIORITY, OPT_IMPORT_DISKS, OPT_IMPORT_VM, OPT_PROFILE,
		OPT_NEW_IDENTITY, OPT_IMPORT_MEMORY, OPT_IMPORT_VCPUS, OPT_OS, OPT_DISK_BUS, OPT_NIC_MODEL, OPT_NEW_STORAGE,
		OPT_IMPORT_INSTANT, OPT_ORIGINAL_OFF, OPT_ORIGINAL_OFF_ELSEWHERE, OPT_MOVE_TO, OPT_NO_MOVE, OPT_MOVE_BANDWIDTH, OPT_NET_MAP, OPT_IMPORT_ALL,
		OPT_UEFI, OPT_BIOS, OPT_SECURE_BOOT, OPT_TPM, OPT_MACS),
	SENDS_COMMAND(VM_TASK), cmd_vm_import, ANSWER(json_import))
COMMAND("vm", "adopt", "NAME [HOST]", "add a VM that libvirt, virt-install or virt-manager made on a host",
	"A running VM keeps running. Its disks lie on shared storage, or with --force on its host's local storage.\n"
	"--force also adopts a VM whose disks cannot be checked, or that has snapshots of libvirt. libvirt then\n"
	"forgets these snapshots.",
	1, 2, OPTIONS(ACTS, OPT_NEW_FORCE, OPT_PRIORITY, LABELS), SENDS_COMMAND(VM_ADD), cmd_vm_adopt, ANSWER(json_accepted))
COMMAND("vm", "add", "FILE.xml", "add a VM to the cluster, which keeps it running",
	"FILE.xml is a libvirt domain XML ('-': standard input). Its disks lie on shared storage, or on\n"
	"one host's local storage. The XML is kept by the cluster; libvirt knows the VM only while it runs.\n\n"
	"If the VM runs on one of the hosts already, it goes on running: do not stop it. A new VM is\n"
	"started only when every host has reported that it does not run it, or is proven off.\n\n"
	"Two VMs may have the same disk only if both XMLs mark it <shareable/> or <readonly/>. Another VM's MAC\n"
	"address is only a warning. A VM with a device or folder of the host, or with shared memory, gets\n"
	"live_migration=off.",
	1, 1, OPTIONS(ACTS, OPT_NAME, OPT_PRIORITY, OPT_STOPPED, OPT_STOP_TIMEOUT, OPT_LIVE_MIGRATION, OPT_ADD_FORCE, LABELS),
	SENDS_COMMAND(VM_ADD), cmd_vm_add, ANSWER(json_accepted))
DESTROYS("vm", "remove", "VM", "take a stopped VM out of the cluster; its disks stay, unless --delete-disks",
	"--delete-disks also deletes the VM's snapshots and its replica on a host. Another site keeps its replica.\n"
	"--delete-disks and --abandon ask for the VM's name, so a script needs --yes.\n"
	"--dry-run lists what would be deleted, and the obstacles. Its exit status is 4 if there is one.",
	1, 1, OPTIONS(ACTS, OPT_STOP_FIRST, OPT_DELETE_DISKS, OPT_PURGE, OPT_ABANDON, OPT_YES, OPT_WITH_TAGS, OPT_DRY_RUN), SENDS_COMMAND(VM_REMOVE), cmd_vm_remove, loss_of_vm,
	.many = {"removed", "! template copy superseded ", -1, .asks = true}, ANSWER(json_accepted_or_tried), .by_grant = true)
COMMAND("vm", "start", "VM [HOST]", "start a VM, and keep it running",
	"Several VMs may be named, or be selected with --all or --tag. Of two words the second is a host, if a\n"
	"host has that name.\n\n"
	"All commands for several VMs go in the order of rules and priorities. A refusal does not stop the others,\n"
	"and the exit status is that of the first failure. A name that no VM has changes nothing.\n\n"
	"--force takes your word that no silent host runs the VM, or that the file on HOST is a current copy of its\n"
	"local disk. If the VM has a replica, its own host must be off, and the replica is paused. It also starts a VM that\n"
	"a paired site runs.",
	1, 2, OPTIONS(ACTS, OPT_ON, OPT_START_FORCE, OPT_IGNORE_IMAGES, MANY_VMS), SENDS_COMMAND(VM_START), cmd_vm_start,
	MANY("started", "! running paused migrating template copy superseded ", 1),
	.variant = {OPT_START_FORCE, {SENDS_COMMAND(VM_START), .force = true}}, .gentle = true, ANSWER(json_accepted), .by_grant = true)
DESTROYS("vm", "overlay", "VM PATH...|none", "decide with which disks a VM starts after its host has died",
	"A snapshot that was taken in a host's last seconds was not reported to the cluster. It has left an\n"
	"overlay: a file that names the VM's disk as its base. If it is not certain that the guest wrote to\n"
	"it, the VM is not started before this command. Give a PATH for each disk in doubt: the top of a\n"
	"chain of overlays, or the disk's own file. With 'none' the VM starts with the disks that the cluster\n"
	"knows. 'latest' in place of the files takes the chain or branch of each disk that was written last.\n"
	"A disk's only chain is used without this command if each file was written after its base.",
	2, 1 + HV_MAX_OVERLAYS, OPTIONS(SHOWS, OPT_YES), SENDS_COMMAND(VM_OVERLAY), cmd_vm_overlay, loss_of_overlay,
	ANSWER(json_accepted))
COMMAND("vm", "stop", "VM...", "shut a VM down, and keep it stopped",
	"The guest is asked to shut down. If it does not within its stop_timeout_s, the VM is switched off.\n"
	"A VM that is being created, cloned, imported or restored is finished, but not started. The reason is one\n"
	"line of up to 200 bytes, and is shown until the next start.",
	1, CLI_EXEC_ARGS_MAX, OPTIONS(OPT_JSON, OPT_WAIT, OPT_FORCE, OPT_GRACE, OPT_GRACE_TIMEOUT, OPT_REASON, MANY_VMS),
	SENDS_COMMAND(VM_STOP), cmd_vm_stop, MANY("stopped", "! stopped saved template copy superseded ", -1),
	.gentle = true, ANSWER(json_accepted), .by_grant = true)
COMMAND("vm", "migrate", "VM [HOST]", "move a running VM to another host; the guest does not notice",
	"The target is checked first: CPU, machine type, firmware, networks and files. --dry-run lists what\n"
	"would stop the move, for each host. Several VMs are given as VM,VM or with --all or --tag.\n"
	"A stopped VM with local disks is migrated by copying them.\n"
	"It must be the only VM that is named. The exit status of --dry-run is 4 if the VM could not move.",
	1, 2, OPTIONS(ACTS, OPT_TO, OPT_SAVE, OPT_MIGRATE_FORCE, OPT_DRY_RUN, MANY_VMS), SENDS_COMMAND(VM_MIGRATE), cmd_vm_migrate,
	MANY("migrated", " running paused ", 0), .gentle = true, ANSWER(json_migrate))
VM_ASK("save", "write a VM's memory to a file, and stop it",
	"'hvcluster vm start' lets the guest go on where it was, also on another host. The file is beside the VM's first\n"
	"disk. Until then the VM's hardware and disks cannot be changed.\n"
	"The start sets the guest's clock through its agent, and deletes the file.",
	VM_SAVE, "saved", " running paused ", -1, .by_grant = true)
DESTROYS("vm", "discard", "VM", "delete a saved VM's memory: it boots as after a power cut",
	NULL, 1, 1, OPTIONS(ACTS, OPT_YES, OPT_WITH_TAGS), SENDS_COMMAND(VM_TASK), cmd_vm_discard, loss_of_memory,
	MANY("stopped", " saved ", 0), ANSWER(json_accepted), .by_grant = true)
VM_ASK("pause", "pause a VM: its processors stop", NULL, VM_PAUSE, "paused", " running ", -1, .by_grant = true)
VM_ASK("resume", "let a paused VM run again", NULL, VM_RESUME, "resumed", " paused ", 1, .gentle = true, .by_grant = true)
COMMAND("vm", "console", "VM", "connect to a VM's serial console; Ctrl-] leaves",
	"Several users may watch, and the first has the keyboard. The console follows the VM to another host.",
	1, 1, OPTIONS(OPT_JSON, OPT_READ_ONLY, OPT_CONSOLE_FORCE), SENDS_QUERY(CONSOLE_WRITE), cmd_vm_console,
	.variant = {OPT_READ_ONLY, {SENDS_QUERY(CONSOLE_WATCH)}}, .bare = {SENDS_QUERY(CONSOLE_WATCH)}, .reads_input = true, ANSWER(json_console),
	.by_grant = true)
COMMAND("vm", "display", "VM", "a VM's screen, keyboard and mouse, as VNC on standard input and output",
	"No port is opened on a host. For a viewer on your own computer, run there:\n"
	"  socat TCP-LISTEN:5901,bind=127.0.0.1,reuseaddr,fork EXEC:'ssh HOST hvcluster vm display --wait VM'\n"
	"  remote-viewer vnc://127.0.0.1:5901\n"
	"The stream ends when the VM stops or changes hosts: connect again. The Cockpit page does so by itself.",
	1, 1, OPTIONS(OPT_JSON, OPT_DISPLAY_WAIT), SENDS_QUERY(DISPLAY), cmd_vm_display, .reads_input = true, ANSWER(json_guest),
	.by_grant = true)
COMMAND("vm", "send-keys", "VM [KEYS...]", "press keys on a VM's keyboard, or type a text",
	"Each of the KEYS is a key or a combination: enter, f12, y, ctrl-alt-del, win-r. The guest gets keys and\n"
	"not characters, so name its layout with --layout unless that is us. The keys are not recorded.\n"
	"  hvcluster vm send-keys web1 --text root enter\n\n"
	"A key is a character, or one of ctrl, shift, alt, altgr, win, rightctrl, rightshift, menu, enter, esc, tab,\n"
	"space, backspace, del, ins, home, end, pageup, pagedown, up, down, left, right, capslock, numlock,\n"
	"scrolllock, sysrq, pause, f1 to f12, kp0 to kp9, kpenter, kpdot, kpplus, kpminus, kpasterisk and kpslash.\n\n"
	"A command has at most 800 presses, each of up to 6 keys. If the layout lacks a character, no key is pressed.",
	1, CLI_EXEC_ARGS_MAX, OPTIONS(OPT_JSON, OPT_TYPED_TEXT, OPT_LAYOUT), SENDS_QUERY(SEND_KEYS), cmd_vm_send_keys,
	ANSWER(json_keys_sent), .by_grant = true)
COMMAND("vm", "screenshot", "VM [OUTPUT]", "save a picture of a VM's screen",
	"OUTPUT is VM.png by default; '-' is standard output.",
	1, 2, OPTIONS(OPT_JSON, OPT_OVERWRITE), SENDS_QUERY(SCREENSHOT), cmd_vm_screenshot, ANSWER(json_screenshot), .by_grant = true)
COMMAND("vm", "info", "VM", "a guest's system, addresses and file systems, from its agent",
	NULL, 1, 1, OPTIONS(OPT_JSON), SENDS_QUERY(GUEST_INFO), cmd_vm_info, ANSWER(json_guest_info), .by_grant = true)
COMMAND("vm", "addresses", "VM", "a guest's IP addresses; can wait for the first",
	"They come from the guest's agent, or else from its host's ARP table. Each has a line, IPv4 first.\n\n"
	"  ssh admin@$(hvcluster vm addresses web1 --wait | head -1)",
	1, 1, OPTIONS(OPT_JSON, OPT_ADDRESS_WAIT, OPT_ADDRESS_TIMEOUT), SENDS_QUERY(ADDRESSES), cmd_vm_addresses,
	ANSWER(json_guest_addresses), .by_grant = true)
COMMAND("vm", "time", "VM", "compare a guest's clock with its host's, or set it",
	NULL, 1, 1, OPTIONS(OPT_JSON, OPT_SYNC), SENDS_QUERY(GUEST_TIME), cmd_vm_time,
	.variant = {OPT_SYNC, {SENDS_QUERY(GUEST_TIME_SYNC)}}, ANSWER(json_guest_time), .by_grant = true)
COMMAND("vm", "exec", "VM PROGRAM...", "run a program in a guest, through its agent",
	"Write '--' before a program with options: hvcluster vm exec web1 -- df -h. The exit status is 1 if the\n"
	"program fails, or with --exit-status its own. The command line appears in 'hvcluster events', so pass\n"
	"secrets with --input.\n\n"
	"With --exit-status, a signal that ends the program gives 128 plus its number. A failure of hvcluster itself\n"
	"gives 255, and so does a status above 255.\n\n"
	"The program runs without a shell. The timeout is at most 3600 s. Each output stream is cut at 1 MiB, and the\n"
	"result is lost beyond about 3 MB.",
	2, CLI_EXEC_ARGS_MAX, OPTIONS(OPT_JSON, OPT_EXEC_TIMEOUT, OPT_INPUT, OPT_EXIT_STATUS), SENDS_QUERY(GUEST_EXEC), cmd_vm_exec,
	ANSWER(json_guest_exec), .by_grant = true)
VM_ASK("reboot", "ask a VM's guest to restart",
	"Its agent is asked if it answers, else the power button is pressed. With --wait the command returns\n"
	"when the guest has restarted, or says why not. A guest that does not restart within its\n"
	"stop_timeout_s is left as it is; then use 'hvcluster vm reset'.", VM_REBOOT, "rebooted", " running ", 1, .by_grant = true)
COMMAND("vm", "restart", "VM...", "stop a VM and start it again, which applies changes that wait",
	"The guest is shut down as by 'hvcluster vm stop', and the VM keeps its host if it still fits. The cluster\n"
	"starts it again also if this command is interrupted, or the host fails meanwhile.",
	1, CLI_EXEC_ARGS_MAX, OPTIONS(ACTS, OPT_GRACE, MANY_VMS), SENDS_COMMAND(VM_RESTART), cmd_vm_restart,
	MANY("restarted", " running ", 1), ANSWER(json_accepted), .by_grant = true)
VM_ASK("reset", "press a VM's reset button; a screenshot is saved first",
	"The guest is not asked. The cluster's count of resets within reset_window_s begins again at 0, so\n"
	"the cluster also resets a guest again that had reached its limit.",
	VM_RESET, "reset", " running ", 1, .by_grant = true)
DESTROYS("vm", "set", "VM KEY=VALUE...", "change memory, vCPUs, firmware, limits or attributes of a VM",
	"Attributes change all together or not at all. Resources such as memory are changed first, and stay if the\n"
	"attributes are then refused. A script needs --yes to delete the UEFI settings or take the TPM away.\n"
	"'hvcluster vm show' shows what they are. KEY is one of:",
	2, CLI_ARGS_MAX, OPTIONS(ACTS, OPT_SKIP_HOST_CHECK, OPT_YES, MANY_VMS), SENDS_COMMAND(VM_SET), cmd_vm_set, loss_of_firmware,
	MANY("set", "! copy superseded ", 0), .keys = VM_KEYS, .waits = true, .gentle = true, ANSWER(json_accepted), .by_grant = true)
COMMAND("vm", "cloud-init show", "VM", "the addresses, user and keys that cloud-init gives a guest",
	"The keys of --json are user, ssh_keys, has_password, interfaces (mac, addresses), gateways, dns and dns_search.\n"
	"user_data and network_config have the files of --cloud-init and --network-config, and are empty otherwise.",
	1, 1, OPTIONS(SHOWS), SENDS_QUERY(SEED), cmd_vm_cloud_init_show, ANSWER(json_cloud_init))
COMMAND("vm", "cloud-init set", "VM", "change them; the guest applies that at the VM's next start",
	"hvcluster vm cloud-init set web1 --ip 192.0.2.11/24\n\n"
	"What is not given stays. --gateway, --dns and --dns-search take 'none'. A reboot within the guest is not enough:\n"
	"use 'hvcluster vm restart'. 'vm set VM ip=... user=...' is another way to write this command.\n\n"
	"The guest keeps its SSH host keys, and repeats only the steps that the change needs. A new user or key is added\n"
	"to those that the guest has. That also sets the user's password again, or locks it if cloud-init has none.\n"
	"--cloud-init, --first-boot and any change for Windows repeat the steps of a first boot, so a script needs --yes.",
	1, 1, OPTIONS(ACTS, OPT_YES, OPT_IPS, OPT_GATEWAYS, OPT_DNS, OPT_DNS_SEARCH, OPT_NETWORK_CONFIG, OPT_USER, OPT_SSH_KEYS,
		OPT_USER_PASSWORD, OPT_CLOUD_INIT, OPT_FIRST_BOOT),
	SENDS_COMMAND(VM_TASK), cmd_vm_cloud_init_set, .waits = true, ANSWER(json_accepted))
COMMAND("vm", "notes", "VM [TEXT]", "print a VM's notes, or replace them",
	"Notes are plain text of up to 8192 bytes. An empty TEXT deletes them. Viewers can read them, so they are no\n"
	"place for passwords.",
	1, 2, OPTIONS(SHOWS, OPT_NOTES_FILE), SENDS_COMMAND(VM_SET), cmd_vm_notes, .bare = {SENDS_REQUEST(VM_SHOW)}, ANSWER(json_notes),
	.by_grant = true)
COMMAND("vm", "edit", "VM [FILE.xml]", "change a VM's domain XML, in an editor or from a file",
	"Says what applies now and what at the next start. The editor is $VISUAL or $EDITOR. A text that is\n"
	"refused is kept in a file. An edit that drops the UEFI settings or the TPM needs a stopped VM and --yes.\n"
	"FILE.xml may be '-' for standard input.",
	1, 2, OPTIONS(ACTS, OPT_SKIP_HOST_CHECK, OPT_YES), SENDS_COMMAND(VM_TASK), cmd_vm_edit, .waits = true,
	ANSWER(json_accepted_or_brief))
DESTROYS("vm", "enrol", "VM", "add the cluster's Secure Boot certificates to a stopped VM",
	"Boot entries, the guest's own keys and the TPM stay. BitLocker and the like ask for their recovery key at the next\n"
	"start, unless they were suspended before the shutdown. A script needs --yes.",
	1, 1, OPTIONS(ACTS, OPT_YES, OPT_WITH_TAGS), SENDS_COMMAND(VM_TASK), cmd_vm_enrol, loss_of_sealed_keys,
	MANY("enrolled", "! copy superseded ", 0), .waits = true, ANSWER(json_accepted))
COMMAND("vm", "snapshot create", "VM NAME", "take a snapshot of a VM's disks and definition",
	"The VM may run or be stopped. If the guest's agent answers, the file systems are frozen for the snapshot.",
	2, 2, OPTIONS(ACTS, OPT_WITH_MEMORY, OPT_DESCRIPTION, OPT_IGNORE_IMAGES, MANY_VMS), SENDS_COMMAND(VM_TASK), cmd_vm_snapshot_create,
	MANY("snapshotted", "! template copy superseded ", 0), ANSWER(json_accepted), .by_grant = true)
COMMAND("vm", "snapshot list", "[VM]", "all snapshots with their age and size, or a VM's as a tree",
	"A snapshot's size is its saved memory, and what the guest has written between it and the next snapshot, or now.\n"
	"Ceph does not tell it. Without VM the keys of --json are snapshots (vm, name, parent, description, wall_ms,\n"
	"consistency, bytes) and usage_error.",
	0, 1, OPTIONS(SHOWS), SENDS_REQUEST(VM_SNAPSHOTS), cmd_vm_snapshot_list, ANSWER(json_snapshots), .by_grant = true)
DESTROYS("vm", "snapshot revert", "VM SNAPSHOT", "put a VM back to a snapshot; its present state is lost",
	"The VM is switched off, and starts again if it ran or the snapshot has memory. All snapshots stay. To keep\n"
	"the present state, take a snapshot first.",
	2, 2, OPTIONS(ACTS, OPT_WITHOUT_MEMORY, OPT_PURGE, OPT_YES, OPT_WITH_TAGS), SENDS_COMMAND(VM_TASK), cmd_vm_snapshot_revert, loss_of_present,
	MANY("reverted", "! template copy superseded ", 0), ANSWER(json_accepted), .by_grant = true)
DESTROYS("vm", "snapshot remove", "VM [SNAPSHOT]", "delete a snapshot and merge its files; the VM may run",
	"The VM's present state and its other snapshots stay as they are.",
	1, 2, OPTIONS(ACTS, OPT_ALL_SNAPSHOTS, OPT_YES, OPT_WITH_TAGS), SENDS_COMMAND(VM_TASK), cmd_vm_snapshot_delete, loss_of_snapshots,
	MANY("merged", "! template copy superseded ", 0), ANSWER(json_accepted), .by_grant = true)
COMMAND("vm", "snapshot merge", "VM", "finish a merge that has failed or was cancelled",
	"Snapshots whose files are missing are taken off the list.", 1, 1, OPTIONS(ACTS, MANY_VMS), SENDS_COMMAND(VM_TASK), cmd_vm_snapshot_merge,
	MANY("merged", "! template copy superseded ", 0), .gentle = true, ANSWER(json_accepted), .by_grant = true)
COMMAND("vm", "backup", "VM...", "back up a VM's disks and definition now; it may run",
	"Only what has changed is stored. The backup gives way to a migration, a stop or a change of the VM, and\n"
	"goes on afterwards. No job deletes a restore point that is made by hand. See also 'hvcluster backups'.",
	1, CLI_EXEC_ARGS_MAX, OPTIONS(ACTS, OPT_TARGET, OPT_FULL, OPT_IGNORE_IMAGES, MANY_VMS), SENDS_COMMAND(VM_BACKUP), cmd_vm_backup,
	MANY("backed up", "!", 0), .gentle = true, ANSWER(json_accepted), .by_grant = true)
COMMAND("vm", "restore", "VM [POINT]", "put a VM back to a backup, or add it from one",
	"VM is a name or UUID of 'hvcluster backups list'. Without POINT the newest undamaged one is taken. With\n"
	"--replace the VM's present disks are deleted once the restored ones are complete. With --as a new VM is added. With\n"
	"neither, a VM that the cluster has lost comes back with its name, UUID and MAC addresses.\n"
	"POINT is an id, or its beginning. Without --target all targets are searched, and an original comes before\n"
	"its backup copy. With --replace the VM keeps its name, attributes, rules and jobs.\n\n"
	"Each disk goes back to its storage. --folder or --storage names another for all disks, and --place for one.\n"
	"A VM that a paired site runs is left stopped, unless --off names that site. So is one that does not run\n"
	"here, if a site cannot tell.\n\n"
	"With --salvage a damaged restore point counts too. Other targets are asked for what it lacks, and the rest reads as\n"
	"zeros. --wait and 'hvcluster backups status VM' list the lost ranges, in --json under the key salvage.\n\n"
	"Further keys of --json are point, disks (name, source, storage, restored), skipped_disks, warnings, starts,\n"
	"and jobs (those that cover the VM).\n\n"
	"  hvcluster vm restore web1 3fa81c07 --replace --stop --start --wait\n"
	"  hvcluster vm restore web1 --replace --stop --instant\n"
	"  hvcluster vm restore web1 --as web1-old --place vdb=big --bandwidth 50M --wait",
	1, 2, OPTIONS(ACTS, OPT_TARGET, OPT_AS, OPT_REPLACE, OPT_REPLACED_DISKS, OPT_STOP_FIRST, OPT_CLUSTER_OFF, OPT_OFF_ELSEWHERE, OPT_FOLDER, OPT_NETS,
		OPT_NEW_START, OPT_INSTANT, OPT_NEW_FORCE, OPT_DELETE_SNAPSHOTS, OPT_PURGE, OPT_NEW_STORAGE, OPT_PLACES, OPT_RESTORE_BANDWIDTH,
		OPT_LINK_DOWN, OPT_SALVAGE, OPT_ACCEPT_LOSS, OPT_DRY_RUN, OPT_YES, LABELS),
	SENDS_COMMAND(VM_TASK), cmd_vm_restore, ANSWER(json_restore), .by_grant = true)
COMMAND("vm", "lock", "VM REASON", "keep the cluster from moving or stopping a VM, for example for another backup tool",
	"The lock holds until 'hvcluster vm unlock', or until the VM's host is lost.\n"
	"A boot of that host ends it, too.",
	2, 2, OPTIONS(SHOWS, MANY_VMS), SENDS_COMMAND(VM_LOCK), cmd_vm_lock, MANY("locked", "! copy superseded ", 0),
	ANSWER(json_accepted))
COMMAND("vm", "unlock", "VM", "let the cluster move and stop a VM again",
	NULL, 1, 1, OPTIONS(SHOWS, MANY_VMS), SENDS_COMMAND(VM_LOCK), cmd_vm_unlock, MANY("unlocked", "! copy superseded ", 0),
	ANSWER(json_accepted))
COMMAND("vm", "list", "[HOST]", "the VMs, or those of a host",
	"With --wide, a CPU figure of 100% is all vCPUs of the VM. Addresses come from the guest's agent, or else\n"
	"from the host's ARP table, and may be a minute old. --wide --json also fills details: macs, notes, and\n"
	"given_addresses, which are those of 'vm create --ip'.",
	0, 1, OPTIONS(SHOWS, OPT_HOST, OPT_NODE, OPT_WITH_TAGS, OPT_STATE, OPT_WIDE, OPT_OF_PROJECT), SENDS_REQUEST(VM_LIST), cmd_vm_list,
	ANSWER(json_vms), .by_grant = true)
COMMAND("vm", "show", "VM", "one VM: its state, addresses, hardware and disks",
	"The system and the addresses appear if the guest's agent answers within 1.5 s. Attributes appear if they\n"
	"differ from their defaults. --xml prints the definition for the next start, with the disks, media and\n"
	"interfaces that were changed while the VM ran.",
	1, 1, OPTIONS(SHOWS, OPT_XML), SENDS_REQUEST(VM_SHOW), cmd_vm_show,
	.variant = {OPT_XML, {SENDS_REQUEST(VM_SHOW), .xml = true}}, ANSWER(json_vm), .by_grant = true)
COMMAND("vm", "explain", "VM", "why a VM is where it is, and which other hosts could run it",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(VM_SHOW), cmd_vm_explain, ANSWER(json_vm_explained), .by_grant = true)
COMMAND("vm", "history", "VM", "a VM's outages: when, how long, why, and in which phase",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(VM_HISTORY), cmd_vm_history, ANSWER(vm_history_response), .by_grant = true)
COMMAND("vm", "stats", "VM", "a VM's CPU, memory, disk and network over an hour, a day, a week, a month or a year",
	"The figures follow the VM through migrations, failovers and a new name. --json has the mean and the\n"
	"busiest minute of each step, and null for a step in which the VM did not run.",
	1, 1, OPTIONS(SHOWS, OPT_RANGE), SENDS_QUERY(LOAD), cmd_vm_stats, ANSWER(json_load), .by_grant = true)

COMMAND("template", "list", "", "the templates, which 'vm template' makes and 'vm clone' uses",
	"The keys of --json are those of 'vm list'.",
	0, 0, OPTIONS(SHOWS, OPT_WITH_TAGS), SENDS_REQUEST(VM_LIST), cmd_template_list, ANSWER(json_vms), .by_grant = true)

#define TAG_COLUMNS "TAG=*name|>VMS=vms|NAMES=names|BACKUP JOBS=jobs|RULES=rules|REPLICATED TO=site|LEFT OUT=!left_out"
LIST("tag", "list", "", "the tags: their VMs, and the jobs, rules and replications that select by them",
	NULL, 0, 0, OPTIONS(SHOWS), TAG_LIST, TAG_COLUMNS,
	"No tags. Add one: hvcluster tag add VM TAG", ANSWER(tag_list_response), .by_grant = true)
LIST("tag", "show", "TAG", "one tag", NULL, 1, 1, OPTIONS(SHOWS), TAG_LIST, TAG_COLUMNS, "", ANSWER(tag_list_response),
	.by_grant = true)
#undef TAG_COLUMNS
COMMAND("tag", "add", "VM[,VM...] TAG...", "give VMs tags",
	"A tag has up to 63 letters, digits, '.', '_', '-', '+' and ':', and is kept in lower case. Backup jobs, rules\n"
	"and replications that select by the tag apply to the VM at once. With --all or --tag all words are tags.\n"
	"--tag also takes a list with commas. 'vm set' replaces all tags with tags=, and also takes tags+= and\n"
	"tags-=.",
	2, CLI_EXEC_ARGS_MAX, OPTIONS(SHOWS, MANY_VMS), SENDS_COMMAND(VM_SET), cmd_vm_tag, MANY("tagged", "! copy ", 0),
	ANSWER(json_accepted), .by_grant = true)
COMMAND("tag", "remove", "VM[,VM...] TAG...", "take tags away from VMs",
	"The VM leaves the backup jobs and rules of these tags, and the command says which. Its backups stay, and its\n"
	"replication goes on. With --all or --tag all words are tags.",
	2, CLI_EXEC_ARGS_MAX, OPTIONS(SHOWS, MANY_VMS), SENDS_COMMAND(VM_SET), cmd_vm_untag, MANY("untagged", "! copy ", 0),
	ANSWER(json_accepted), .by_grant = true)
/* clang-format on */
