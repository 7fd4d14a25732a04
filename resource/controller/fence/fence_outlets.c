/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/fence_outlets.h"

#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/fence/fencing.h"
#include "resource/state/level.h"

static bool has_several_outlets(const struct node *n, uint32_t level)
{
	size_t count = 0;

	for (size_t i = 0; i < n->n_devices; i++)
		count += n->devices[i]->level == level;
	return count > 1;
}

bool fence_outlets_come_on(const struct cluster *c, const struct node *n, uint32_t level)
{
	bool several = has_several_outlets(n, level) && gate_open(c, GATE_MEMBER_FENCE);

	for (size_t i = 0; several && i < c->ops.count; i++) {
		const struct operation *op = c->ops.items[i];

		if (op->kind == OP_FENCE && op->victim == n->id && op->state == OP_RUNNING &&
		    (op->flags & OP_F_POWER_ON))
			return true;
	}
	return false;
}

/* The member that last switched an outlet is known to reach it. */
static hv_node_id outlet_executor(struct cluster *c, const struct node *n)
{
	for (size_t i = c->ops.count; i-- > 0;) {
		const struct operation *op = c->ops.items[i];
		const struct node *by = node_get(c, op->node);

		if (op->kind == OP_FENCE && op->victim == n->id && op->state == OP_DONE && by &&
		    node_is_member(by))
			return by->id;
	}
	return fencing_executor(c, n->id, 1);
}

/* Any level that has failed may have left its first outlet off. Devices are sorted by level. */
void fence_outlets_restore(struct cluster *c, struct node *n)
{
	for (size_t i = 0; i < n->n_devices; i++) {
		uint32_t level = n->devices[i]->level;

		if ((!i || level != n->devices[i - 1]->level) && has_several_outlets(n, level) &&
		    fence_trusts_level(n, level))
			fencing_power_on(c, n, level, outlet_executor(c, n));
	}
}
