/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whose turn it is, when fencing has failed: of two hosts that could run the agent, the other one;
 * of two levels of devices, the next one.
 */
#include "resource/controller/fence/fence_trust.h"
#include "tests/sim/vms.h"

#include <string.h>

/* The nodes that may fence the victim: members that are online, else those that join. A host that is
 * being dropped from the node list fences nobody. */
static uint32_t able_to_fence(const struct cluster *c, hv_node_id victim)
{
	uint32_t online = 0, joining = 0;

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->id == victim || (n->in_transit && !n->listed))
			continue;
		if (n->state == NODE_ONLINE)
			online |= 1U << (n->id - 1);
		if (n->state == NODE_JOINING)
			joining |= 1U << (n->id - 1);
	}
	return online ? online : joining;
}

/* Of its device; 0: it is none of the node's, as the watchdog. */
static uint32_t level_of(const struct node *n, const struct operation *op)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (strcmp(n->devices[i]->name, op->device) == 0)
			return n->devices[i]->level;
	return 0;
}

static bool has_later(const struct node *n, uint32_t level)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (n->devices[i]->level > level && fence_trusts_level(n, n->devices[i]->level))
			return true;
	return false;
}

static bool told_lost(struct mind *m)
{
	for (size_t i = 0; i < m->actions.count; i++) {
		const struct action *a = &m->actions.items[i];
		const struct journal_line *j =
		    a->kind == ACTION_JOURNAL ? cluster_journal(m->c, a->op) : NULL;

		if (j && strcmp(j->from, "fencing") == 0 && strcmp(j->to, "lost") == 0)
			return true;
	}
	return false;
}

/* This entry is the result of the latest try: was it a failure? Devices may change by any command.
 */
void turn_step(struct mind *m, const Hv__Event *ev)
{
	for (size_t i = 0; i < SIM_HOSTS; i++) {
		struct fence_tried *t = &m->fence_tried[i];

		if (ev->body_case == HV__EVENT__BODY_COMMAND)
			t->failed = false;
		else if (ev->body_case == HV__EVENT__BODY_OP_RESULT && t->op &&
			 ev->op_result->op == t->op && told_lost(m))
			t->failed = true;
	}
}

void turn_begun(struct mind *m, uint64_t index, const struct operation *op)
{
	uint32_t able = able_to_fence(m->c, op->victim), level;
	const struct node *n = cluster_node(m->c, op->victim);
	bool alone = !(able & (able - 1)), next;
	struct fence_tried *t;

	if (op->kind != OP_FENCE || (op->flags & OP_F_POWER_ON) || !n || n->id > SIM_HOSTS)
		return;
	t = &m->fence_tried[n->id - 1];
	next = t->attempt + 1 == op->attempt;
	level = level_of(n, op);
	/* A node that has no way to the device is not asked for ever. */
	if (!alone && next && t->able == able && t->by == op->node)
		sim_fail(m->s, "node %u, entry %llu: node %u tries again to fence node %u",
			 m->h->id, (unsigned long long)index, op->node, n->id);
	if (next && t->failed && level && level == t->level && has_later(n, level))
		sim_fail(
		    m->s,
		    "node %u, entry %llu: level %u tries again to fence node %u, and it was the "
		    "turn of the next",
		    m->h->id, (unsigned long long)index, level, n->id);
	*t = (struct fence_tried){op->attempt, able, op->node, op->id, level, false};
}
