/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests about nodes and their fence devices. */
#include "resource/controller/admin.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/fence/fence_address.h"
#include "resource/controller/fence/fence_test.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/sought.h"

#include <stdio.h>

#define PLUG_OPTION "plug" /* as fence agents call an outlet on standard input */

static struct why asked(const char *actor)
{
	return WHY(ADMIN, .subject = actor);
}

static struct answer refuse_lost(const struct node *n)
{
	char hint[128];

	snprintf(hint, sizeof(hint), "hvcluster fence confirm %s", n->name);
	return answer_no(HV_REFUSED, hint,
			 "host " SUBJECT " is %s: its VMs are recovered when it is proven off",
			 n->name, node_state_name(n->state));
}

struct answer admin_node_drain(struct cluster *c, const char *actor, const Hv__NodeDrain *cmd)
{
	struct node *n = node_find_name(c, cmd->node);

	if (!n)
		return answer_no_node(cmd->node);
	roll_drain_asked(c, n);
	if (n->admin == NODE_MAINTENANCE)
		return answer_ok(0);
	if (n->drain_op)
		return answer_ok(n->drain_op);
	if ((n->state == NODE_LOST || n->state == NODE_FENCING) && n->owned.count)
		return refuse_lost(n);
	if (!op_room(c))
		return answer_no(HV_LIMIT, "hvcluster status",
				 "too many operations are in progress");
	drain_begin(c, n, actor);
	return answer_ok(n->drain_op);
}

struct answer admin_node_resume(struct cluster *c, const char *actor, const Hv__NodeResume *cmd)
{
	struct node *n = node_find_name(c, cmd->node);
	struct answer a;

	if (!n)
		return answer_no_node(cmd->node);
	if (n->in_transit && n->admin != NODE_ACTIVE)
		return answer_no(
		    HV_REFUSED, "hvcluster host list",
		    "host " SUBJECT " is leaving the cluster, and has no vote any more", n->name);
	if (n->going && node_is_member(n))
		return answer_going(n);
	a = roll_resume_asked(c, n);
	if (a.rc != HV_OK)
		return a;
	if (n->admin != NODE_ACTIVE)
		drain_cancel(c, n, actor);
	if (n->leaving != NODE_STAYS)
		node_shutdown_cancel(c, n, actor);
	return answer_ok(0);
}

/* ---- fence devices */

static struct fence_device *device_find(const struct node *n, const char *name, size_t *ret_at)
{
	for (size_t i = 0; i < n->n_devices; i++) {
		if (strcmp(n->devices[i]->name, name) != 0)
			continue;
		*ret_at = i;
		return n->devices[i];
	}
	return NULL;
}

/* Devices stand in order of level, then name. */
static void device_insert(struct node *n, struct fence_device *d)
{
	size_t i = 0;

	while (i < n->n_devices &&
	       (n->devices[i]->level < d->level ||
		(n->devices[i]->level == d->level && strcmp(n->devices[i]->name, d->name) < 0)))
		i++;
	memmove(n->devices + i + 1, n->devices + i, (n->n_devices - i) * sizeof(*n->devices));
	n->devices[i] = d;
	n->n_devices++;
}

static size_t options_copy(struct option *to, Hv__KeyValue **from, size_t count)
{
	for (size_t i = 0; i < count; i++)
		to[i] = (struct option){hv_xstrdup(from[i]->key), hv_xstrdup(from[i]->value)};
	return count;
}

static bool has_key(Hv__KeyValue *const *pairs, size_t n, const char *key)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(pairs[i]->key, key) == 0)
			return true;
	return false;
}

static bool has_option(const Hv__FenceAdd *cmd, const char *key)
{
	return has_key(cmd->options, cmd->n_options, key);
}

/* Could this node have the device, with this outlet if a map names one? HV_OK: yes. */
static struct answer device_fits(struct cluster *c, const char *name, const char *plug,
				 const Hv__FenceAdd *cmd)
{
	const struct node *n = node_find_name(c, name), *owner;
	const struct fence_device *taken;
	char hint[HV_NAME_MAX * 2 + 32];
	size_t at;

	if (!n)
		return answer_no_node(name);
	if (!cmd->change && device_find(n, cmd->device, &at))
		return answer_no(HV_EXISTS, "hvcluster fence list",
				 "host " SUBJECT " has a fence device " SUBJECT " already", n->name,
				 cmd->device);
	if (!cmd->change && n->n_devices == HV_MAX_FENCE_DEVICES)
		return answer_no(HV_LIMIT, "hvcluster fence list",
				 "host " SUBJECT " has the maximum of %u fence devices", n->name,
				 HV_MAX_FENCE_DEVICES);
	taken = fence_address_taken(c, n, cmd, plug, &owner);
	if (taken) {
		snprintf(hint, sizeof(hint), "hvcluster fence remove %s %s", owner->name,
			 taken->name);
		return answer_no(HV_EXISTS, hint,
				 "fence device " SUBJECT " of host " SUBJECT
				 " has the same address and outlet, and cannot fence " SUBJECT
				 ", too",
				 taken->name, owner->name, n->name);
	}
	return answer_ok(0);
}

/* `plug`: its outlet at a device of several hosts, or NULL. */
static void device_add(struct cluster *c, struct node *n, const Hv__FenceAdd *cmd, const char *plug,
		       bool shared, const char *actor)
{
	struct fence_device *d = hv_xcalloc(1, sizeof(*d));

	d->name = hv_xstrdup(cmd->device);
	d->agent = hv_xstrdup(cmd->agent);
	d->level = cmd->level ? cmd->level : 1;
	d->timeout_s = cmd->timeout_s;
	d->delay_s = cmd->delay_s;
	d->delay_random_s = cmd->delay_random_s;
	d->waited = cmd->waited;
	d->unfence = cmd->unfence;
	d->shared = shared;
	d->n_options = options_copy(d->options, cmd->options, cmd->n_options);
	if (plug)
		d->options[d->n_options++] =
		    (struct option){hv_xstrdup(PLUG_OPTION), hv_xstrdup(plug)};
	d->n_secrets = options_copy(d->secrets, cmd->secrets, cmd->n_secrets);
	device_insert(n, d);
	fence_trust_new(c, n, d);
	if (cmd->require_seen)
		fencing_demand(c, n, d->level, true, actor);
	n->fence_delayed = false;
	if (n->fence_op) /* what was its last device may be none: the plan begins again */
		fencing_call_off(c, n);
	node_touch(c, n);
	journal_why(c, SEV_NOTICE, "fence device of", n->name, cmd->change ? "changed" : "none",
		    d->name, asked(actor));
	if (fence_trust_asks_us(c, n, d))
		fence_test_begin(c, n, d);
}

static struct answer map_fits(struct cluster *c, const Hv__FenceAdd *cmd)
{
	if (cmd->n_options == HV_MAX_DEVICE_OPTIONS)
		return answer_no(HV_LIMIT, NULL, "a device has at most %u options",
				 HV_MAX_DEVICE_OPTIONS);
	if (has_option(cmd, PLUG_OPTION) || has_option(cmd, "port"))
		return answer_no(
		    HV_BAD_INPUT, "leave the option out",
		    OPT("--map") " names each host's outlet already: leave the option 'plug' out");
	for (size_t i = 0; i < cmd->n_map; i++) {
		struct answer a = device_fits(c, cmd->map[i]->key, cmd->map[i]->value, cmd);

		if (a.rc != HV_OK)
			return a;
		for (size_t k = 0; k < i; k++) {
			if (strcmp(cmd->map[k]->key, cmd->map[i]->key) == 0)
				return answer_no(HV_BAD_INPUT, NULL,
						 "host " SUBJECT " is twice in the map",
						 cmd->map[i]->key);
			if (strcmp(cmd->map[k]->value, cmd->map[i]->value) == 0 &&
			    gate_open(c, GATE_FENCE_TRUST))
				return answer_no(HV_BAD_INPUT, NULL,
						 "hosts " SUBJECT " and " SUBJECT
						 " have the same outlet in the map",
						 cmd->map[k]->key, cmd->map[i]->key);
		}
	}
	return answer_ok(0);
}

/* The device that is to be changed or removed. */
static struct answer find_idle_device(struct cluster *c, const char *node, const char *device,
				      struct node **ret_node, size_t *ret_at)
{
	struct node *n = node_find_name(c, node);

	if (!n)
		return answer_no_node(node);
	if (!device_find(n, device, ret_at))
		return answer_no(HV_NOT_FOUND, "hvcluster fence list",
				 "host " SUBJECT " has no fence device of that name", n->name);
	if (n->fence_op && strcmp(op_get(c, n->fence_op)->device, device) == 0)
		return answer_no(HV_BUSY, "hvcluster status",
				 "the device " SUBJECT " is fencing " SUBJECT " now", device,
				 n->name);
	*ret_node = n;
	return answer_ok(0);
}

/* The caller frees the device. */
static struct fence_device *device_take(struct cluster *c, struct node *n, size_t at)
{
	struct fence_device *d = n->devices[at];

	n->n_devices--;
	n->fence_took_us = 0;
	memmove(n->devices + at, n->devices + at + 1, (n->n_devices - at) * sizeof(*n->devices));
	n->fence_delayed = false;
	n->fence_level = n->fence_device = 0; /* places have moved: the plan begins again */
	node_touch(c, n);
	return d;
}

/* The options or the secrets of a changed device. Strings are borrowed. */
struct merged {
	Hv__KeyValue kept[HV_MAX_DEVICE_OPTIONS], *list[2 * HV_MAX_DEVICE_OPTIONS];
	size_t count;
};

static void merge(struct merged *m, const Hv__FenceAdd *cmd, const struct option *old, size_t n_old,
		  Hv__KeyValue *const *given, size_t n_given)
{
	for (size_t i = 0; i < n_old; i++) {
		if (has_option(cmd, old[i].key) ||
		    has_key(cmd->secrets, cmd->n_secrets, old[i].key))
			continue;
		m->kept[i] = (Hv__KeyValue){.key = old[i].key, .value = old[i].value};
		m->list[m->count++] = &m->kept[i];
	}
	for (size_t i = 0; i < n_given; i++)
		if (given == cmd->secrets || *given[i]->value)
			m->list[m->count++] = given[i];
}

/* The answer to a test with the former options must not count for the new ones. */
static void cancel_tests(struct cluster *c, const struct node *n, const char *device)
{
	for (size_t i = cluster_op_count(c); i-- > 0;) {
		const struct operation *op = cluster_op_at(c, i);

		if (op->kind == OP_FENCE_TEST && op->state == OP_RUNNING && op->victim == n->id &&
		    strcmp(op->device, device) == 0)
			op_end(c, op_get(c, op->id), HV_CANCELLED, "the device was changed");
	}
}

/* Removes the device and adds it again in one step, so it has to earn its trust anew. */
static struct answer device_change(struct cluster *c, const char *actor, const Hv__FenceAdd *cmd)
{
	struct merged options = {.count = 0}, secrets = {.count = 0};
	Hv__FenceAdd whole = *cmd;
	struct fence_device *old;
	struct node *n = NULL;
	size_t at = 0;
	struct answer a = find_idle_device(c, cmd->node, cmd->device, &n, &at);

	if (!n)
		return a;
	old = n->devices[at];
	merge(&options, cmd, old->options, old->n_options, cmd->options, cmd->n_options);
	merge(&secrets, cmd, old->secrets, old->n_secrets, cmd->secrets, cmd->n_secrets);
	if (options.count > HV_MAX_DEVICE_OPTIONS || secrets.count > HV_MAX_DEVICE_OPTIONS)
		return answer_no(HV_LIMIT, NULL, "a device has at most %u options",
				 HV_MAX_DEVICE_OPTIONS);
	whole.options = options.list;
	whole.n_options = options.count;
	whole.secrets = secrets.list;
	whole.n_secrets = secrets.count;
	a = device_fits(c, n->name, NULL, &whole);
	if (a.rc != HV_OK)
		return a;
	cancel_tests(c, n, old->name);
	device_add(c, n, &whole, NULL, device_take(c, n, at)->shared, actor);
	fence_device_free(old);
	return a;
}

struct answer admin_fence_add(struct cluster *c, const char *actor, const Hv__FenceAdd *cmd)
{
	struct node *n = node_find_name(c, cmd->node);
	struct answer a;

	if (cmd->change && !gate_open(c, GATE_FENCE_SET))
		return answer_closed(gate_level(GATE_FENCE_SET), gate_what(GATE_FENCE_SET));
	if (cmd->change)
		return device_change(c, actor, cmd);
	a = cmd->n_map ? map_fits(c, cmd) : device_fits(c, cmd->node, NULL, cmd);
	if (a.rc != HV_OK)
		return a;
	if (!cmd->n_map)
		device_add(c, n, cmd, NULL, false, actor);
	for (size_t i = 0; i < cmd->n_map; i++)
		device_add(c, node_find_name(c, cmd->map[i]->key), cmd, cmd->map[i]->value, true,
			   actor);
	return a;
}

struct answer admin_fence_level(struct cluster *c, const char *actor, const Hv__FenceLevel *cmd)
{
	struct node *n = node_find_name(c, cmd->node);

	if (!n)
		return answer_no_node(cmd->node);
	fencing_demand(c, n, cmd->level, cmd->seen, actor);
	return answer_ok(0);
}

struct answer admin_fence_remove(struct cluster *c, const char *actor, const Hv__FenceRemove *cmd)
{
	struct node *n = NULL;
	size_t at = 0;
	struct answer a = find_idle_device(c, cmd->node, cmd->device, &n, &at);

	if (!n)
		return a;
	journal_why(c, SEV_NOTICE, "fence device of", n->name, cmd->device, "none", asked(actor));
	fence_device_free(device_take(c, n, at));
	return a;
}

struct answer admin_fence_test(struct cluster *c, const char *actor, const Hv__FenceTest *cmd)
{
	struct node *n = node_find_name(c, cmd->node);
	const struct operation *op;
	size_t at = 0;

	(void)actor;
	if (!n)
		return answer_no_node(cmd->node);
	if (n->n_devices == 0)
		return answer_no(HV_NOT_FOUND, "hvcluster fence add",
				 "host " SUBJECT " has no fence device", n->name);
	if (*cmd->device && !device_find(n, cmd->device, &at))
		return answer_no(HV_NOT_FOUND, "hvcluster fence list",
				 "host " SUBJECT " has no fence device of that name", n->name);
	op = fence_test_begin(c, n, n->devices[at]);
	if (!op)
		return answer_no(HV_TRY_AGAIN, "hvcluster status",
				 "no member can run the test now");
	return answer_ok(op->id);
}

struct answer admin_fence_confirm(struct cluster *c, const char *actor, const Hv__FenceConfirm *cmd)
{
	_cleanup_free_ char *drain = hv_xasprintf("hvcluster host drain %s", cmd->node);
	struct node *n = node_find_name(c, cmd->node);

	if (!n)
		return answer_no_node(cmd->node);
	if (node_is_member(n))
		return answer_no(HV_REFUSED, drain,
				 "host " SUBJECT " is a member of the cluster: it is not off",
				 n->name);
	if (node_is_spared(n))
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "host " SUBJECT " is apart: it is not off", n->name);
	if (n->state == NODE_MANAGER_DOWN)
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "corosync still sees host " SUBJECT ": it is not off", n->name);
	if (cmd->member || (cmd->incarnation && cmd->incarnation != n->incarnation))
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "host " SUBJECT
				 " was a member when this command was given: look again",
				 n->name);
	if (n->state != NODE_OFFLINE || n->barrier || n->frozen ||
	    (gate_open(c, GATE_WHEREABOUTS) && whereabouts_doubtful(n)))
		fencing_confirm(c, n, actor);
	return answer_ok(0);
}
