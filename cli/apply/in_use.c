/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds a user of a pruned object that no step of the plan takes off it. */
#include "cli/apply/references.h"
#include "cli/parse/values.h"
#include "proto/storage_kind.h"
#include "proto/tags.h"

/* These append the names of the users of plan->name to `users`; of very many, only the first. */
typedef enum hv_rc list_users(struct plan *plan, json_t *users);

static enum hv_rc vms_of_storage(struct plan *plan, json_t *users)
{
	const json_t *storage = NULL;
	enum hv_rc rc = present_storage(plan->present, plan->name, &storage);

	/* A new storage in one of its folders takes over the files there. */
	for (size_t i = 0; i < plan->count; i++)
		if (value_is(plan->steps[i]->title, "storage add") &&
		    storage_lies_in(text_in(plan->steps[i]->words, 1), text_at(storage, "path")))
			return rc;
	json_array_extend(users, json_object_get(storage, ".vms"));
	return rc;
}

static enum hv_rc vms_listed(struct plan *plan, json_t *users)
{
	json_auto_t *found = json_object();
	enum hv_rc rc = plan->kind->fetch(plan->present, plan->name, found);

	json_array_extend(users, json_object_get(json_object_get(found, plan->name), ".vms"));
	return rc;
}

static enum hv_rc vms_of_project(struct plan *plan, json_t *users)
{
	Hv__VmListRequest query = HV__VM_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	query.project = (char *)plan->name;
	rc = PRESENT_ASK(plan->present, VM_LIST, &query, &r);
	for (size_t i = 0; rc == HV_OK && i < r->vm_list->n_vms; i++)
		json_array_append_new(users, json_text(r->vm_list->vms[i]->name));
	return rc;
}

static enum hv_rc jobs_of_target(struct plan *plan, json_t *users)
{
	json_auto_t *jobs = json_object();
	enum hv_rc rc = kind_backup_jobs.fetch(plan->present, NULL, jobs);
	const char *job_name;
	json_t *job;

	json_object_foreach(jobs, job_name, job)
	{
		if (is_at(job, "target", plan->name) || is_at(job, "copy_to", plan->name))
			json_array_append_new(users, json_string(job_name));
	}
	return rc;
}

static const struct use {
	const struct kind *kind, *user;
	list_users *list;
	const char *releases; /* between commas: the commands that may end the use */
} uses[] = {
    {&kind_storages, &kind_vms, vms_of_storage,
     "vm remove,disk move,disk remove,media insert,media eject,replica remove"},
    {&kind_networks, &kind_vms, vms_listed, "vm remove,nic set,nic remove"},
    {&kind_devices, &kind_vms, vms_listed, "vm remove,vm set"},
    {&kind_projects, &kind_vms, vms_of_project, "vm remove,project assign,project release"},
    {&kind_backup_targets, &kind_backup_jobs, jobs_of_target, "backups job add,backups job remove"},
};

static enum hv_rc check_object(struct plan *plan, const struct use *use, const json_t *released)
{
	json_auto_t *users = json_array();
	enum hv_rc rc = use->list(plan, users);
	const char *user;

	for (size_t i = 0; rc == HV_OK && (user = text_in(users, i)); i++)
		if (!flag_at(released, user) && !flag_at(released, text_at(plan->renamed, user)))
			rc = plan_refuse(plan, HV_REFUSED,
					 "keep it in the file, or take its users off it there",
					 OPT("--prune") " would remove it, but %s %s uses it; "
							"nothing was changed",
					 use->user->noun, user);
	return rc;
}

static enum hv_rc check_kind(struct plan *plan, const struct use *use)
{
	json_auto_t *released = json_object();
	enum hv_rc rc = HV_OK;
	json_t *item;

	for (size_t i = 0; i < plan->count; i++)
		if (tags_have(use->releases, plan->steps[i]->title))
			json_object_set_new(released, plan->steps[i]->name, json_true());
	plan->kind = use->kind;
	json_object_foreach(json_object_get(plan->pruned, use->kind->name), plan->name, item)
	{
		rc = rc == HV_OK ? check_object(plan, use, released) : rc;
	}
	return rc;
}

enum hv_rc references_check_pruned(struct plan *plan)
{
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < ARRAY_SIZE(uses); i++)
		rc = check_kind(plan, &uses[i]);
	return rc;
}
