/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/project.h"

#include "resource/state/cluster_priv.h"

const struct projects *cluster_projects(const struct cluster *c)
{
	return &c->projects;
}

struct projects *projects_touch(struct cluster *c)
{
	c->projects.touched = true;
	return &c->projects;
}

/* The key is the first member of both structs. */
static int by_key(const void *key, const void *item)
{
	return strcmp(key, *(char *const *)item);
}

const struct project *cluster_project(const struct cluster *c, const char *name)
{
	const struct projects *p = &c->projects;

	return name && p->n_items ? bsearch(name, p->items, p->n_items, sizeof(*p->items), by_key)
				  : NULL;
}

const struct former_vm *cluster_former_vm(const struct cluster *c, const char *uuid)
{
	const struct projects *p = &c->projects;

	return p->n_former ? bsearch(uuid, p->former, p->n_former, sizeof(*p->former), by_key) : NULL;
}

const struct project *project_of_uuid(const struct cluster *c, const char *uuid)
{
	const struct vm *vm = cluster_vm(c, uuid);
	const struct former_vm *former = vm ? NULL : cluster_former_vm(c, uuid);

	return cluster_project(c, vm ? vm->project : former ? former->project : NULL);
}

bool project_list_has(char *const *list, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(list[i], name) == 0)
			return true;
	return false;
}
