/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk is its volume. These checks refuse an entry that has the name of one disk, and may mean another. */
#include "base/text.h"
#include "cli/apply/vm.h"
#include "cli/parse/values.h"
#include "proto/rbd_source.h"

#include <fnmatch.h>

bool vm_file_is(const char *path, const char *wanted)
{
	const char *name = strchr(wanted, ':') ? strchr(wanted, ':') + 1 : wanted;
	const char *base = path_base(path), *in_pool = text_after(base, RBD_STORED_IMAGE);

	return value_is(path, wanted) || (*wanted && *wanted != '/' &&
					  value_is(*path != '/' && in_pool ? in_pool : base, name));
}

bool vm_file_is_overlay(const char *path, const char *target)
{
	_cleanup_free_ char *pattern = hv_xasprintf("/*-*-*.%s.qcow2", target);

	return fnmatch(pattern, path, 0) == 0;
}

/* Is `file` the present disk, or was it before a snapshot? */
static bool has_volume(const json_t *disk, const char *file)
{
	const char *layer;
	json_t *item;

	json_object_foreach(json_object_get(disk, ".layers"), layer, item)
	{
		if (vm_file_is(layer, file))
			return true;
	}
	return *file && vm_file_is(text_at(disk, "file"), file);
}

/* As has_volume(), but not by a name alone, which many folders have, such as vda.qcow2. */
static bool surely_has_volume(const json_t *disk, const char *file)
{
	return *file &&
	       (is_at(disk, "file", file) || flag_at(json_object_get(disk, ".layers"), file));
}

/* The name of the first present disk with this volume; or NULL. */
static const char *disk_with_file(json_t *disks, const char *path)
{
	const char *target;
	json_t *disk;

	json_object_foreach(disks, target, disk)
	{
		if (surely_has_volume(disk, path))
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

	/* After a move, an older export has the file of neither disk. */
	if (*file && *text_at(kept, "file") && !has_volume(kept, file))
		return plan_refuse(plan, HV_REFUSED,
				   "the present files, from " QUOTED_CMD("hvcluster export"),
				   "its disk %s is %s and not %s, so that entry may mean %s, which "
				   "would be removed",
				   target, text_at(kept, "file"), file, pruned);
	if (!*file && !has_size_and_storage(kept, entry) &&
	    has_size_and_storage(json_object_get(present, pruned), entry))
		return plan_refuse(plan, HV_REFUSED,
				   "each disk under its present name" OR_ELSE
				   "first without " OPT("--prune"),
				   "the entry %s has the size or storage of its disk %s, which "
				   "would be removed: a disk cannot be renamed",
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

	if (other && !has_volume(now, file))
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

/* A move or a restore gives a disk a file in another folder, and a merge takes an overlay away. */
static bool is_other_volume(const char *now, const char *file, const char *target)
{
	size_t folder = (size_t)(path_base(now) - now);

	return *now == '/' && strncmp(file, now, folder) == 0 && !strchr(file + folder, '/') &&
	       !vm_file_is_overlay(file, target);
}

enum hv_rc vm_check_volume(struct plan *plan, size_t first, const char *target, const json_t *entry,
			   const json_t *disk)
{
	const char *file = text_at(entry, "file"), *now = text_at(disk, "file");

	if (first == plan->count || !*file || !*now || has_volume(disk, file))
		return HV_OK;
	if (is_other_volume(now, file, target))
		return plan_refuse(
		    plan, HV_REFUSED,
		    "the present file, from " QUOTED_CMD(
			"hvcluster export") ", if that disk is meant",
		    "its disk %s is %s, and the entry that would change it is for %s", target, now,
		    file);
	step_loses(plan->steps[first],
		   "Disk %s of VM %s is changed, though it is %s and the file says %s.", target,
		   plan->name, now, file);
	return HV_OK;
}

/* ---- disks that the file hands to another VM */

static bool xml_names(const char *xml, const char *path)
{
	for (const char *at = xml; (at = strstr(at, path)); at++)
		if (at > xml && strchr("'\"", at[-1]) && at[strlen(path)] == at[-1])
			return true;
	return false;
}

static bool entry_names(const json_t *vm, const json_t *disk)
{
	json_t *entries = json_object_get(vm, "disks"), *item;
	const char *key;

	json_object_foreach(entries, key, item)
	{
		if (has_volume(disk, text_at(item, "file")))
			return true;
	}
	json_object_foreach(json_object_get(disk, ".layers"), key, item)
	{
		if (!entries && xml_names(text_at(vm, "xml"), key))
			return true;
	}
	return !entries && xml_names(text_at(vm, "xml"), text_at(disk, "file"));
}

static const char *other_vm_with(const struct plan *plan, const json_t *disk)
{
	const char *name;
	json_t *vm;

	json_object_foreach(json_object_get(plan->file, kind_vms.name), name, vm)
	{
		if (*text_at(disk, "file") && !value_is(name, plan->name) && entry_names(vm, disk))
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
		const char *vm = deletes ? other_vm_with(plan, disk) : NULL;

		if (vm)
			return plan_refuse(
			    plan, HV_REFUSED, "the same without " OPT("--delete-disks"),
			    "its disk %s would be deleted, but the file gives %s to VM %s", target,
			    text_at(disk, "file"), vm);
	}
	return HV_OK;
}

/* ---- entries that are older than the VM */

/* The cluster rewrites these elements when it gives a disk another file. */
static json_t *xml_without_files(const char *xml)
{
	static const char *const elements[][2] = {{"<disk ", "</disk>"}, {"<nvram", "</nvram>"}};
	_cleanup_free_ char *rest = hv_xstrdup(xml);

	for (size_t i = 0; i < ARRAY_SIZE(elements); i++)
		for (char *from = rest, *to; (from = strstr(from, elements[i][0])) &&
					     (to = strstr(from, elements[i][1]));) {
			to += strlen(elements[i][1]);
			memmove(from, to, strlen(to) + 1);
		}
	return json_text(rest);
}

static bool xml_differs(const char *wanted, const char *present, bool files_changed)
{
	json_auto_t *a = files_changed ? xml_without_files(present) : json_text(present);
	json_auto_t *b = files_changed ? xml_without_files(wanted) : json_text(wanted);

	return *present && strstr(wanted, "<uuid>") &&
	       !field_same(field_find(vm_fields(), "xml"), a, b);
}

/* An export has each file twice. If the two still agree, the cluster has changed it and not a person. */
bool vm_entry_is_outdated(const json_t *want, const json_t *have)
{
	const char *xml = text_at(want, "xml"), *target;
	bool files_changed = false;
	json_t *disk;

	json_object_foreach(json_object_get(have, "disks"), target, disk)
	{
		const char *file =
		    text_at(json_object_get(json_object_get(want, "disks"), target), "file");

		if (!*file || is_at(disk, "file", file))
			continue;
		files_changed = true;
		if (*file == '/' && !has_volume(disk, file) &&
		    (!xml_names(xml, file) || is_other_volume(text_at(disk, "file"), file, target)))
			return true;
	}
	return xml_differs(xml, text_at(have, "xml"), files_changed);
}
