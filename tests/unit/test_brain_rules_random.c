/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Random rules, losses, drains, requests and failures. After each step the state's invariants hold,
 * and a replica decoded anew comes to the same digest (brain_world). No VM is sent where a hard
 * rule of the moment forbids it. When all heals, everything comes to rest, and stays so.
 */
#include "tests/unit/brain_world.h"

#include "resource/placement/rule.h"
#include "resource/state/cluster_priv.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VMS 9
#define NODES_MAX 4
#define EVENTS 70
#define SEEDS 40       /* or B of HV_SEEDS, if that is less */
#define TIED_SEEDS 300 /* or HV_SEEDS=A..B */
#define ROUNDS 120     /* of healing: a group that cannot start pauses for a minute at a time */

struct chance {
	uint64_t state;
};

static unsigned below(struct chance *ch, unsigned n)
{
	ch->state = ch->state * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)(ch->state >> 33) % n;
}

static const char *vm_name(unsigned i)
{
	static const char *const names[VMS] = {"a", "b", "c", "d", "e", "f", "g", "h", "i"};

	return names[i % VMS];
}

static const char *node_word(unsigned i)
{
	static const char *const names[NODES_MAX] = {"host1", "host2", "host3", "host4"};

	return names[i % NODES_MAX];
}

static void random_rule(struct world *w, struct chance *ch)
{
	Hv__RuleKind kind = (Hv__RuleKind)(1 + below(ch, 6));
	bool places = kind == HV__RULE_KIND__RULE_NODES || kind == HV__RULE_KIND__RULE_BAN;
	bool two = kind == HV__RULE_KIND__RULE_FOLLOW || kind == HV__RULE_KIND__RULE_AFTER;
	unsigned first = below(ch, VMS), k = two ? 2 : (places ? 1 : 2) + below(ch, 2);
	char name[4], vms[64] = "", nodes[64] = "";

	snprintf(name, sizeof(name), "r%u", below(ch, 9));
	for (unsigned i = 0; i < k; i++)
		snprintf(vms + strlen(vms), sizeof(vms) - strlen(vms), "%s ", vm_name(first + i));
	if (places)
		snprintf(nodes, sizeof(nodes), "%s=%u %s", node_word(below(ch, 2)), below(ch, 3),
			 node_word(2 + below(ch, 2)));
	rule_add(w, name, kind, vms, nodes, below(ch, 3) > 0);
}

static void random_setting(struct world *w, struct chance *ch)
{
	static const char *const settings[][2] = {
	    {"placement", "count"},    {"placement", "capacity"}, {"placement", "pack"},
	    {"placement", "balanced"}, {"preemption", "on"},	  {"preemption", "off"},
	    {"stickiness", "on"},      {"stickiness", "off"},	  {"vcpus_per_cpu", "1"},
	    {"vcpus_per_cpu", "0"},    {"migrate_parallel", "1"}, {"migrate_parallel", "3"}};
	unsigned i = below(ch, ARRAY_SIZE(settings));

	set(w, settings[i][0], settings[i][1]);
}

/* One of the operations in progress is answered, one way or another. */
static void random_result(struct world *w, struct chance *ch)
{
	size_t n = cluster_op_count(w->c), from = n ? below(ch, (unsigned)n) : 0;

	for (size_t i = 0; i < n; i++) {
		const struct operation *o = cluster_op_at(w->c, (from + i) % n);
		bool fine = below(ch, 4) > 0;

		if (o->state != OP_RUNNING || !o->node || o->deadline_us)
			continue;
		if (o->kind == OP_FENCE && fine && node(w, o->victim)->state == NODE_FENCING)
			fence_result(w, o->victim, HV_OK);
		else if (o->kind == OP_VM_START || o->kind == OP_VM_RESUME)
			result_of(w, o, fine ? HV_OK : HV_HYPERVISOR, fine ? RUNNING : ABSENT, "");
		else if (o->kind == OP_VM_MIGRATE)
			result_of(w, o, fine ? HV_OK : HV_HYPERVISOR, fine ? ABSENT : RUNNING, "");
		else if (o->kind == OP_VM_STOP || o->kind == OP_VM_DESTROY)
			result_of(w, o, fine ? HV_OK : HV_TIMEOUT, fine ? ABSENT : RUNNING, "");
		else if (o->kind == OP_VM_PROBE)
			result_of(w, o, HV_OK, fine ? RUNNING : ABSENT, "");
		return;
	}
}

static void random_node(struct world *w, struct chance *ch)
{
	static const char *const views[] = {"123", "124", "234", "134", "1234"};

	switch (below(ch, 4)) {
	case 0:
		view(w, views[below(ch, ARRAY_SIZE(views))], "", false);
		for (hv_node_id id = 1; id <= NODES_MAX; id++)
			if (node(w, id)->state == NODE_JOINING)
				report(w, id, "");
		return;
	case 1:
		node_drain(w, node_word(below(ch, NODES_MAX)));
		return;
	default:
		node_resume(w, node_word(below(ch, NODES_MAX)));
		return;
	}
}

static void random_event(struct world *w, struct chance *ch)
{
	const char *name = vm_name(below(ch, VMS));
	unsigned x = below(ch, 100);

	if (x < 12)
		random_rule(w, ch);
	else if (x < 15)
		rule_remove(w, "r1");
	else if (x < 20)
		random_setting(w, ch);
	else if (x < 30)
		vm_migrate(w, name, below(ch, 2) ? node_word(below(ch, NODES_MAX)) : "");
	else if (x < 36)
		vm_stop(w, name, below(ch, 4) == 0);
	else if (x < 44)
		vm_start(w, name, "");
	else if (x < 47)
		vm_set(w, name, "priority", below(ch, 2) ? "5" : "0");
	else if (x < 49)
		vm_set(w, name, "failback", below(ch, 2) ? "on" : "off");
	else if (x < 51)
		vm_set(w, name, "live_migration", below(ch, 2) ? "on" : "off");
	else if (x < 60)
		random_node(w, ch);
	else if (x < 66)
		tick(w, 1 + below(ch, 30000));
	else
		random_result(w, ch);
}

/* What the latest step began must not be against a hard rule about places. */
static void assert_lawful(struct world *w, uint64_t seed)
{
	for (size_t i = 0; i < w->out.count; i++) {
		const struct operation *o = cluster_op(w->c, w->out.items[i].op);
		const struct vm *v;
		const struct rule *r;
		hv_node_id to;

		if (w->out.items[i].kind != ACTION_OP_BEGUN || !o || o->attempt > 1 || !o->vm ||
		    (o->kind != OP_VM_START && o->kind != OP_VM_MIGRATE))
			continue;
		v = cluster_vm(w->c, o->vm);
		to = o->kind == OP_VM_START ? o->node : o->target;
		r = rule_excludes(v, to);
		cr_assert_null(r, "seed %llu: %s is sent to %u against %s",
			       (unsigned long long)seed, v->name, to, r->name);
		for (size_t k = 0; k < v->n_rules; k++) {
			const struct rule *apart = v->rules[k];

			for (size_t m = 0;
			     apart->hard && apart->kind == HV__RULE_KIND__RULE_APART &&
			     m < apart->n_vms;
			     m++)
				cr_assert(apart->members[m] == v ||
					      (apart->members[m]->node != to &&
					       apart->members[m]->target != to),
					  "seed %llu: %s is sent to %s, against %s",
					  (unsigned long long)seed, v->name,
					  apart->members[m]->name, apart->name);
		}
	}
}

static unsigned begun(const struct world *w)
{
	unsigned n = 0;

	for (size_t i = 0; i < w->out.count; i++)
		n += w->out.items[i].kind == ACTION_OP_BEGUN;
	return n;
}

static void go_on(struct world *w, uint64_t seed, unsigned rounds)
{
	for (unsigned i = 0; i < rounds; i++) {
		all_succeed(w);
		tick(w, 20000);
		assert_lawful(w, seed);
	}
}

/* What was moved too often, or failed to start where it would rather be, goes there later. */
static void wait_for_the_restless(struct world *w, uint64_t seed, const char *after)
{
	for (unsigned i = 0; w->c->restless_us; i++) {
		cr_assert_lt(i, 6, "seed %llu: a VM is moved too often again and again after %s",
			     (unsigned long long)seed, after);
		tick_due(w);
		go_on(w, seed, 10);
	}
}

/* Balance tries a node again that has refused a VM, an hour later. */
static void wait_for_the_refused(struct world *w, uint64_t seed)
{
	bool refused = false;

	for (size_t i = 0; i < cluster_vm_count(w->c); i++)
		refused |= cluster_vm_at(w->c, i)->n_refused > 0;
	if (!refused || w->c->tuning.sticky)
		return;
	tick(w, 3600000);
	set(w, "frozen_timeout_s", "1700"); /* all is looked at again */
	go_on(w, seed, 10);
}

/* Those that must be on one node with `vm` when they run. */
static void tied_to(const struct vm *vm, struct set *ret)
{
	if (!set_add(ret, (void *)vm))
		return;
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];
		bool ties = r->kind == HV__RULE_KIND__RULE_FOLLOW ||
			    (r->kind == HV__RULE_KIND__RULE_TOGETHER && r->hard);

		for (size_t k = 0; ties && k < r->n_vms; k++)
			tied_to(r->members[k], ret);
	}
}

static bool has_room_for(const struct world *w, const struct node *n, const struct set *vms)
{
	uint64_t need = n->mem_used_mib;

	for (size_t i = 0; i < vms->count; i++) {
		const struct vm *one = vms->items[i];

		if (one->intent == INTENT_STOPPED && !one->node)
			continue;
		if (!one->node || rule_forbids(w->c, one, n->id))
			return false;
		need += one->node == n->id ? 0 : one->mem_mib;
	}
	return node_takes_vms(n) && need <= n->mem_mib;
}

/* VMs that run, and must be together, are, if a node can take them all as it is. */
static void assert_united(struct world *w, uint64_t seed, const char *after)
{
	for (size_t i = 0; i < cluster_vm_count(w->c); i++) {
		const struct vm *one = cluster_vm_at(w->c, i);
		const struct rule *r = rule_broken(one);
		struct set all;

		if (!r || (r->kind != HV__RULE_KIND__RULE_FOLLOW &&
			   r->kind != HV__RULE_KIND__RULE_TOGETHER))
			continue;
		set_init(&all, vm_cmp_name);
		tied_to(one, &all);
		for (hv_node_id id = 1; id <= NODES_MAX; id++)
			cr_assert(!has_room_for(w, node(w, id), &all),
				  "seed %llu: after %s %s is alone against %s, and host%u has room",
				  (unsigned long long)seed, after, one->name, r->name, id);
		set_done(&all);
	}
}

/* A VM without rules waits only if no host has its memory and vCPUs free. */
static void assert_room_is_used(struct world *w, uint64_t seed, const char *after)
{
	for (unsigned i = 0; i < VMS; i++) {
		const struct vm *one = vm(w, vm_name(i));

		for (hv_node_id id = 1;
		     one->state == VM_BLOCKED && !one->n_rules && id <= NODES_MAX; id++) {
			const struct node *n = node(w, id);
			uint32_t vcpus = n->cpus * w->c->tuning.vcpus_per_cpu;

			cr_assert(n->state != NODE_ONLINE || !node_takes_vms(n) ||
				      n->mem_used_mib + one->mem_mib > n->mem_mib ||
				      (vcpus && n->vcpus_used + one->vcpus > vcpus),
				  "seed %llu: after %s %s is down, and host%u has room",
				  (unsigned long long)seed, after, one->name, id);
		}
	}
}

/* Nothing is begun any more, however long it waits; nor when something else happens, after which
 * all is looked at again: then somebody would have been forgotten. */
static void assert_at_rest(struct world *w, uint64_t seed, const char *after)
{
	wait_for_the_refused(w, seed);
	wait_for_the_restless(w, seed, after);
	for (unsigned i = 0; i < 10; i++) {
		if (i == 5)
			set(w, "frozen_timeout_s", "1800");
		else
			tick(w, 70000);
		cr_assert_eq(begun(w), 0, "seed %llu: it does not come to rest after %s",
			     (unsigned long long)seed, after);
	}
	assert_united(w, seed, after);
	assert_room_is_used(w, seed, after);
	for (size_t i = 0; i < cluster_vm_count(w->c); i++)
		cr_assert(cluster_vm_at(w->c, i)->state != VM_STOPPING ||
			      cluster_vm_at(w->c, i)->op,
			  "seed %llu: %s stops for ever after %s", (unsigned long long)seed,
			  cluster_vm_at(w->c, i)->name, after);
}

static void heal(struct world *w, uint64_t seed)
{
	view(w, "1234", "", false);
	for (hv_node_id id = 1; id <= NODES_MAX; id++) {
		if (node(w, id)->state == NODE_JOINING)
			report(w, id, "");
		node_resume(w, node_word(id - 1));
	}
	go_on(w, seed, ROUNDS);
	assert_at_rest(w, seed, "all was healed");
}

static struct world *some_vms(struct chance *ch)
{
	struct world *w = world_new(NODES_MAX);

	for (unsigned i = 0; i < VMS; i++)
		vm_add(w, vm_name(i), 512 + 512 * below(ch, 6), (int32_t)below(ch, 3),
		       below(ch, 4) > 0);
	return w;
}

static void play(struct world *w, struct chance *ch, uint64_t seed)
{
	for (unsigned i = 0; i < EVENTS; i++) {
		random_event(w, ch);
		assert_lawful(w, seed);
	}
	heal(w, seed);
}

static unsigned running_set(struct world *w)
{
	unsigned bits = 0;

	for (unsigned i = 0; i < VMS; i++)
		bits |= (unsigned)(vm(w, vm_name(i))->state == VM_RUNNING) << i;
	return bits;
}

/* Only preemption may cost a VM its place while nothing fails. */
static void assert_none_left_down(struct world *w, uint64_t seed, unsigned before,
				  const char *after)
{
	unsigned down = w->c->tuning.preemption ? 0 : before & ~running_set(w);

	for (unsigned i = 0; i < VMS; i++)
		cr_assert(!(down & 1U << i), "seed %llu: %s has left %s down: %s",
			  (unsigned long long)seed, after, vm_name(i),
			  vm(w, vm_name(i))->reason.text);
}

/* Maintenance of two of the nodes, one after the other. */
static void maintain(struct world *w, struct chance *ch, uint64_t seed)
{
	for (unsigned i = 0; i < 2; i++) {
		const char *node = node_word(below(ch, NODES_MAX));
		unsigned before = running_set(w);

		node_drain(w, node);
		go_on(w, seed, ROUNDS / 4);
		assert_at_rest(w, seed, "a drain");
		assert_none_left_down(w, seed, before, "a drain");
		node_resume(w, node);
		go_on(w, seed, ROUNDS / 4);
		assert_at_rest(w, seed, "its end");
		assert_none_left_down(w, seed, before, "its end");
	}
}

static void choose_seeds(unsigned long *first, unsigned long *last)
{
	const char *range = getenv("HV_SEEDS");

	cr_assert(!range || sscanf(range, "%lu..%lu", first, last) == 2, "HV_SEEDS is not A..B");
}

Test(brain_rules_random, lawful_and_at_rest_in_the_end)
{
	unsigned long first = 1, last = SEEDS;

	choose_seeds(&first, &last);
	for (uint64_t seed = 1; seed <= SEEDS && seed <= last; seed++) {
		struct chance ch = {seed * 7919 + 1};
		struct world *w = some_vms(&ch);

		w->twin = true;
		play(w, &ch, seed);
		world_free(w);
	}
}

/* Rules from the beginning, and a third of the VMs is moved by stop and start. */
static void play_tied(uint64_t seed)
{
	struct chance ch = {seed * 7919 + 1};
	struct world *w = some_vms(&ch);

	w->twin = false; /* as above */
	for (unsigned i = 0; i < VMS; i++)
		if (below(&ch, 3) == 0)
			vm_set(w, vm_name(i), "live_migration", "off");
	for (unsigned i = 0; i < 5; i++)
		random_rule(w, &ch);
	play(w, &ch, seed);
	maintain(w, &ch, seed);
	world_free(w);
}

Test(brain_rules_random, tied_vms_come_to_rest_too)
{
	unsigned long first = 1, last = TIED_SEEDS;

	choose_seeds(&first, &last);
	for (uint64_t seed = first; seed <= last; seed++)
		play_tied(seed);
}

/* In these worlds preemption is on, and a VM stays blocked after a failover. */
Test(brain_rules_random, rules_are_repaired_beside_rounds_that_begin_nothing)
{
	play_tied(343);
	play_tied(525);
}
