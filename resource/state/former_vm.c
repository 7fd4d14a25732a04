/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The records of projects' removed VMs (project.h). */
#include "base/text.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/firewall.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

static void drop(struct cluster *c, const struct former_vm *former)
{
	struct projects *p = projects_touch(c);

	record_list_remove(p->former, &p->n_former, &record_former_vm, (void *)former);
}

static const char *project_with_most(const struct cluster *c)
{
	const struct projects *p = &c->projects;
	_cleanup_free_ size_t *counts = hv_xcalloc(p->n_items + 1, sizeof(*counts));
	const char *name = p->former[0].project;
	size_t most = 0;

	for (size_t i = 0; i < p->n_former; i++) {
		const struct project *its = cluster_project(c, p->former[i].project);

		if (its && ++counts[its - p->items] > most) {
			most++;
			name = its->name;
		}
	}
	return name;
}

static bool goes_before(const struct former_vm *a, const struct former_vm *b)
{
	return a->has_backups != b->has_backups ? b->has_backups : a->index < b->index;
}

/* The project with the most records gives one up, so that a busy one pushes out only its own. */
static void make_room(struct cluster *c)
{
	const char *project = project_with_most(c);
	const struct former_vm *first = NULL;

	for (size_t i = 0; i < c->projects.n_former; i++) {
		const struct former_vm *f = &c->projects.former[i];

		if (strcmp(f->project, project) == 0 && (!first || goes_before(f, first)))
			first = f;
	}
	hv_assert(first);
	drop(c, first);
}

void former_vm_add(struct cluster *c, const struct vm *vm)
{
	struct former_vm *former;
	struct projects *p;
	size_t at = 0;

	if (!vm->project)
		return;
	p = projects_touch(c);
	if (p->n_former == FORMER_VMS_MAX)
		make_room(c);
	while (at < p->n_former && strcmp(p->former[at].uuid, vm->uuid) < 0)
		at++;
	former = record_list_insert(&p->former, &p->n_former, sizeof(*former), at);
	former->uuid = hv_xstrdup(vm->uuid);
	former->name = hv_xstrdup(vm->name);
	former->project = hv_xstrdup(vm->project);
	former->index = c->index;
	former->disk_mib = vm->disk_mib;
	former->has_backups = vm->had_backups || vm->backup.n_records;
	if (!gate_open(c, GATE_FIREWALL))
		return;
	vm_firewall_copy(&former->firewall, &vm->firewall);
	text_set_optional(&former->tags, vm->tags);
}

void former_vm_return(struct cluster *c, struct vm *vm)
{
	const struct former_vm *former = cluster_former_vm(c, vm->uuid);

	if (!former)
		return;
	text_set(&vm->project, former->project);
	vm->disk_mib = former->disk_mib;
	vm->had_backups = former->has_backups;
	drop(c, former);
}

void former_vms_forget(struct cluster *c, const char *project)
{
	struct projects *p = projects_touch(c);
	size_t kept = 0;

	for (size_t i = 0; i < p->n_former; i++)
		if (strcmp(p->former[i].project, project) == 0)
			record_clear(&record_former_vm, &p->former[i]);
		else
			p->former[kept++] = p->former[i];
	p->n_former = kept;
}
