/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps that change a VM: `vm set`, its devices, and whether it is a template. */
#include "base/text.h"
#include "cli/apply/firewall.h"
#include "cli/apply/vm.h"
#include "proto/tags.h"

#define KEYS_A_COMMAND (CLI_ARGS_MAX - 1)
#define OF_STOPPED_VMS "firmware,secure_boot,tpm,drives"
#define AT_NEXT_START "max_memory,hugepages,max_vcpus,os,cpu_model,boot"

enum hv_rc vm_need_stopped(struct plan *plan, const json_t *have, const char *what)
{
	if (!flag_at(have, ".active"))
		return HV_OK;
	return plan_refuse(plan, HV_REFUSED,
			   "stop the VM, and apply again" OR_ELSE "'state: stopped' in the file",
			   "%s cannot change while the VM runs", what);
}

static bool waits_for_restart(const char *key, const json_t *changed, const json_t *have)
{
	if (strcmp(key, "memory") == 0)
		return size_at(changed, key) > size_at(have, "max_memory");
	if (strcmp(key, "vcpus") == 0)
		return number_at(changed, key) < number_at(have, key) ||
		       number_at(changed, key) > number_at(have, "max_vcpus");
	return tags_have(AT_NEXT_START, key) &&
	       !json_equal(json_object_get(changed, key), json_object_get(have, key));
}

static void note_loss(struct step *step, const char *key, const json_t *want, const json_t *have)
{
	bool loses = strcmp(key, "tpm") == 0 ? flag_at(have, key)
					     : tags_have("firmware,secure_boot", key) &&
						   is_at(have, "firmware", "uefi");

	if (!loses || step->loss)
		return;
	step_option(step, OPT_YES, NULL);
	/* A new clone has nothing of its own yet. */
	if (!flag_at(have, ".new") || *text_at(want, "xml"))
		step_loses(step, "VM %s loses its UEFI settings or its TPM, with the keys in them.",
			   step->name);
}

/* The keys of `changed` that have the flag, or only those in `keys`. They are taken out of `changed`. */
static void put_keys(struct plan *plan, json_t *changed, const json_t *want, const json_t *have,
		     unsigned flag, const char *keys)
{
	struct step *step = NULL;

	EACH_FIELD (f, vm_fields()) {
		const json_t *value = json_object_get(changed, f->name);

		if (!value || !(f->flags & flag) || (keys && !tags_have(keys, f->name)))
			continue;
		if (!step || json_array_size(step->words) > KEYS_A_COMMAND)
			step = step_add(plan, ACTION_CHANGE, "vm set", plan->name);
		if (f->none && field_is_preset(f, value))
			step_word(step, "%s=%s", f->name, f->none);
		else
			step_pair(step, f->name, value);
		step->needs_restart |=
		    flag_at(have, ".active") && waits_for_restart(f->name, changed, have);
		note_loss(step, f->name, want, have);
	}
	EACH_TAG (key, keys)
		json_object_del(changed, key);
}

/* A maximum that is not named may follow its value, and live_migration the devices. */
static void keep_with(json_t *changed, const json_t *want, const char *key, const char *other)
{
	if (json_object_get(changed, key) && json_object_get(want, other))
		json_object_set(changed, other, json_object_get(want, other));
}

static enum hv_rc plan_hardware(struct plan *plan, json_t *changed, json_t *want, json_t *have)
{
	/* A medium must be out before its drive goes, and a drive there before its medium. */
	bool fewer_drives = json_object_get(changed, "drives") &&
			    number_at(want, "drives") < number_at(have, "drives");
	enum hv_rc rc = HV_OK;

	EACH_TAG (key, OF_STOPPED_VMS ",devices")
		if (rc == HV_OK && json_object_get(changed, key))
			rc = vm_need_stopped(plan, have, key);
	if (rc == HV_OK)
		rc = vm_plan_disks(plan, want, have);
	if (rc == HV_OK)
		rc = vm_plan_nics(plan, want, have);
	if (rc == HV_OK && fewer_drives)
		rc = vm_plan_media(plan, want, have);
	keep_with(changed, want, "memory", "max_memory");
	keep_with(changed, want, "vcpus", "max_vcpus");
	keep_with(changed, want, "devices", "live_migration");
	put_keys(plan, changed, want, have, FIELD_RESOURCE, OF_STOPPED_VMS);
	put_keys(plan, changed, want, have, FIELD_RESOURCE, NULL);
	return rc == HV_OK && !fewer_drives ? vm_plan_media(plan, want, have) : rc;
}

static void plan_project(struct plan *plan, const char *project)
{
	if (*project)
		step_word(step_add(plan, ACTION_CHANGE, "project assign", project), "%s",
			  plan->name);
	else
		step_add(plan, ACTION_CHANGE, "project release", plan->name);
}

/* A VM may get guards when it joins a project, but not before the cluster's upgrade is finished. */
static bool has_guards(const struct plan *plan)
{
	bool known = true;

	if (plan->present)
		present_has(plan->present, GATE_FIREWALL, &known);
	return known;
}

/* Step `first` has set `gains` ahead of the VM's other steps. It stays only if one of those could open the VM. */
static void settle_gains(struct plan *plan, size_t first, json_t *gains, json_t *changed)
{
	bool needed = false;
	const char *key;
	json_t *value;

	for (size_t i = first; i < plan->count; i++)
		needed |= text_starts(plan->steps[i]->title, "project ") ||
			  text_starts(plan->steps[i]->title, "nic ");
	if (!needed) {
		plan_splice(plan, first, 1, &(struct plan){0});
		return;
	}
	json_object_foreach(gains, key, value)
	{
		if (json_equal(value, json_object_get(changed, key)))
			json_object_del(changed, key);
	}
}

enum hv_rc vm_plan_changes(struct plan *plan, json_t *want, json_t *have)
{
	json_auto_t *changed = compare_keys(vm_fields(), want, have);
	const json_t *is_template = json_object_get(changed, "is_template");
	enum hv_rc rc =
	    json_is_true(is_template) ? vm_need_stopped(plan, have, "is_template") : HV_OK;
	json_auto_t *gains =
	    flag_at(have, ".active") ? vm_firewall_gains(plan, changed, have) : NULL;
	json_auto_t *early = json_copy(gains);
	const size_t first = plan->count;

	put_keys(plan, early, want, have, FIELD_ATTRIBUTE, VM_FIREWALL_KEYS);
	if (*text_at(changed, "project") && is_at(want, "guard", "off") && has_guards(plan))
		keep_with(changed, want, "project", "guard");
	if (json_object_get(changed, "project")) /* before the rest, so that its new quota counts */
		plan_project(plan, text_at(changed, "project"));
	if (flag_at(changed, "managed")) { /* the cluster changes and stops only a managed VM */
		put_keys(plan, changed, want, have, FIELD_ATTRIBUTE, "managed");
		if (!flag_at(have, ".new") && !json_object_size(plan->renamed))
			plan->steps[plan->count - 1]->phase = PHASE_MANAGE;
	}
	if (json_is_false(is_template))
		step_add(plan, ACTION_CHANGE, "vm untemplate", plan->name);
	if (rc == HV_OK)
		rc = plan_hardware(plan, changed, want, have);
	if (json_object_size(gains))
		settle_gains(plan, first, gains, changed);
	if (json_object_get(changed, "firewall") || json_object_get(changed, "guard"))
		put_keys(plan, changed, want, have, FIELD_ATTRIBUTE, VM_FIREWALL_KEYS);
	put_keys(plan, changed, want, have, FIELD_ATTRIBUTE, NULL);
	if (json_is_true(is_template))
		step_add(plan, ACTION_CHANGE, "vm template", plan->name);
	return rc;
}
