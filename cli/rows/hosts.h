/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: the overview, making a cluster, and its hosts. */
/* clang-format off */
COMMAND("", "status", "", "the cluster on one screen: who is there, what needs attention",
	"A host can be fenced if its watchdog is a proof, or if all devices of one level have answered the latest\n"
	"test from some host that is online.",
	0, 0, OPTIONS(SHOWS), SENDS_REQUEST(STATUS), cmd_status, ANSWER(json_status), .by_grant = true)
COMMAND("", "top", "[HOST]", "CPU, memory, disk and network of each host and VM",
	"Live on a terminal ('q' quits), once otherwise. A CPU figure of 100% is all processors of the host or VM;\n"
	"rates are bytes a second. 'vm stats' and 'host stats' look back for up to a year.\n"
	"The screen is renewed every 2 s. The keys c, m, d, n and v order the VMs as --sort does.",
	0, 1, OPTIONS(SHOWS, OPT_NODE, OPT_SORT, OPT_ONCE, OPT_HOSTS), SENDS_QUERY(STATS), cmd_top, ANSWER(json_top))
COMMAND("", "metrics", "", "the cluster's state in Prometheus' text format",
	"Prints 'hvcluster_up 0' if clusterd does not answer. On hosts with prometheus-node-exporter,\n"
	"hvcluster-metrics.timer writes the metrics for its textfile collector every 15 s.\n"
	"The exit status is 0 also without clusterd. A host without quorum reports only about itself. All users can\n"
	"read the file of --output.",
	0, 0, OPTIONS(OPT_OUTPUT), SENDS_REQUEST(STATUS), cmd_metrics, .by_grant = true)
COMMAND("", "check", "[PATH...]", "test hosts, network, storage and fencing, from each host to each",
	"Each finding has a code, its meaning and a fix. Running VMs are not disturbed. The storage of the VMs\n"
	"is tested, or each PATH instead. The exit status is 1 if there are errors.\n"
	"Warnings alone give 0. A PATH is a folder, a block device, or libvirt's pool:NAME.\n"
	"Without a PATH the report also has the open steps of the guide's checklist.",
	0, CLI_ARGS_MAX, OPTIONS(OPT_JSON, OPT_HTML), SENDS_REQUEST(CHECK), cmd_check, ANSWER(check_report))

COMMAND("", "init", "[CLUSTER]", "make this host the first one of a new cluster",
	"Says what it is going to do, and asks once. A cluster of one host works; the others join it. After a\n"
	"failure or a crash the same command goes on. A host with another cluster on it is left as it is.\n"
	"To take over an existing corosync cluster, run 'hvcluster init --adopt' on each of its hosts.\n"
	"The command writes /etc/corosync/corosync.conf, makes keys and certificates, installs libvirt's hook, opens\n"
	"libvirt's port for migrations, and starts corosync and clusterd. VMs on the host keep running.\n\n"
	"--local uses /var/lib/libvirt/images. If it is interrupted once the cluster runs, finish with 'storage add\n"
	"--local' and 'settings set vm_folder'.\n\n"
	"The keys of --json are cluster, node, address and token. With --adopt, pending lists the hosts that are not\n"
	"adopted yet.",
	0, 1, OPTIONS(OPT_JSON, OPT_YES, OPT_ADDRESS, OPT_LINK2, OPT_WATCHDOG, OPT_ADOPT, OPT_INIT_LOCAL), LOCAL_ROOT, cmd_init,
	ANSWER(json_init))
COMMAND("", "token", "", "print the command with which one more host joins the cluster",
	"The token in it is for one host and for an hour. Any host of the cluster can make one, and any can answer\n"
	"the host that joins.\n"
	"--valid allows up to 7 days. The keys of --json are address, token and valid_s.",
	0, 0, OPTIONS(SHOWS, OPT_VALID), SENDS_COMMAND(TOKEN_ADD), cmd_token, ANSWER(json_token))
COMMAND("", "join", "[ADDRESS] TOKEN", "make this host a member of a cluster that exists",
	"'hvcluster token', on a host of the cluster, prints the whole command. With '-' for TOKEN it is read from\n"
	"standard input. Says what it is going to do, and asks once. After a failure or a crash the same command\n"
	"goes on; what the cluster refuses is undone.\n"
	"Nothing changes before the token, name, addresses, release and clock are checked. The host's private key\n"
	"never leaves it. The keys of --json are cluster, node and address.",
	1, 2, OPTIONS(OPT_JSON, OPT_YES, OPT_ADDRESS, OPT_LINK2, OPT_WATCHDOG), LOCAL_ROOT, cmd_join, ANSWER(json_joined))

COMMAND("host", "list", "", "the hosts",
	"The coordinator has a star. A host that was taken out of corosync.conf is listed until it is off, has no VM\n"
	"and no fence device, and no rule needs it.",
	0, 0, OPTIONS(SHOWS), SENDS_REQUEST(STATUS), cmd_node_list, ANSWER(json_hosts))
COMMAND("host", "show", "HOST", "one host: its software, VMs, fence devices and latest events",
	"Updates are counted by the package lists of the host's latest 'apt-get update'. The count begins when\n"
	"the host is first asked, so it appears some seconds later.",
	1, 1, OPTIONS(SHOWS), SENDS_REQUEST(NODE_SHOW), cmd_node_show, ANSWER(json_host))
COMMAND("host", "stats", "HOST", "a host's CPU, memory, disk and network over an hour, a day, a week, a month or a year",
	"The keys of --json are those of 'vm stats'.",
	1, 1, OPTIONS(SHOWS, OPT_RANGE), SENDS_QUERY(LOAD), cmd_host_stats, ANSWER(json_load))
COMMAND("host", "adapters", "HOST", "a host's network adapters, bonds, bridges and VLANs",
	"The state no-link means that the interface is switched on and has no carrier. Errors count since the boot.",
	1, 1, OPTIONS(SHOWS), SENDS_QUERY(ADAPTERS), cmd_host_adapters, ANSWER(json_host_adapters))
COMMAND("host", "disks", "HOST", "a host's disks, with their partitions and volumes",
	"A multipath device or a RAID is listed below each of its members. 'disk list' shows the disks of a VM.",
	1, 1, OPTIONS(SHOWS), SENDS_QUERY(DISKS), cmd_host_disks, ANSWER(json_host_disks))
COMMAND("host", "log", "HOST", "a host's system log (the systemd journal), also of former boots",
	"Only administrators may read it. A search ends after 15 s, and says how far back it has come.\n"
	"'events' shows what the cluster has decided.",
	1, 1, OPTIONS(SHOWS, OPT_LOG_LINES, OPT_LOG_UNTIL, OPT_LOG_UNIT, OPT_LOG_SEARCH, OPT_LOG_WARNINGS, OPT_ACTIONS_BEFORE),
	SENDS_QUERY(JOURNAL), cmd_host_log, ANSWER(json_host_log))
COMMAND("host", "drain", "HOST", "move every VM off a host by live migration, and keep the host empty",
	"The host stays a member of the cluster; it may be rebooted or repaired when the drain is\n"
	"done. With --wait the command shows the progress and what holds the drain.\n"
	"The exit status is then 1 if a guest has died meanwhile. With --dry-run it is 4 if a VM could not leave.",
	1, 1, OPTIONS(ACTS, OPT_DRY_RUN), SENDS_COMMAND(NODE_DRAIN), cmd_node_drain, .gentle = true, ANSWER(json_host_drain))
COMMAND("host", "resume", "HOST", "let a drained host hold VMs again",
	"VMs that the drain has moved go back, unless they were moved by hand meanwhile or the\n"
	"setting maintenance_return is off; --wait waits for them. This command also takes back an announced\n"
	"shutdown. A VM with live_migration=off returns by a restart or a save; one with a named device stays where it is.",
	1, 1, OPTIONS(ACTS), SENDS_COMMAND(NODE_RESUME), cmd_node_resume, .gentle = true, ANSWER(json_accepted))
NODE_ASK("release", "let a host out of quarantine: it may hold VMs again",
	"A host that is fenced quarantine_fences times within an hour may be a member and gets no VMs until\n"
	"it is released, or quarantine_s has passed. Find out first why it was fenced.",
	OPTIONS(SHOWS), NODE_RELEASE, "released: it may hold VMs again")
COMMAND("host", "shutdown", "HOST", "announce that a host will be powered off, and wait until that is safe",
	"Its VMs are shut down and started elsewhere, leave live, or wait for the host: see the setting\n"
	"node_shutdown. The host is not fenced for going down. Without --execute, power it off yourself\n"
	"when the command has ended.\n"
	"--execute works only on HOST itself.",
	1, 1, OPTIONS(OPT_JSON, OPT_TIMEOUT, OPT_EXECUTE, OPT_CANCEL), SENDS_COMMAND(NODE_SHUTDOWN), cmd_node_shutdown,
	ANSWER(json_accepted))
COMMAND("host", "reboot", "HOST", "announce that a host will be rebooted, and wait until that is safe",
	"As 'host shutdown'; with node_shutdown=conditional its VMs are shut down and wait for it, up to\n"
	"frozen_timeout_s.",
	1, 1, OPTIONS(OPT_JSON, OPT_TIMEOUT, OPT_EXECUTE, OPT_CANCEL), SENDS_COMMAND(NODE_SHUTDOWN), cmd_node_reboot,
	ANSWER(json_accepted))
COMMAND("host", "power on", "HOST", "switch an offline host on by its fence devices",
	"All of its BMCs and outlets are switched on, the last level first. --wait waits for them, and not for the boot.\n"
	"A lost host is refused until its fencing has ended. A host that runs is left as it is.",
	1, 1, OPTIONS(ACTS), SENDS_COMMAND(NODE_POWER_ON), cmd_host_power_on, ANSWER(json_accepted))
COMMAND("host", "power status", "HOST", "ask a host's fence devices whether it is on or off",
	"A BMC's answer counts before that of an outlet, which stays on when its host shuts down. The command fails if\n"
	"the devices do not tell. Its answer is no proof for a failover.",
	1, 1, OPTIONS(OPT_JSON, OPT_TIMEOUT), SENDS_COMMAND(FENCE_TEST), cmd_host_power_status, .waits = true,
	.gentle = true, ANSWER(json_host_power))
COMMAND("host", "remove", "HOST...", "take a host out of the cluster for good",
	"Its VMs leave by live migration. Then it loses its vote, clusterd and corosync stop there, and every\n"
	"other host gets a corosync.conf without it. A host that is lost must be proven off before. Run this\n"
	"command on another host. 'hvcluster host list' shows how far it is, and 'hvcluster host resume' calls\n"
	"it off while VMs leave.\n"
	"A VM that cannot leave ends the removal, too. The new corosync.conf is made from that of the host where you\n"
	"run the command. The removed host's fence devices are forgotten. A host that is no longer in corosync.conf\n"
	"is only forgotten.\n"
	"Several hosts are removed in one step, if all of them are off. That is needed after 'quorum force', because\n"
	"the hosts that are online must be a majority of those that stay.",
	1, HV_MAX_NODES, OPTIONS(ACTS), SENDS_COMMAND(NODE_REMOVE), cmd_node_remove, ANSWER(json_accepted))
COMMAND("host", "replace", "HOST [ADDRESS] TOKEN", "make this new machine a member in the place of a host that is off",
	"Run it on the new machine, with ADDRESS and TOKEN from 'hvcluster token'. HOST must be proven off. The new\n"
	"machine may have HOST's name and addresses, and takes its place in rules. HOST's BMC is dropped; its other\n"
	"fence devices are offered. After a failure or a crash the same command goes on.\n"
	"A device that is kept counts once it has reported the new host as on. VMs that a drain has moved off HOST\n"
	"return to the new host.",
	2, 3, OPTIONS(OPT_JSON, OPT_YES, OPT_ADDRESS, OPT_LINK2, OPT_WATCHDOG, OPT_FENCE_DEVICES),
	LOCAL_ROOT, cmd_node_replace, ANSWER(json_joined))
COMMAND("host", "set", "HOST address=IP|link2=IP|zone=ZONE", "change a host's address or zone while its VMs run",
	"Give the host the new address first, and keep the old one until the command has ended. All hosts must be\n"
	"online. corosync's link and the host's certificate are changed. If the other hosts do not reach the new\n"
	"address, the change is undone.\n\n"
	"A zone is a room or rack that may fail as a whole; zone=none removes the label. 'apart' rules and replicas\n"
	"prefer different zones, and 'status' says whether the cluster outlives each.",
	2, 2, OPTIONS(OPT_JSON, OPT_TIMEOUT), SENDS_COMMAND(NODE_ADDRESS), cmd_node_set, .waits = true, ANSWER(json_accepted))
/* clang-format on */
