/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/lease/binding.h"

#include "proto/message.h"
#include "resource/controller/fence/disk_witness.h"
#include "resource/controller/fence/fence_delay.h"

#define NO_TIE_US (UINT64_MAX / 2)

static void take_witness(struct witness *w, const struct binding_now *now, hv_node_id self)
{
	const struct node *peer = disk_witness_peer(now->c, self);
	uint32_t id = peer ? now->id : 0;

	if (id != w->id || (id && peer->id != w->peer))
		*w = (struct witness){.id = id, .self = self, .peer = id ? peer->id : 0};
}

static void follow_barrier(struct witness *w, const struct binding_now *now)
{
	const struct node *own = cluster_node(now->c, w->self);
	const struct node *peer = cluster_node(now->c, w->peer);

	w->lone_epoch = now->epoch;
	w->tie_us = now->c->tuning.apart_grace_us;
	if (!w->parted_us)
		w->parted_us = now->now_us;
	if (!peer || peer->witness != w->id || !disk_witness_is_to_decide(now->c, peer))
		w->lost_us = 0;
	else if (!w->lost_us)
		w->lost_us = now->now_us;
	if (fence_delay_yields(now->c))
		w->flags |= WITNESS_YIELDS;
	/* The better host cannot mark one that is not bound yet, and must not lose for that. */
	if (own && own->witness != w->id && !witness_is_better(w))
		w->tie_us = NO_TIE_US;
}

static void rebind(struct binding *b, const struct binding_now *now, hv_node_id self)
{
	const struct node *n = cluster_node(now->c, self);
	struct witness *w = &b->witness;
	const struct node *peer;
	bool together, pays;

	if (!b->bound)
		take_witness(w, now, self);
	peer = cluster_node(now->c, w->peer);
	together = peer && !peer->away_index;
	if (together)
		w->shared_epoch = now->epoch;
	w->parted_us = w->lost_us = 0;
	/* A host that could never prove its peer off would only risk its own reset. */
	pays = together && peer->watch.watchdog_ms && now->two_node;
	b->offer = pays && now->id == w->id && witness_works(w, now->now_us) ? w->id : 0;
	if (b->offer)
		b->bound = true;
	else if (n && !n->witness && !now->telling)
		b->bound = false;
}

void binding_look(struct binding *b, const struct binding_now *now, struct lease_orders *o)
{
	struct witness *w = &b->witness;

	/* A host that has booted shows its peer that it is at work again, even behind a barrier. */
	if (now->current && !w->id)
		take_witness(w, now, o->self);
	w->flags = (now->ready ? WITNESS_READY : 0) | (o->uplink_lost ? WITNESS_UPLINK_LOST : 0);
	if (!now->current)
		w->lost_us = 0;
	else if (cluster_barrier(now->c))
		follow_barrier(w, now);
	else
		rebind(b, now, o->self);
	/* Without two_node the others may count a deadline without any mark. */
	o->unrivalled = now->alone || (w->won && now->two_node);
	if (o->unrivalled)
		o->witness_from_us = now->now_us;
	else if (b->bound && now->two_node && w->from_us > o->witness_from_us)
		o->witness_from_us = w->from_us;
	o->witness_missed =
	    b->bound && now->two_node && now->now_us > o->witness_from_us + WITNESS_SLOW_US;
}

bool binding_write(struct binding *b, const struct rl_write *w, struct lease_orders *o)
{
	for (size_t i = 0; b->witness.id && i < w->n_entries; i++) {
		const struct rl_entry *e = &w->entries[i];
		_cleanup_message_ Hv__Event *ev =
		    e->type == RL_VIEW ? hv__event__unpack(NULL, e->len, e->data) : NULL;

		if (!ev || ev->body_case != HV__EVENT__BODY_VIEW || ev->view->n_members < 2)
			continue;
		witness_reunite(&b->witness);
		o->unrivalled = false;
		return true;
	}
	return false;
}

uint32_t binding_won(const struct binding *b)
{
	return b->witness.won ? b->witness.id : 0;
}
