/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/fence_trust.h"

#include "resource/controller/fence/fence_machine.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/node_state.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#include <string.h>

#define ASK_AGAIN_US (60 * HV_US_PER_S) /* one that has not said "on" */
#define WITNESS_S 2			/* the host may not reach its own BMC: any answer will do */

/* ---- who has a say */

static bool device_counts(const struct fence_device *d)
{
	return (d->said == SAID_UNKNOWN || d->said == SAID_ON) && !d->doubt && !d->other;
}

bool fence_trusts_level(const struct node *n, uint32_t level)
{
	bool any = false;

	for (size_t i = 0; i < n->n_devices; i++) {
		if (n->devices[i]->level != level)
			continue;
		if (!device_counts(n->devices[i]))
			return false;
		any = true;
	}
	return any;
}

bool fence_trusts_any(const struct node *n)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (fence_trusts_level(n, n->devices[i]->level))
			return true;
	return false;
}

/* ---- when it is asked */

/* A host that is not unfenced yet is "off" for such a device, and runs. */
static bool off_means_off(const struct fence_device *d)
{
	return !d->unfence || d->unfenced;
}

void fence_trust_new(struct cluster *c, struct node *n, struct fence_device *d)
{
	if (!gate_open(c, GATE_FENCE_TRUST))
		return;
	d->said = SAID_NOTHING;
	node_touch(c, n);
}

void fence_trust_ask_anew(struct cluster *c, struct node *n)
{
	if (!gate_open(c, GATE_FENCE_TRUST))
		return;
	for (size_t i = 0; i < n->n_devices; i++)
		n->devices[i]->test_us = 0;
	node_touch(c, n);
}

void fence_trust_host_uuid(struct cluster *c, struct node *n, const char *uuid)
{
	const char *former = n->setup.host_uuid;

	if (!gate_open(c, GATE_FENCE_UUID) || !former || strcmp(former, uuid) == 0)
		return;
	for (size_t i = 0; i < n->n_devices; i++)
		n->devices[i]->same_uuid = false;
	node_touch(c, n);
}

/* A host other than `n` that has left after `since_us`, and before `n` if that has left, too. */
static const struct node *gone_since(const struct cluster *c, const struct node *n,
				     uint64_t since_us)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *o = c->nodes[i];

		if (o != n && o->away_us > since_us && (!n->away_us || o->away_us < n->away_us))
			return o;
	}
	return NULL;
}

uint64_t fence_trust_asks_us(const struct cluster *c, const struct node *n,
			     const struct fence_device *d)
{
	if (!gate_open(c, GATE_FENCE_TRUST) || !node_is_member(n) || !off_means_off(d) ||
	    (d->said == SAID_ON && !d->doubt && !gone_since(c, n, d->said_us)))
		return 0;
	if (!d->test_us || gone_since(c, n, d->test_us))
		return c->now_us;
	return c->tuning.fence_test_interval_us ? d->test_us + ASK_AGAIN_US : 0;
}

/* ---- what it answers */

static void say(struct cluster *c, struct node *n, struct fence_device *d, enum fence_said said)
{
	bool wrong = said == SAID_OFF;
	_cleanup_free_ char *from = hv_xasprintf("%s %s", d->name, wrong ? "trusted" : "wrong"),
			    *to = hv_xasprintf("%s %s", d->name, wrong ? "wrong" : "trusted");

	if (d->said != said && (wrong || d->said == SAID_OFF))
		journal_why(c, wrong ? SEV_ERROR : SEV_NOTICE, "fence device of", n->name, from, to,
			    wrong ? WHY(FENCE_SAID_OFF, .subject = n->name)
				  : WHY(FENCE_SAID_ON, .subject = n->name));
	d->said = said;
	d->took_host = d->took_host && !wrong;
	d->off_heard = false;
	node_touch(c, n);
}

/* Report that the device sits in the machine of another host. */
static void say_other(struct cluster *c, struct node *n, struct fence_device *d,
		      const Hv__OpResult *res)
{
	hv_node_id other = fence_machine_other(c, n, res->machine);
	_cleanup_free_ char *from = hv_xasprintf("%s %s", d->name, other ? "trusted" : "wrong"),
			    *to = hv_xasprintf("%s %s", d->name, other ? "wrong" : "trusted");

	if (!gate_open(c, GATE_FENCE_MACHINE) || !*res->machine || d->other == other)
		return;
	journal_why(c, other ? SEV_ERROR : SEV_NOTICE, "fence device of", n->name, from, to,
		    other ? WHY(FENCE_OTHER, .subject = node_name(c, other))
			  : WHY(FENCE_SAID_ON, .subject = n->name));
	d->other = other;
	d->took_host = false;
	node_touch(c, n);
}

static void note_uuid(struct cluster *c, struct node *n, struct fence_device *d, const char *uuid)
{
	if (!gate_open(c, GATE_DRILL) || !*uuid)
		return;
	d->same_uuid = fence_machine_is(n, uuid);
	node_touch(c, n);
}

/* The victim is told to run the test itself. */
static void ask_victim(struct cluster *c, struct node *n, struct fence_device *d)
{
	struct op_spec spec = {.kind = OP_FENCE_TEST,
			       .node = n->id,
			       .victim = n->id,
			       .device = d->name,
			       .timeout_s = WITNESS_S};

	d->off_heard = op_begin(c, &spec, NULL) != NULL; /* no room: the next test comes */
	node_touch(c, n);
}

bool fence_trust_answer(struct cluster *c, struct node *n, struct fence_device *d,
			const struct operation *op, const Hv__OpResult *res, char **ret_text)
{
	bool itself = op->node == n->id;
	bool off = res->rc == HV_OK && res->power == HV__POWER__POWER_OFF;

	if (!gate_open(c, GATE_FENCE_TRUST) || !node_is_member(n) || !off_means_off(d))
		return false;
	say_other(c, n, d, res);
	note_uuid(c, n, d, res->machine);
	if (itself && (off || d->off_heard)) {
		say(c, n, d, SAID_OFF);
	} else if (off) {
		if (!d->off_heard)
			ask_victim(c, n, d);
	} else if (res->rc == HV_OK && res->power == HV__POWER__POWER_ON) {
		d->doubt = 0;
		d->unsure = false;
		d->said_us = c->now_us;
		say(c, n, d, SAID_ON);
		if (d->other)
			*ret_text =
			    hv_xasprintf("this device says that it is in the machine of %s, "
					 "not of %s: check its address",
					 node_name(c, d->other), n->name);
		return d->other;
	} else {
		return false;
	}
	*ret_text = hv_xasprintf(
	    WITH_HOST(c, "this device reports %s as off, but that ",
		      " is a member of the cluster: does the device belong to another host?"),
	    n->name);
	return true;
}

void fence_trust_break(struct cluster *c, struct node *n)
{
	for (size_t i = 0; i < n->n_devices; i++) {
		if (!n->devices[i]->off_heard)
			continue;
		n->devices[i]->off_heard = false;
		node_touch(c, n);
	}
}

/* ---- another host than the victim goes off */

static bool is_doubtful(const struct cluster *c, const struct node *n)
{
	const struct operation *op = n->fence_op ? cluster_op(c, n->fence_op) : NULL;

	return n->state == NODE_FENCING && op && !(op->flags & OP_F_WATCHDOG);
}

/* A device has just failed, and may have switched off another host: that is noticed seconds later. */
static bool is_between_tries(const struct cluster *c, const struct node *n)
{
	return gate_open(c, GATE_DOUBT_BETWEEN) && n->state == NODE_LOST && n->fence_attempt;
}

static void doubt(struct fence_device *d, const struct node *gone)
{
	d->doubt = gone->id;
	d->took_host = false;
}

static void doubt_all(struct cluster *c, struct node *n, const struct node *gone)
{
	for (size_t i = 0; i < n->n_devices; i++)
		doubt(n->devices[i], gone);
	node_touch(c, n);
}

void fence_trust_vanished(struct cluster *c, const struct node *gone)
{
	if (!gate_open(c, GATE_FENCE_TRUST))
		return;
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];

		if (n != gone && is_between_tries(c, n))
			doubt_all(c, n, gone);
		if (n == gone || !is_doubtful(c, n))
			continue;
		for (size_t k = 0; k < n->n_devices; k++)
			if (n->devices[k]->level == n->fence_level)
				doubt(n->devices[k], gone);
		op_cancel(c, op_get(c, n->fence_op));
		n->fence_op = 0;
		n->fence_level = n->fence_device = 0;
		node_move(c, n, NODE_LOST, WHY(FENCE_DOUBT, .subject = gone->name));
	}
}

/* For all devices that were at work when this host vanished. */
static void end_doubt(struct cluster *c, const struct node *gone, bool unsure)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		for (size_t k = 0; k < c->nodes[i]->n_devices; k++) {
			if (c->nodes[i]->devices[k]->doubt != gone->id)
				continue;
			c->nodes[i]->devices[k]->doubt = 0;
			c->nodes[i]->devices[k]->unsure = unsure;
			node_touch(c, c->nodes[i]);
		}
}

void fence_trust_cleared(struct cluster *c, const struct node *gone)
{
	end_doubt(c, gone, false);
}

void fence_trust_settled(struct cluster *c, const struct node *gone)
{
	end_doubt(c, gone, true);
}

bool fence_trust_waits_for(const struct cluster *c, const struct node *gone)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		for (size_t k = 0; k < c->nodes[i]->n_devices; k++)
			if (c->nodes[i]->devices[k]->doubt == gone->id)
				return true;
	return false;
}

/* ---- a fence has succeeded */

/* An outlet is on although its host is off. */
static bool sees_host(const struct fence_device *d)
{
	for (size_t i = 0; i < d->n_options; i++)
		if (strcmp(d->options[i].key, "plug") == 0 ||
		    strcmp(d->options[i].key, "port") == 0)
			return false;
	return true;
}

/* The device has found "its" host off already. */
static bool may_be_another(const struct cluster *c, const struct node *n,
			   const struct fence_device *d)
{
	bool one_has_left = d->said == SAID_ON && gone_since(c, n, d->said_us);

	/* A host that is off stops the token, so it has left before the answer is committed. */
	if (gate_open(c, GATE_OFF_ALREADY) && !n->away_index)
		return one_has_left || (sees_host(d) && !d->unfence);
	/* After a change of rings a second agent may find a member off that the first has shot. */
	return one_has_left && !n->fence_wanted;
}

bool fence_trust_saw_off(struct cluster *c, struct node *n, struct fence_device *d,
			 const Hv__OpResult *res)
{
	if (!gate_open(c, GATE_FENCE_UUID))
		return true;
	for (size_t i = 0; n->fence_device == 0 && i < n->n_devices; i++)
		n->devices[i]->named_victim = false;
	d->named_victim = fence_machine_is(n, res->machine);
	/* The address has passed to another BMC, which may be outside the cluster. */
	if (d->same_uuid && fence_machine_is_not(n, res->machine))
		for (size_t i = 0; i < n->n_devices; i++)
			n->devices[i]->unsure |= n->devices[i]->level == d->level;
	node_touch(c, n);
	if (!fence_machine_other(c, n, res->machine))
		return true;
	say_other(c, n, d, res);
	note_uuid(c, n, d, res->machine);
	return false;
}

/* A host that is still in the ring runs, whatever its devices say. */
static bool is_identified(const struct cluster *c, const struct node *n, uint32_t level)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (n->devices[i]->level == level && !n->devices[i]->named_victim)
			return false;
	return n->away_index && fence_machine_is_unique(c, n);
}

bool fence_trust_proves(struct cluster *c, struct node *n, struct fence_device *d, Hv__Power before)
{
	if (!gate_open(c, GATE_FENCE_TRUST))
		return true;
	if (before == HV__POWER__POWER_ON && sees_host(d)) {
		fence_trust_cleared(c, n);
		return true;
	}
	if (is_identified(c, n, d->level))
		return true;
	if (!d->unsure && (before != HV__POWER__POWER_OFF || !may_be_another(c, n, d)))
		return true;
	d->unsure = true;
	d->said = SAID_NOTHING;
	node_touch(c, n);
	return false;
}

void fence_trust_took_host(struct cluster *c, struct node *n, uint32_t level, bool took)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (n->devices[i]->level == level)
			n->devices[i]->took_host = took && gate_open(c, GATE_DRILL);
	node_touch(c, n);
}

bool fence_trust_is_own(const struct cluster *c, const struct node *n, const struct fence_device *d)
{
	return d->took_host || (d->same_uuid && !fence_machine_has_twin(c, n));
}
