/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/seen.h"

#include "proto/message.h"
#include "quorum/entries.h"

void seen_take_probes(struct seen *s, const struct lease_orders *o, const struct lease_report *r,
		      uint64_t now_us)
{
	s->probes = o->on ? r : NULL;
	s->witness_missed = o->witness_missed;
	for (size_t i = 0; i < o->n_hosts; i++) {
		const struct lease_heard *h = lease_heard(r, o, o->hosts[i].id, now_us);

		if (!h)
			continue;
		node_set_add(&s->heard, h->id);
		node_set_add(&s->probed, h->id);
		if (h->link_us + o->heard_us > h->echoed_us)
			node_set_add(&s->on_links, h->id);
	}
}

void seen_last_members(const struct rl_boot *boot, struct node_set *ret)
{
	struct rl_epoch effective;
	struct entries log;

	entries_init(&log, boot);
	effective = entries_effective(&log);
	entries_done(&log);
	ret->n = 0;
	for (size_t i = 0; !boot->damaged && i < boot->n_entries; i++) {
		const struct rl_entry *e = &boot->entries[i];
		_cleanup_message_ Hv__Event *ev = NULL;

		if (e->type != RL_VIEW || rl_epoch_cmp(&e->epoch, &effective) != 0)
			continue;
		ev = hv__event__unpack(NULL, e->len, e->data);
		if (!ev || ev->body_case != HV__EVENT__BODY_VIEW)
			continue;
		for (size_t k = 0; k < ev->view->n_members; k++)
			node_set_add(ret, ev->view->members[k]->node);
	}
}

/* ---- absences */

const struct vanished *absences_find(const struct absences *a, hv_node_id id)
{
	for (size_t i = 0; a && i < a->count; i++)
		if (a->hosts[i].id == id)
			return &a->hosts[i];
	return NULL;
}

static void forget(struct absences *a, hv_node_id id)
{
	const struct vanished *found = absences_find(a, id);

	if (found) {
		a->count--;
		a->hosts[found - a->hosts] = a->hosts[a->count];
	}
}

void absences_look(struct absences *a, const struct seen *s, bool current, uint64_t now_us)
{
	struct node_set present = s->ring;

	for (size_t i = 0; i < s->heard.n; i++)
		node_set_add(&present, s->heard.ids[i]);
	for (size_t i = 0; !current && i < a->present.n; i++) {
		if (node_set_has(&present, a->present.ids[i]))
			continue;
		forget(a, a->present.ids[i]);
		if (a->count < HV_MAX_NODES)
			a->hosts[a->count++] = (struct vanished){a->present.ids[i], now_us, 0};
	}
	for (size_t i = a->count; i-- > 0;) {
		struct vanished *it = &a->hosts[i];

		if (!it->resumed_us && node_set_has(&present, it->id))
			forget(a, it->id);
		else if (!it->resumed_us && current)
			it->resumed_us = now_us;
	}
	a->present = present;
}
