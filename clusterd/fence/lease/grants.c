/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/lease/grants.h"

#include "proto/message.h"
#include "proto/wire.h"
#include "resource/state/level.h"

#include <endian.h>

void grants_list(struct lease_orders *o, const struct nodelist *list)
{
	const struct lease_orders was = *o;

	o->on = was.on && was.self == list->self && !list->minority_rules;
	o->self = list->self;
	o->heard_us = timing_heard_ms(list->token_ms, list->consensus_ms) * HV_US_PER_MS;
	o->n_hosts = (uint32_t)list->n_nodes;
	o->list = 0;
	for (size_t i = 0; i < list->n_nodes; i++) {
		const struct nodelist_node *n = &list->nodes[i];
		const uint32_t row[] = {htole32(n->id), htole32(n->votes)};

		o->hosts[i] = (struct lease_host){.id = n->id};
		for (size_t k = 0; k < was.n_hosts; k++)
			if (was.hosts[k].id == n->id)
				o->hosts[i] = was.hosts[k];
		o->hosts[i].votes = n->votes;
		o->list = wire_crc32c(o->list, (const uint8_t *)row, sizeof(row));
	}
}

static bool view_keeps(const Hv__View *view, hv_node_id id)
{
	for (size_t i = 0; i < view->n_members; i++)
		if (view->members[i]->node == id)
			return true;
	for (size_t i = 0; i < view->n_heard; i++)
		if (view->heard[i] == id)
			return true;
	return false;
}

static bool is_mark(const Hv__Event *ev, hv_node_id id)
{
	if (ev->body_case == HV__EVENT__BODY_VIEW)
		return !view_keeps(ev->view, id);
	return ev->body_case == HV__EVENT__BODY_NODE_HEARD && ev->node_heard->node == id &&
	       ev->node_heard->hearing == HV__HEARING__HEARING_GIVE_UP;
}

bool grants_write(struct lease_orders *o, const struct rl_write *w)
{
	bool changed = false;

	for (size_t i = 0; i < w->n_entries; i++) {
		const struct rl_entry *e = &w->entries[i];
		_cleanup_message_ Hv__Event *ev =
		    e->type == RL_COMMAND ? NULL : hv__event__unpack(NULL, e->len, e->data);

		for (size_t k = 0; ev && k < o->n_hosts; k++) {
			if (!o->hosts[k].granted || !is_mark(ev, o->hosts[k].id))
				continue;
			o->hosts[k].granted = false;
			changed = true;
		}
	}
	return changed;
}

void grants_settle(struct lease_orders *o, const struct cluster *c, const struct rl_status *s,
		   const struct nodelist *list)
{
	/* What is applied behind a barrier may be undone. */
	bool knows_all = s->applied_index == s->last_index && !s->barrier;

	if (knows_all)
		o->on = o->self && !list->minority_rules && gate_open(c, GATE_DIRECT_LEASE);
	for (size_t i = 0; i < o->n_hosts; i++) {
		const struct node *n = cluster_node(c, o->hosts[i].id);

		o->hosts[i].absent = n && n->away_index;
		if (knows_all)
			o->hosts[i].granted = n && (!n->away_index || n->apart.leased);
	}
}
