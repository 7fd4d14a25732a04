/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guard of the DHCP servers' ports. All hosts' servers have the same addresses, so none may be heard elsewhere. */
#include "hypervisor/firewall/keeper/render.h"

#include "proto/network_name.h"

#define FROM_SERVER "iifname \"" SERVER_PORT_PREFIX "*\" "
#define TO_SERVER "oifname \"" SERVER_PORT_PREFIX "*\" "

/* An adapter has no kind, and a comparison with it never holds. So only taps are named. */
void render_servers(struct rendering *r)
{
	struct ruleset *table = &r->tables[TABLE_BRIDGE];

	ruleset_add(table, OBJECT_CHAIN, "from_server", "", "meta oifkind \"tun\" accept\ndrop\n");
	ruleset_add(table, OBJECT_CHAIN, "to_server", "", "meta iifkind \"tun\" accept\ndrop\n");
	ruleset_add(table, OBJECT_CHAIN, "servers", "forward",
		    FROM_SERVER "goto from_server\n" TO_SERVER "goto to_server\n");
	ruleset_add(table, OBJECT_CHAIN, "server_to_host", "input", FROM_SERVER "drop\n");
	ruleset_add(table, OBJECT_CHAIN, "host_to_server", "output", TO_SERVER "drop\n");
}
