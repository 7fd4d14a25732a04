/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks go by their names. These checks refuse a file whose other keys contradict those names. */
#include "base/text.h"
#include "cli/config/vm.h"
#include "cli/values.h"
#include "proto/rbd_source.h"

bool vm_file_is(const char *path, const char *wanted)
{
	const char *name = strchr(wanted, ':') ? strchr(wanted, ':') + 1 : wanted;
	const char *base = path_base(path), *in_pool = text_after(base, RBD_STORED_IMAGE);

	return value_is(path, wanted) || (*wanted && *wanted != '/' &&
					  value_is(*path != '/' && in_pool ? in_pool : base, name));
}

/* The name of the first disk whose `file` is this path; or NULL. */
static const char *disk_with_file(json_t *disks, const char *path)
{
	const char *target;
	json_t *disk;

	json_object_foreach(disks, target, disk)
	{
		if (*path && is_at(disk, "file", path))
			return target;
	}
	return NULL;
}

static bool has_size_and_storage(const json_t *disk, const json_t *entry)
{
	json_auto_t *changed = compare_keys(disk_fields, entry, disk);

	return !json_object_get(changed, "size") && !json_object_get(changed, "storage");
}

/* The entry keeps the disk `target`, while the disk `pruned` goes. */
static enum hv_rc check_kept(struct plan *plan, const json_t *entry, const json_t *present,
			     const char *target, const char *pruned)
{
	const json_t *kept = json_object_get(present, target);
	const char *file = text_at(entry, "file");

	/* After a snapshot or a move, an older export has the file of neither disk. */
	if (*file && *text_at(kept, "file") && !vm_file_is(text_at(kept, "file"), file))
		return plan_refuse(plan, HV_REFUSED, "the present files, from 'hvcluster export'",
				   "its disk %s is %s and not %s, so that entry may mean %s, which "
				   "would be removed",
				   target, text_at(kept, "file"), file, pruned);
	if (!*file && !has_size_and_storage(kept, entry) &&
	    has_size_and_storage(json_object_get(present, pruned), entry))
		return plan_refuse(
		    plan, HV_REFUSED, "each disk under its present name; or first without --prune",
		    "the entry %s has the size or storage of its disk %s, which would be "
		    "removed: a disk cannot be renamed",
		    target, pruned);
	return HV_OK;
}

static enum hv_rc check_entry(struct plan *plan, const json_t *wanted, json_t *present,
			      const char *target)
{
	const json_t *entry = json_object_get(wanted, target),
		     *now = json_object_get(present, target);
	const char *file = text_at(entry, "file"), *other = disk_with_file(present, file);
	enum hv_rc rc = HV_OK;
	json_t *disk;

	if (other && !is_at(now, "file", file))
		return plan_refuse(
		    plan, HV_REFUSED, "each disk under its present name; the names may have gaps",
		    "%s is its disk %s, which cannot be renamed to %s", file, other, target);
	json_object_foreach(present, other, disk)
	{
		if (rc == HV_OK && now && plan->cli->options.prune &&
		    !json_object_get(wanted, other))
			rc = check_kept(plan, entry, present, target, other);
	}
	return rc;
}

enum hv_rc vm_check_disk_names(struct plan *plan, json_t *wanted, json_t *present)
{
	enum hv_rc rc = HV_OK;
	const char *target;
	json_t *entry;

	json_object_foreach(wanted, target, entry)
	{
		rc = rc == HV_OK ? check_entry(plan, wanted, present, target) : rc;
	}
	return rc;
}

/* ---- disks that the file hands to another VM */

static bool xml_names(const char *xml, const char *path)
{
	for (const char *at = xml; (at = strstr(at, path)); at++)
		if (at > xml && strchr("'\"", at[-1]) && at[strlen(path)] == at[-1])
			return true;
	return false;
}

static const char *other_vm_with(const struct plan *plan, const char *path)
{
	const char *name;
	json_t *vm;

	json_object_foreach(json_object_get(plan->file, kind_vms.name), name, vm)
	{
		json_t *disks = json_object_get(vm, "disks");

		if (*path && !value_is(name, plan->name) &&
		    (disks ? disk_with_file(disks, path) != NULL
			   : xml_names(text_at(vm, "xml"), path)))
			return name;
	}
	return NULL;
}

enum hv_rc vm_check_deletions(struct plan *plan, const json_t *wanted, json_t *present)
{
	const char *target;
	json_t *disk;

	if (!plan->cli->options.prune || !plan->cli->options.delete_disks)
		return HV_OK;
	json_object_foreach(present, target, disk)
	{
		bool deletes = flag_at(disk, ".own") && !json_object_get(wanted, target);
		const char *vm = deletes ? other_vm_with(plan, text_at(disk, "file")) : NULL;

		if (vm)
			return plan_refuse(
			    plan, HV_REFUSED, "the same without --delete-disks",
			    "its disk %s would be deleted, but the file gives %s to VM %s", target,
			    text_at(disk, "file"), vm);
	}
	return HV_OK;
}
