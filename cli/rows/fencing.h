/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: fence devices and quorum. */
/* clang-format off */
COMMAND("fence", "add", "[HOST] DEVICE", "add a device that powers a host off",
	"AGENT is a fence agent (see 'ls /usr/sbin/fence_*' and its man page); its options are given\n"
	"with -o. Passwords are read from a file or from standard input, because every user can see a\n"
	"command line. All devices of a level are used, one after the other; the next level when one fails.\n"
	"The keys of -o are those of the agent's standard input, and --map sets its option plug. The levels of a host\n"
	"go from 1 to 8.\n\n"
	"  hvcluster fence add host1 ipmi --agent fence_ipmilan -o ip=10.0.9.1 -o username=admin \\\n"
	"      -o lanplus=1 --secret-file password=/root/bmc1\n"
	"  hvcluster fence test host1\n\n"
	"One device for several hosts, each on an outlet of its own: with --map, and without HOST.\n\n"
	"  hvcluster fence add pdu --map host1=3,host2=4 --level 2 --agent fence_apc -o ip=10.0.9.9 \\\n"
	"      --secret-file password=/root/pdu",
	1, 2, OPTIONS(OPT_JSON, OPT_AGENT, OPT_LEVEL, OPT_AGENT_TIMEOUT, OPT_OPTION, OPT_SECRET_FILE, OPT_SECRET_STDIN,
		OPT_MAP, OPT_DELAY, OPT_DELAY_RANDOM, OPT_PROOF, OPT_REQUIRE, OPT_UNFENCE),
	SENDS_COMMAND(FENCE_ADD), cmd_fence_add, ANSWER(json_accepted))
COMMAND("fence", "set", "HOST DEVICE", "change a fence device's options, password, level or delays",
	"What no option names stays; -o KEY= removes an option or a secret. The changed device is tested like a new one.\n\n"
	"  hvcluster fence set host1 ipmi -o ip=10.0.9.21 --secret-file password=/root/bmc1",
	2, 2, OPTIONS(OPT_JSON, OPT_AGENT, OPT_LEVEL, OPT_AGENT_TIMEOUT, OPT_OPTION, OPT_SECRET_FILE, OPT_SECRET_STDIN,
		OPT_DELAY, OPT_DELAY_RANDOM, OPT_PROOF),
	SENDS_COMMAND(FENCE_ADD), cmd_fence_set, ANSWER(json_accepted))
COMMAND("fence", "level", "HOST LEVEL", "whether a level of devices must see the host off, or may wait",
	"Some devices only wait until the host must be off: fence_sbd, and the host's own watchdog (LEVEL\n"
	"watchdog). With --require seen this is no proof: the next level is tried, and if none can see the\n"
	"host off, its VMs wait for 'hvcluster fence confirm'. The setting fence_proof is for all hosts.\n\n"
	"  hvcluster fence level host1 1 --require seen\n"
	"  hvcluster fence level host1 watchdog --require any",
	2, 2, OPTIONS(SHOWS, OPT_REQUIRE), SENDS_COMMAND(FENCE_LEVEL), cmd_fence_level, ANSWER(json_accepted))
COMMAND("fence", "remove", "HOST DEVICE", "remove a fence device",
	NULL, 2, 2, OPTIONS(SHOWS), SENDS_COMMAND(FENCE_REMOVE), cmd_fence_remove, ANSWER(json_accepted))
COMMAND("fence", "list", "[HOST]", "the fence devices, and the hosts that have none",
	NULL, 0, 1, OPTIONS(SHOWS), SENDS_REQUEST(FENCE_LIST), cmd_fence_list, ANSWER(fence_list_response))
COMMAND("fence", "show", "HOST", "one host's fence devices",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(FENCE_LIST), cmd_fence_list, ANSWER(fence_list_response))
COMMAND("fence", "test", "[HOST [DEVICE]]", "ask a fence device for the host's power state; nothing is switched off",
	"Without DEVICE all of the host's devices, with --all those of every host. Each test of a device is run\n"
	"by the next host, so that every host's connection to it is tried. The cluster also tests by itself:\n"
	"setting fence_test_interval_s.",
	0, 2, OPTIONS(OPT_JSON, OPT_TIMEOUT, OPT_ALL), SENDS_COMMAND(FENCE_TEST), cmd_fence_test, .waits = true,
	.gentle = true, ANSWER(json_accepted))
COMMAND("fence", "confirm", "HOST", "confirm that a lost host is off, when no device can prove it",
	"The cluster then starts the host's VMs elsewhere at once. If the host is not off, they run\n"
	"twice and destroy their disks. Look at the machine itself: its power LED, its cable.\n"
	"The host's name must be typed on a terminal, unless --yes is given.",
	1, 1, OPTIONS(OPT_JSON, OPT_YES), SENDS_COMMAND(FENCE_CONFIRM), cmd_fence_confirm, ANSWER(json_accepted))

COMMAND("fence", "host", "HOST", "switch a host off now, whether it works or not",
	"Its VMs are started elsewhere when it is proven off.\n"
	"The command needs --yes, a fence device, and another host to run it. The limit of fence_window_s does not\n"
	"hold it back. A host that is apart can also be ended by its watchdog.",
	1, 1, OPTIONS(ACTS, OPT_YES), SENDS_COMMAND(NODE_FENCE), cmd_fence_node, ANSWER(json_accepted))

COMMAND("", "quorum", "", "the votes, how many more hosts may be lost, and what each loss would mean",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_REQUEST(QUORUM), cmd_quorum, ANSWER(quorum_response))
COMMAND("quorum", "device", "add|set|remove [ADDRESS]", "add or remove a witness, which breaks ties between two hosts",
	"ADDRESS is a machine outside of the cluster with the package corosync-qnetd; the cluster's hosts need\n"
	"corosync-qdevice. 'add' logs in there once by ssh to get a certificate: as root, or as USER@ADDRESS with\n"
	"sudo. All hosts must be online. VMs keep running, and a change that fails is undone.\n"
	"'add' needs an even number of hosts. 'remove' also works while the witness is down.\n"
	"'set --zone' says in which zone the witness is.",
	1, 2, OPTIONS(ACTS, OPT_CERTIFICATE, OPT_ZONE), SENDS_COMMAND(QUORUM_DEVICE), cmd_quorum_device, .waits = true, ANSWER(json_accepted))
COMMAND("quorum", "disk", "add|remove [STORAGE]", "add or remove a disk witness: a storage that decides between two hosts",
	"With it two hosts fail over without a BMC or a third machine. STORAGE is an NFS share, a Ceph pool or a\n"
	"shared LUN. Both hosts must be online and have watchdogs, and neither may be a storage server.\n"
	"'add' waits until each host reads what the other writes, and is undone if that fails. VMs keep running.\n"
	"A host that loses the other host and the storage at once is reset. 'remove' also works while the storage\n"
	"is down.",
	1, 2, OPTIONS(OPT_JSON), SENDS_COMMAND(SETTING_SET), cmd_quorum_disk, ANSWER(quorum_response))
COMMAND("quorum", "tune", "", "set corosync's timers on all hosts, so that lost packets reset no host",
	"'init' sets them. Run this in an older or adopted cluster, and after adding or removing a link by hand.\n"
	"All hosts get this host's corosync.conf with 'token_retransmits_before_loss_const: 20', or less for a\n"
	"token below 1 s. A single link also gets 'knet_ping_interval: 200', 'knet_ping_timeout: 3000' and\n"
	"'knet_pong_count: 1'; with several links these are removed. The token stays as it is.\n"
	"All hosts must be online. VMs keep running, and a change that fails is undone.",
	0, 0, OPTIONS(OPT_JSON, OPT_TIMEOUT), SENDS_COMMAND(QUORUM_TUNE), cmd_quorum_tune, .waits = true, ANSWER(json_accepted))
COMMAND("quorum", "force", "", "go on without a quorum, when the missing hosts are gone for good",
	"For when most of the hosts are destroyed, or one of two that were both down. Run it on a host\n"
	"that is left. It asks for the name of each missing host: you confirm that it is off and stays\n"
	"off. If one of them still runs, VMs run twice and destroy their disks. Refused while the\n"
	"cluster has a quorum, or a majority may still be at work.\n"
	"A script gives --yes, and names exactly the missing hosts with --off.",
	0, 0, OPTIONS(OPT_JSON, OPT_YES, OPT_OFF), SENDS_REQUEST(QUORUM_FORCE), cmd_quorum_force, ANSWER(command_response))
/* clang-format on */
