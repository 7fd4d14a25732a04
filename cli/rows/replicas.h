/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rows of command_rows.h: other sites, and copies of VMs there. */
/* clang-format off */
COMMAND("site", "list", "", "the other sites, and whether they answer",
	"A silent site is shown as unreachable after about 20 s.",
	0, 0, OPTIONS(SHOWS), SENDS_REQUEST(SITE_LIST), cmd_site_list, ANSWER(site_list_response))
COMMAND("site", "show", "SITE", "one other site, and what it may use here",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(SITE_LIST), cmd_site_list, ANSWER(site_list_response))
COMMAND("site", "token", "[NAME]", "print the command with which another cluster pairs with this one",
	"The token is for one site and for an hour. NAME is that site's name here (default: the name of its cluster).\n"
	"The site can deliver replicas into the storages that are named, and nothing else.\n\n"
	"The site calls TCP port 5421 of the addresses in corosync.conf, and of this host's address with the default\n"
	"route. Behind NAT, give --address for each host. An IPv6 address with a port stands in brackets. The keys of\n"
	"--json are token and valid_s.\n\n"
	"  hvcluster site token --storage replicas --quota 2T",
	0, 1, OPTIONS(SHOWS, OPT_GRANT_STORAGES, OPT_QUOTA, OPT_GRANT_BRIDGES, OPT_OWN_ADDRESSES, OPT_VALID),
	SENDS_COMMAND(SITE_TOKEN_ADD), cmd_site_token, ANSWER(json_site_token))
COMMAND("site", "pair", "TOKEN", "pair this cluster with the one that has made the token",
	"'hvcluster site token' at the other site prints the whole command. With '-' for TOKEN it is read from standard\n"
	"input. The sites must reach each other at TCP port 5421. If it breaks off, repeat it with the same token.\n"
	"The key of --json is site.",
	1, 1, OPTIONS(SHOWS, OPT_SITE_AS, OPT_GRANT_STORAGES, OPT_QUOTA, OPT_GRANT_BRIDGES, OPT_OWN_ADDRESSES), LOCAL_ROOT, cmd_site_pair,
	.remote = true, ANSWER(json_paired))
COMMAND("site", "set", "SITE", "change what another site may use here, or its addresses",
	"An option that is given replaces its former values; the word 'none' clears them.\n"
	"The addresses of --address are tried before those of the site's hosts.",
	1, 1, OPTIONS(SHOWS, OPT_GRANT_STORAGES, OPT_QUOTA, OPT_GRANT_BRIDGES, OPT_SITE_ADDRESSES), SENDS_COMMAND(SITE_SET), cmd_site_set,
	ANSWER(json_accepted))
COMMAND("site", "remove", "SITE", "end the pairing with another site",
	NULL, 1, 1, OPTIONS(SHOWS, OPT_SITE_FORCE), SENDS_COMMAND(SITE_REMOVE), cmd_site_remove, ANSWER(json_accepted))

COMMAND("replica", "add", "VM SITE|HOST", "keep a copy of a VM at another site or on another host, seconds behind",
	"Pair the sites first: 'hvcluster site token' there. The command waits until SITE has accepted or refused the\n"
	"VM, and with --wait also for the first sync. The VM may run meanwhile.\n"
	"For a VM on local storage, SITE may be a host of this cluster, to which the VM can then fail over.\n"
	"A replica on a host takes only the settings --interval, --bandwidth and --max-loss, which is 10s to 24h, or\n"
	"none.\n\n"
	"With --tag, a repeated command changes the options only for VMs to come. With --json the key replica is as\n"
	"in 'replica list', and null without --wait.\n\n"
	"  hvcluster replica add db1 host2 --max-loss 3m --wait\n"
	"  hvcluster replica add web1 berlin --interval 10s --bridge br0=br-dmz --wait\n"
	"  hvcluster replica add --tag prod berlin",
	1, 2, OPTIONS(ACTS, REPLICATES, OPT_REPLICA_TAG), SENDS_COMMAND(REPLICA_ADD), cmd_replica_add,
	.gentle = true, ANSWER(json_replica_add))
COMMAND("replica", "list", "[VM]", "the replicated VMs: their role here, and how far behind their replicas are",
	NULL, 0, 1, OPTIONS(SHOWS), SENDS_REQUEST(REPLICA_LIST), cmd_replica_list, ANSWER(replica_list_response))
COMMAND("replica", "show", "VM", "one VM's replication: its state and its settings",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(REPLICA_LIST), cmd_replica_list, ANSWER(replica_list_response))
COMMAND("replica", "set", "VM", "change how a VM is replicated",
	"What no option names stays. --storage, --bridge and --skip-disk replace their whole list; 'none' empties it.",
	1, 1, OPTIONS(SHOWS, REPLICATES, MANY_VMS), SENDS_COMMAND(REPLICA_SET), cmd_replica_set,
	MANY("changed", "! copy superseded ", 0), ANSWER(json_accepted))
COMMAND("replica", "pause", "VM", "send nothing until 'replica resume'; the replica stays usable",
	NULL, 1, 1, OPTIONS(SHOWS, MANY_VMS), SENDS_COMMAND(REPLICA_SET), cmd_replica_pause, MANY("paused", "! copy superseded ", 0),
	ANSWER(json_accepted))
COMMAND("replica", "resume", "VM", "go on with a paused replication",
	NULL, 1, 1, OPTIONS(SHOWS, MANY_VMS), SENDS_COMMAND(REPLICA_SET), cmd_replica_resume,
	MANY("resumed", "! copy superseded ", 0), .gentle = true, ANSWER(json_accepted))
COMMAND("replica", "resync", "VM", "compare a VM's disks with the replica, and send what differs",
	"Replication does this by itself when it has lost track of the changes. Use it if you doubt the replica's storage.",
	1, 1, OPTIONS(SHOWS, OPT_WITH_TAGS), SENDS_COMMAND(REPLICA_SET), cmd_replica_resync,
	MANY("set to resync", "! copy superseded ", 0), ANSWER(json_accepted))
COMMAND("replica", "move", "VM HOST", "keep a VM's replica on another host of this cluster",
	"All data is sent, and the VM is unprotected meanwhile. The former replica gets no more syncs, and is\n"
	"deleted when the new one is complete. Until then, naming its host calls the move off.\n"
	"The cluster does the same by itself when a replica's host has been away for the setting copy_replace_s.\n"
	"--wait and --json are as in 'replica add'.",
	2, 2, OPTIONS(ACTS), SENDS_COMMAND(REPLICA_SET), cmd_replica_move, ANSWER(json_replica_add))
COMMAND("replica", "remove", "VM", "end the replication of a VM; a replica on a host is deleted, one at a site stays",
	"With --tag no more VMs are replicated for that tag. Those that are replicated already stay so.",
	0, 1, OPTIONS(ACTS, OPT_REPLICA_TAG, OPT_COPY_FORCE, OPT_PURGE), SENDS_COMMAND(REPLICA_REMOVE), cmd_replica_remove, ANSWER(json_accepted))
COMMAND("replica", "test", "VM", "start a clone of a replica without network, while replication goes on",
	"Run it at the site that keeps the replica. The clone is called VM-test, and lies beside the replica.\n"
	"Clones that get the same private network with --net reach each other.",
	1, 1, OPTIONS(ACTS, OPT_END, OPT_TEST_NETS, OPT_PURGE, OPT_FOLDER, OPT_NEW_FORCE), SENDS_COMMAND(VM_TASK), cmd_replica_test, ANSWER(json_accepted))
COMMAND("replica", "handover", "[VM...]", "planned failover: move VMs to the other site, and lose nothing",
	"Run it at the site that runs the VMs. They are shut down, their last changes are sent, and they start there\n"
	"in the order of their rules. Then they are replicated to this site.",
	0, CLI_EXEC_ARGS_MAX, OPTIONS(ACTS, OPT_SITE, OPT_STAY_STOPPED, OPT_SWITCH_TAGS), SENDS_COMMAND(REPLICA_SWITCH), cmd_replica_handover,
	ANSWER(json_accepted))
DESTROYS("replica", "failover", "[VM...]", "unplanned failover: start VMs on their replicas, when their site or host is lost",
	"Says first how old each replica is, also with --dry-run. Nothing can fence a site: if the other one is only\n"
	"cut off, the VMs run at both until the sites talk again. A script needs --yes.\n"
	"--point takes one VM, deletes its newest replica, and waits unless --no-wait is given. If the VM has\n"
	"snapshots at this site, --point needs --delete-snapshots.\n"
	"With --json a dry run prints the list warnings.\n\n"
	"  hvcluster replica failover --site hamburg --wait\n"
	"  hvcluster replica failover db1 --point 3fa81c07",
	0, CLI_EXEC_ARGS_MAX, OPTIONS(ACTS, OPT_SITE, OPT_STAY_STOPPED, OPT_OLDER_POINT, OPT_DELETE_SNAPSHOTS, OPT_TARGET, OPT_DOUBT_FORCE, OPT_YES, OPT_DRY_RUN, OPT_SWITCH_TAGS),
	SENDS_COMMAND(REPLICA_SWITCH), cmd_replica_failover, loss_of_failover, ANSWER(json_failover))
DESTROYS("replica", "discard", "[VM...]", "after an unplanned failover: give up this site's disks, and replicate again",
	"Run it at the site whose data is NOT to be kept, usually the one that was lost. Its disks become the replica, and\n"
	"only differences are sent. Clone or back up the VMs first if you need that data. A script needs --yes.\n"
	"For a replica on a host it deletes the old disks that a failover has left.",
	0, CLI_EXEC_ARGS_MAX, OPTIONS(ACTS, OPT_SITE, OPT_PURGE, OPT_YES, OPT_DRY_RUN), SENDS_COMMAND(REPLICA_SWITCH),
	cmd_replica_discard, loss_of_discard, ANSWER(json_switch))
COMMAND("replica", "release", "[VM...]", "after an outage of this site: start VMs without the other site's answer",
	"Make sure first that nobody has run 'hvcluster replica failover' there. Else the VMs run at both sites.",
	0, CLI_EXEC_ARGS_MAX, OPTIONS(ACTS, OPT_SITE), SENDS_COMMAND(REPLICA_SWITCH), cmd_replica_release, ANSWER(json_accepted))
/* clang-format on */
