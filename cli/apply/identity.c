/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/identity.h"

#include "cli/apply/left_out.h"
#include "cli/apply/vm.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "proto/firewall_rule.h"

#include <string.h>

/* ---- the cluster */

enum hv_rc identity_of_file(struct plan *plan)
{
	const json_t *named = json_object_get(plan->file, "cluster");
	json_auto_t *name = NULL;
	enum hv_rc rc;

	if (!named || plan->cli->options.any_cluster || plan->cli->options.off_elsewhere)
		return HV_OK;
	rc = present_cluster_name(plan->present, &name);
	if (rc != HV_OK || json_equal(named, name))
		return rc;
	plan->other_cluster = json_string_value(named);
	cli_notice(plan->cli, NOTICE_UNDERSTOOD,
		   "the file is for cluster %.64s, and this is %s, so it only adds what is missing",
		   plan->other_cluster, json_string_value(name));
	return HV_OK;
}

bool identity_is_new(const struct plan *plan, const struct kind *kind, const char *name)
{
	for (size_t i = 0; i < plan->count; i++)
		if (plan->steps[i]->kind == kind && plan->steps[i]->action == ACTION_ADD &&
		    value_is(plan->steps[i]->name, name))
			return true;
	return false;
}

/* A firewall group would filter the VMs that the cluster has. */
static bool selects_others(const struct plan *plan, const json_t *want)
{
	_cleanup_free_ char *owner = firewall_group_project(plan->name);
	const json_t *projects = json_object_get(want, "projects");

	if (owner && identity_is_new(plan, &kind_projects, owner))
		return false;
	for (size_t i = 0; text_in(projects, i); i++)
		if (!identity_is_new(plan, &kind_projects, text_in(projects, i)))
			return true;
	return vm_tags_are_used(plan->present, json_object_get(want, "tags"));
}

/* A rule may move or stop a VM, and a job would back it up. The other cluster's fence device would switch off the wrong host. */
static bool changes_others(const struct plan *plan, const json_t *want)
{
	bool selects = plan->kind == &kind_rules || plan->kind == &kind_backup_jobs;
	const json_t *vms = selects ? json_object_get(want, "vms") : NULL;

	if (plan->kind == &kind_firewall_groups)
		return selects_others(plan, want);
	for (size_t i = 0; text_in(vms, i); i++)
		if (!identity_is_new(plan, &kind_vms, text_in(vms, i)))
			return true;
	if (selects && vm_tags_are_used(plan->present, json_object_get(want, "tags")))
		return true;
	return plan->kind == &kind_fence_devices || plan->kind == &kind_zones ||
	       plan->kind == &kind_proxy ||
	       (plan->kind->named_by_vm && !identity_is_new(plan, &kind_vms, plan->name));
}

bool identity_skips(struct plan *plan, const json_t *want, const json_t *have)
{
	if (!plan->other_cluster || (!have && !changes_others(plan, want)))
		return false;
	left_out_object(plan, LEFT_OTHER_CLUSTER);
	return true;
}

/* ---- the project */

/* An owner reaches only his own VMs, and cannot change their project. */
void identity_note_vm(struct plan *plan, const json_t *want, const json_t *have)
{
	if (!plan->present->admin || plan->cli->options.any_project || *text_at(want, "uuid") ||
	    strcasestr(text_at(want, "xml"), text_at(have, "uuid")) ||
	    is_at(have, "project", text_at(want, "project")))
		return;
	if (!plan->namesakes)
		plan->namesakes = json_object();
	json_object_set_new(plan->namesakes, plan->name, json_string(text_at(have, "project")));
}

static enum hv_rc refuse_namesake(struct plan *plan, const char *name)
{
	const char *its = text_at(plan->namesakes, name),
		   *wanted = text_at(vm_in_file(plan, name), "project");

	plan->kind = &kind_vms;
	plan->name = name;
	return plan_refuse(
	    plan, HV_EXISTS,
	    "another name" OR_COMMA
	    "if that VM is meant, its 'project' or 'uuid' in the file" COMMA_OR OPT(
		"--any-project"),
	    "the VM of this name is in %s%s, and the file's in %s%s; nothing was changed",
	    *its ? "project " : "no project", its, *wanted ? "project " : "none", wanted);
}

enum hv_rc identity_check_vms(struct plan *plan)
{
	const char *name;
	json_t *project;

	for (size_t i = 0; i < plan->count; i++) {
		const struct step *s = plan->steps[i];
		/* A VM of no project that is as its entry in all else is the one that is meant. */
		bool joins =
		    value_is(s->title, "project assign") && !*text_at(plan->namesakes, s->name);

		if ((s->kind == &kind_vms || s->kind->named_by_vm) &&
		    json_object_get(plan->namesakes, s->name) && !joins)
			return refuse_namesake(plan, s->name);
	}
	json_object_foreach(plan->namesakes, name, project)
	{
		if (json_string_length(project))
			cli_notice(plan->cli, NOTICE_NOT_APPLIED,
				   "VM %s exists in project %s, which its entry does not name",
				   name, json_string_value(project));
	}
	return HV_OK;
}
