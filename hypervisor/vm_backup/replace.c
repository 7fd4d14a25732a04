/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Plans a restore in place: joins the plan of a VM with its former identity (restore.c) and the VM's
 * present definition. A disk of the point replaces the present one with the same target.
 */
#include "hypervisor/vm_backup/vm_backup.h"

#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/storage_kind.h"
#include "proto/text_digest.h"
#include "proto/volume_name.h"

#include <string.h>
#include <unistd.h>

#define DISKS_ONLY "restore only its disks, with --disk"

static bool is_file_of(const Hv__NewFile *file, const char *target)
{
	return file->kind == HV__NEW_FILE__KIND__DISK &&
	       strcspn(file->name, ".") == strlen(target) &&
	       strncmp(file->name, target, strlen(target)) == 0;
}

const Hv__NewFile *file_of_disk(const Hv__VmFiles *files, const char *target)
{
	for (size_t i = 0; i < files->n_files; i++)
		if (is_file_of(files->files[i], target))
			return files->files[i];
	return NULL;
}

static bool is_asked(const Hv__BackupQuery *q, const char *target)
{
	for (size_t i = 0; i < q->n_disks; i++)
		if (strcmp(q->disks[i], target) == 0)
			return true;
	return !q->n_disks;
}

static void remark(Hv__Replacement *r, const char *target, const char *text, const char *name)
{
	_cleanup_free_ char *all = hv_xasprintf("%s%sdisk %s %s%s", r->remarks,
						*r->remarks ? "; " : "", target, text, name);

	message_set(&r->remarks, all);
}

/* ---- the new definition */

/* Another device may have got the disk's address and its place in the boot order meanwhile. */
static xmlNodePtr add_lost_disk(xmlDocPtr doc, const char *then_xml, const char *target)
{
	_cleanup_doc_ xmlDocPtr then = xml_read(then_xml);
	xmlNodePtr devices = tree_section(doc, "devices");
	xmlNodePtr disk = xmlDocCopyNode(device_find(then, target), doc, 1);
	bool taken = tree_child(tree_section(doc, "os"), "boot");

	TREE_EACH (other, devices)
		taken |= tree_is(other, "boot", "order", tree_get(disk, "boot", "order"));
	if (taken)
		tree_drop_all(disk, "boot");
	tree_drop_all(disk, "address");
	tree_drop_all(disk, "alias");
	return xmlAddChild(devices, disk);
}

static void check_replaceable(xmlNodePtr disk, const char *target)
{
	if (!disk_is_own(disk) || tree_is(disk, NULL, "device", "lun") ||
	    tree_child(disk, "encryption") || tree_child(tree_child(disk, "source"), "encryption"))
		fail(HV_REFUSED,
		     "disk %s is now shared, read-only, encrypted or passed through: restore it as "
		     "a new VM, with --as",
		     target);
}

static char *with_some_disks(Hv__BackupPlan *answer, const Hv__BackupQuery *q)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(q->spec->source_xml);
	Hv__VmFiles *files = answer->plan->files;
	size_t count = 0;

	for (size_t i = 0; i < q->n_disks; i++) {
		const Hv__NewFile *file = file_of_disk(files, q->disks[i]);
		_cleanup_free_ char *path = file ? new_file_path(files, file) : NULL;
		xmlNodePtr disk = device_find(doc, q->disks[i]);

		if (!file)
			fail(HV_NOT_FOUND,
			     "restore point %s has no disk '%.20s': name another disk, or another "
			     "restore point of "
			     "'hvcluster backups list'",
			     answer->point->id, q->disks[i]);
		if (!disk)
			disk = add_lost_disk(doc, answer->plan->xml, q->disks[i]);
		check_replaceable(disk, q->disks[i]);
		portable_set_source(disk, path, "qcow2");
		volumes_attach_new(disk, file);
	}
	for (size_t i = 0; i < files->n_files; i++) {
		Hv__NewFile *file = files->files[i];
		_cleanup_free_ char *target = hv_xstrndup(file->name, strcspn(file->name, "."));

		if (is_file_of(file, target) && is_asked(q, target))
			files->files[count++] = file;
		else
			message_freep(&file);
	}
	files->n_files = count;
	for (size_t i = 0; i < q->n_lost_disks; i++)
		if (device_find(doc, q->lost_disks[i]) && !file_of_disk(files, q->lost_disks[i]))
			tree_drop(device_find(doc, q->lost_disks[i]));
	while (answer->n_skipped_disks)
		free(answer->skipped_disks[--answer->n_skipped_disks]);
	hardware_next_generation(doc);
	return xml_text(doc);
}

/* Those that the VM has got since the point. Takes `xml`. */
static char *with_kept_disks(char *xml, const Hv__BackupQuery *q)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(xml), present = xml_read(q->spec->source_xml);
	bool has_added = false;

	for (size_t i = 0; i < q->n_kept_disks; i++) {
		if (device_find(doc, q->kept_disks[i]) || !device_find(present, q->kept_disks[i]))
			continue;
		add_lost_disk(doc, q->spec->source_xml, q->kept_disks[i]);
		has_added = true;
	}
	if (!has_added)
		return xml;
	free(xml);
	return xml_text(doc);
}

/* As in a revert, the disks that are not in the point stay on their present files. */
static char *with_whole_point(const Hv__VmPlan *plan, const char *present)
{
	_cleanup_free_ char *gone = NULL;
	char *xml;

	if (!files_count(plan->files, HV__NEW_FILE__KIND__DISK))
		fail(HV_REFUSED, "the restore point has none of the VM's disks: restore it as a "
				 "new VM, with --as");
	xml = skipped_as_in(plan, present, &gone);
	if (!xml)
		fail(HV_BAD_XML, "the restore point's definition cannot be used: " DISKS_ONLY);
	if (gone)
		remark(plan->files->replacement, gone,
		       "is not in the restore point, and stays detached", "");
	return xml;
}

/* The copy of a TPM's state lies beside the first disk, and must change with the definition. */
static void check_tpm(const Hv__VmFiles *files, const char *xml)
{
	_cleanup_kept_ struct kept_list after = {0};
	const struct kept *copy;

	pool_disks_kept(xml, &after);
	copy = kept_first(&after, KEPT_FIRMWARE);
	if (files_have_firmware_copy(files) && (!copy || !files_lie_beside(files, copy->path)))
		fail(HV_REFUSED,
		     "the VM's first disk is not in the restore point, so its %s cannot go back "
		     "in one step with the others: " DISKS_ONLY,
		     files_count(files, HV__NEW_FILE__KIND__TPM) ? "TPM" : "NVRAM");
}

/* ---- the old files */

/* Of a file that the new definition does not name. The point may be older than the VM's UEFI or TPM. */
static bool is_replaced(const Hv__VmFiles *files, const struct kept_list *now,
			const struct kept_list *after, const struct kept *k)
{
	if ((k->kind == KEPT_FIRMWARE || k->kind == KEPT_NVRAM) && !kept_first(after, k->kind))
		return true;
	if (k->kind == KEPT_FIRMWARE) /* otherwise the hosts move it */
		return files_count(files, kept_first(now, KEPT_TPM) ? HV__NEW_FILE__KIND__TPM
								    : HV__NEW_FILE__KIND__NVRAM);
	if (k->kind == KEPT_NVRAM)
		return files_count(files, HV__NEW_FILE__KIND__NVRAM);
	if (k->seed)
		return files_count(files, HV__NEW_FILE__KIND__SEED);
	return k->kind == KEPT_DISK && file_of_disk(files, k->target);
}

/* A TPM that was taken out has left its state beside the first disk, where no host looks afterwards. */
static void list_left_firmware(const Hv__VmPlan *plan, const struct kept_list *now,
			       const struct kept_list *after)
{
	_cleanup_free_ char *name = hv_xasprintf("%s" FIRMWARE_SUFFIX, plan->uuid);
	_cleanup_free_ char *path = kept_beside(now, name), *next = kept_beside(after, name);

	if (!kept_first(now, KEPT_FIRMWARE) && now->folder && strcmp(path, next) != 0 &&
	    access(path, F_OK) == 0)
		MESSAGE_APPEND(plan->files->replacement, old_files, steal_ptr(path));
}

/* A file that the point itself names was left out of it, under whatever target it is now. */
static void list_old_files(const Hv__VmPlan *plan, const Hv__BackupQuery *q,
			   const struct kept_list *now, const struct kept_list *after,
			   bool drops_images)
{
	Hv__Replacement *r = plan->files->replacement;
	_cleanup_kept_ struct kept_list then = {0};

	pool_disks_kept(plan->xml, &then);
	for (const struct kept *k = now->at; k < now->at + now->count; k++) {
		_cleanup_free_ char *old = volumes_old_name(k, drops_images);

		r->keeps_disks |= volumes_are_named(after, k) && k->kind == KEPT_DISK &&
				  k->use != KEPT_READ_ONLY &&
				  !(*q->template_id && file_of_disk(plan->files, k->target));
		if (volumes_are_named(after, k))
			continue;
		if (is_replaced(plan->files, now, after, k) && old && !volumes_are_named(&then, k))
			MESSAGE_APPEND(r, old_files, steal_ptr(old));
		else if (k->kind == KEPT_DISK && is_replaced(plan->files, now, after, k))
			remark(r, k->target,
			       "is a new file, and the former disk is kept: ", k->name);
		else if (k->kind == KEPT_DISK &&
			 !texts_have(q->lost_disks, q->n_lost_disks, k->target))
			remark(r, k->target, "is detached, and kept: ", k->name);
	}
}

/* Old images are deleted through their storage, which may be another Ceph's pool of that name. */
static bool are_in_storages(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(xml);
	_cleanup_free_ char *why = NULL;

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (!why && disk_is_own(disk))
			why = volumes_outside_storage(disk);
	return !why;
}

/* Without GATE_RESTORE_PLACES all files are in one folder. */
static void remark_moves(Hv__VmFiles *files, const struct kept_list *now, const char *folder)
{
	for (size_t i = 0; i < now->count; i++) {
		const struct kept *k = &now->at[i];
		const Hv__NewFile *file = k->kind == KEPT_DISK && kept_dies_with_vm(k)
					      ? file_of_disk(files, k->target)
					      : NULL;

		if (file && !*file->image && !is_in_storage_of(k, folder))
			remark(files->replacement, k->target,
			       "leaves its storage (--disk restores it alone), and goes to ",
			       folder);
	}
}

Hv__BackupPlan *replace_plan(const Hv__BackupRun *run)
{
	bool has_places = *run->query->spec->parent_folder || run->query->places;
	const Hv__BackupQuery *q = run->query;
	const char *present = q->spec->source_xml;
	_cleanup_kept_ struct kept_list now = {0};
	_cleanup_kept_ struct kept_list after = {0};
	Hv__BackupPlan *answer;
	Hv__VmFiles *files;
	_cleanup_free_ char *in_new_folder = NULL;
	char *xml;

	pool_disks_kept(present, &now);
	answer = restore_plan(run);
	files = answer->plan->files;
	files->replacement = MESSAGE_NEW(replacement);
	files->source_sum = text_digest(present);
	in_new_folder = q->n_disks ? with_some_disks(answer, q)
				   : with_kept_disks(with_whole_point(answer->plan, present), q);
	check_tpm(files, in_new_folder);
	xml = template_plan(answer, q, in_new_folder);
	pool_disks_kept(xml, &after);
	list_old_files(answer->plan, q, &now, &after, q->drops_images && are_in_storages(present));
	list_left_firmware(answer->plan, &now, &after);
	if (!has_places)
		remark_moves(files, &now, q->spec->parent_folder);
	places_list(answer, xml);
	files->replacement->xml = xml;
	message_set(&answer->plan->xml, "");
	return answer;
}
