/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: disarming, shutting down, rolling updates and upgrades. */
/* clang-format off */
COMMAND("", "disarm", "", "fence, start, stop and move nothing until 'hvcluster arm'",
	"For work on the network, the storage or the fence devices. The cluster goes on watching the VMs. A\n"
	"host that is lost meanwhile is fenced when the cluster is armed. With --ignore you may start, stop\n"
	"and move VMs by hand; when the cluster is armed, it takes them over where they are.\n"
	"Work in progress is finished. 'vm start' and 'vm stop' are kept until the cluster is armed, and other\n"
	"requests about VMs are refused.",
	0, 0, OPTIONS(SHOWS, OPT_IGNORE), SENDS_COMMAND(ARM), cmd_disarm, ANSWER(json_accepted))
COMMAND("", "arm", "", "let the cluster act again",
	NULL, 0, 0, OPTIONS(SHOWS), SENDS_COMMAND(ARM), cmd_arm, .gentle = true, ANSWER(json_accepted))
DESTROYS("", "shutdown", "", "shut down all VMs, and power off all hosts",
	"Guests stop in the reverse order of their rules, and nothing is fenced. When the hosts are back, the\n"
	"VMs that ran start again. The shutdown goes on if this host fails, and the command may be repeated\n"
	"on every host. A script needs --yes. For a UPS: hvcluster shutdown --yes || systemctl poweroff",
	0, 0, OPTIONS(ACTS, OPT_HOLD, OPT_YES, OPT_DRY_RUN), SENDS_COMMAND(SITE_SHUTDOWN), cmd_shutdown, loss_of_site,
	ANSWER(json_shutdown))
COMMAND("", "startup", "", "start the VMs that ran before 'hvcluster shutdown --hold'",
	"Also calls off a shutdown whose hosts are still on.",
	0, 0, OPTIONS(ACTS), SENDS_COMMAND(SITE_STARTUP), cmd_startup, .gentle = true, ANSWER(json_accepted_or_brief))

DESTROYS("", "roll", "[HOST...]", "update the hosts one after the other, while the VMs run",
	"Each host is drained, runs /etc/hvcluster/update (without that file: apt), reboots if that asks for it,\n"
	"and is resumed when it is healthy. All hosts are checked first. The first failure stops the rolling update. It goes\n"
	"on without this command, also when this host reboots.\n\n"
	"Named hosts are updated in that order. All hosts must be online, and one that was in maintenance stays so.\n"
	"The checks cover each host's update program, apt's sources, the quorum without it, and a place for its VMs.\n"
	"With --restart-vms a reboot may also shut down VMs that are not the cluster's.\n\n"
	"If every host has a new release of hvcluster at the end, --wait on a terminal offers 'upgrade finish'.\n"
	"--yes does not accept that offer.",
	0, HV_MAX_NODES, OPTIONS(ACTS, OPT_YES, OPT_DRY_RUN, OPT_REBOOT, OPT_RESTART_VMS, OPT_STOP_TIED_VMS, OPT_UPDATE_TIMEOUT, OPT_HOST_TIMEOUT),
	SENDS_COMMAND(ROLL), cmd_roll, roll_loses, ANSWER(roll_response))
COMMAND("roll", "status", "[HOST]", "the latest rolling update host by host, and the last output of an update program",
	"Only root sees the output. --wait follows the rolling update, and ends with its result.",
	0, 1, OPTIONS(ACTS), SENDS_REQUEST(ROLL), cmd_roll_status, ANSWER(roll_response))
COMMAND("roll", "continue", "", "go on with a rolling update that has stopped; hosts that are done are left alone",
	NULL, 0, 0, OPTIONS(ACTS, OPT_SKIP, OPT_RESTART_VMS, OPT_STOP_TIED_VMS, OPT_UPDATE_TIMEOUT, OPT_HOST_TIMEOUT),
	SENDS_COMMAND(ROLL_CONTINUE), cmd_roll_continue, ANSWER(roll_response))
COMMAND("roll", "cancel", "", "end a rolling update, or give up one that has stopped",
	"An update or reboot that has begun is waited for, and its host is resumed. A second 'roll cancel' ends\n"
	"the rolling update at once, and leaves that host in maintenance. An update program is never killed.",
	0, 0, OPTIONS(ACTS), SENDS_COMMAND(ROLL_CANCEL), cmd_roll_cancel, ANSWER(roll_response))
DESTROYS("", "drill", "HOST", "test a failover: drain a host, and really take it away",
	"The drained host gets a small VM on each shared storage, and is then switched off by its fence device or\n"
	"reset by its watchdog. Each phase is reported beside its forecast. The cluster brings the host back and\n"
	"deletes those VMs. 'roll status' and 'roll cancel' work for a drill too. A script needs --yes.\n"
	"With --json the warnings are in the key warning.",
	1, 1, OPTIONS(ACTS, OPT_YES, OPT_DRY_RUN, OPT_DRILL_BY, OPT_TRUST_WIRING, OPT_HOST_TIMEOUT),
	SENDS_COMMAND(DRILL), cmd_drill, drill_loses, ANSWER(json_drill))

COMMAND("", "upgrade", "", "which host runs which release, and what the upgrade waits for",
	"'hvcluster roll' installs the new release from the hosts' apt repository. The Debian package restarts\n"
	"clusterd; after 'make install' run 'hvcluster upgrade restart'.",
	0, 0, OPTIONS(SHOWS), SENDS_REQUEST(UPGRADE), cmd_upgrade, ANSWER(upgrade_response))
COMMAND("upgrade", "restart", "", "restart this host's clusterd with the installed release; VMs go on running",
	"Upgrade host by host. Only release 0.1.0 needs 'hvcluster disarm' before the first host, and 'hvcluster arm' after the last.\n"
	"It refuses on the only member, if that would not come back as the cluster.",
	0, 0, NULL, LOCAL_ROOT, cmd_upgrade_restart)
COMMAND("upgrade", "finish", "", "end an upgrade: what is new is used from now on, and no host can go back",
	"Without this command the upgrade ends a day after every host runs the new release.\n"
	"That day begins anew if a host goes back meanwhile.",
	0, 0, OPTIONS(SHOWS), SENDS_COMMAND(UPGRADE_FINISH), cmd_upgrade_finish, ANSWER(json_accepted))
/* clang-format on */
