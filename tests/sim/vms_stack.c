/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stacks: a database, what follows and needs it, and what needs that; or a set that is to be
 * together. Some of them cannot be migrated live, so that a drain, or the way back from it, has to
 * stop them in turn. Rules at random (vms_wishes.c) seldom make such a thing. And nobody is stopped
 * for nothing.
 */
#include "tests/sim/vms.h"

#include <string.h>

#define STACK_MAX 4

struct stack {
	struct sim *s;
	struct host *h;
	struct prng r;
	int first;
	unsigned rules;
};

static void move_by_restart(struct stack *st, int k)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmSet set = HV__VM_SET__INIT;
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *pairs[] = {&pair};

	pair.key = (char *)"live_migration";
	pair.value = (char *)"off";
	set.name = vms_of(st->s)->name[k];
	set.attributes = pairs;
	set.n_attributes = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_SET;
	cmd.vm_set = &set;
	admin_ask(st->s, st->h, &cmd, 0);
}

static void tie(struct stack *st, Hv__RuleKind kind, int upper, int lower)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__RuleAdd add = HV__RULE_ADD__INIT;
	char *vms[] = {vms_of(st->s)->name[upper], vms_of(st->s)->name[lower]}, name[24];

	snprintf(name, sizeof(name), "stack%d-%u", st->first, st->rules++);
	add.name = name;
	add.kind = kind;
	add.hard = add.mandatory = true;
	add.vms = vms;
	add.n_vms = ARRAY_SIZE(vms);
	readiness_choose(st->s, &add);
	cmd.body_case = HV__COMMAND__BODY_RULE_ADD;
	cmd.rule_add = &add;
	admin_ask(st->s, st->h, &cmd, 0);
}

static void build(struct stack *st)
{
	int size = (int)prng_range(&st->r, 2, STACK_MAX), n = (int)vms_of(st->s)->max_vms;
	uint64_t follows = prng_range(&st->r, 0, 1000), needs = prng_range(&st->r, 0, 1000),
		 together = prng_chance(&st->r, 300) ? 700 : 0;

	for (int i = 0; i < size && i < n; i++) {
		int upper = (st->first + i) % n, lower = (st->first + i - 1) % n;

		if (prng_chance(&st->r, 400))
			move_by_restart(st, upper);
		if (i && prng_chance(&st->r, follows))
			tie(st, HV__RULE_KIND__RULE_FOLLOW, upper, lower);
		if (i && prng_chance(&st->r, needs))
			tie(st, HV__RULE_KIND__RULE_AFTER, upper, lower);
		if (i && prng_chance(&st->r, together))
			tie(st, HV__RULE_KIND__RULE_TOGETHER, upper, lower);
	}
}

/* Each seed of its own, so that one may be left out and the next stays. */
static void one_stack(struct sim *s, struct host *unused, uint64_t seed)
{
	struct stack st = {.s = s, .h = admin_host(s)};

	prng_seed(&st.r, seed);
	if (s->healing)
		return;
	if (!st.h) {
		sim_at(s, 2 * SEC, one_stack, NULL, seed);
		return;
	}
	st.first = (int)prng_range(&st.r, 0, vms_of(s)->max_vms - 1);
	if (sim_inject(s, "stack"))
		build(&st);
}

void vms_stack_setup(struct sim *s)
{
	struct prng *r = sim_stream(s, STREAM_STACK);
	uint64_t many = prng_chance(r, 200) ? prng_range(r, 1, 4) : 0;

	if (sim_is_scripted(s) || s->options->duel || s->options->lossy)
		return;
	if (s->options->stacks)
		many = 4;
	for (uint64_t i = 0; i < many; i++)
		sim_at(s, prng_range(r, 5 * SEC, 90 * SEC), one_stack, NULL,
		       prng_range(r, 1, UINT32_MAX));
}

/* By the cluster's own word: not for a drain, for another VM, or because its host goes down. */
static bool is_wish(const struct vm *vm)
{
	enum reason_code why = vm->reason.code;

	return vm->relocating && (why == REASON_RETURNS || why == REASON_PREFERRED ||
				  why == REASON_RULE || why == REASON_BALANCE);
}

/* Whoever is stopped to be somewhere else is not started where it was, to be stopped again. Amid
 * faults the other place may have been lost meanwhile. */
void stack_begun(struct mind *m, uint64_t index, const struct operation *op, int k)
{
	struct vms_world *world = vms_of(m->s);
	struct vain_watch *w = k < 0 ? NULL : &world->vain[k];
	const struct vm *vm = w ? cluster_vm(m->c, op->vm) : NULL;

	if (!vm || m->s->scenario || index <= world->checked) /* who catches up tells old stories */
		return;
	if (op->kind == OP_VM_STOP)
		w->left = is_wish(vm) ? op->node : 0;
	if (op->kind != OP_VM_START || op->attempt > 1)
		return;
	w->times = w->left == op->node && m->s->healing ? w->times + 1 : 0;
	w->left = 0;
	if (w->times > 1)
		sim_fail(m->s,
			 "node %u, entry %llu: %s is stopped to leave node %u, and started there, "
			 "again and again",
			 m->h->id, (unsigned long long)index, vms_of(m->s)->name[k], op->node);
}
