/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/maintenance/going_down.h"

#include "base/stall.h"
#include "resource/placement/rule.h"
#include "resource/state/level.h"
#include "resource/state/roll.h"

#include <stdio.h>
#include <string.h>

#define LOOK_US (500 * HV_US_PER_MS)
#define POWER_OFF_AGAIN_US (60 * HV_US_PER_S)

/* A VM that this host has told to stop. */
struct told {
	char uuid[HV_UUID_LEN + 1];
	uint64_t until_us;
};

/* The state of one shutdown, which is forgotten when that is called off. */
struct attempt {
	uint64_t began_us, announced_us, powered_off_us;
	struct stall vms;  /* the remainder is the VMs on going hosts */
	size_t hosts;	   /* that were going at the last look */
	uint64_t blind_us; /* since when libvirt does not answer; 0: it does */
	uint64_t alone_us; /* since when the host stops VMs by itself; 0: it does not */
	bool released;
	size_t n_told;
};

struct going_down {
	struct going_down_ops ops;
	void *user;
	hv_node_id self;
	uint64_t incarnation;
	char *boot_id;
	enum node_leaving leaving; /* as systemd says */
	bool ordered, over;
	bool able;	  /* the cluster can act for this host */
	uint64_t able_us; /* when it could last */
	uint64_t mark, jobs;
	struct attempt now;
	struct told *told;
	size_t cap_told;
};

struct going_down *going_down_new(hv_node_id self, uint64_t incarnation, const char *boot_id,
				  const struct going_down_ops *ops, void *user)
{
	struct going_down *g = hv_xcalloc(1, sizeof(*g));

	*g = (struct going_down){.ops = *ops,
				 .user = user,
				 .self = self,
				 .incarnation = incarnation,
				 .boot_id = hv_xstrdup(boot_id)};
	return g;
}

void going_down_free(struct going_down *g)
{
	if (!g)
		return;
	free(g->boot_id);
	free(g->told);
	free(g);
}

void going_down_begin(struct going_down *g, enum node_leaving leaving)
{
	g->leaving = leaving;
}

void going_down_order(struct going_down *g)
{
	g->ordered = true;
}

bool going_down_has_begun(const struct going_down *g)
{
	return g && (g->leaving != NODE_STAYS || g->ordered);
}

bool going_down_is_over(const struct going_down *g)
{
	return g && g->over;
}

/* ---- with the cluster */

static bool is_announced(const struct cluster *c, const struct node *n)
{
	return gate_open(c, GATE_SITE) ? n->going != GOING_NOT : n->leaving != NODE_STAYS;
}

static void announce(struct going_down *g, const struct cluster *c, const struct node *n,
		     uint64_t now_us)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeShutdown down = HV__NODE_SHUTDOWN__INIT;

	if (g->mark && (g->ops.pending(g->user, g->mark) || now_us < g->now.announced_us + LOOK_US))
		return;
	down.node = n->name;
	down.reboot = g->leaving == NODE_REBOOTS;
	down.now = gate_open(c, GATE_SITE);
	cmd.actor = (char *)"systemd";
	cmd.body_case = HV__COMMAND__BODY_NODE_SHUTDOWN;
	cmd.node_shutdown = &down;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	g->mark = g->ops.propose(g->user, &ev);
	g->now.announced_us = now_us;
}

void going_down_advanced(struct going_down *g, const struct cluster *c, hv_op_id id,
			 uint64_t now_us)
{
	const struct operation *op = g->now.began_us ? cluster_op(c, id) : NULL;
	const struct vm *vm = op && op->vm ? cluster_vm(c, op->vm) : NULL;
	const struct node *owner = vm ? cluster_node(c, vm->node) : NULL;

	/* A site that goes down may be on batteries. */
	if (!owner || g->now.alone_us || cluster_site(c)->phase == SITE_GOING_DOWN ||
	    (op_kind_info(op->kind)->traits & OP_ASIDE))
		return;
	/* A migration between other hosts takes one of their places (migrate_parallel). */
	if (owner->leaving != NODE_STAYS || op->kind == OP_VM_MIGRATE)
		g->now.vms.progress_us = now_us;
}

/* Has no VM of a going host left, or come closer to that, for longer than the slowest guest may take? */
static bool is_stalled(struct going_down *g, const struct cluster *c, uint64_t now_us)
{
	uint64_t round_us = cluster_last_round_us(c) + GOING_DOWN_MARGIN_US;
	uint64_t patience_us = round_us > GOING_DOWN_STALL_US ? round_us : GOING_DOWN_STALL_US;
	size_t left = 0, hosts = 0;

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		hosts += n->leaving != NODE_STAYS;
		for (size_t k = 0; n->leaving != NODE_STAYS && k < n->owned.count; k++, left++) {
			uint64_t us = cluster_stop_timeout_s(c, n->owned.items[k]) * HV_US_PER_S +
				      GOING_DOWN_MARGIN_US;

			patience_us = us > patience_us ? us : patience_us;
		}
	}
	if (hosts > g->now.hosts || !g->now.vms.progress_us)
		stall_begin(&g->now.vms, now_us);
	g->now.hosts = hosts;
	stall_note(&g->now.vms, left, now_us);
	return stall_lasted_us(&g->now.vms, now_us) >= patience_us;
}

static bool waits_for_cluster(struct going_down *g, const struct cluster *c, uint64_t now_us)
{
	if (g->now.released || now_us - g->able_us >= GOING_DOWN_ALONE_US)
		return false;
	/* A disarmed cluster of an earlier level stops nothing. */
	if (!gate_open(c, GATE_SITE) && cluster_arm(c) != ARMED)
		return false;
	if (g->leaving != NODE_STAYS && now_us - g->now.began_us >= GOING_DOWN_MOST_US)
		return false;
	return !is_stalled(g, c, now_us);
}

/* ---- alone */

static const struct told *told_find(const struct going_down *g, const struct vm *vm)
{
	for (size_t i = 0; i < g->now.n_told; i++)
		if (strcmp(g->told[i].uuid, vm->uuid) == 0)
			return &g->told[i];
	return NULL;
}

/*
 * A VM that has outlived its job cannot be ended from here, and is left to systemd. So is a locked
 * VM before level 7: its lock ends only if the VM ends with its host.
 */
static bool is_left(const struct going_down *g, const struct cluster *c, const struct vm *vm,
		    uint64_t now_us)
{
	const struct told *told;

	if (!vm->managed || !g->ops.has_vm(g->user, vm->uuid))
		return false;
	told = told_find(g, vm);
	return told ? now_us < told->until_us : !vm->lock || gate_open(c, GATE_SITE);
}

static bool has_dependent_left(const struct going_down *g, const struct cluster *c,
			       const struct vm *vm, uint64_t now_us)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct vm *dependent = rule_dependent(vm->rules[i], vm);

		if (dependent && is_left(g, c, dependent, now_us))
			return true;
	}
	return false;
}

static void stop(struct going_down *g, const struct cluster *c, const struct vm *vm,
		 uint64_t now_us)
{
	uint32_t timeout_s = cluster_stop_timeout_s(c, vm);
	struct told *told;

	if (g->now.n_told == g->cap_told) {
		g->cap_told = g->cap_told ? 2 * g->cap_told : 16;
		g->told = hv_xrealloc(g->told, g->cap_told, sizeof(*g->told));
	}
	told = &g->told[g->now.n_told++];
	snprintf(told->uuid, sizeof(told->uuid), "%s", vm->uuid);
	told->until_us = now_us + timeout_s * HV_US_PER_S + GOING_DOWN_MARGIN_US;
	g->ops.stop(g->user, vm, GOING_DOWN_JOB | ++g->jobs, timeout_s);
}

static bool waits_for_departure(struct going_down *g, const struct cluster *c, const struct vm *vm,
				uint64_t now_us)
{
	uint64_t until_us = g->now.alone_us + cluster_stop_timeout_s(c, vm) * HV_US_PER_S;

	if (!g->ops.departs || !g->ops.departs(g->user, vm))
		return false;
	/* A save gets time, because it keeps the guest's memory. */
	if (vm->state == VM_MIGRATING || now_us >= until_us)
		g->ops.cancel(g->user, vm);
	return now_us < until_us + GOING_DOWN_MARGIN_US;
}

/* True: there are VMs to wait for. */
static bool stop_vms(struct going_down *g, const struct cluster *c, uint64_t now_us)
{
	bool sees = g->ops.sees_vms(g->user), any = false;

	if (!g->now.alone_us)
		g->now.alone_us = now_us;
	if (sees || !g->now.blind_us)
		g->now.blind_us = sees ? 0 : now_us;
	if (!sees)
		g->now.n_told = 0; /* jobs end with hypervisord */
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (!is_left(g, c, vm, now_us))
			continue;
		any = true;
		if (sees && !told_find(g, vm) && !waits_for_departure(g, c, vm, now_us) &&
		    !has_dependent_left(g, c, vm, now_us))
			stop(g, c, vm, now_us);
	}
	return any && (sees || now_us - g->now.blind_us < GOING_DOWN_MARGIN_US);
}

/* ---- looking */

static bool waits_for_update(const struct going_down *g, uint64_t now_us)
{
	return now_us - g->now.began_us < ROLL_SHUTDOWN_WAIT_S * HV_US_PER_S && g->ops.updates &&
	       g->ops.updates(g->user);
}

/* A host that is apart is reset when the members power off. The brain bounds this wait. */
static bool waits_for_host_apart(const struct going_down *g, const struct cluster *c,
				 uint64_t now_us)
{
	if (g->leaving != NODE_STAYS || now_us - g->able_us >= GOING_DOWN_ALONE_US ||
	    cluster_site(c)->phase != SITE_GOING_DOWN)
		return false;
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (node_is_spared(cluster_node_at(c, i)))
			return true;
	return false;
}

static void finish(struct going_down *g, uint64_t now_us)
{
	if (g->leaving != NODE_STAYS) {
		g->over = true;
		g->ops.over(g->user);
	} else if (!g->now.powered_off_us || now_us - g->now.powered_off_us >= POWER_OFF_AGAIN_US) {
		g->now.powered_off_us = now_us;
		g->ops.power_off(g->user);
	}
}

static bool is_ordered_off(const struct going_down *g, const struct node *n)
{
	return n->off_order && n->boot_id && *n->boot_id && strcmp(n->boot_id, g->boot_id) == 0;
}

uint64_t going_down_look(struct going_down *g, const struct cluster *c, bool current,
			 uint64_t now_us)
{
	const struct node *n = cluster_node(c, g->self);
	bool member = current && n && n->incarnation == g->incarnation && !n->away_index;
	bool able = member && !cluster_barrier(c);

	/* An idle node is not looked at for hours: it was able until the first look at which it is not. */
	if (able || g->able || !g->able_us)
		g->able_us = now_us;
	g->able = able;
	if (member)
		g->ordered = is_ordered_off(g, n);
	if (g->over || (!g->ordered && g->leaving == NODE_STAYS)) {
		g->now = (struct attempt){0};
		return 0;
	}
	if (!g->now.began_us)
		g->now.began_us = now_us;
	if (able)
		g->now.released = is_announced(c, n) && !n->leaving_op;
	if (able && g->leaving != NODE_STAYS && !is_announced(c, n))
		announce(g, c, n, now_us);
	if (waits_for_cluster(g, c, now_us))
		g->now.alone_us = 0;
	else if (!stop_vms(g, c, now_us) && !waits_for_update(g, now_us) &&
		 !waits_for_host_apart(g, c, now_us))
		finish(g, now_us);
	return now_us + LOOK_US;
}
