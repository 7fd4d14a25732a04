/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/exposure.h"

#include "resource/forecast/remedy.h"
#include "resource/forecast/survive_bound.h"
#include "resource/forecast/survive_units.h"
#include "resource/forecast/zone_loss.h"
#include "resource/placement/rule.h"
#include "resource/state/vm_memory.h"
#include "resource/state/zone.h"

bool effort_allows(struct effort *e, size_t vms)
{
	e->spent += vms + 1;
	return (!e->limit || e->spent <= e->limit) && (!e->go_on || e->go_on(e->arg));
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct exposed_vm *)a)->name, ((const struct exposed_vm *)b)->name);
}

const struct exposed_vm *exposure_find(const struct exposure *e, const char *name)
{
	return set_find(&e->vms, &(struct exposed_vm){.name = (char *)name});
}

/* The caller fills in the texts. */
static struct exposed_vm *add(struct exposure *e, const struct vm *vm, uint64_t lacks_mib)
{
	struct exposed_vm *x = hv_xcalloc(1, sizeof(*x));
	struct vm next = vm_as_displaced(vm);

	*x = (struct exposed_vm){hv_xstrdup(vm->name),
				 vm->node,
				 vm_guaranteed_mib(&next) + lacks_mib,
				 NULL,
				 NULL,
				 false};
	hv_assert(set_add(&e->vms, x));
	e->mib += x->mib;
	return x;
}

static void add_waiting(struct exposure *e, const struct cluster *c)
{
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];
		struct what_if_vm down = {0};
		struct exposed_vm *x;

		if (vm->intent != INTENT_STARTED || !vm->managed || vm->node || rules_idle(vm))
			continue;
		remedy_down(c, vm, &down);
		x = add(e, vm, 0);
		x->why = hv_xasprintf("it has no place even now: %s", down.why);
		x->remedy = down.remedy;
		free(down.why);
	}
}

/* Takes `w`, the forecast for the loss of this host or zone. */
static void add_loss(struct exposure *e, const struct cluster *c, struct what_if *w,
		     const char *lost, bool is_zone)
{
	for (struct what_if_vm *down = w->vms; down < w->vms + w->n_vms; down++) {
		const struct vm *vm = cluster_vm_by_name(c, down->name);
		bool harmed = is_zone ? zone_loss_harms(down) : down->change == WHAT_IF_DOWN;
		struct exposed_vm *x;

		if (!harmed || !vm || !vm->managed || exposure_find(e, vm->name))
			continue;
		x = add(e, vm, 0);
		x->by_zone = is_zone;
		x->why = hv_xasprintf("if %s%s fails, %s", is_zone ? "zone " : "", lost,
				      w->quorum_lost ? "no other host is online" : down->why);
		x->remedy = w->quorum_lost ? hv_xstrdup("bring another host online")
					   : steal_ptr(down->remedy);
	}
	what_if_free(w);
}

static void lose(struct exposure *e, const struct cluster *c, const struct image *state,
		 const struct node *n)
{
	const struct what_if_question q = {.lose = &n->id, .n_lose = 1, .proven = true};

	add_loss(e, c, what_if_ask(state, &q), n->name, false);
}

static bool lose_each(struct exposure *e, const struct cluster *c, uint64_t hosts,
		      struct effort *effort)
{
	struct image *state = hosts ? brain_encode(c) : NULL;
	bool whole = true;

	for (size_t i = 0; i < c->n_nodes && whole; i++) {
		if (!(hosts & HOST_BIT(i)))
			continue;
		whole = effort_allows(effort, c->vms.count);
		if (whole)
			lose(e, c, state, c->nodes[i]);
	}
	image_unref(state);
	return whole;
}

static void add_doubt(struct exposure *e, const struct doubt *d, uint32_t losses)
{
	struct exposed_vm *x = add(e, d->vm, d->lacks_mib);
	const char *why = "", *remedy = "";

	switch (d->cause) {
	case DOUBT_ROOM:
		why = d->vm->devices ? "the others may have no room or no free device for it"
				     : "the others may have no room for it";
		remedy = "stop or shrink VMs, or add a host";
		break;
	case DOUBT_HOSTS:
		why = "none may be left that is allowed and able to run it";
		remedy = "loosen its rules, or give more hosts what it needs";
		break;
	case DOUBT_TIED:
		why = "it may not start together with the VMs that its rules tie it to";
		remedy = "loosen its rules, or have those VMs managed and able to migrate live";
		break;
	}
	x->why = hv_xasprintf("if %u hosts fail, %s", losses, why);
	x->remedy = hv_xstrdup(remedy);
}

/* The bound judges room. A VM also goes down with one that it needs, and that nobody restarts. */
static uint64_t hosts_of_needed_unmanaged(const struct cluster *c)
{
	uint64_t hosts = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		for (size_t k = 0; k < c->nodes[i]->owned.count; k++) {
			const struct vm *vm = c->nodes[i]->owned.items[k];

			for (size_t n = 0; !vm->managed && n < vm->n_rules; n++)
				hosts |= rule_dependent(vm->rules[n], vm) ? HOST_BIT(i) : 0;
		}
	return hosts;
}

struct exposure *exposure_of(const struct cluster *c, uint32_t losses, struct effort *effort)
{
	_cleanup_(survive_bound_done) struct survive_bound bound = survive_bound(c, losses);
	_cleanup_exposure_ struct exposure *e = hv_xcalloc(1, sizeof(*e));

	set_init(&e->vms, by_name);
	add_waiting(e, c);
	if (losses == 1)
		return lose_each(e, c, bound.hosts | hosts_of_needed_unmanaged(c), effort)
			   ? steal_ptr(e)
			   : NULL;
	for (size_t i = 0; i < bound.n_doubts; i++)
		add_doubt(e, &bound.doubts[i], losses);
	return steal_ptr(e);
}

struct exposure *exposure_promised(const struct cluster *c, struct effort *effort)
{
	_cleanup_exposure_ struct exposure *e = exposure_of(c, c->tuning.survive, effort);
	struct image *state = e && c->tuning.survive_zone ? brain_encode(c) : NULL;
	const char *zone = NULL;

	while (state && (zone = zone_after(c, zone)) && effort_allows(effort, c->vms.count))
		add_loss(e, c, zone_loss_ask(state, c, zone), zone, true);
	image_unref(state);
	return zone ? NULL : steal_ptr(e);
}

char *exposure_breach(const struct exposure *e, uint32_t losses)
{
	const struct exposed_vm *x = e->vms.count ? e->vms.items[0] : NULL;
	_cleanup_free_ char *hosts = hv_xasprintf("%u", losses);

	return x ? hv_xasprintf("survive=%s does not hold for %zu VM%s. VM %s: %s. Remedy: %s",
				x->by_zone ? "zone" : hosts, e->vms.count,
				e->vms.count > 1 ? "s" : "", x->name, x->why, x->remedy)
		 : NULL;
}

void exposure_remove(struct exposure *e, struct exposed_vm *x)
{
	set_remove(&e->vms, x);
	e->mib -= x->mib;
	free(x->name);
	free(x->why);
	free(x->remedy);
	free(x);
}

void exposure_freep(struct exposure **e)
{
	if (!*e)
		return;
	while ((*e)->vms.count)
		exposure_remove(*e, (*e)->vms.items[(*e)->vms.count - 1]);
	set_done(&(*e)->vms);
	free(*e);
}
