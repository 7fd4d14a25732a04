/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/zone_wait.h"

#include "resource/controller/reservation.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/storage.h"
#include "resource/state/zone.h"

static bool is_proven_since(const struct node *n, uint64_t since_us)
{
	return n->state == NODE_OFFLINE && n->since_us >= since_us &&
	       (n->reason.code == REASON_FENCED || n->reason.code == REASON_CONFIRMED);
}

/* 0: the host is not waited for. */
static uint64_t awaited_until_us(const struct cluster *c, const struct node *lost)
{
	uint64_t first_us = 0;

	if (!lost->zone || !lost->owned.count || lost->frozen ||
	    (lost->state != NODE_LOST && lost->state != NODE_FENCING))
		return 0;
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (zone_same(n->zone, lost->zone) && is_proven_since(n, lost->away_us) &&
		    (!first_us || n->since_us < first_us))
			first_us = n->since_us;
	}
	return first_us ? first_us + ZONE_WAIT_US : 0;
}

/* 0: the storage's zone is not lost, or all hosts have reported the storage's failure. */
static uint64_t reports_until_us(const struct cluster *c, const struct storage *s)
{
	uint64_t last_us = 0;
	bool believed = false;

	for (size_t i = 0; s->zone && s->users && i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (!zone_same(n->zone, s->zone))
			believed |=
			    node_is_member(n) && storage_standing_usable(storage_standing(s, n));
		else if (node_is_member(n))
			return 0;
		else if (is_proven_since(n, last_us))
			last_us = n->since_us;
	}
	return believed && last_us ? last_us + ZONE_WAIT_US : 0;
}

static uint64_t later(uint64_t a_us, uint64_t b_us)
{
	return a_us > b_us ? a_us : b_us;
}

uint64_t zone_wait_deadline_us(const struct cluster *c)
{
	uint64_t until_us = 0;

	if (!c->reserve_anew || c->round_us || reservations_queued(c, NULL))
		return 0;
	for (size_t i = 0; i < c->n_nodes; i++)
		until_us = later(until_us, awaited_until_us(c, c->nodes[i]));
	for (size_t i = 0; i < c->storages.count; i++)
		until_us = later(until_us, reports_until_us(c, c->storages.items[i]));
	return until_us > c->now_us ? until_us : 0;
}

bool zone_wait_settle(struct cluster *c)
{
	if (!zone_wait_deadline_us(c)) {
		c->freed |= c->reserve_anew && zone_after(c, NULL); /* perhaps during a wait */
		return false;
	}
	for (size_t i = 0; i < c->ready.count; i++)
		vm_reason(c, c->ready.items[i],
			  WHY(QUEUED, .text = "the cluster finds out what else of a zone is lost"));
	c->freed = false;
	return true;
}
