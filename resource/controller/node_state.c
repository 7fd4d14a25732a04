/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/node_state.h"

#include "resource/controller/vm/whereabouts.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/sought.h"

#define TO(s) (1u << NODE_##s)

/* The machine: for each state, which states may follow. */
static const uint32_t node_next[] = {
    [NODE_OFFLINE] = TO(JOINING) | TO(LOST),
    [NODE_JOINING] = TO(ONLINE) | TO(MANAGER_DOWN) | TO(LOST) | TO(OFFLINE),
    [NODE_ONLINE] = TO(JOINING) | TO(MANAGER_DOWN) | TO(LOST) | TO(OFFLINE),
    [NODE_MANAGER_DOWN] = TO(JOINING) | TO(LOST) | TO(OFFLINE),
    [NODE_LOST] = TO(FENCING) | TO(JOINING) | TO(OFFLINE),
    [NODE_FENCING] = TO(LOST) | TO(JOINING) | TO(OFFLINE),
};

bool node_move_allowed(enum node_state from, enum node_state to)
{
	return node_next[from] & (1u << to);
}

void node_move(struct cluster *c, struct node *n, enum node_state to, struct why why)
{
	enum severity sev = to == NODE_LOST || to == NODE_FENCING ? SEV_ERROR
			    : to == NODE_MANAGER_DOWN		  ? SEV_WARNING
								  : SEV_NOTICE;

	hv_assert(node_move_allowed(n->state, to));
	journal_why(c, sev, "node", n->name, node_state_name(n->state), node_state_name(to), why);
	reason_copy(&n->reason, why, c->now_us);
	n->state = to;
	n->since_us = c->now_us;
	n->deadline_us = 0;
	node_touch(c, n);
	c->freed = true;
	whereabouts_node(c, n);
}

void node_proof_reason(struct cluster *c, struct node *n, struct why why)
{
	if (reason_renew(c, &n->reason, why) == REASON_IS_NEW)
		node_touch(c, n);
}

void node_reason(struct cluster *c, struct node *n, struct why why)
{
	if (!whereabouts_doubtful(n) || !gate_open(c, GATE_POWER_ON))
		node_proof_reason(c, n, why);
}

void node_admin_move(struct cluster *c, struct node *n, enum node_admin to, struct why why)
{
	if (n->admin == to)
		return;
	journal_why(c, SEV_NOTICE, "node", n->name, node_admin_name(n->admin), node_admin_name(to),
		    why);
	n->admin = to;
	node_touch(c, n);
	c->freed = true;
}

void node_dirty_vms(struct cluster *c, struct node *n)
{
	for (size_t i = 0; i < n->owned.count; i++)
		vm_dirty(c, n->owned.items[i]);
	for (size_t i = 0; i < n->incoming.count; i++)
		vm_dirty(c, n->incoming.items[i]);
}
