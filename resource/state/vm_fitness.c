/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/vm_fitness.h"

#include "proto/phrases.h"
#include "resource/state/cluster_priv.h"

_Static_assert(HV_MAX_NODES <= 32, "a set of hosts is a uint32_t");

static uint64_t name_of(const struct content *content)
{
	uint64_t name = 0;

	for (size_t i = 0; content && i < sizeof(name); i++)
		name = name << 8 | content->name[i];
	return name;
}

uint64_t vm_definition(const struct vm *vm)
{
	return name_of(vm->xml) + 3 * name_of(vm->changes);
}

/* NULL: the host has not checked the present definition. */
static const struct unfit_hosts *verdict_of(const struct vm *vm, const struct node *n)
{
	static const struct unfit_hosts fit = {.obstacle = (char *)""};
	const struct vm_fitness *f = &vm->fitness;

	if (!(f->checked & n->fitness_bit) || f->definition != vm_definition(vm))
		return NULL;
	for (size_t i = 0; i < f->n_unfit; i++)
		if (f->unfit[i].hosts & n->fitness_bit)
			return &f->unfit[i];
	return &fit;
}

const char *vm_verdict(const struct vm *vm, const struct node *n)
{
	const struct unfit_hosts *verdict = verdict_of(vm, n);

	return verdict ? verdict->obstacle : NULL;
}

struct unmet vm_verdict_unmet(const struct vm *vm, const struct node *n)
{
	const struct unfit_hosts *verdict = verdict_of(vm, n);

	return verdict ? verdict->unmet : (struct unmet){0};
}

bool vm_verdict_has(const struct vm *vm, const struct node *n, enum code code)
{
	return codes_among(vm_verdict_unmet(vm, n).codes, code, vm_verdict(vm, n));
}

bool vm_verdicts_agree(const struct vm *vm, const struct node *a, const struct node *b)
{
	struct unmet unmet = vm_verdict_unmet(vm, a);

	if (unmet.codes & CODE_KNOWN)
		return unmet_equal(unmet, vm_verdict_unmet(vm, b));
	return verdict_of(vm, a) == verdict_of(vm, b);
}

static void forget(struct vm_fitness *f, uint32_t hosts)
{
	size_t kept = 0;

	f->checked &= ~hosts;
	for (size_t i = 0; i < f->n_unfit; i++) {
		f->unfit[i].hosts &= ~hosts;
		if (f->unfit[i].hosts)
			f->unfit[kept++] = f->unfit[i];
		else
			free(f->unfit[i].obstacle);
	}
	f->n_unfit = kept;
}

static void add_unfit(struct vm_fitness *f, uint32_t host, const char *obstacle, struct unmet unmet)
{
	size_t i = 0;

	while (i < f->n_unfit && (!unmet_equal(f->unfit[i].unmet, unmet) ||
				  strcmp(f->unfit[i].obstacle, obstacle) != 0))
		i++;
	if (i == f->n_unfit) {
		f->unfit = hv_xrealloc(f->unfit, ++f->n_unfit, sizeof(*f->unfit));
		f->unfit[i] =
		    (struct unfit_hosts){.obstacle = hv_xstrdup(obstacle), .unmet = unmet};
	}
	f->unfit[i].hosts |= host;
}

static uint32_t bit_of(struct cluster *c, struct node *n)
{
	uint32_t taken = 0;

	if (n->fitness_bit)
		return n->fitness_bit;
	for (size_t i = 0; i < c->n_nodes; i++)
		taken |= c->nodes[i]->fitness_bit;
	n->fitness_bit = ~taken & (taken + 1);
	node_touch(c, n);
	return n->fitness_bit;
}

void vm_set_verdict(struct cluster *c, struct vm *vm, struct node *n, const char *obstacle,
		    struct unmet unmet)
{
	struct vm_fitness *f = &vm->fitness;
	uint32_t host = bit_of(c, n);

	if (f->definition != vm_definition(vm)) {
		forget(f, UINT32_MAX);
		f->definition = vm_definition(vm);
		f->disk_places = 0;
	}
	forget(f, host);
	if (obstacle)
		f->checked |= host;
	if (obstacle && *obstacle)
		add_unfit(f, host, obstacle, unmet);
	vm_touch(c, vm);
}

void vm_set_devices(struct cluster *c, struct vm *vm, const char *models)
{
	if (strcmp(models, vm->fitness.devices ? vm->fitness.devices : "") == 0)
		return;
	free(vm->fitness.devices);
	vm->fitness.devices = *models ? hv_xstrdup(models) : NULL;
	forget(&vm->fitness, UINT32_MAX);
	c->freed = true;
	vm_touch(c, vm);
}

void vm_set_uplink_fault(struct cluster *c, struct vm *vm, const char *fault)
{
	vm_count_node(c, vm, false);
	text_set_optional(&vm->uplink.fault, fault);
	vm_count_node(c, vm, true);
	vm_touch(c, vm);
}

void verdicts_forget_node(struct cluster *c, struct node *n)
{
	for (size_t i = 0; n->fitness_bit && i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		forget(&vm->fitness, n->fitness_bit);
		vm_touch(c, vm);
	}
}
