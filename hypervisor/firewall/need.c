/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/need.h"

#include "hypervisor/definition/filtered_nic.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/firewall/taps.h"

#include <string.h>

/* The need's `use` says what its value is. */
#define BRIDGE "bridge"
#define NETWORK "network"
#define OBSTACLE "obstacle"

void firewall_needs_read(xmlDocPtr doc, struct need_list *list)
{
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface") {
		_cleanup_free_ char *obstacle = nic_filter_obstacle_of(nic);
		const char *use = *tree_get(nic, "source", NETWORK) ? NETWORK : BRIDGE;

		if (obstacle)
			needs_add_used(list, NEED_FIREWALL, obstacle, OBSTACLE);
		else
			needs_add_used(list, NEED_FIREWALL, tree_get(nic, "source", use), use);
	}
}

char *firewall_need_lack(virConnectPtr v, const struct need *n)
{
	char *why = strcmp(n->use, OBSTACLE) == 0 ? hv_xstrdup(n->value) : firewall_obstacle();

	virResetLastError();
	if (!why && firewall_is_on())
		free(tap_bridge(v, strcmp(n->use, NETWORK) == 0 ? n->value : "", n->value, &why));
	if (virGetLastErrorCode() != VIR_ERR_OK) /* NEED_NETWORK reports a missing one */
		free(steal_ptr(why));
	return why;
}
