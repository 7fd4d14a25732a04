/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/rbd_hosts.h"

#include "base/text.h"
#include "proto/message.h"
#include "proto/volume_name.h"

static bool is_fenced(const struct node *n)
{
	return n && n->state == NODE_OFFLINE &&
	       (n->reason.code == REASON_FENCED || n->reason.code == REASON_CONFIRMED);
}

/* Behind NAT several hosts have one address. */
static bool all_are_fenced(const struct cluster *c, const struct storage *s, const char *address)
{
	for (const struct storage_sight *x = s->sights; x < s->sights + s->n_sights; x++)
		if (x->address && strcmp(x->address, address) == 0 &&
		    !is_fenced(cluster_node(c, x->node)))
			return false;
	return true;
}

static Hv__RbdHosts *hosts_of(const struct cluster *c, const struct storage *s)
{
	Hv__RbdHosts *hosts = MESSAGE_NEW(rbd_hosts);

	message_set(&hosts->pool, volume_name_bare(s->place));
	hosts->blocklist = s->blocklist;
	hosts->complete = true;
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);
		const struct storage_sight *x = storage_sight(s, n->id);

		if (!x || !x->address) {
			hosts->complete &= !n->configured || !storage_is_for(s, n->name);
			continue;
		}
		MESSAGE_APPEND(hosts, addresses, hv_xstrdup(x->address));
		if (s->blocklist && all_are_fenced(c, s, x->address))
			MESSAGE_APPEND(hosts, fenced, hv_xstrdup(x->address));
	}
	return hosts;
}

Hv__RbdHostsList *rbd_hosts_of(const struct cluster *c)
{
	Hv__RbdHostsList *list = MESSAGE_NEW(rbd_hosts_list);

	for (size_t i = 0; i < cluster_storage_count(c); i++)
		if (cluster_storage_at(c, i)->key)
			MESSAGE_APPEND(list, pools, hosts_of(c, cluster_storage_at(c, i)));
	return list;
}
