/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * VMs that run when they are added: a person has started them under plain libvirt. From the moment
 * at which the cluster looks for such a VM, its copy counts like one that the cluster has started:
 * no other may run beside it (I2), and the cluster must not end it. Who says 'vm start' or 'vm stop'
 * meanwhile has taken that on himself.
 */
#include "resource/controller/vm/whereabouts.h"
#include "resource/state/sought.h"
#include "tests/sim/vms.h"
#include "tests/sim/vms_local.h"

void vms_runs_already(struct sim *s, struct prng *r, int k)
{
	struct vms_world *w = vms_of(s);
	struct host *h = &s->hosts[prng_range(r, 0, s->n - 1)];

	if (!prng_chance(r, 10 * w->swarm.outside) || !process_runs(h) || !vms_layer_well(s, h->id))
		return;
	for (size_t i = 0; i < s->n; i++) {
		const struct domain *d = vms_dom(s, s->hosts[i].id, k);

		if (d->state != DOM_ABSENT || d->owed || d->create_lost)
			return;
	}
	if (local_vm(s, k) || !sim_inject(s, "vm runs before it is added"))
		return;
	vms_dom(s, h->id, k)->stray = true;
	vms_set(s, h, k, DOM_RUNNING, HV__CAUSE__CAUSE_ADMIN);
}

static void to_the_person(struct sim *s, struct seek *q, int k)
{
	struct domain *d = q->copy ? vms_dom(s, q->copy, k) : NULL;

	if (d) {
		d->stray = d->state != DOM_ABSENT;
		d->owed = false;
	}
	q->copy = 0;
}

/* Nobody sees a VM that a person starts on a host that was reset and has not joined. */
static bool may_run(const struct cluster *c, hv_node_id host)
{
	const struct node *n = cluster_node(c, host);

	return n && (n->state != NODE_OFFLINE || whereabouts_doubtful(n));
}

/* The only copy there is, on a host that is to be asked. */
static hv_node_id copy_of(const struct mind *m, int k)
{
	struct sim *s = m->s;
	hv_node_id found = 0;

	for (size_t i = 0; i < s->n; i++) {
		const struct domain *d = vms_dom(s, s->hosts[i].id, k);

		if (d->state == DOM_ABSENT)
			continue;
		if (found || d->state != DOM_RUNNING || !d->stray)
			return 0;
		found = s->hosts[i].id;
	}
	return found && may_run(m->c, found) ? found : 0;
}

static void begun(struct mind *m, const struct vm *vm, int k)
{
	struct seek *q = &vms_of(m->s)->seek[k];

	*q = (struct seek){.index = vm->sought_index, .copy = copy_of(m, k)};
	if (!q->copy)
		return;
	vms_dom(m->s, q->copy, k)->stray = false;
	vms_dom(m->s, q->copy, k)->owed = true;
}

static void over(struct mind *m, const struct vm *vm, int k)
{
	struct seek *q = &vms_of(m->s)->seek[k];
	const struct domain *d = vms_dom(m->s, q->copy, k);

	if (vm->node == q->copy) {
		if (vm->state == VM_STOPPING && vm->intent == INTENT_STOPPED && !q->word)
			sim_fail(m->s, "%s ran when it was added, and is stopped", vm->name);
		q->copy = 0;
		return;
	}
	if (d->state != DOM_ABSENT && !vm->node && !q->word && may_run(m->c, q->copy) &&
	    !sim_minority_possible(m->s))
		sim_fail(m->s, "%s is not looked for any more, and runs on host %u", vm->name,
			 q->copy);
	to_the_person(m->s, q, k);
}

void vms_sought_look(struct mind *m, const struct vm *vm, int k)
{
	struct seek *q = &vms_of(m->s)->seek[k];

	/* Added as stopped and found running, it is meant to run. */
	if (m->sought[k] && !vm->n_sought && vm->node)
		m->wanted[k] = vm->intent == INTENT_STARTED;
	m->sought[k] = vm->n_sought;
	if (cluster_index(m->c) <= q->seen || !mind_current(m))
		return; /* old stories */
	if (vm->sought_index > q->index)
		begun(m, vm, k);
	if (!vm->n_sought && q->copy)
		over(m, vm, k);
	q->seen = cluster_index(m->c);
}

void vms_sought_gone(struct mind *m, int k)
{
	m->sought[k] = false;
	if (vms_of(m->s)->seek[k].copy && mind_current(m))
		to_the_person(m->s, &vms_of(m->s)->seek[k], k);
}

void vms_sought_begun(struct mind *m, uint64_t index, const struct operation *op)
{
	const struct vm *vm = op->vm ? cluster_vm(m->c, op->vm) : NULL;

	if (vm && vm->n_sought && (op->kind == OP_VM_STOP || op->kind == OP_VM_DESTROY))
		sim_fail(m->s, "node %u, entry %llu: %s is looked for, and a copy is ended",
			 m->h->id, (unsigned long long)index, vm->name);
}
