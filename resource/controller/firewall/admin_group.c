/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall add, set and remove. */
#include "resource/controller/admin.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

#define OBJECT "firewall"

static void name_group(struct cluster *c, const char *actor, struct vm *vm, const char *group,
		       bool named)
{
	_cleanup_free_ char *what = NULL;

	if (firewall_is_named(group, vm) == named)
		return;
	vm_firewall_name(&vm->firewall, group, named);
	vm_touch(c, vm);
	what = hv_xasprintf("firewall=%.400s", vm->firewall.groups ? vm->firewall.groups : "none");
	journal_why(c, SEV_NOTICE, "vm", vm->name, "set", what, WHY(ADMIN, .subject = actor));
}

/* A replica keeps a group that no longer selects it, because only its source decides on that. */
static void keep_replicas(struct cluster *c, const char *actor, const struct firewall_group *old,
			  const struct firewall_group *next)
{
	for (size_t i = 0; i < c->sites.vms.count; i++) {
		struct vm *vm = c->sites.vms.items[i];

		if (vm_is_replica_copy(vm) && firewall_selects(old, vm) &&
		    !firewall_selects(next, vm))
			name_group(c, actor, vm, old->name, true);
	}
}

struct answer admin_firewall_set(struct cluster *c, const char *actor, const Hv__FirewallSet *cmd)
{
	const struct firewall_group *old = cluster_firewall_group(c, cmd->name);
	_cleanup_(firewall_group_done) struct firewall_group g = {0};
	struct answer a = firewall_set_plan(c, cmd, &g);

	if (a.rc != HV_OK)
		return a;
	if (!old || record_hash(0, &record_firewall_group, old) !=
			record_hash(0, &record_firewall_group, &g))
		journal_why(c, SEV_NOTICE, OBJECT, g.name, "", old ? "changed" : "added",
			    WHY(ADMIN, .subject = actor));
	if (old)
		keep_replicas(c, actor, old, &g);
	firewall_swap_group(c, &g);
	for (size_t i = 0; cmd->removed && i < cmd->removed->n_vms; i++)
		name_group(c, actor, vm_find_name(c, cmd->removed->vms[i]), cmd->name, false);
	for (size_t i = 0; cmd->added && i < cmd->added->n_vms; i++)
		name_group(c, actor, vm_find_name(c, cmd->added->vms[i]), cmd->name, true);
	return a;
}

/* Another group whose rules name this one; NULL: none. */
static const struct firewall_group *named_by(const struct cluster *c,
					     const struct firewall_group *g)
{
	_cleanup_free_ char *key = hv_xasprintf("/group:%s", g->name);

	for (size_t i = 0; i < c->firewall.uses.count; i++) {
		const struct firewall_use *use = c->firewall.uses.items[i];

		if (use->group != g && (text_ends(use->key, key) || strcmp(use->key, key + 1) == 0))
			return use->group;
	}
	return NULL;
}

struct answer admin_firewall_remove(struct cluster *c, const char *actor,
				    const Hv__FirewallRemove *cmd)
{
	const struct firewall_group *g = cluster_firewall_group(c, cmd->name);
	const struct firewall_group *other = g && !cmd->force ? named_by(c, g) : NULL;

	if (!g)
		return answer_no_firewall_group(cmd->name);
	if (other)
		return answer_no(HV_REFUSED, "remove that rule first, or " GIVE_OPT("--force"),
				 "a rule of group %s names group " SUBJECT, other->name, g->name);
	for (size_t i = 0; !cmd->force && i < c->vms.count; i++)
		if (firewall_has_vm(g, cluster_vm_at(c, i)))
			return answer_no(
			    HV_REFUSED, OPT("--force") ", which opens VMs that have no other group",
			    "firewall group " SUBJECT " still has VMs, such as " SUBJECT, g->name,
			    cluster_vm_at(c, i)->name);
	journal_why(c, SEV_NOTICE, OBJECT, g->name, "", "removed", WHY(ADMIN, .subject = actor));
	for (size_t i = 0; i < c->vms.count; i++) {
		struct vm *vm = (struct vm *)cluster_vm_at(c, i);

		if (firewall_has_vm(g, vm))
			name_group(c, actor, vm, g->name, vm_is_replica_copy(vm));
	}
	firewall_drop_group(c, g);
	return answer_ok(0);
}

static void drop_selector(struct firewall_group *g, const char *project)
{
	size_t kept = 0;

	for (size_t i = 0; i < g->n_projects; i++)
		if (strcmp(g->projects[i], project) == 0)
			free(g->projects[i]);
		else
			g->projects[kept++] = g->projects[i];
	g->n_projects = kept;
}

/* A later project of this name would inherit what such a rule allows. */
struct answer firewall_forget_project(struct cluster *c, const char *project)
{
	_cleanup_free_ char *key = hv_xasprintf("project:%s", project);
	const struct firewall_group *user =
	    firewall_user_of(c, key, FIREWALL_ALLOWS | FIREWALL_DENIES);
	struct firewall *f = &c->firewall;

	if (user)
		return answer_no(
		    HV_REFUSED, "remove that rule first: " CMD("hvcluster help firewall set"),
		    "a rule of firewall group %s names project " SUBJECT, user->name, project);
	for (size_t i = f->n_groups; i-- > 0;)
		if (firewall_belongs_to(f->groups[i].name, project))
			record_list_remove(f->groups, &f->n_groups, &record_firewall_group,
					   &f->groups[i]);
		else
			drop_selector(&f->groups[i], project);
	firewall_changed(c);
	return answer_ok(0);
}
