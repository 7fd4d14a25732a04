/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `vms`: which VM each entry is, in which order they are made and started, and which go. */
#include "base/text.h"
#include "cli/access/caller.h"
#include "cli/apply/defaults.h"
#include "cli/apply/identity.h"
#include "cli/apply/left_out.h"
#include "cli/apply/origin.h"
#include "cli/apply/references.h"
#include "cli/apply/vm.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "cli/vm/order.h"
#include "proto/message.h"
#include "proto/phrases.h"

#define NAMES_SHOWN 10
#define AWAITS_MAX 8 /* tasks of others, one after the other */

struct vms {
	struct plan *plan;
	json_t *section;
	json_t *listed;	 /* UUIDs by name; asked for only for a VM that is missing */
	json_t *planned; /* by name: the VM afterwards, or true; false while it is being planned */
	json_t *sources; /* the names that clones have as `template` */
	json_t *needs;	 /* as .needs, of all VMs */
	json_t *not_started, *outdated; /* names, for one notice each */
};

/* ---- finding a VM */

const json_t *vm_in_file(const struct plan *plan, const char *name)
{
	return json_object_get(json_object_get(plan->file, kind_vms.name), name);
}

static bool names_sizes(const json_t *want)
{
	const char *target;
	json_t *disk;

	json_object_foreach(json_object_get(want, "disks"), target, disk)
	{
		if (*text_at(disk, "size") || *text_at(disk, "storage"))
			return true;
	}
	return false;
}

/* An interrupted `apply` has left its last task running, and a plan must go by its result. */
static enum hv_rc fetch_settled(struct plan *plan, const char *name, bool sizes, json_t **ret)
{
	enum hv_rc rc = vm_fetch(plan->present, name, sizes, ret);

	for (int i = 0; rc == HV_OK && number_at(*ret, ".awaits") && i < AWAITS_MAX; i++) {
		_cleanup_free_ char *op = value_word(json_object_get(*ret, ".awaits"));
		const char *const words[] = {"op", "show", "--wait", op, NULL};

		if (plan->cli->options.dry_run) {
			cli_notice(plan->cli, NOTICE_NOT_CHECKED, "operation %s is changing VM %s",
				   op, name);
			break;
		}
		cli_notice(plan->cli, NOTICE_WAITING, "operation %s is changing VM %s", op, name);
		caller_run(plan->cli, &(struct inner_line){.words = words}, NULL);
		json_decref(steal_ptr(*ret));
		json_decref(steal_ptr(plan->present->usage));
		rc = vm_fetch(plan->present, name, sizes, ret);
	}
	return rc;
}

static enum hv_rc list_vms(struct vms *v)
{
	return v->listed ? HV_OK : vm_list_names(v->plan->present, &v->listed);
}

/* *ret_former is the VM's present name, if that is another. */
static enum hv_rc find_vm(struct vms *v, const json_t *want, bool sizes, const char **ret_former,
			  json_t **ret)
{
	struct plan *plan = v->plan;
	const json_t *uuid = *text_at(want, "uuid") ? json_object_get(want, "uuid") : NULL;
	enum hv_rc rc = fetch_settled(plan, plan->name, sizes, ret);
	const char *name;
	json_t *its_uuid;

	if (rc == HV_OK && *ret && uuid && !plan->other_cluster &&
	    !json_equal(uuid, json_object_get(*ret, "uuid")))
		return plan_refuse(
		    plan, HV_EXISTS, "the file without 'uuid' and 'xml', if that VM is meant",
		    "another VM has this name, with the UUID %s", text_at(*ret, "uuid"));
	if (rc != HV_OK || *ret || !uuid)
		return rc;
	rc = list_vms(v);
	json_object_foreach(v->listed, name, its_uuid)
	{
		if (json_equal(uuid, its_uuid))
			*ret_former = name;
	}
	if (rc != HV_OK || !*ret_former)
		return rc;
	if (plan->other_cluster)
		return fetch_settled(plan, *ret_former, sizes, ret);
	if (vm_in_file(plan, *ret_former) || json_object_get(plan->renamed, *ret_former))
		return plan_refuse(
		    plan, HV_EXISTS,
		    "the entry without 'uuid', 'xml' and the disks' 'file', for a new VM",
		    "it has the UUID of VM %s, which the file has too", *ret_former);
	json_object_set_new(plan->renamed, *ret_former, json_string(plan->name));
	return fetch_settled(plan, *ret_former, sizes, ret);
}

/* ---- one VM */

static enum hv_rc plan_vm(struct vms *v, const char *name);

static enum hv_rc find_source(struct vms *v, const char *source, json_t **ret)
{
	struct plan *plan = v->plan;
	const char *name = plan->name;
	enum hv_rc rc = json_object_get(v->section, source) ? plan_vm(v, source) : HV_OK;

	plan->name = name;
	plan->phase = PHASE_VMS;
	if (json_is_false(json_object_get(v->planned, source)) && rc == HV_OK)
		return plan_refuse(plan, HV_BAD_INPUT, NULL, "it would be a clone of itself");
	*ret = json_incref(json_object_get(v->planned, source));
	if (rc == HV_OK && !*ret)
		rc = fetch_settled(plan, source, true, ret);
	if (rc == HV_OK && !*ret)
		return plan_refuse(plan, HV_NOT_FOUND, "hvcluster template list",
				   "there is no template or VM '%.64s'", source);
	json_object_set(v->planned, source, *ret);
	return rc;
}

static enum hv_rc plan_new(struct vms *v, json_t *want, json_t **ret)
{
	json_auto_t *source = NULL;
	bool clones = *text_at(want, "template") && !*text_at(want, "xml");
	enum hv_rc rc = clones ? find_source(v, text_at(want, "template"), &source) : HV_OK;

	return rc == HV_OK ? vm_plan_new(v->plan, want, source, ret) : rc;
}

static void plan_power(struct plan *plan, const char *name, bool starts)
{
	struct step *step = step_add(plan, ACTION_CHANGE, starts ? "vm start" : "vm stop", name);

	step->phase = starts ? PHASE_STARTS : PHASE_STOPS;
	step_option(step, OPT_WAIT, NULL);
}

/* Of a clone's source, what the file changes is only a forecast. */
static json_t *source_afterwards(json_t *want, json_t *have)
{
	json_t *vm = json_deep_copy(have), *disk;
	const char *target;

	EACH_FIELD (f, vm_fields())
		if (f->shape != SHAPE_PART_MAP && json_object_get(want, f->name))
			json_object_set(vm, f->name, json_object_get(want, f->name));
	json_object_foreach(json_object_get(want, "disks"), target, disk)
	{
		if (json_object_update(json_object_get(json_object_get(vm, "disks"), target),
				       disk) != 0)
			json_object_set(json_object_get(vm, "disks"), target, disk);
	}
	return vm;
}

static enum hv_rc compare_defaults(struct vms *v, json_t *want, json_t *have)
{
	const struct options *o = &v->plan->cli->options;
	const char *name = vm_defaults_source(want, have);
	json_auto_t *now = NULL, *source = NULL;
	enum hv_rc rc = *name && (o->exact || o->dry_run)
			    ? vm_fetch(v->plan->present, name, false, &now)
			    : HV_OK;

	source = now ? source_afterwards(json_object_get(v->section, name), now) : NULL;
	vm_defaults(want, have, source);
	defaults_compare(v->plan, vm_fields(), want, have, "");
	return rc;
}

static enum hv_rc plan_present(struct vms *v, json_t *want, json_t *have, const char *former)
{
	struct plan *plan = v->plan;
	enum hv_rc rc = origin_compare(plan, want, have);

	identity_note_vm(plan, want, have);
	if (rc == HV_OK)
		rc = compare_defaults(v, want, have);
	if (vm_entry_is_outdated(want, have))
		json_array_append_new(v->outdated, json_string(plan->name));
	if (is_at(want, "state", "stopped") && is_at(have, "state", "running")) {
		plan_power(plan, former ? former : plan->name, false);
		json_object_del(have, ".active");
	}
	if (rc != HV_OK || !former)
		return rc;
	if (flag_at(have, ".active"))
		return plan_refuse(plan, HV_REFUSED,
				   "its present name in the file" OR_ELSE
				   "stop it, and apply again",
				   "it is called %s, and cannot be renamed while it runs", former);
	step_word(step_add(plan, ACTION_CHANGE, "vm rename", former), "%s", plan->name);
	return HV_OK;
}

/*
 * A VM that was added by hand has no mark, so the file's word on its disks counts. Its note of origin
 * may have come along in the XML of another cluster's export.
 */
static bool is_held(const struct plan *plan, const json_t *want, const json_t *have)
{
	bool made_here = json_object_get(have, ".origin") && !*text_at(want, "xml");

	return !plan->cli->options.off_elsewhere && !is_at(have, "state", "running") &&
	       (flag_at(have, ".unproven") ||
		(vm_names_files(want) && !flag_at(have, ".has_run") && !made_here));
}

enum hv_rc vm_note_if_held(struct plan *plan)
{
	json_auto_t *have = NULL;
	enum hv_rc rc = vm_fetch(plan->present, plan->name, false, &have);

	if (have && is_held(plan, vm_in_file(plan, plan->name), have))
		json_object_set_new(plan->held, plan->name, json_true());
	return rc;
}

/* Without `state` a new VM starts, also if the run that has made it did not come so far. */
static bool is_to_run(const json_t *want, const json_t *have)
{
	if (json_object_get(want, "state"))
		return is_at(want, "state", "running");
	if (flag_at(want, "is_template") || flag_at(have, "is_template") || flag_at(have, ".new"))
		return flag_at(have, ".new") && !flag_at(want, "is_template");
	return flag_at(have, ".never_started") &&
	       (flag_at(have, ".marked") ? *text_at(want, "xml") != '\0'
					 : origin_lacks_state(have));
}

static enum hv_rc plan_start(struct vms *v, const json_t *want, const json_t *have)
{
	struct plan *plan = v->plan;
	bool held = is_held(plan, want, have);

	if (held)
		json_object_set_new(plan->held, plan->name, json_true());
	if (!is_to_run(want, have))
		return HV_OK;
	if (flag_at(json_object_get(want, "is_template") ? want : have, "is_template"))
		return plan_refuse(plan, HV_BAD_INPUT, "'state: stopped', or 'is_template: false'",
				   "a template cannot run");
	if (held)
		json_array_append_new(v->not_started, json_string(plan->name));
	else if (!is_at(have, "state", "running"))
		plan_power(plan, plan->name, true);
	return HV_OK;
}

static void tidy_vm(json_t *want)
{
	json_t *keys = json_object_get(want, "ssh_keys");

	if (json_object_get(want, "notes"))
		json_object_set_new(want, "notes", value_trimmed(text_at(want, "notes")));
	for (size_t i = 0; text_in(keys, i); i++)
		json_array_set_new(keys, i, value_trimmed(text_in(keys, i)));
}

static enum hv_rc plan_vm(struct vms *v, const char *name)
{
	json_t *want = json_object_get(v->section, name);
	bool is_source = json_object_get(v->sources, name);
	struct plan *plan = v->plan;
	json_auto_t *have = NULL;
	const char *former = NULL;
	enum hv_rc rc;

	if (json_object_get(v->planned, name))
		return HV_OK;
	json_object_set_new(v->planned, name, json_false());
	plan->name = name;
	plan->phase = PHASE_VMS;
	tidy_vm(want);
	rc = find_vm(v, want, is_source || names_sizes(want), &former, &have);
	if (rc == HV_OK && !compare_skips(plan, have) && !identity_skips(plan, want, have)) {
		references_note(plan, want, have);
		rc = have ? plan_present(v, want, have, former) : plan_new(v, want, &have);
		if (rc == HV_OK)
			rc = vm_plan_changes(plan, want, have);
		if (rc == HV_OK)
			rc = plan_start(v, want, have);
	}
	json_array_extend(v->needs, json_object_get(have, ".needs"));
	json_object_set_new(v->planned, name,
			    is_source && have ? source_afterwards(want, have) : json_true());
	return rc;
}

enum hv_rc vm_plan_again(struct plan *plan, size_t i)
{
	const char *name = plan->steps[i]->name;
	json_t *want = json_object_get(json_object_get(plan->wish, kind_vms.name), name);
	_cleanup_plan_ struct plan again = {plan->present,     plan->cli,    plan->wish,
					    .kind = &kind_vms, .name = name, .phase = PHASE_VMS};
	json_auto_t *have = NULL;
	size_t count = 0;
	enum hv_rc rc;

	json_decref(steal_ptr(plan->present->usage));
	rc = vm_fetch(plan->present, name, names_sizes(want), &have);
	if (rc == HV_OK && !have)
		return plan_refuse(&again, HV_NOT_FOUND, "hvcluster events",
				   "it was made, and is gone again");
	json_object_set_new(have, ".new", json_true());
	if (rc == HV_OK)
		rc = vm_plan_changes(&again, want, have);
	for (size_t k = 0; rc == HV_OK && k < again.count; k++)
		if (again.steps[k]->loss)
			return plan_refuse(&again, HV_REFUSED,
					   SAME_COMMAND " again, which asks first",
					   "it is added, and its xml has more than the file. %s",
					   again.steps[k]->loss);
	while (i + 1 + count < plan->count && plan->steps[i + 1 + count]->phase == PHASE_VMS &&
	       value_is(plan->steps[i + 1 + count]->name, name))
		count++;
	if (rc == HV_OK)
		plan_splice(plan, i + 1, count, &again);
	return rc;
}

/* ---- all VMs */

/* A thin clone can be added only when the disks below it are a template's. */
static int turn_of(const json_t *want)
{
	if (!flag_at(want, "is_template"))
		return 2;
	return strstr(text_at(want, "xml"), "urn:hvcluster:bases") ? 1 : 0;
}

/* The file's rules, and the present ones of its VMs. */
static Hv__RuleListResponse *ordering_rules(struct vms *v)
{
	Hv__RuleListResponse *list = MESSAGE_NEW(rule_list_response);
	const char *name;
	json_t *wanted;

	json_object_foreach(json_object_get(v->plan->wish, kind_rules.name), name, wanted)
	{
		if (rule_kind_is_ordered(text_at(wanted, "kind")))
			json_array_append(v->needs, json_object_get(wanted, "vms"));
	}
	for (size_t i = 0; i < json_array_size(v->needs); i++) {
		const json_t *pair = json_array_get(v->needs, i);
		Hv__RuleInfo *rule = MESSAGE_NEW(rule_info);

		message_set(&rule->kind, "after");
		for (size_t k = 0; text_in(pair, k); k++)
			MESSAGE_APPEND(rule, vms, hv_xstrdup(text_in(pair, k)));
		MESSAGE_APPEND(list, rules, rule);
	}
	return list;
}

/* VMs stop in the opposite order of their starts. */
static void order_phase(struct vms *v, const Hv__RuleListResponse *rules, enum phase phase)
{
	const struct plan *plan = v->plan;
	_cleanup_free_ struct ordered_vm *vms = hv_xcalloc(plan->count + 1, sizeof(*vms));
	size_t count = 0;

	for (size_t i = 0; i < plan->count; i++) {
		const char *name = plan->steps[i]->name;

		if (plan->steps[i]->phase == phase)
			vms[count++] =
			    (struct ordered_vm){.name = name,
						.priority = (int32_t)number_at(
						    json_object_get(v->section, name), "priority")};
	}
	order_rank(rules, vms, count);
	for (size_t i = 0, k = 0; i < plan->count; i++)
		if (plan->steps[i]->phase == phase)
			plan->steps[i]->rank = vms[k++].rank * (phase == PHASE_STARTS ? 1 : -1);
}

static void order_starts(struct vms *v)
{
	_cleanup_message_ Hv__RuleListResponse *rules = ordering_rules(v);

	order_phase(v, rules, PHASE_STOPS);
	order_phase(v, rules, PHASE_STARTS);
}

/* Without --delete-disks, a step of its own ends a copy on a host. */
static enum hv_rc prepare_removal(struct plan *plan, const json_t *have)
{
	bool deletes = plan->cli->options.delete_disks, has_copy = flag_at(have, ".host_copy");
	_cleanup_free_ char *why =
	    hv_xstrdup(text_at(have, deletes || has_copy ? ".not_deleted" : ".not_removed"));
	char *hint = why;

	strsep(&hint, "\n");
	if (!deletes && flag_at(have, ".snapshots") && flag_at(have, "managed"))
		return plan_refuse(plan, HV_REFUSED,
				   OPT("--delete-disks") OR_ELSE QUOTED_CMD(
				       "hvcluster vm snapshot remove VM --all") " first",
				   "it has snapshots, and so is removed only together with its "
				   "disks; nothing was changed");
	/* Below level 19 the copy is itself the obstacle, and the section `replicas` may prune it. */
	if (has_copy && hint && phrases_replica_is_obstacle(hint) &&
	    json_object_get(plan->wish, kind_replicas.name))
		return HV_OK;
	if (*why)
		return plan_refuse(plan, HV_REFUSED, hint,
				   OPT("--prune") " cannot remove it: %s; nothing was changed",
				   why);
	if (!has_copy)
		return HV_OK;
	plan->kind = &kind_replicas;
	plan_note_pruned(plan);
	if (!deletes)
		kind_replicas.remove(plan);
	plan->kind = &kind_vms;
	return HV_OK;
}

static enum hv_rc prune_vm(struct plan *plan)
{
	bool deletes = plan->cli->options.delete_disks;
	json_auto_t *have = NULL;
	enum hv_rc rc = vm_fetch(plan->present, plan->name, false, &have);
	struct step *step;

	if (flag_at(have, ".provisional"))
		left_out_object(plan, LEFT_SPARED);
	/* Somebody else is making it, and the file cannot know it yet. */
	if (rc != HV_OK || !have || *text_at(have, ".foreign") || flag_at(have, ".provisional"))
		return rc;
	if (*text_at(have, ".role") && role_named(text_at(have, ".role")) < OWNER)
		return HV_OK;
	/* After a handover it runs here, and the file of this site has never known it. */
	if (flag_at(have, ".has_site")) {
		cli_notice(plan->cli, NOTICE_NOT_APPLIED,
			   "VM %s is not pruned, because another site may have handed it "
			   "over; " QUOTED_CMD("hvcluster replica remove") " ends that",
			   plan->name);
		return HV_OK;
	}
	rc = vm_check_deletions(plan, NULL, json_object_get(have, "disks"));
	if (rc == HV_OK)
		rc = prepare_removal(plan, have);
	if (rc != HV_OK)
		return rc;
	plan_note_pruned(plan);
	step = step_add(plan, ACTION_REMOVE, "vm remove", plan->name);
	step->rank = flag_at(have, "is_template") ? 2 - turn_of(have) : 0;
	step_option(step, OPT_STOP_FIRST, NULL);
	if (deletes) {
		step_option(step, OPT_DELETE_DISKS, NULL);
		if (plan->cli->options.purge)
			step_option(step, OPT_PURGE, NULL);
		step_option(step, OPT_YES, NULL);
	}
	step_option(step, OPT_WAIT, NULL);
	step_loses(step, "VM %s is %sremoved; its disks%s%s are %s.", plan->name,
		   flag_at(have, ".active") ? "shut down and " : "",
		   flag_at(have, ".snapshots") ? " and snapshots" : "",
		   deletes && flag_at(have, ".host_copy") ? " and their replica" : "",
		   deletes ? "DELETED" : "kept");
	if (*text_at(have, "project"))
		cli_notice(plan->cli, NOTICE_COMMAND_WARNING, "--prune removes VM %s of project %s",
			   plan->name, text_at(have, "project"));
	return HV_OK;
}

static enum hv_rc prune_or_name_vms(struct vms *v)
{
	struct plan *plan = v->plan;
	json_auto_t *own = NULL;
	enum hv_rc rc = vm_list_own(plan->present, &own);
	json_auto_t *names = sorted_keys(own);

	plan->phase = PHASE_REMOVE_VMS;
	for (size_t i = 0; rc == HV_OK && (plan->name = text_in(names, i)); i++) {
		if (json_object_get(v->section, plan->name) ||
		    json_object_get(plan->renamed, plan->name) ||
		    json_object_get(v->sources, plan->name))
			continue;
		if (plan->prunes_objects)
			rc = prune_vm(plan);
		else
			left_out_object(plan, LEFT_UNPRUNED);
	}
	return rc;
}

static void notice_names(struct cli *cli, enum notice notice, const json_t *names, const char *text)
{
	_cleanup_buffer_ struct buffer list = {0};

	for (size_t i = 0; i < NAMES_SHOWN && text_in(names, i); i++)
		buffer_join(&list, ", ", "%s", text_in(names, i));
	if (json_array_size(names) > NAMES_SHOWN)
		buffer_printf(&list, " and %zu more", json_array_size(names) - NAMES_SHOWN);
	if (list.len)
		cli_notice(cli, notice, "VM %s: %s", list.data, text);
}

static void vms_done(struct vms *v)
{
	json_t *const all[] = {v->listed, v->planned,	  v->sources,
			       v->needs,  v->not_started, v->outdated};

	for (size_t i = 0; i < ARRAY_SIZE(all); i++)
		json_decref(all[i]);
}

static enum hv_rc plan_vms(struct plan *plan, json_t *section)
{
	_cleanup_(vms_done) struct vms v = {.plan = plan,
					    .section = section,
					    .planned = json_object(),
					    .sources = json_object(),
					    .needs = json_array(),
					    .not_started = json_array(),
					    .outdated = json_array()};
	json_auto_t *names = sorted_keys(section);
	enum hv_rc rc = HV_OK;
	size_t with_sizes = 0;
	const char *name;
	json_t *want;

	json_object_foreach(section, name, want)
	{
		json_object_set_new(v.sources, text_at(want, "template"), json_true());
		with_sizes += names_sizes(want);
	}
	vm_expect(plan->present, with_sizes);
	for (int turn = 0; turn < 3; turn++)
		for (size_t i = 0; rc == HV_OK && (name = text_in(names, i)); i++)
			if (turn_of(json_object_get(section, name)) == turn)
				rc = plan_vm(&v, name);
	if (rc == HV_OK && plan_has_whole_sections(plan))
		rc = prune_or_name_vms(&v);
	if (rc != HV_OK)
		return rc;
	order_starts(&v);
	notice_names(plan->cli, NOTICE_NOT_STARTED, v.not_started,
		     "not started, because its disks existed already. If no other machine runs it, "
		     "apply again with --off-elsewhere");
	notice_names(
	    plan->cli, NOTICE_NOT_APPLIED, v.outdated,
	    "its xml or a disk's file differs from the cluster's, and counts only when it is "
	    "added. Export again, or use 'hvcluster vm edit'");
	return HV_OK;
}

const struct kind kind_vms = {.name = "vms",
			      .noun = "VM",
			      .help = "A VM, as in 'hvcluster vm create', 'vm clone' and 'vm set'.",
			      .fields = vm_fields,
			      .fetch = vm_fetch_section,
			      .plan = plan_vms};
