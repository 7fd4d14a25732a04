/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans the restore of projects, of their VMs' membership, of users, the directory and grants. */
#include "cli/config_backup/restore_planner.h"

#include "resource/state/level.h"
#include "resource/state/login.h"
#include "resource/state/login_user.h"
#include "resource/state/network.h"

/* ---- A project's lists. Each function returns the name that a saved item will have, or NULL. */

static const struct restore_step *step_of(const struct planner *p, const char *noun,
					  const char *name)
{
	_cleanup_free_ char *object = hv_xasprintf("%s %s", noun, name);

	for (size_t i = 0; i < p->plan->n_steps; i++)
		if (strcmp(p->plan->steps[i].object, object) == 0)
			return &p->plan->steps[i];
	return NULL;
}

static const char *network_name(const struct planner *p, const char *name)
{
	const struct restore_step *step = step_of(p, "network", name);
	const struct network *there =
	    step ? cluster_network_on(p->c, step->command->network_add->bridge) : NULL;

	if (step && step->action == RESTORE_ADD)
		return name;
	return there ? there->name : NULL;
}

static const char *storage_name(const struct planner *p, const char *name)
{
	const struct restore_step *step = step_of(p, "storage", name);
	const struct storage *there =
	    step ? cluster_storage_by_place(p->c, step->command->storage_add->place) : NULL;

	if (step && step->action == RESTORE_ADD)
		return name;
	return there && !there->automatic ? there->name : NULL;
}

static const char *template_name(const struct planner *p, const char *name)
{
	const struct restore_step *step = step_of(p, "vm", name);
	const struct vm *vm;

	if (!step || step->command->body_case != HV__COMMAND__BODY_VM_ADD)
		return NULL;
	if (step->action == RESTORE_ADD)
		return name;
	vm = cluster_vm(p->c, step->command->vm_add->uuid);
	return vm && vm->is_template ? vm->name : NULL;
}

static const char *target_name(const struct planner *p, const char *name)
{
	const struct restore_step *step = step_of(p, "backup target", name);
	const struct backup_target *there =
	    step ? target_at(p->c, step->command->backup_target_add->target) : NULL;

	if (there)
		return there->name;
	return step && step->action == RESTORE_ADD ? name : NULL;
}

/* A namesake of an item must not take its place. An image goes by its storage, before the ':'. */
static void keep_known(const struct planner *p, struct restore_step *step, char **items,
		       size_t *count, const char *(*name_of)(const struct planner *, const char *))
{
	size_t kept = 0;

	for (size_t i = 0; i < *count; i++) {
		_cleanup_free_ char *item = items[i],
				    *saved = hv_xstrndup(item, strcspn(item, ":"));
		const char *name = name_of(p, saved);

		if (name)
			items[kept++] = hv_xasprintf("%s%s", name, item + strlen(saved));
		else
			append(&step->remark, ", without %s", item);
	}
	step->partial |= kept < *count;
	*count = kept;
}

/* ---- the commands */

static void plan_project(struct planner *p, Hv__Command *cmd)
{
	Hv__ProjectSet *set = cmd->project_set;
	const struct project *present = cluster_project(p->c, set->name);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("project %s", set->name));

	if (present) {
		compare(step, backup_project(p->c, present));
		return;
	}
	decide(step, RESTORE_ADD, "with its quotas and lists");
	keep_known(p, step, set->networks, &set->n_networks, network_name);
	keep_known(p, step, set->storages, &set->n_storages, storage_name);
	keep_known(p, step, set->images, &set->n_images, storage_name);
	keep_known(p, step, set->templates, &set->n_templates, template_name);
	keep_known(p, step, set->backup_targets, &set->n_backup_targets, target_name);
}

/* The cluster's record of a removed VM's project is newer than the backup's. */
static void plan_membership(struct planner *p, Hv__Command *cmd)
{
	const char *name = cmd->project_assign->vms[0], *saved = cmd->project_assign->project;
	const char *uuid = json_string_value(json_object_get(p->restored, name));
	const struct project *now = uuid ? project_of_uuid(p->c, uuid) : NULL;
	struct restore_step *step;

	if (!uuid)
		return;
	cmd->project_assign->restored = gate_open(p->c, GATE_FIREWALL); /* it gets no new guards */
	step = step_new(p, cmd, hv_xasprintf("project of vm %s", name));
	if (now && strcmp(now->name, saved) != 0)
		decide(step, RESTORE_KEEP, "is %s, and %s in the backup", now->name, saved);
	else if (p->options->n_vms && !cluster_project(p->c, saved))
		decide(step, RESTORE_SKIP, "there is no project %s; restore the whole file", saved);
	else if (!now || !cluster_vm(p->c, uuid)) /* the step also has the size of its disks */
		decide(step, RESTORE_ADD, "%s", saved);
}

static const char *vm_name(const struct planner *p, const char *uuid)
{
	const struct vm *vm = cluster_vm(p->c, uuid);
	const char *name;
	json_t *its_uuid;

	if (vm)
		return vm->name;
	json_object_foreach(p->restored, name, its_uuid)
	{
		if (strcmp(json_string_value(its_uuid), uuid) == 0)
			return name;
	}
	return NULL;
}

/* ---- users, the directory and grants */

/* Has another user or directory taken the place of the saved one, whose grants it must not get? */
static bool is_namesake(const struct planner *p, const char *grantee)
{
	const struct login_who who = login_who_read(grantee);
	const struct api *api = cluster_api(p->c);
	const struct login_user *u =
	    who.source == SOURCE_LOCAL ? login_user_find(api, who.name) : NULL;
	const char *base = who.source == SOURCE_LDAP ? api->directory.base : NULL;

	for (size_t i = 0; (u || base) && i < p->backup->n_commands; i++) {
		const Hv__Command *cmd = p->backup->commands[i];

		if (u && cmd->body_case == HV__COMMAND__BODY_ACCESS_USER_ADD &&
		    strcmp(cmd->access_user_add->name, u->name) == 0)
			return cmd->access_user_add->user->created_wall_ms != u->created_ms;
		if (base && cmd->body_case == HV__COMMAND__BODY_ACCESS_DIRECTORY_SET)
			return strcasecmp(cmd->access_directory_set->directory->base_dn, base) != 0;
	}
	return false;
}

static void plan_user(struct planner *p, Hv__Command *cmd)
{
	const Hv__AccessUserAdd *add = cmd->access_user_add;
	const struct login_user *present = login_user_find(cluster_api(p->c), add->name);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("user %s", add->name));

	if (present)
		compare(step, backup_user(present));
	else
		decide(step, RESTORE_ADD, "with the password%s of that time",
		       add->user->second_factor ? " and the recovery codes" : "");
}

static void plan_factor(struct planner *p, Hv__Command *cmd)
{
	const Hv__AccessFactorSet *set = cmd->access_factor_set;
	const struct login_user *present = login_entry_find(cluster_api(p->c), set->entry_id);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("second factor of %s", set->who));

	if (present)
		compare(step, backup_factor(present));
	else
		decide(step, RESTORE_ADD, "with the recovery codes of that time");
}

static void plan_directory(struct planner *p, Hv__Command *cmd)
{
	const struct login_directory *present = &cluster_api(p->c)->directory;
	struct restore_step *step = step_new(p, cmd, hv_xstrdup("directory"));

	if (present->base)
		compare(step, backup_directory(present));
	else
		decide(step, RESTORE_ADD, "%s", cmd->access_directory_set->directory->base_dn);
}

static void plan_grant(struct planner *p, Hv__Command *cmd)
{
	const Hv__GrantSet *set = cmd->grant_set;
	const struct grant like = {.who = set->who, .project = set->project, .uuid = set->vm};
	const struct projects *all = cluster_projects(p->c);
	const char *vm = *set->vm ? vm_name(p, set->vm) : "";
	const char *scope = *set->vm ? "vm " : *set->project ? "project " : "the cluster";
	size_t at = grant_place(p->c, &like);
	struct restore_step *step = step_new(p, cmd,
					     hv_xasprintf("grant of %s on %s%s%s", set->who, scope,
							  set->project, vm ? vm : set->vm));

	if (at < all->n_grants && grant_compare(&all->grants[at], &like) == 0)
		compare(step, backup_grant(&all->grants[at]));
	else if (is_namesake(p, set->who))
		decide(step, RESTORE_SKIP,
		       "the cluster has another user or directory of this name now");
	else if (!vm)
		decide(step, RESTORE_SKIP, "its VM is not restored");
	else
		decide(step, RESTORE_ADD, "%s", set->role);
}

void restore_plan_rights(struct planner *p, Hv__Command *cmd)
{
	bool all = !p->options->n_vms;

	if (cmd->body_case == HV__COMMAND__BODY_PROJECT_SET && all)
		plan_project(p, cmd);
	else if (cmd->body_case == HV__COMMAND__BODY_PROJECT_ASSIGN)
		plan_membership(p, cmd);
	else if (cmd->body_case == HV__COMMAND__BODY_GRANT_SET && all)
		plan_grant(p, cmd);
	else if (cmd->body_case == HV__COMMAND__BODY_ACCESS_USER_ADD && all)
		plan_user(p, cmd);
	else if (cmd->body_case == HV__COMMAND__BODY_ACCESS_FACTOR_SET && all)
		plan_factor(p, cmd);
	else if (cmd->body_case == HV__COMMAND__BODY_ACCESS_DIRECTORY_SET && all)
		plan_directory(p, cmd);
}
