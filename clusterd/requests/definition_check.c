/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/definition_check.h"

#include "clusterd/firewall/prepare.h"
#include "clusterd/requests/clash.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/originals.h"
#include "clusterd/requests/host_copy.h"
#include "clusterd/requests/prepare_replica.h"
#include "clusterd/requests/rbd_use.h"
#include "hypervisor/definition/attribute_needs.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/kept.h"
#include "proto/message.h"
#include "resource/controller/task/task_kind.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/local_disks.h"

static bool has_local_disk(const struct cluster *c, const struct kept_list *kept)
{
	for (const struct kept *k = kept->at; k < kept->at + kept->count; k++)
		if (k->kind != KEPT_MEDIUM && *k->name == '/' && local_path(c, k->name))
			return true;
	return false;
}

static bool has_new_device(const char *present, const struct kept_list *after)
{
	_cleanup_kept_ struct kept_list before = {0};

	kept_read(present, strlen(present), &before);
	for (size_t i = 0; i < after->count; i++)
		if (kept_is_device(&after->at[i]) && !kept_has_like(&before, &after->at[i]))
			return true;
	return false;
}

/* Takes `text`. NULL: there is no objection. */
static bool refuses(struct command_plan *plan, char *text, const char *hint)
{
	plan->text = text;
	if (text)
		plan->hint = hint;
	return text != NULL;
}

/* A clash that exists already does not keep a VM from changes that may end it. */
static bool refuses_change(const struct cluster *c, const struct new_definition *d,
			   struct command_plan *plan)
{
	_cleanup_message_ Hv__VmAttributes *attributes = task_attributes(d->vm);
	_cleanup_kept_ struct kept_list kept = {0};
	bool adds;

	kept_read(d->xml, strlen(d->xml), &kept);
	if (vm_copy_host(d->vm) && !d->moves_disks &&
	    (!d->may_end_copy || has_local_disk(c, &kept)) &&
	    prepare_copy_definition(c, d->xml, plan) != HV_OK)
		return true;
	if (firewall_check_definition(c, d->vm, d->xml, plan) != HV_OK)
		return true;
	if (refuses(plan, attribute_broken(attributes, d->present, d->xml),
		    "'hvcluster vm set' for that attribute first"))
		return true;
	adds = !d->moves_disks && has_new_device(d->present, &kept);
	if (adds && refuses(plan,
			    d->reverts ? clash_former_disk(c, d->uuid, d->xml)
				       : clash_disk(c, d->uuid, d->xml, strlen(d->xml), true),
			    d->clash_hint))
		return true;
	if (adds && originals_refuse_use(c, d->xml, plan) != HV_OK)
		return true;
	return refuses(plan, clash_nvram(c, d->vm, d->xml), "another file in <nvram>");
}

static void warn(const struct cluster *c, const struct new_definition *d,
		 const struct domain_info *info, struct command_plan *plan)
{
	if (d->vm)
		command_plan_warn(plan, replica_disk_warning(c, d->vm, d->present, d->xml));
	command_plan_warn(plan, clash_mac(c, d->uuid, d->xml));
	if (*info->unwatched)
		command_plan_warn(plan, hv_xstrdup(info->unwatched));
	command_plan_warn(plan, rbd_firmware_warning(c, d->xml));
	command_plan_warn(plan, rbd_pool_warning(c, info));
	if (d->vm && d->vm->live_migration && *info->fixed)
		command_plan_warn(plan,
				  hv_xasprintf("%s cannot be migrated live: 'hvcluster vm set %s "
					       "live_migration=off'",
					       info->fixed, d->vm->name));
}

enum hv_rc definition_check(const struct cluster *c, const struct new_definition *d,
			    struct command_plan *plan)
{
	size_t len = strlen(d->xml);
	struct domain_info info;

	if (d->vm ? refuses_change(c, d, plan)
		  : refuses(plan, clash_disk(c, d->uuid, d->xml, len, d->was_accepted),
			    d->clash_hint))
		return HV_REFUSED;
	if (!d->vm && originals_refuse_use(c, d->xml, plan) != HV_OK)
		return HV_REFUSED;
	if (d->info || domain_xml_parse(d->xml, len, &info, NULL) == HV_OK)
		warn(c, d, d->info ? d->info : &info, plan);
	return HV_OK;
}
