/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/sought.h"

bool fencing_waits_for_a_person(const struct node *n)
{
	return n->state == NODE_LOST && (n->reason.code == REASON_NO_FENCE_DEVICE ||
					 n->reason.code == REASON_NOT_ITS_DEVICE);
}

bool whereabouts_doubtful(const struct node *n)
{
	return n->state == NODE_OFFLINE && n->configured &&
	       (n->reason.code == REASON_NOTHING_DEPENDS || n->reason.code == REASON_NONE);
}

bool sought_needs_person(const struct node *n)
{
	return n && (whereabouts_doubtful(n) || fencing_waits_for_a_person(n));
}

static bool can_answer(const struct node *n)
{
	return node_reachable(n);
}

/* The host whose answer will take longest. */
const struct node *sought_slowest(const struct cluster *c, const struct vm *vm)
{
	const struct node *found = NULL;

	for (size_t i = 0; i < vm->n_sought; i++) {
		const struct node *n = cluster_node(c, vm->sought[i]);

		if (sought_needs_person(n))
			return n;
		if (!found || (can_answer(found) && !can_answer(n)))
			found = n;
	}
	return found;
}

const struct node *sought_former_owner(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_sought; i++) {
		const struct node *n = cluster_node(c, vm->sought[i]);

		if (n && n->disowned_index)
			return n;
	}
	return NULL;
}

bool whereabouts_stuck(const struct cluster *c, const struct vm *vm)
{
	return vm->n_sought && !can_answer(sought_slowest(c, vm));
}
