/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why is it as it is: sentences for a person, most telling first. */
#include "resource/brain.h"

#include "base/plural.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/maintenance/drain_work.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/uplink_loss.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/placement/fitness.h"
#include "resource/placement/placement.h"
#include "resource/placement/readiness.h"
#include "resource/placement/rule.h"
#include "resource/state/cluster_priv.h"

#include <stdio.h>

#define LINES_MAX 32

struct lines {
	char **line;
	size_t count;
};

static void add(struct lines *l, char *line)
{
	hv_assert(l->count < LINES_MAX);
	l->line[l->count++] = line;
}

static void add_state(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *why = reason_sentence(&vm->reason);
	const char *at = vm->node ? " on " : "", *node = vm->node ? node_name(c, vm->node) : "";

	if (vm->target)
		add(l, hv_xasprintf("%s is %s from %s to %s: %s", vm->name,
				    vm_state_name(vm->state), node, node_name(c, vm->target), why));
	else if (vm->reason.code == REASON_UPLINK_LEFT && vm->reason.text && vm->uplink.moves)
		add(l, hv_xasprintf(
			   "%s is %s%s%s: moved here, because it was cut off from its network "
			   "on its former host: %s",
			   vm->name, vm_state_shown(vm), at, node, vm->reason.text));
	else
		add(l, hv_xasprintf("%s is %s%s%s%s%s", vm->name, vm_state_shown(vm), at, node,
				    *why ? ": " : "", why));
}

/* Time is at work for it. */
static void add_watchdog(struct lines *l, const struct cluster *c, const struct node *n)
{
	_cleanup_free_ char *text = cluster_watchdog_text(c, n);
	uint64_t at_us = cluster_watchdog_proof_us(c, n);

	if (!text || !cluster_watchdog_proves(c, n))
		return;
	if (at_us > c->now_us && !n->witness)
		add(l, hv_xasprintf("%s: %s; that is in %llu ms", n->name, text,
				    (unsigned long long)((at_us - c->now_us) / HV_US_PER_MS)));
	else
		add(l, hv_xasprintf("%s: %s", n->name, text));
}

static void add_wait(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->node);

	if (vm->state == VM_RECOVERING && n && n->reason.code != REASON_NONE) {
		_cleanup_free_ char *why = reason_sentence(&n->reason);

		add(l, hv_xasprintf("%s is %s: %s", n->name, node_state_name(n->state), why));
		add_watchdog(l, c, n);
	}
	if (vm->retry_us > c->now_us)
		add(l,
		    hv_xasprintf("the next try is in %llu ms",
				 (unsigned long long)((vm->retry_us - c->now_us) / HV_US_PER_MS)));
	if (vm_is_saved(vm))
		add(l, hv_xasprintf("its next start restores the memory in %s; to boot it instead, "
				    "stop it and run 'hvcluster vm discard %s'",
				    vm->saved.file, vm->name));
	if (vm_replica(vm) && !role_may_run(vm->replica->role))
		add(l, hv_xasprintf("its role towards site %s is '%s', so it does not start here; "
				    "see 'hvcluster replica list %s'",
				    vm->replica->site, replica_role_name(vm->replica->role),
				    vm->name));
	if (vm->stale_ops)
		add(l,
		    hv_xasprintf("%u old copies must be destroyed before the VM can start or move",
				 vm->stale_ops));
	if (vm->n_sought) {
		_cleanup_free_ char *names = whereabouts_names(c, vm);

		add(l, hv_xasprintf("the VM is new and may run somewhere already, so every host is "
				    "asked first; not answered yet: %s",
				    names));
	}
	if (site_text(c))
		add(l, hv_xstrdup(site_text(c)));
	if (c->arm != ARMED)
		add(l, hv_xasprintf("the cluster is %s, and begins nothing until 'hvcluster arm'",
				    arm_state_name(c->arm)));
	if (cluster_barrier(c))
		add(l, hv_xstrdup("no VM starts before each lost host is proven off"));
}

static void add_readiness(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	const struct rule *r = readiness_holds(c, vm);

	if (r && vm->state == VM_PENDING)
		add(l, hv_xasprintf(
			   "rule %s: it starts when VM %s is ready (%s); delay %u s, limit %u s",
			   r->name, r->members[1]->name, readiness_awaits(c, r), r->delay_s,
			   r->limit_s));
}

static void add_task(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	const struct vm_task *t = vm->task;

	if (vm->held_by_task)
		add(l, hv_xasprintf(
			   "the VM does not start while another VM's task uses it (operation %llu)",
			   (unsigned long long)vm->held_by_task));
	if (!t)
		return;
	add(l, hv_xasprintf("%s wait for the task '%s', which is at step %s (operation %llu)",
			    vm_fills(vm) ? "moves, changes and backups"
					 : "moves, starts and shutdowns",
			    t->summary, t->step, (unsigned long long)t->op));
	if (t->step_op && !node_reachable(cluster_node(c, t->node)))
		add(l, hv_xasprintf("the step waits until %s answers or is proven off",
				    node_name(c, t->node)));
	if (t->last_error || t->rc)
		add(l,
		    hv_xasprintf("a step has failed: %s", t->last_error ? t->last_error : t->text));
}

static void add_backup(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	const struct backup_run *run = cluster_backup_run(c, vm->uuid);
	_cleanup_free_ char *summary = run ? backup_run_summary(run) : NULL;
	_cleanup_free_ char *waits = run ? backup_run_waits_for(c, run) : NULL;
	hv_node_id node;
	const char *why = !run && vm->backup.due ? backup_reader(c, vm, &node) : NULL;

	if (run)
		add(l, hv_xasprintf("'%s' is at step %s (operation %llu)%s%s", summary,
				    backup_verb_name(run->verb), (unsigned long long)run->op,
				    waits ? ", and waits: " : "; nothing waits for it",
				    waits ? waits : ""));
	else if (vm->backup.due)
		add(l, hv_xasprintf("a backup is due, and waits: %s",
				    why ? why : "the target works on other backups"));
}

static void add_placement(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *why = NULL;

	if (vm->state != VM_BLOCKED && vm->state != VM_PENDING && vm->state != VM_FAILED)
		return;
	why = placement_why_none(c, vm, false);
	if (*why)
		add(l, hv_xasprintf("hosts that cannot run it: %s", why));
}

/* The nodes' own lines speak of a migration while the VM runs, and so leave this out. */
static void add_fitness(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	const struct node *own = cluster_node(c, vm->node);
	char why[FITNESS_WHY_SIZE];

	if (vm->uplink.fault)
		add(l, uplink_loss_text(c, vm));
	if (own && fitness_of(c, vm, own, why) == FITNESS_UNFIT)
		add(l, hv_xasprintf("%s cannot start it again: %s", own->name, why));
	if (fitness_awaited(c, vm))
		add(l, hv_xstrdup("not all hosts have checked yet whether they can start it"));
}

static void add_crashes(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *why =
	    vm->crashes_here > vm->restart_limit ? vm_why_it_stays(c, vm) : NULL;

	add(l, hv_xasprintf("it crashed %u time%s in a row on this host; after %u restart%s it "
			    "starts on another one%s%s",
			    vm->crashes_here, plural(vm->crashes_here), vm->restart_limit,
			    plural(vm->restart_limit), why ? ", but cannot now: " : "",
			    why ? why : ""));
}

/* What an administrator has set that decides here, and how far its tries are used up. */
static void add_limits(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	if (!vm->managed)
		add(l,
		    hv_xasprintf(
			"the cluster only watches this VM until 'hvcluster vm set %s managed=on'",
			vm->name));
	if (vm->lock)
		add(l, hv_xasprintf("the VM is locked (%s), and neither moved, stopped nor started "
				    "until 'hvcluster vm unlock %s'",
				    vm->lock, vm->name));
	if (vm->attempts)
		add(l, hv_xasprintf("its start has failed %u time%s in a row", vm->attempts,
				    plural(vm->attempts)));
	if (vm->local_tries)
		add(l, hv_xasprintf("%u of %u further tries on its host are used up",
				    vm->local_tries, vm->start_retries));
	if (vm->relocations && vm->max_relocate != VM_RELOCATE_UNLIMITED)
		add(l, hv_xasprintf("%u of at most %u other hosts (max_relocate) were tried",
				    vm->relocations, vm->max_relocate));
	if (vm->crashes_here > 1)
		add_crashes(l, c, vm);
	if (vm->given_up)
		add(l, hv_xasprintf("the next try is when a host joins, when its limits change, or "
				    "after 'hvcluster vm start %s'",
				    vm->name));
}

static void add_guest(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	const struct guest *g = &vm->guest;
	char *trouble = guest_trouble_text(c, vm);

	if (trouble)
		add(l, trouble);
	else if (g->heartbeat == HV__GUEST_HEARTBEAT__HEARTBEAT_LOST)
		add(l, hv_xasprintf("the guest agent has not answered for %u s, but the guest does "
				    "disk or network I/O, so it is not reset",
				    g->heartbeat_s));
	if (g->reset_us)
		add(l, hv_xasprintf("it was reset %llu s ago; %s%s%s%s",
				    (unsigned long long)((c->now_us - g->reset_us) / HV_US_PER_S),
				    g->evidence ? "screenshot and log from before are in "
						: "no screenshot or log was saved",
				    g->evidence ? g->evidence : "", g->evidence ? " on " : "",
				    g->evidence ? node_name(c, g->evidence_node) : ""));
}

bool brain_rule_broken(const struct rule *r, const struct vm *vm)
{
	return (vm->state == VM_RUNNING || vm->state == VM_PAUSED) && rule_is_broken(r, vm);
}

/* What its rules want, when that is not so; why it stays nevertheless. */
static void add_rules(struct lines *l, const struct cluster *c, const struct vm *vm)
{
	const struct rule *broken = vm->uneasy ? rule_broken(vm) : NULL;
	_cleanup_free_ char *why = NULL;
	const struct rule *stops;
	const struct vm *other = NULL;
	hv_node_id target = 0;

	if (!vm->uneasy)
		return;
	stops = rule_stops(vm, &other);
	if (stops)
		add(l, hv_xasprintf("rule %s: this VM runs only while VM %s runs", stops->name,
				    other->name));
	if (placement_pick(c, vm, true, &target) != FIT_OK)
		why = placement_why_none(c, vm, true);
	if (broken)
		add(l, hv_xasprintf("rule %s (%s) is broken on this host%s%s", broken->name,
				    rule_kind_name(broken->kind), why ? "; it cannot move: " : "",
				    why ? why : ""));
	else if (!vm->failback && !vm->group)
		add(l, hv_xstrdup("its rules prefer another host, but its failback is off"));
	else if (!why && rules_node_worse(c, vm, vm->node, target))
		add(l, hv_xasprintf("its rules prefer %s", node_name(c, target)));
}

char **brain_explain_vm(const struct cluster *c, const struct vm *vm, size_t *ret_count)
{
	struct lines l = {.line = hv_xcalloc(LINES_MAX, sizeof(char *))};
	const struct operation *op = cluster_op(c, vm->op);

	add_state(&l, c, vm);
	if (op && op->node)
		add(&l,
		    hv_xasprintf("%s was told to %s %llu ms ago (operation %llu, attempt %u)",
				 node_name(c, op->node), op_kind_name(op->kind),
				 (unsigned long long)((c->now_us - op->began_us) / HV_US_PER_MS),
				 (unsigned long long)op->id, op->attempt));
	add_task(&l, c, vm);
	add_wait(&l, c, vm);
	add_readiness(&l, c, vm);
	add_guest(&l, c, vm);
	add_placement(&l, c, vm);
	add_fitness(&l, c, vm);
	add_rules(&l, c, vm);
	add_limits(&l, c, vm);
	add_backup(&l, c, vm);
	*ret_count = l.count;
	return l.line;
}

/* ---- placement, drains */

size_t brain_explain_placement(const struct cluster *c, const struct vm *vm,
			       struct placement_line *ret_lines, size_t max)
{
	bool migrate = vm->node != 0;
	hv_node_id chosen = 0;
	size_t count = 0;

	if (placement_pick(c, vm, migrate, &chosen) != FIT_OK)
		chosen = 0;
	for (size_t i = 0; i < c->n_nodes && count < max; i++) {
		const struct node *n = c->nodes[i];
		enum fit fit = placement_fit(c, vm, n, migrate);
		struct placement_line *l = &ret_lines[count++];
		char why[FITNESS_WHY_SIZE];

		*l = (struct placement_line){.node = n->id,
					     .fits = fit == FIT_OK || fit == FIT_BUSY,
					     .chosen = n->id == chosen,
					     .score = placement_score(c, vm, n)};
		placement_describe(c, vm, n, fit, l->why, sizeof(l->why));
		if (l->fits && fitness_of(c, vm, n, why) == FITNESS_UNFIT)
			snprintf(l->why, sizeof(l->why), "%s%.120s",
				 migrate ? "only by migration: " : "tried last: ", why);
	}
	return count;
}

char **brain_drain_held_by(const struct cluster *c, const struct node *n, size_t *ret_count)
{
	char **lines = hv_xcalloc(n->owned.count, sizeof(*lines));
	size_t count = 0;

	for (size_t i = 0; n->admin == NODE_DRAINING && i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];
		_cleanup_free_ char *why = NULL;

		if (drain_item(c, n, vm, &why) == ITEM_STUCK)
			lines[count++] = hv_xasprintf("vm %s: %s", vm->name, why);
	}
	if (n->admin == NODE_DRAINING)
		drain_work_describe(c, n, &lines, &count);
	*ret_count = count;
	return lines;
}
