/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/underlay.h"

#include "proto/message.h"
#include "resource/state/migration_link.h"
#include "resource/state/network.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

static const char *subnet_of(const struct cluster *c)
{
	const char *subnet = cluster_setting(c, MIGRATION_NETWORK);

	return subnet_valid(subnet) ? subnet : NULL;
}

/* corosync demands the same links of all hosts. */
static size_t last_link(const struct nodelist *list)
{
	size_t last = 0;

	for (size_t i = 0; list && i < NODELIST_LINKS; i++)
		if (list->nodes[0].links[i].family)
			last = i;
	return last;
}

static char *link_address(const struct nodelist *list, hv_node_id id)
{
	char text[INET6_ADDRSTRLEN];

	for (size_t i = 0; list && i < list->n_nodes; i++) {
		const struct ip_address *a;

		if (list->nodes[i].id != id)
			continue;
		a = &list->nodes[i].links[last_link(list)];
		return inet_ntop(a->family, a->bytes, text, sizeof(text)) ? hv_xstrdup(text) : NULL;
	}
	return NULL;
}

char *underlay_address(const struct cluster *c, const struct nodelist *list, hv_node_id id)
{
	return subnet_of(c) ? migration_address(c, id, id) : link_address(list, id);
}

char *underlay_name(const struct cluster *c, const struct nodelist *list)
{
	return subnet_of(c) ? hv_xasprintf("the migration network %s", subnet_of(c))
			    : hv_xasprintf("corosync's link %zu", last_link(list));
}

bool underlay_is_only_link(const struct cluster *c, const struct nodelist *list)
{
	if (!list || list->n_nodes < 2)
		return false;
	for (size_t i = 0; i < last_link(list); i++)
		if (list->nodes[0].links[i].family)
			return false;
	for (size_t i = 0; i < list->n_nodes; i++) {
		_cleanup_free_ char *ours = underlay_address(c, list, list->nodes[i].id);
		_cleanup_free_ char *corosyncs = link_address(list, list->nodes[i].id);

		if (ours && corosyncs && strcmp(ours, corosyncs) == 0)
			return true;
	}
	return false;
}

uint32_t underlay_guest_mtu(const struct cluster *c)
{
	uint32_t mtu = 0;

	for (size_t i = 0; i < cluster_network_count(c); i++)
		if (cluster_network_at(c, i)->mtu > mtu)
			mtu = cluster_network_at(c, i)->mtu;
	return mtu;
}

Hv__Underlay *underlay_describe(struct underlay_memory *m, const struct cluster *c,
				const struct nodelist *list)
{
	Hv__Underlay *u = MESSAGE_NEW(underlay);

	u->name = underlay_name(c, list);
	for (size_t i = 0; list && i < list->n_nodes; i++) {
		hv_node_id id = list->nodes[i].id;
		char *address = underlay_address(c, list, id);

		if (!address && subnet_of(c) && m->hosts[i].id == id)
			address = subnet_find(subnet_of(c), m->hosts[i].address);
		if (!address)
			continue;
		m->hosts[i].id = id;
		snprintf(m->hosts[i].address, sizeof(m->hosts[i].address), "%s", address);
		if (id == list->self)
			u->address = address;
		else
			MESSAGE_APPEND(u, peers, address);
	}
	return u;
}
