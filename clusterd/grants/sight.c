/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/grants/sight.h"

#include "proto/message.h"
#include "resource/controller/access/grant_check.h"
#include "resource/state/firewall.h"
#include "resource/state/network.h"

#include <ctype.h>

bool sight_knows_vm(const struct view *v, const struct vm *vm)
{
	return !view_is_member(v) || rights_know_vm(v->rights, vm);
}

bool sight_has_vm(const struct view *v, const struct vm *vm)
{
	return !view_is_member(v) || rights_on_vm(v->rights, vm) != NO_ROLE;
}

bool sight_has_uuid(const struct view *v, const char *uuid)
{
	return !view_is_member(v) || rights_on_uuid(v->rights, uuid) != NO_ROLE;
}

bool sight_has_op(const struct view *v, const struct operation *op)
{
	return sight_has_uuid(v, op ? op->vm : NULL);
}

bool sight_has_storage(const struct view *v, const char *name)
{
	for (size_t i = 0; view_is_member(v) && i < v->rights->n_projects; i++)
		if (project_lists(v->rights->projects[i], storages, name))
			return true;
	return !view_is_member(v);
}

bool sight_has_network(const struct view *v, const char *name)
{
	for (size_t i = 0; view_is_member(v) && i < v->rights->n_projects; i++)
		if (project_may_use(v->rights->projects[i], cluster_network(v->c, name)))
			return true;
	return !view_is_member(v);
}

/* Also one that no project lists, if a job or a former project has put a VM's backups there. */
bool sight_has_target(const struct view *v, const char *name)
{
	for (size_t i = 0; view_is_member(v) && i < v->rights->n_projects; i++)
		if (project_lists(v->rights->projects[i], backup_targets, name))
			return true;
	for (size_t i = 0; view_is_member(v) && i < cluster_vm_count(v->c); i++)
		if (grant_target_has(cluster_vm_at(v->c, i), name) &&
		    sight_has_vm(v, cluster_vm_at(v->c, i)))
			return true;
	return !view_is_member(v);
}

bool sight_has_firewall_group(const struct view *v, const struct firewall_group *g)
{
	for (size_t i = 0; view_is_member(v) && i < v->rights->n_projects; i++) {
		const char *project = v->rights->projects[i]->name;

		if (rights_on_project(v->rights, project) != NO_ROLE &&
		    (firewall_belongs_to(g->name, project) ||
		     texts_have(g->projects, g->n_projects, project)))
			return true;
	}
	return !view_is_member(v);
}

/* A VM may be called "backup" or "test". Hiding such a word would spoil every sentence, and tells nothing. */
static bool is_ordinary(const char *word)
{
#define X(number, name, sentence) sentence " "
	static const char words[] =
	    " backup clone create disk network project restore snapshot storage template "
	    "test token user vm " REASON_LIST(X) "hvcluster ";
#undef X
	size_t len = strlen(word);

	if (word[strspn(word, "0123456789.")] == '\0')
		return true;
	if (strpbrk(word, "0123456789._-"))
		return false;
	for (const char *at = words + 1; (at = strstr(at, word)); at++)
		if (!isalpha((unsigned char)at[-1]) && !isalpha((unsigned char)at[len]))
			return true;
	return false;
}

static bool hides_name(const struct view *v, const struct vm *vm)
{
	return vm && !sight_knows_vm(v, vm) && !cluster_node_by_name(v->c, vm->name) &&
	       !is_ordinary(vm->name);
}

bool sight_hides_word(const void *view, const char *word)
{
	const struct view *v = view;

	return hides_name(v, cluster_vm_by_name(v->c, word));
}

/* ---- for query-relay */

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void add_project(const struct cluster *c, const struct project *p, Hv__Sight *s)
{
	for (size_t i = 0; i < p->n_images; i++)
		MESSAGE_APPEND(s, images, hv_xstrdup(p->images[i]));
	for (size_t i = 0; i < cluster_network_count(c); i++)
		if (project_may_use(p, cluster_network_at(c, i)))
			MESSAGE_APPEND(s, networks, hv_xstrdup(cluster_network_at(c, i)->name));
	for (size_t i = 0; i < p->n_storages; i++) {
		const struct storage *storage = cluster_storage_by_name(c, p->storages[i]);

		if (storage)
			MESSAGE_APPEND(s, places, hv_xstrdup(storage->place));
	}
}

static void add_removed(const struct rights *r, Hv__Sight *s)
{
	const struct projects *all = cluster_projects(r->c);

	for (size_t i = 0; i < all->n_former; i++)
		if (rights_on_project(r, all->former[i].project) != NO_ROLE)
			MESSAGE_APPEND(s, uuids, hv_xstrdup(all->former[i].uuid));
	for (size_t i = 0; i < r->n_grants; i++)
		if (*r->grants[i]->uuid && !cluster_vm(r->c, r->grants[i]->uuid))
			MESSAGE_APPEND(s, uuids, hv_xstrdup(r->grants[i]->uuid));
}

Hv__Sight *sight_message(const struct view *v, bool with_names)
{
	Hv__Sight *s = MESSAGE_NEW(sight);

	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);

		if (sight_has_vm(v, vm))
			MESSAGE_APPEND(s, uuids, hv_xstrdup(vm->uuid));
		else if (with_names && hides_name(v, vm))
			MESSAGE_APPEND(s, hidden_names, hv_xstrdup(vm->name));
	}
	add_removed(v->rights, s);
	if (s->n_uuids)
		qsort(s->uuids, s->n_uuids, sizeof(char *), by_text);
	for (size_t i = 0; i < v->rights->n_projects; i++)
		add_project(v->c, v->rights->projects[i], s);
	for (size_t i = 0; i < v->rights->n_projects; i++)
		if (rights_on_project(v->rights, v->rights->projects[i]->name) != NO_ROLE)
			MESSAGE_APPEND(s, projects, hv_xstrdup(v->rights->projects[i]->name));
	return s;
}
