/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/templates.h"

#include "clusterd/requests/kind_verbs.h"
#include "clusterd/requests/originals.h"
#include "clusterd/requests/task_prepare.h"
#include "clusterd/requests/vm_xml.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/pool_disk.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "proto/vmfiles.pb-c.h"
#include "proto/volume_name.h"
#include "resource/state/level.h"

#define CLONES_SHOWN 100 /* the main loop reads the XML of each */

static struct kept_list kept_of(const struct vm *vm)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	struct kept_list kept = {0};
	size_t len;

	if (vm && vm_xml(vm, &xml, &len, &why))
		pool_disks_kept(xml, &kept);
	return kept;
}

static bool is_own_disk(const struct kept *k)
{
	return k->kind == KEPT_DISK && k->use == KEPT_OWN;
}

/* ---- before a task is proposed */

static enum hv_rc check_gate(const struct cluster *c, enum gate gate, struct command_plan *plan)
{
	if (gate_open(c, gate))
		return HV_OK;
	plan->text =
	    hv_xasprintf("%s need level %u on all hosts", gate_what(gate), gate_level(gate));
	plan->hint = "hvcluster upgrade";
	return HV_REFUSED;
}

enum hv_rc prepare_template(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	_cleanup_message_ Hv__VmTemplate *d =
	    message_unpack(&hv__vm_template__descriptor, task->data);
	_cleanup_kept_ struct kept_list kept = kept_of(vm);

	if (d && !d->undo && originals_refuse(vm, NULL, plan) != HV_OK)
		return HV_REFUSED;
	for (size_t i = 0; d && !d->undo && i < kept.count; i++) {
		const struct kept *k = &kept.at[i];

		d->on_ceph |= is_own_disk(k) && k->image;
		if (!is_own_disk(k) || (k->image ? k->raw : kept_dies_with_vm(k)))
			continue;
		plan->text = hv_xasprintf(
		    "a template's disks must be files or raw images of Ceph, and disk %s is %s",
		    k->target, k->name);
		plan->hint = *k->pool ? "a pool of files that is active on this host"
				      : "a VM whose disks are in a shared folder";
		return HV_REFUSED;
	}
	if (!d || !d->on_ceph)
		return HV_OK;
	free(task->data.data);
	task->data = message_pack(&d->base);
	return check_gate(c, GATE_RBD_CLONES, plan);
}

/* Older hosts would accept these clones and ignore their options, so the brain cannot refuse them. */
enum hv_rc prepare_clone(const struct cluster *c, Hv__VmTask *task, struct command_plan *plan)
{
	_cleanup_message_ Hv__VmFiles *files =
	    message_unpack(&hv__vm_files__descriptor, task->data);

	for (size_t i = 0; files && i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *to = *file->image ? volume_name_of_stored(file->image) : NULL;
		const enum gate *gate = kind_verbs_at(to ? to : file->source)->clone_gate;

		if (gate)
			return check_gate(c, *gate, plan);
	}
	return files && (files->thin || files->live || *files->snapshot)
		   ? check_gate(c, GATE_TEMPLATES, plan)
		   : HV_OK;
}

/* ---- vm show */

static bool mentions(const struct vm *vm, const char *text)
{
	return memmem(vm->xml->data, vm->xml->len, text, strlen(text));
}

static bool lies_on_file(const struct vm *vm, const char *path)
{
	_cleanup_kept_ struct kept_list kept = kept_of(mentions(vm, path) ? vm : NULL);
	const struct kept *k = kept_find(&kept, path);

	return k && k->kind == KEPT_BASE;
}

static bool lies_on_image(const struct vm *vm, const char *image)
{
	_cleanup_free_ char *xml = NULL, *why = NULL;
	size_t len;
	_cleanup_doc_ xmlDocPtr doc =
	    tree_read(mentions(vm, image) && vm_xml(vm, &xml, &len, &why) ? xml : NULL);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		for (xmlNodePtr base = NULL; (base = bases_next(disk, base));)
			if (strcmp(bases_source(base), image) == 0)
				return true;
	return false;
}

static bool lies_on(const struct vm *vm, const struct kept_list *template)
{
	for (size_t i = 0; i < template->count; i++) {
		const struct kept *disk = &template->at[i];

		if (is_own_disk(disk) &&
		    (disk->image ? lies_on_image(vm, disk->image) : lies_on_file(vm, disk->path)))
			return true;
	}
	return false;
}

void templates_show(const struct cluster *c, const struct vm *vm, Hv__VmShowResponse *show)
{
	_cleanup_kept_ struct kept_list own = kept_of(vm->is_template ? vm : NULL);
	bool is_thin = mentions(vm, BASES_NAMESPACE);

	for (size_t i = 0; (is_thin || vm->is_template) && i < cluster_vm_count(c); i++) {
		const struct vm *other = cluster_vm_at(c, i);
		_cleanup_kept_ struct kept_list theirs =
		    kept_of(is_thin && other->is_template ? other : NULL);

		if (lies_on(vm, &theirs))
			MESSAGE_APPEND(show, templates, hv_xstrdup(other->name));
		if (show->more_thin_clones || !lies_on(other, &own))
			continue;
		show->more_thin_clones = show->n_thin_clones == CLONES_SHOWN;
		if (!show->more_thin_clones)
			MESSAGE_APPEND(show, thin_clones, hv_xstrdup(other->name));
	}
}
