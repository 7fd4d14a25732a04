/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes a plan's steps on a model of the groups and their VMs, to find those that would open a VM. */
#include "cli/apply/firewall.h"

#include "cli/apply/vm.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "proto/tags.h"
#include "resource/state/firewall.h"
#include "cli/output/parts.h"

#define NAMES_SHOWN 10

struct model {
	struct plan *plan;
	json_t *groups; /* present objects by name */
	/* The VMs that a step concerns, by their names in the file. .opened is the step that took the last group. */
	json_t *vms;
};

/* ---- the model */

static bool selects(const char *name, const json_t *group, const json_t *vm)
{
	const char *project = *text_at(vm, "project") ? text_at(vm, "project") : NULL;
	const json_t *tags = json_object_get(group, "tags");

	if (!firewall_belongs_to(name, NULL) && !firewall_belongs_to(name, project))
		return false;
	for (size_t i = 0; text_in(tags, i); i++)
		if (value_has(json_object_get(vm, "tags"), text_in(tags, i)))
			return true;
	return project && value_has(json_object_get(group, "projects"), project);
}

static bool has_group(const struct model *m, const char *name, const json_t *vm)
{
	return value_has(json_object_get(vm, "firewall"), name) ||
	       selects(name, json_object_get(m->groups, name), vm);
}

static bool is_open(const struct model *m, const json_t *vm)
{
	const char *name;
	json_t *group;

	json_object_foreach(m->groups, name, group)
	{
		if (selects(name, group, vm))
			return false;
	}
	return !json_array_size(json_object_get(vm, "firewall"));
}

/* `name` is the present one. */
static enum hv_rc load_vm(struct model *m, const char *name)
{
	const char *renamed = text_at(m->plan->renamed, name);
	json_auto_t *vm = NULL;
	enum hv_rc rc;

	if (json_object_get(m->vms, *renamed ? renamed : name))
		return HV_OK;
	rc = vm_fetch(m->plan->present, name, false, &vm);
	json_object_del(vm, "xml");
	json_object_set_new(vm, ".open", json_boolean(is_open(m, vm)));
	json_object_set(m->vms, *renamed ? renamed : name, vm);
	return rc;
}

/* The rest of the first word that begins so, or NULL. */
static const char *given(const json_t *words, const char *start)
{
	for (size_t i = 0; text_in(words, i); i++)
		if (text_starts(text_in(words, i), start))
			return text_after(text_in(words, i), start);
	return NULL;
}

static json_t *list_of(const char *text)
{
	_cleanup_name_list_ struct name_list names = name_list_read(text);

	return value_of_names(names.at, names.count);
}

static bool is_group_step(const struct step *s, enum phase phase)
{
	return s->kind == &kind_firewall_groups && s->phase == phase;
}

static bool regroups_vm(const struct step *s)
{
	return s->kind == &kind_vms &&
	       (text_starts(s->title, "project ") ||
		(value_is(s->title, "vm set") &&
		 (given(s->words, "firewall=") || given(s->words, "tags="))));
}

/* Only a request for one group names more than its first few VMs. */
static enum hv_rc load(struct model *m, const struct step *s)
{
	const json_t *names;
	enum hv_rc rc;

	if (value_is(s->title, "vm rename"))
		return load_vm(m, text_in(s->words, 0));
	if (regroups_vm(s))
		return load_vm(m, s->name);
	if (!is_group_step(s, PHASE_LEAVE_GROUPS))
		return HV_OK;
	rc = kind_firewall_groups.fetch(m->plan->present, s->name, m->groups);
	names = json_object_get(json_object_get(m->groups, s->name), ".vms");
	for (size_t i = 0; rc == HV_OK && text_in(names, i); i++)
		rc = load_vm(m, text_in(names, i));
	return rc;
}

/* ---- steps */

static void change_vm(const struct step *s, json_t *vm)
{
	json_t *named = json_object_get(vm, "firewall");

	if (given(s->words, "tags="))
		json_object_set_new(vm, "tags", list_of(given(s->words, "tags=")));
	if (given(s->words, "firewall="))
		json_object_set_new(vm, "firewall", list_of(given(s->words, "firewall=")));
	if (!text_starts(s->title, "project "))
		return;
	for (size_t i = json_array_size(named); *text_at(vm, "project") && i-- > 0;)
		if (firewall_belongs_to(text_in(named, i), text_at(vm, "project")))
			json_array_remove(named, i);
	json_object_set_new(
	    vm, "project",
	    json_string(value_is(s->title, "project assign") ? text_in(s->words, 0) : ""));
}

static void change_selector(json_t *group, const char *key, const char *value, bool removes)
{
	json_auto_t *list = list_of(value);

	json_object_set_new(group, key,
			    removes ? value_without(json_object_get(group, key), list)
				    : json_incref(list));
}

static void change_group(struct model *m, const struct step *s)
{
	json_t *group = map_at(m->groups, s->name);
	const bool removes = s->phase == PHASE_LEAVE_GROUPS;

	change_selector(group, "tags", given(s->options, removes ? "--remove-tag=" : "--tag="),
			removes);
	change_selector(group, "projects",
			given(s->options, removes ? "--remove-project=" : "--project="), removes);
}

static enum hv_rc refuse(struct model *m, const struct kind *kind, const char *name,
			 const char *hint, const char *fault, const char *other)
{
	m->plan->kind = kind;
	m->plan->name = name;
	return plan_refuse(m->plan, HV_REFUSED, hint, "%s %s; nothing was changed", fault, other);
}

/* After step i, which concerns this VM. */
static enum hv_rc judge(struct model *m, size_t i, const char *name, json_t *vm)
{
	const json_t *opened = json_object_get(vm, ".opened");
	const bool open = is_open(m, vm);

	if (open && !flag_at(vm, ".open") && !opened)
		json_object_set_new(vm, ".opened", json_integer((json_int_t)i));
	if (open || !opened)
		return HV_OK;
	i = (size_t)json_integer_value(opened);
	json_object_del(vm, ".opened");
	if (!flag_at(vm, ".active"))
		return HV_OK;
	return refuse(m, &kind_vms, name,
		      "stop it; or give it a group of the administrators for this change",
		      "it runs, and would have no firewall group for a moment after",
		      m->plan->steps[i]->title);
}

static bool is_partly_known(const json_t *group)
{
	return (size_t)number_at(group, ".count") > json_array_size(json_object_get(group, ".vms"));
}

/* A rule of another pruned group may name it. firewall_groups.c has checked those that stay. */
static bool is_peer(const struct model *m, const char *name)
{
	_cleanup_free_ char *peer = hv_xasprintf("group:%s", name);
	const char *other;
	json_t *group;

	json_object_foreach(m->groups, other, group)
	{
		_cleanup_free_ char *allow = value_word(json_object_get(group, "allow")),
				    *deny = value_word(json_object_get(group, "deny"));

		if (strstr(allow, peer) || strstr(deny, peer))
			return true;
	}
	return false;
}

static enum hv_rc remove_group(struct model *m, struct step *s, json_t *members)
{
	json_auto_t *group = json_incref(json_object_get(m->groups, s->name));
	json_auto_t *itself = json_pack("[s]", s->name);
	const char *name;
	json_t *vm;

	json_object_del(m->groups, s->name);
	json_object_foreach(members, name, vm)
	{
		json_object_set_new(vm, "firewall",
				    value_without(json_object_get(vm, "firewall"), itself));
		if (*text_at(vm, ".foreign"))
			return refuse(m, s->kind, s->name, "keep it in the file",
				      "--prune would remove it, but another site needs it for VM",
				      name);
		if (is_open(m, vm))
			return refuse(m, s->kind, s->name,
				      "keep it in the file, or give the VM another group; to open "
				      "the VM: 'hvcluster firewall remove --force'",
				      "--prune would remove it, and so OPEN VM", name);
	}
	if (json_object_size(members))
		step_loses(s, "The firewall group %s is removed; its VMs keep their other groups.",
			   s->name);
	if ((json_object_size(members) || is_peer(m, s->name)) && !is_partly_known(group))
		step_option(s, OPT_FIREWALL_FORCE, NULL);
	return HV_OK;
}

static enum hv_rc leave_group(struct model *m, size_t i)
{
	struct step *s = m->plan->steps[i];
	json_auto_t *members = json_object();
	enum hv_rc rc = HV_OK;
	const char *name;
	json_t *vm;

	json_object_foreach(m->vms, name, vm)
	{
		if (has_group(m, s->name, vm))
			json_object_set(members, name, vm);
	}
	if (s->action == ACTION_REMOVE)
		return remove_group(m, s, members);
	if (is_partly_known(json_object_get(m->groups, s->name)))
		step_loses(s, "VMs may leave the firewall group %s, and be OPEN.", s->name);
	change_group(m, s);
	json_object_foreach(members, name, vm)
	{
		if (rc == HV_OK && !*text_at(vm, ".foreign"))
			rc = judge(m, i, name, vm);
	}
	return rc;
}

/* The file's group is left out if the command line chooses a part, or the file is another cluster's. */
static enum hv_rc check_arrival(struct model *m, const char *name)
{
	const json_t *entry = vm_in_file(m->plan, name);
	const char *group_name;
	json_t *group;

	json_object_foreach(json_object_get(m->plan->file, kind_firewall_groups.name), group_name,
			    group)
	{
		if (selects(group_name, group, entry) && !has_group(m, group_name, entry))
			return refuse(
			    m, &kind_vms, name,
			    "first 'hvcluster apply FILE firewall_groups'; for the file of "
			    "another cluster with --any-cluster",
			    "it would lack the file's firewall group", group_name);
	}
	return HV_OK;
}

static enum hv_rc take_step(struct model *m, size_t i)
{
	const struct step *s = m->plan->steps[i];
	json_t *vm = s->kind == &kind_vms ? json_object_get(m->vms, s->name) : NULL;

	if (is_group_step(s, PHASE_GROUPS))
		change_group(m, s);
	if (is_group_step(s, PHASE_LEAVE_GROUPS))
		return leave_group(m, i);
	if (s->makes_vm || value_is(s->title, "vm start"))
		return check_arrival(m, s->name);
	if (vm && value_is(s->title, "vm stop"))
		json_object_del(vm, ".active");
	if (vm && value_is(s->title, "vm remove"))
		json_object_del(m->vms, s->name);
	if (!vm || !regroups_vm(s))
		return HV_OK;
	change_vm(s, vm);
	return judge(m, i, s->name, vm);
}

static void tell_of_opened(struct model *m)
{
	json_auto_t *names = sorted_keys(m->vms);
	_cleanup_buffer_ struct buffer all = {0};
	size_t count = 0;
	const char *name;

	for (size_t i = 0; (name = text_in(names, i)); i++) {
		const json_t *opened = json_object_get(json_object_get(m->vms, name), ".opened");
		struct step *s = opened ? m->plan->steps[json_integer_value(opened)] : NULL;

		if (s && s->kind == &kind_vms)
			step_loses(s, "VM %s leaves its last firewall group, and is OPEN.", name);
		else if (s)
			step_loses(
			    s, "VMs such as %s leave their last firewall group, %s, and are OPEN.",
			    name, s->name);
		if (s && count++ < NAMES_SHOWN)
			buffer_join(&all, ", ", "%s", name);
	}
	if (count > NAMES_SHOWN)
		buffer_printf(&all, " and %zu more", count - NAMES_SHOWN);
	if (count)
		cli_notice(m->plan->cli, NOTICE_COMMAND_WARNING,
			   "the file leaves these VMs without a firewall group, and so OPEN: %s",
			   all.data);
}

/* Only the cluster knows its limits, and which peers a group may name. It does not know the file's new projects. */
static enum hv_rc try_group(struct plan *plan, const struct step *s)
{
	json_auto_t *options = json_copy(s->options), *document = NULL;
	struct step tried = *s;
	const json_t *error;
	_cleanup_free_ char *hint = NULL;
	enum hv_rc rc;

	tried.options = options;
	step_option(&tried, OPT_DRY_RUN, NULL);
	rc = step_run(plan->cli, &tried, &document);
	if (rc == HV_OK || rc == HV_NOT_FOUND)
		return HV_OK;
	error = json_object_get(document, "error");
	plan->kind = s->kind;
	plan->name = s->name;
	hint = parts_hint_of(error);
	return plan_refuse(plan, rc, hint, "%s; nothing was changed", text_at(error, "text"));
}

static bool is_concerned(const struct step *s)
{
	return s->kind == &kind_firewall_groups || regroups_vm(s) || s->makes_vm ||
	       value_is(s->title, "vm start");
}

enum hv_rc firewall_check_plan(struct plan *plan)
{
	json_auto_t *groups = json_object(), *vms = json_object();
	struct model m = {plan, groups, vms};
	enum hv_rc rc = HV_OK;
	bool concerned = false;

	for (size_t i = 0; i < plan->count; i++)
		concerned |= is_concerned(plan->steps[i]);
	if (!concerned)
		return HV_OK;
	rc = kind_firewall_groups.fetch(plan->present, NULL, groups);
	for (size_t i = 0; rc == HV_OK && i < plan->count; i++) {
		const struct step *s = plan->steps[i];

		if (is_group_step(s, PHASE_GROUPS))
			rc = try_group(plan, s);
		else if (json_object_size(groups) || given(s->words, "firewall="))
			rc = load(&m, s);
	}
	for (size_t i = 0; rc == HV_OK && i < plan->count; i++)
		rc = take_step(&m, i);
	if (rc == HV_OK)
		tell_of_opened(&m);
	return rc;
}
