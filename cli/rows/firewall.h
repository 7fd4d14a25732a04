/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall.h - the rows of firewall groups (command_rows.h). */
/* clang-format off */
COMMAND("firewall", "list", "", "the firewall groups, and their VMs",
	NULL, 0, 0, OPTIONS(SHOWS, OPT_FIREWALL_OF_VM), SENDS_REQUEST(FIREWALL_LIST), cmd_firewall_list, .by_grant = true,
	ANSWER(firewall_list_response))
COMMAND("firewall", "show", "FIREWALL_GROUP", "one group: its VMs, its rules, and the packets that they have matched",
	NULL, 1, 1, OPTIONS(SHOWS), SENDS_REQUEST(FIREWALL_LIST), cmd_firewall_show, .by_grant = true, ANSWER(firewall_list_response))
COMMAND("firewall", "add", "NAME", "make a group of firewall rules for VMs",
	"A VM with a group accepts only the connections that a rule allows. It may connect to anything, until a group\n"
	"allows something with to=. A rule is SERVICE[,from=PEER or ,to=PEER][,comment=TEXT]. SERVICE is tcp/22,\n"
	"udp/53,123, tcp/8000-8100, ping, icmp, ip/NUMBER, a name such as ssh or dns, or any. PEER is an address, a network,\n"
	"a range, vm:VM, vm:VM@NETWORK, tag:TAG, project:PROJECT, group:GROUP or any. A group called PROJECT:NAME is that\n"
	"project's, and can only narrow the administrators' groups.\n\n"
	"  hvcluster firewall add db --tag db --allow tcp/5432,from=tag:app --allow tcp/22,from=10.0.5.0/24\n"
	"  hvcluster firewall add no-lan --tag dmz --incoming allow --block any,to=10.0.0.0/8 --except dns,to=10.0.0.2\n"
	"  hvcluster firewall add team:web --vm web1 --allow tcp/80,443 --allow ping",
	1, 1, OPTIONS(SHOWS, OPT_FIREWALL_VMS, OPT_FIREWALL_TAGS, OPT_FIREWALL_PROJECTS, OPT_FIREWALL_ALLOW, OPT_FIREWALL_DENY,
		      OPT_FIREWALL_BLOCK, OPT_FIREWALL_EXCEPT, OPT_FIREWALL_NETWORKS, OPT_FIREWALL_INCOMING, OPT_FIREWALL_OUTGOING,
		      OPT_FIREWALL_DESCRIPTION, OPT_FIREWALL_WAIT, OPT_DRY_RUN),
	SENDS_COMMAND(FIREWALL_SET), cmd_firewall_add, .by_grant = true, ANSWER(json_accepted_or_tried))
COMMAND("firewall", "set", "FIREWALL_GROUP", "add and remove a group's rules and VMs, in one step",
	"Open connections outlast the removal of an --allow, but not a new --deny.\n\n"
	"  hvcluster firewall set db --remove-allow tcp/22,from=10.0.5.0/24 --allow tcp/22,from=10.0.6.0/24",
	1, 1, OPTIONS(SHOWS, OPT_FIREWALL_VMS, OPT_FIREWALL_TAGS, OPT_FIREWALL_PROJECTS, OPT_FIREWALL_ALLOW, OPT_FIREWALL_DENY,
		      OPT_FIREWALL_NO_VMS, OPT_FIREWALL_NO_TAGS, OPT_FIREWALL_NO_PROJECTS, OPT_FIREWALL_NO_ALLOW, OPT_FIREWALL_NO_DENY,
		      OPT_FIREWALL_BLOCK, OPT_FIREWALL_EXCEPT, OPT_FIREWALL_NETWORKS, OPT_FIREWALL_INCOMING, OPT_FIREWALL_OUTGOING,
		      OPT_FIREWALL_NO_BLOCK, OPT_FIREWALL_NO_EXCEPT, OPT_FIREWALL_NO_NETWORKS, OPT_FIREWALL_REPLACE,
		      OPT_FIREWALL_DESCRIPTION, OPT_FIREWALL_WAIT, OPT_DRY_RUN),
	SENDS_COMMAND(FIREWALL_SET), cmd_firewall_set, .by_grant = true, ANSWER(json_accepted_or_tried))
COMMAND("firewall", "remove", "FIREWALL_GROUP", "forget a group that is not in use",
	NULL, 1, 1, OPTIONS(SHOWS, OPT_FIREWALL_FORCE), SENDS_COMMAND(FIREWALL_REMOVE), cmd_firewall_remove, .by_grant = true,
	ANSWER(json_accepted))
COMMAND("firewall", "explain", "VM SERVICE", "whether a connection passes, and by which rule",
	"It judges the rules, and sends no packet. Routers and the guests' own firewalls are not known to it.\n\n"
	"  hvcluster firewall explain db1 --from app1 tcp/5432\n"
	"  hvcluster firewall explain db1 --to 2001:db8::53 udp/53",
	2, 2, OPTIONS(SHOWS, OPT_FIREWALL_FROM, OPT_FIREWALL_TO, OPT_FIREWALL_CLIENT_PORT, OPT_FIREWALL_MULTICAST),
	SENDS_REQUEST(FIREWALL_EXPLAIN), cmd_firewall_explain, .by_grant = true,
	ANSWER(firewall_explain_response))
/* clang-format on */
