/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/originals.h"

#include "base/text.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/disk_move_plan.h"
#include "clusterd/requests/task_prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/definition/originals.h"
#include "proto/condition_list.h"
#include "proto/effect_list.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

xmlDocPtr originals_definition(const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;

	return vm && vm->xml && originals_mentioned(vm->xml->data, vm->xml->len) &&
		       vm_xml(vm, &xml, &len, &why)
		   ? tree_read(xml)
		   : NULL;
}

enum hv_rc originals_refuse(const struct vm *vm, const char *disk, struct command_plan *plan)
{
	_cleanup_doc_ xmlDocPtr doc = originals_definition(vm);
	xmlNodePtr n = disk ? device_find(doc, disk) : originals_first_disk(doc);

	if (!original_of(n).file)
		return HV_OK;
	command_plan_text(plan, "disk %s of VM " SUBJECT " still lies on the original %s",
			  device_key(n), vm->name, original_of(n).file);
	command_plan_hint(
	    plan, "hvcluster disk move %s %s STORAGE --wait%s", vm->name,
	    disk ? device_key(n) : "all",
	    disk ? OR_ELSE ADD_OPT("--delete") " " OPT("--purge") ", which spares the original"
		 : "");
	return HV_REFUSED;
}

enum hv_rc originals_refuse_edit(const struct vm *vm, const char *xml, struct command_plan *plan)
{
	_cleanup_doc_ xmlDocPtr before = originals_definition(vm);
	_cleanup_doc_ xmlDocPtr after = tree_read(before ? xml : NULL);

	TREE_NAMED (disk, tree_section(before, "devices"), "disk") {
		xmlNodePtr same = device_find_source(after, device_source(disk));

		if (!original_of(disk).file ||
		    original_of(same ? same : device_find(after, device_key(disk))).file)
			continue;
		command_plan_text(plan,
				  "disk %s of VM " SUBJECT
				  " still lies on the original %s, so the definition must keep the "
				  "disk, and its <base> in <metadata>",
				  device_key(disk), vm->name, original_of(disk).file);
		command_plan_hint(plan, "hvcluster disk move %s %s STORAGE --wait", vm->name,
				  device_key(disk));
		return HV_REFUSED;
	}
	return HV_OK;
}

/* A changed original can be read. */
static bool verdict_lacks_original(const struct vm *vm, const struct node *n, size_t nth,
				   const char *file)
{
	struct unmet unmet = vm_verdict_unmet(vm, n);

	if (unmet.codes & CODE_KNOWN)
		return unmet.originals & unmet_original(nth);
	return vm_verdict(vm, n) && phrases_lacks_file(vm_verdict(vm, n), file);
}

/* The host's cause; NULL: it reads the file, or has not looked yet. */
static const char *unreadable_on(const struct cluster *c, const struct vm *vm, const struct node *n,
				 size_t nth, const char *file)
{
	const char *why = NULL, *place = storage_lacking(c, vm, n, &why);

	if (place && storage_lies_in(file, place))
		return why ? why : "its storage cannot be used";
	return verdict_lacks_original(vm, n, nth, file) ? vm_verdict(vm, n) : NULL;
}

char *originals_out_of_reach(const struct cluster *c, const struct vm *vm)
{
	const struct node *own = vm && vm_is_up(vm) ? cluster_node(c, vm->node) : NULL;
	_cleanup_doc_ xmlDocPtr doc =
	    own && (vm->fitness.n_unfit || storage_lacking(c, vm, own, NULL))
		? originals_definition(vm)
		: NULL;
	size_t nth = 0;

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		const char *file = original_of(disk).file;
		const char *why = file ? unreadable_on(c, vm, own, nth, file) : NULL;

		for (size_t i = 0; why && i < cluster_node_count(c); i++)
			if (node_reachable(cluster_node_at(c, i)) &&
			    !unreadable_on(c, vm, cluster_node_at(c, i), nth, file))
				why = NULL;
		if (why)
			return text_mentions(why, file) ? hv_xstrdup(why)
							: hv_xasprintf("%s: %s", file, why);
		nth += file != NULL;
	}
	return NULL;
}

static bool has_replaced_disk(const struct cluster *c, const struct vm *vm)
{
	const struct node *own = vm && vm_is_up(vm) ? cluster_node(c, vm->node) : NULL;

	for (size_t i = 0; own && i < own->n_conditions; i++) {
		const Hv__Condition it = node_condition_at(own, i);

		if (strcmp(it.code, DISK_REPLACED_CODE) == 0)
			return texts_have(it.vms, it.n_vms, vm->name);
	}
	return false;
}

static enum hv_rc refuse_if_replaced(const struct cluster *c, const struct vm *vm,
				     struct command_plan *plan)
{
	if (!has_replaced_disk(c, vm))
		return HV_OK;
	command_plan_text(plan,
			  "a disk file of VM " SUBJECT " was replaced while it ran, so only the "
			  "running VM has what the guest has written since",
			  vm->name);
	command_plan_hint(plan,
			  CMD("hvcluster disk move %s all STORAGE --wait")
			      OR_ELSE CMD("hvcluster vm stop %s --force") ", to give that up",
			  vm->name, vm->name);
	return HV_REFUSED;
}

enum hv_rc originals_refuse_stop(const struct cluster *c, const struct vm *vm,
				 struct command_plan *plan)
{
	_cleanup_free_ char *why = originals_out_of_reach(c, vm);

	if (!why)
		return refuse_if_replaced(c, vm, plan);
	command_plan_text(plan,
			  "no host can read the original of VM " SUBJECT
			  ", so the running VM may have the last copy of its disk (%s)",
			  vm->name, why);
	command_plan_hint(
	    plan,
	    "put the file back" OR_ELSE CMD("hvcluster vm backup %s --wait") ", and then " CMD(
		"hvcluster vm stop %s --force"),
	    vm->name, vm->name);
	return HV_REFUSED;
}

static bool refuses_side_effect(const struct cluster *c, const struct vm *vm,
				struct command_plan *plan)
{
	return vm->node && node_reachable(cluster_node(c, vm->node)) &&
	       originals_refuse_stop(c, vm, plan) != HV_OK;
}

enum hv_rc originals_refuse_effects(const struct cluster *c, const Hv__Effects *all,
				    struct command_plan *plan)
{
	for (size_t i = 0; i < all->n_effects; i++) {
		const Hv__Effect *e = all->effects[i];
		const struct effect_kind_info *kind = effect_kind_of(e);
		bool ends_qemu = kind == effect_kind_info(EFFECT_VM_STOPS) ||
				 kind == effect_kind_info(EFFECT_VM_RESTARTS);

		for (size_t n = 0; ends_qemu && !e->asked && n < e->n_vms; n++) {
			const struct vm *vm = cluster_vm_by_name(c, e->vms[n]);

			if (vm && refuses_side_effect(c, vm, plan))
				return HV_REFUSED;
		}
	}
	return HV_OK;
}

enum hv_rc originals_refuse_untried(const struct cluster *c, const char *subject,
				    struct command_plan *plan)
{
	const struct vm *own = subject ? cluster_vm_by_name(c, subject) : NULL;

	for (size_t i = 0; (!own || own->n_rules) && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (vm != own && (vm->n_rules || !subject) && refuses_side_effect(c, vm, plan))
			return HV_REFUSED;
	}
	return HV_OK;
}

enum hv_rc originals_refuse_replace(const struct cluster *c, const struct vm *vm, const char *xml,
				    struct command_plan *plan)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(originals_mentioned(xml, strlen(xml)) ? xml : NULL);

	return originals_first_disk(doc) ? originals_refuse_stop(c, vm, plan) : HV_OK;
}

static bool has_original(const struct vm *vm, const char *path)
{
	_cleanup_doc_ xmlDocPtr doc = originals_definition(vm);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (original_of(disk).file && strcmp(original_of(disk).file, path) == 0)
			return true;
	return false;
}

enum hv_rc originals_refuse_use(const struct cluster *c, const char *xml, struct command_plan *plan)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];

		/* The search reads all definitions, so it is spared what cannot be an original. */
		if (!kept_is_device(k) || k->kind == KEPT_BASE || k->use != KEPT_READ_ONLY ||
		    text_ends(k->path, ".iso"))
			continue;
		for (size_t n = 0; n < cluster_vm_count(c); n++) {
			const struct vm *vm = cluster_vm_at(c, n);

			if (!has_original(vm, k->path))
				continue;
			command_plan_text(plan,
					  TYPED("%s") " is the original of the imported VM " SUBJECT
						      ", and another use would change its owner",
					  k->path, vm->name);
			plan->hint = "another file, or a copy of this one";
			return HV_REFUSED;
		}
	}
	return HV_OK;
}

void originals_show(const struct vm *vm, Hv__VmShowResponse *show)
{
	_cleanup_doc_ xmlDocPtr doc = originals_definition(vm);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		const struct original o = original_of(disk);
		Hv__OriginalInfo *info = o.file ? MESSAGE_NEW(original_info) : NULL;

		if (!info)
			continue;
		message_set(&info->disk, device_key(disk));
		message_set(&info->file, o.file);
		message_set(&info->move_to, o.move_to);
		MESSAGE_APPEND(show, originals, info);
	}
}

/* A migration of local disks would copy and delete files of the chain. */
static enum hv_rc check_shared(const struct cluster *c, const char *path, struct command_plan *plan)
{
	const struct storage *s = storage_of_path(c, path);

	if (!s || storage_kind_has(s->kind, CAN_SHARE))
		return HV_OK;
	command_plan_text(plan,
			  TYPED("%s") " is on the local storage " SUBJECT ", and " OPT(
			      "--instant") " needs the original and its overlay on shared ones",
			  path, s->name);
	plan->hint = OPT("--folder") " with a shared folder, and " OPT("--move-to STORAGE")
	    OR_ELSE LEAVE_OUT_OPT("--instant");
	return HV_REFUSED;
}

/* Older hosts would copy the disks, or give the originals to QEMU's user, so the brain cannot refuse. */
enum hv_rc prepare_import(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	const char *xml = task->create ? task->create->xml : "";
	_cleanup_doc_ xmlDocPtr doc = tree_read(originals_mentioned(xml, strlen(xml)) ? xml : NULL);
	enum hv_rc rc = HV_OK;

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		const struct original o = original_of(disk);
		_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);

		if (!o.file || rc != HV_OK)
			continue;
		if (!gate_open(c, GATE_INSTANT_IMPORT))
			return command_refuse_closed(c, GATE_INSTANT_IMPORT, plan);
		message_set(&move->to, o.move_to);
		if (cluster_node_count(c) > 1)
			rc = check_shared(c, device_source(disk), plan);
		if (rc == HV_OK && cluster_node_count(c) > 1)
			rc = check_shared(c, o.file, plan);
		if (rc == HV_OK && *o.move_to)
			rc = disk_move_find_place(c, move, plan);
	}
	return rc;
}
