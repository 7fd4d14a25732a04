/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/power_on.h"

#include "fence/bmc_agent.h"
#include "resource/controller/admin.h"
#include "resource/controller/fence/fencing.h"
#include "resource/state/operation.h"

#include <string.h>

/* "on" would give a host its storage back, or reach another host through a miswired device. */
static bool is_usable(const struct fence_device *d)
{
	return fence_agent_switches_power(d->agent) && !d->unfence && !d->other &&
	       d->said != SAID_OFF;
}

/* The device after `last`, or with NULL the first. NULL: there is none. */
static const struct fence_device *next_device(const struct node *n, const char *last)
{
	bool is_behind = !last;

	for (size_t i = n->n_devices; i-- > 0;) {
		if (is_behind && is_usable(n->devices[i]))
			return n->devices[i];
		is_behind = is_behind || strcmp(n->devices[i]->name, last) == 0;
	}
	return NULL;
}

static struct operation *running_op(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < c->ops.count; i++) {
		struct operation *op = c->ops.items[i];

		if (op->kind == OP_FENCE && (op->flags & OP_F_ASKED) && op->state == OP_RUNNING &&
		    op->victim == n->id)
			return op;
	}
	return NULL;
}

/* The agent of a cancelled fence may still run. A device of several hosts does one thing at a time. */
static bool meets_fencing(const struct cluster *c, const struct node *n,
			  const struct fence_device *d)
{
	for (size_t i = 0; i < c->ops.count; i++) {
		const struct operation *op = c->ops.items[i];

		if (op->kind == OP_FENCE && !(op->flags & OP_F_POWER_ON) &&
		    op->state == OP_RUNNING &&
		    (op->victim == n->id || (d->shared && strcmp(op->device, d->name) == 0)))
			return true;
	}
	return false;
}

static struct answer begin(struct cluster *c, const struct node *n, const struct fence_device *d)
{
	struct op_spec spec = {.kind = OP_FENCE,
			       .victim = n->id,
			       .device = d->name,
			       .timeout_s = d->timeout_s,
			       .flags = OP_F_POWER_ON | OP_F_ASKED};
	const struct operation *op;

	/* Another try may get another host, in case one cannot reach the device. */
	spec.node =
	    fencing_executor(c, n->id, 1 + (uint32_t)(c->now_us / HV_US_PER_S % HV_MAX_NODES));
	op = spec.node ? op_begin(c, &spec, NULL) : NULL;
	return op ? answer_ok(op->id)
		  : answer_no(HV_TRY_AGAIN, "hvcluster status",
			      "no member can run the fence agent now");
}

bool power_on_is_needless(const struct node *n)
{
	return n->state != NODE_OFFLINE && n->state != NODE_LOST && n->state != NODE_FENCING;
}

struct answer admin_node_power_on(struct cluster *c, const char *actor, const Hv__NodePowerOn *cmd)
{
	const struct node *n = node_find_name(c, cmd->node);
	const struct fence_device *d;
	const struct operation *op;

	(void)actor;
	if (!n)
		return answer_no_node(cmd->node);
	/* A host whose VMs are frozen went down as announced, and is not fenced. */
	if ((n->state == NODE_LOST && !n->frozen) || n->state == NODE_FENCING)
		return answer_no(
		    HV_REFUSED, "hvcluster host list",
		    "host " SUBJECT
		    " is lost, and its fencing has not ended: wait until it is offline",
		    n->name);
	if (power_on_is_needless(n))
		return answer_ok(0);
	d = next_device(n, NULL);
	if (!d)
		return answer_no(HV_NOT_FOUND, "hvcluster fence list",
				 "host " SUBJECT
				 " has no fence device that is known to switch its power",
				 n->name);
	if (meets_fencing(c, n, d))
		return answer_no(HV_REFUSED, "hvcluster op list",
				 "a fence device of host " SUBJECT
				 " is busy with fencing: try again afterwards",
				 n->name);
	op = running_op(c, n);
	return op ? answer_ok(op->id) : begin(c, n, d);
}

void power_on_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	const struct node *n = node_get(c, op->victim);
	const struct fence_device *d = n ? next_device(n, op->device) : NULL;
	_cleanup_free_ char *text =
	    res->rc == HV_OK
		? hv_xstrdup(op->text ? op->text : "")
		: hv_xasprintf("%sdevice %s: %s", d ? HV_WARNING : "", op->device, res->text);

	if (op->cancel || (d && meets_fencing(c, n, d))) {
		op_end(c, op, HV_CANCELLED, "fencing has begun, and goes first");
	} else if (!d) {
		op_end(c, op, res->rc, text);
	} else {
		op_note(c, op, res->rc == HV_OK ? 0 : CODE_WARNS);
		free(op->text);
		op->text = *text ? hv_xstrndup(text, HV_TEXT_MAX) : NULL;
		free(op->device);
		op->device = hv_xstrdup(d->name);
		op->timeout_s = d->timeout_s ? d->timeout_s : c->tuning.fence_timeout_s;
		op_again(c, op);
	}
}

bool power_on_stop(struct cluster *c, const struct node *n)
{
	struct operation *op = running_op(c, n);

	if (op)
		op_cancel(c, op);
	return op != NULL;
}
