/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/prepare_vm_add.h"

#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/definition_check.h"
#include "clusterd/requests/machine_type.h"
#include "clusterd/requests/prepare_tags.h"
#include "clusterd/requests/project_limits.h"
#include "clusterd/requests/task_prepare.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/firmware_files.h"
#include "proto/message.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

/* RFC 4122, version 4. */
static void make_uuid(char *ret)
{
	uint8_t b[16];

	hv_assert(getrandom(b, sizeof(b), 0) == sizeof(b));
	b[6] = (uint8_t)((b[6] & 0x0f) | 0x40);
	b[8] = (uint8_t)((b[8] & 0x3f) | 0x80);
	snprintf(ret, HV_UUID_LEN + 1,
		 "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", b[0], b[1],
		 b[2], b[3], b[4], b[5], b[6], b[7], b[8], b[9], b[10], b[11], b[12], b[13], b[14],
		 b[15]);
}

static enum hv_rc give_uuid(Hv__VmAdd *add, struct domain_info *info, char **ret_why)
{
	char *xml = NULL;
	size_t len;
	enum hv_rc rc;

	if (info->uuid[0])
		return HV_OK;
	make_uuid(info->uuid);
	rc = domain_xml_set_uuid(add->xml, strlen(add->xml), info->uuid, &xml, &len, ret_why);
	if (rc != HV_OK)
		return rc;
	free(add->xml);
	add->xml = xml;
	return HV_OK;
}

/* Runs before the XML is checked, because the name in it may be invalid. */
static enum hv_rc give_name(Hv__VmAdd *add, char **ret_why)
{
	struct domain_info info;
	char *xml = NULL;
	size_t len;
	enum hv_rc rc;

	if (!add->name[0] || (domain_xml_parse(add->xml, strlen(add->xml), &info, NULL) == HV_OK &&
			      strcmp(add->name, info.name) == 0))
		return HV_OK;
	if (!hv_name_valid(add->name)) {
		*ret_why = hv_xasprintf("'%.80s' is not a name a VM can have: a-z, A-Z, digits, "
					"'.', '_' and '-', at most %d",
					add->name, HV_NAME_MAX);
		return HV_BAD_INPUT;
	}
	rc = domain_xml_set_name(add->xml, strlen(add->xml), add->name, &xml, &len, ret_why);
	if (rc != HV_OK)
		return rc;
	free(add->xml);
	add->xml = xml;
	return HV_OK;
}

/* A VM from a backup gets the disks and interfaces that it had then. */
static enum hv_rc merge_changes(Hv__VmAdd *add, char **ret_why)
{
	_cleanup_free_ char *xml = NULL;
	size_t len;
	enum hv_rc rc;

	if (!*add->changes)
		return HV_OK;
	rc = definition_join(add->xml, strlen(add->xml), add->changes, strlen(add->changes), &xml,
			     &len, ret_why);
	if (rc == HV_OK) {
		message_set(&add->xml, xml);
		message_set(&add->changes, "");
	}
	return rc;
}

/* The XML alone decides, not the client's list. Hosts of level 1 do not know pools. */
static void give_storage(const struct cluster *c, Hv__VmAdd *add, const struct domain_info *info)
{
	bool pools = gate_open(c, GATE_POOLS);

	for (size_t i = 0; i < add->n_storage; i++)
		free(add->storage[i]);
	free(add->storage);
	add->storage = info->n_storage ? hv_xcalloc(info->n_storage, sizeof(char *)) : NULL;
	add->n_storage = 0;
	add->media_places = info->media_places;
	for (size_t i = 0; i < info->n_storage; i++)
		if (pools || info->storage[i][0] == '/')
			add->storage[add->n_storage++] = hv_xstrdup(info->storage[i]);
	cluster_places_trim(c, add->storage, &add->n_storage);
}

/* If the name is taken, the brain refuses the command with a better message. */
static enum hv_rc check_new(const struct cluster *c, const Hv__VmAdd *add,
			    const struct domain_info *info, struct command_plan *plan)
{
	const struct new_definition d = {
	    add->uuid, add->xml, info, .was_accepted = add->restored,
	    .clash_hint = "give this VM a file of its own; if both are to use one disk, say "
			  "<shareable/> or <readonly/> in both"};

	return cluster_vm_by_name(c, add->name) ? HV_OK : definition_check(c, &d, plan);
}

#define IS_MOVED_COLD "is shut down and started elsewhere when it has to leave its host"

/* The administrator's choice counts, whatever the XML says. */
static enum hv_rc judge_live_migration(const struct cluster *c, Hv__VmAdd *add,
				       const struct domain_info *info, struct command_plan *plan)
{
	const char *wish = add->live_migration;
	bool on = strcmp(wish, "on") == 0, open = gate_open(c, GATE_VM_FIXED);

	if (*wish && !on && strcmp(wish, "off") != 0) {
		command_plan_text(plan, "live migration is on or off, not " SUBJECT_CUT(64), wish);
		return HV_BAD_INPUT;
	}
	if (strcmp(wish, "off") == 0 && !open)
		return command_refuse_closed(c, GATE_VM_FIXED, plan);
	if (!*info->fixed || strcmp(wish, "off") == 0)
		return HV_OK;
	if (on)
		command_plan_warn(
		    plan, hv_xasprintf("live migration is on, as requested, but %s cannot be "
				       "migrated: it may hold up 'host drain'",
				       info->fixed));
	else if (open)
		command_plan_warn(
		    plan,
		    hv_xasprintf(
			"%s cannot be migrated live, so live_migration=off: the VM " IS_MOVED_COLD,
			info->fixed));
	else
		command_plan_warn(plan,
				  hv_xasprintf("%s cannot be migrated live: 'hvcluster vm set %s "
					       "live_migration=off'",
					       info->fixed, info->name));
	if (!on && open)
		message_set(&add->live_migration, "off");
	return HV_OK;
}

static void describe_vm(const struct cluster *c, Hv__VmAdd *add, const struct domain_info *info)
{
	message_set(&add->name, info->name);
	message_set(&add->uuid, info->uuid);
	add->mem_mib = info->mem_mib;
	add->vcpus = gate_open(c, GATE_VM_TASK) ? info->current_vcpus : info->vcpus;
	if (gate_open(c, GATE_HUGE_PAGES))
		add->pages = info->huge_pages ? PAGES_HUGE : PAGES_SMALL;
	add->page_kib = gate_open(c, GATE_STOCK) ? info->page_kib : 0;
	give_storage(c, add, info);
}

/* Nobody has typed a command, so warnings have no reader. */
static char *objection_to_copy(const struct cluster *c, const char *xml,
			       const struct domain_info *info)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	const struct new_definition d = {.uuid = info->uuid, .xml = xml, .info = info};

	return definition_check(c, &d, &plan) == HV_OK ? NULL : steal_ptr(plan.text);
}

Hv__VmAdd *command_describe_copy(const struct cluster *c, const char *uuid, const char *xml,
				 char **ret_why)
{
	struct domain_info info;
	Hv__VmAdd *add;

	if (domain_xml_parse(xml, strlen(xml), &info, ret_why) != HV_OK)
		return NULL;
	*ret_why = strcmp(info.uuid, uuid) != 0 ? hv_xstrdup("the definition has another UUID")
						: objection_to_copy(c, xml, &info);
	if (*ret_why)
		return NULL;
	add = MESSAGE_NEW(vm_add);
	message_set(&add->xml, xml);
	describe_vm(c, add, &info);
	if (*info.fixed)
		message_set(&add->live_migration, "off");
	return add;
}

static enum hv_rc prepare_new_vm(const struct cluster *c, Hv__VmAdd *add, bool comes_back,
				 struct command_plan *plan)
{
	struct domain_info info;
	enum hv_rc rc;

	if (add->restored && !gate_open(c, GATE_VM_RESTORE))
		return command_refuse_closed(c, GATE_VM_RESTORE, plan);
	plan->hint = "virt-xml-validate FILE shows more about an XML; " QUOTED_CMD(
	    "hvcluster vm add --help") " about what is needed";
	rc = merge_changes(add, &plan->text);
	if (rc == HV_OK)
		rc = give_name(add, &plan->text);
	if (rc == HV_OK)
		rc = domain_xml_parse(add->xml, strlen(add->xml), &info, &plan->text);
	if (rc == HV_OK)
		rc = give_uuid(add, &info, &plan->text);
	if (rc != HV_OK)
		return rc;
	if (!add->restored)
		machine_type_pin(c, &add->xml, NULL);
	describe_vm(c, add, &info);
	plan->object = hv_xstrdup(info.name);
	plan->hint = NULL;
	rc = check_new(c, add, &info, plan);
	command_plan_warn(plan,
			  project_limits_warning(c,
						 *add->project ? cluster_project(c, add->project)
							       : project_of_uuid(c, add->uuid),
						 add->xml));
	command_plan_warn(plan, tags_add_warning(c, add, comes_back));
	return rc == HV_OK ? judge_live_migration(c, add, &info, plan) : rc;
}

enum hv_rc prepare_vm_add(const struct cluster *c, Hv__VmAdd *add, struct command_plan *plan)
{
	return prepare_new_vm(c, add, add->restored, plan);
}

enum hv_rc prepare_vm_task(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	struct domain_info info;
	enum hv_rc rc = task_prepare(c, task, plan);
	Hv__VmAdd *add = task->create;

	if (rc != HV_OK || !add)
		return rc;
	if (domain_xml_parse(add->xml, strlen(add->xml), &info, NULL) == HV_OK && !info.uuid[0])
		task->new_uuid = true;
	return prepare_new_vm(c, add, !task->new_uuid, plan);
}
