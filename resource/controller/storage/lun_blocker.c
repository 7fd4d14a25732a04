/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/storage/lun_blocker.h"

#include "base/deadline.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/fence/fence_window.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/fence/member_fence.h"
#include "resource/controller/moves.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/storage/storage_loss.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/placement.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/lun.h"

#define LOOK_US (30 * HV_US_PER_S) /* the others are multiples of this */
#define DRAIN_US (60 * HV_US_PER_S)
#define FENCE_US (90 * HV_US_PER_S)
#define MIGRATIONS_US (DRAIN_US + 600 * HV_US_PER_S)

/* ---- the holder's time */

static bool reaches(const struct storage *s, const struct node *n)
{
	return node_reachable(n) && storage_standing_usable(storage_standing(s, n));
}

static bool blocks(const struct cluster *c, const struct lun *l)
{
	const struct node *holder = l->holder ? cluster_node(c, l->holder) : NULL;

	if (!holder || !is_armed(c) || cluster_barrier(c) ||
	    !(node_is_member(holder) || node_is_spared(holder) || holder->frozen))
		return false;
	for (size_t i = 0; i < l->n_hosts; i++)
		if (l->hosts[i].for_growth && reaches(cluster_storage_by_name(c, l->storage),
						      cluster_node(c, l->hosts[i].node)))
			return true;
	return false;
}

void lun_blocker_clock(const struct cluster *c, struct lun *l, uint64_t now_us)
{
	if (blocks(c, l) == (l->blocked_us != 0))
		return;
	l->blocked_us = l->blocked_us ? 0 : now_us;
	l->holder_resets = false;
	lun_touch(l);
}

void lun_blockers_see_view(struct cluster *c)
{
	for (size_t i = 0; i < c->n_luns; i++) {
		c->luns[i].blocked_us = 0;
		c->luns[i].holder_resets = false;
		lun_touch(&c->luns[i]);
	}
}

static uint64_t blocked_for_us(const struct cluster *c, const struct lun *l)
{
	return l->blocked_us && c->now_us > l->blocked_us ? c->now_us - l->blocked_us : 0;
}

uint64_t lun_blockers_deadline_us(const struct cluster *c)
{
	uint64_t at_us = 0;

	for (size_t i = 0; i < c->n_luns; i++) {
		const struct lun *l = &c->luns[i];

		if (l->blocked_us)
			at_us = deadline_sooner(
			    at_us, l->blocked_us + (blocked_for_us(c, l) / LOOK_US + 1) * LOOK_US);
	}
	return at_us;
}

/* A LUN that the node has blocked for too long; NULL: none. */
static struct lun *overdue(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; n->lun_locks && i < c->n_luns; i++)
		if (c->luns[i].holder == n->id && blocked_for_us(c, &c->luns[i]) >= DRAIN_US)
			return &c->luns[i];
	return NULL;
}

bool lun_blocker_has_yielded(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->blocks_growth && !overdue(c, c->nodes[i]))
			return true;
	return false;
}

/* ---- what is done to it */

static struct why why_of(const struct node *n, const struct lun *l)
{
	return WHY(BLOCKS_GROWTH, .subject = n->name, .text = l->storage);
}

static void mark(struct cluster *c, struct node *n, const struct lun *l)
{
	if (n->blocks_growth == (l != NULL))
		return;
	n->blocks_growth = l != NULL;
	node_touch(c, n);
	c->freed = true;
	if (!l)
		return;
	journal_why(c, SEV_ERROR, "node", n->name, node_state_name(n->state), "blocks growth",
		    why_of(n, l));
	vm_migrations_reconsider(c, n);
}

/* True: a VM is on its way. */
static bool evacuate(struct cluster *c, const struct node *n, const struct lun *l)
{
	size_t count = n->by_rank.count;
	_cleanup_free_ struct vm **vms = hv_xmemdup(n->by_rank.items, count * sizeof(*vms));
	bool moving = false;

	for (size_t i = 0; i < count && node_reachable(n); i++) {
		hv_node_id target;

		if (storage_hangs(vms[i], n, false))
			continue;
		moves_leave(c, vms[i], why_of(n, l));
		moving |= vms[i]->target || (vms[i]->live_migration &&
					     placement_pick(c, vms[i], true, &target) == FIT_BUSY);
	}
	return moving;
}

/* The watchdog's deadline, or the new boot, is then the proof. One host at a time, for the quorum's sake. */
static void order_reset(struct cluster *c, struct node *n, struct lun *l)
{
	for (size_t i = 0; i < c->n_luns; i++)
		if (c->luns[i].holder_resets)
			return;
	if (member_fence_spares(c, n))
		return;
	fence_window_count(c, n);
	l->holder_resets = true;
	lun_touch(l);
	journal_why(c, SEV_WARNING, "node", n->name, node_state_name(n->state), "to be fenced",
		    why_of(n, l));
}

static void fence(struct cluster *c, struct node *n, struct lun *l)
{
	if (node_is_member(n) && !node_may_be_fenced(c, n) && n->watch.watchdog_ms)
		order_reset(c, n, l);
	else if (node_is_member(n))
		member_fence_want(c, n, why_of(n, l));
	else if (n->frozen)
		node_shutdown_give_up(c, n);
	else if (node_is_spared(n) && !fence_window_is_full(c, n))
		node_give_up(c, n, why_of(n, l));
	if (n->state != NODE_LOST)
		return;
	/* Nodes had their turn in this step: its own fence begins, and another's that it ran. */
	for (size_t i = 0; i < c->n_nodes; i++)
		fencing_settle(c, c->nodes[i]);
}

void lun_blockers_settle(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];
		struct lun *l = overdue(c, n);

		mark(c, n, l);
		if (!l)
			continue;
		if (blocked_for_us(c, l) >= (evacuate(c, n, l) ? MIGRATIONS_US : FENCE_US) &&
		    c->now_us >= n->storage_grace_us)
			fence(c, n, l);
	}
}
