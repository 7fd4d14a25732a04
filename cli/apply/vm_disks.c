/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps for a VM's disks, which go by their targets (vm_disk_match.c), and for its media. */
#include "base/size.h"
#include "base/text.h"
#include "cli/apply/defaults.h"
#include "cli/apply/left_out.h"
#include "cli/apply/vm.h"
#include "cli/parse/values.h"
#include "proto/storage_kind.h"
#include "proto/tags.h"

#define LIMITS "iops,throughput"

static struct step *disk_step(struct plan *plan, enum step_action action, const char *title,
			      const char *word)
{
	struct step *step = step_add(plan, action, title, plan->name);

	step_word(step, "%s", word);
	return step;
}

static void put_settings(struct step *step, const json_t *disk, const char *keys)
{
	EACH_TAG (key, keys)
		if (!field_is_preset(field_find(disk_fields, key), json_object_get(disk, key)))
			step_pair(step, key, json_object_get(disk, key));
}

static const char *bus_of(const char *target, const json_t *disk, const json_t *have)
{
	const char *other;
	json_t *present;

	if (*text_at(disk, "bus") || text_starts(target, "vd"))
		return *text_at(disk, "bus") ? text_at(disk, "bus") : "virtio";
	json_object_foreach(json_object_get(have, "disks"), other, present)
	{
		if (is_at(present, "bus", "scsi"))
			return "scsi";
	}
	return "sata";
}

static enum hv_rc add_disk(struct plan *plan, const char *target, const json_t *disk,
			   const json_t *have)
{
	const char *file = text_at(disk, "file");
	bool on_ceph = *file && *file != '/' && *text_at(disk, "storage");
	struct step *step;

	if (!*file && !*text_at(disk, "size"))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "its disk %s is new, and needs 'size' or 'file'", target);
	if (*file && !flag_at(disk, "readonly") && !flag_at(have, ".unproven") &&
	    !plan->cli->options.off_elsewhere)
		return plan_refuse(
		    plan, HV_REFUSED, OPT("--off-elsewhere") ", if no other machine uses that file",
		    "its new disk %s would write to %s, which exists already", target, file);
	if (*file)
		step = disk_step(plan, ACTION_ADD, "disk attach", on_ceph ? path_base(file) : file);
	else
		step = disk_step(plan, ACTION_ADD, "disk add", text_at(disk, "size"));
	step_word(step, "target=%s", target);
	step_word(step, "bus=%s", bus_of(target, disk, have));
	put_settings(step, disk,
		     !*file    ? "storage"
		     : on_ceph ? "storage,readonly"
			       : "format,readonly");
	put_settings(step, disk, LIMITS);
	return HV_OK;
}

/* Commands round sizes up, and a size that is not known is left alone. */
static enum hv_rc resize(struct plan *plan, const char *target, const json_t *disk,
			 const json_t *present)
{
	uint64_t wanted = size_at(disk, "size"), now = size_at(present, "size");

	if (!wanted || !now || (wanted <= now && now - wanted < HV_MIB))
		return HV_OK;
	if (wanted < now)
		return plan_refuse(plan, HV_REFUSED, "the present size in the file",
				   "its disk %s has %s, and cannot shrink to %s", target,
				   text_at(present, "size"), text_at(disk, "size"));
	step_word(disk_step(plan, ACTION_CHANGE, "disk resize", target), "%s",
		  text_at(disk, "size"));
	return HV_OK;
}

/* The file may give a name to the folder that the disk is in already. */
static bool must_move(const struct plan *plan, const char *storage, const json_t *present)
{
	const char *path = text_at(
	    json_object_get(json_object_get(plan->wish, kind_storages.name), storage), "path");

	if (!*storage || !*text_at(present, "storage"))
		return false;
	return !flag_at(json_object_get(present, ".usual"), "storage") || *path != '/' ||
	       !storage_lies_in(text_at(present, "file"), path);
}

static enum hv_rc change_disk(struct plan *plan, const char *target, const json_t *disk,
			      const json_t *present)
{
	json_auto_t *changed = compare_keys(disk_fields, disk, present);
	_cleanup_free_ char *part = hv_xasprintf("disk %s: ", target);
	struct step *step = NULL;
	enum hv_rc rc;

	json_object_del(changed, "format"); /* as the file, it changes with a snapshot or a move */
	rc = compare_refuse_fixed(plan, disk_fields, changed, present, part);
	if (rc == HV_OK && must_move(plan, text_at(changed, "storage"), present)) {
		step = disk_step(plan, ACTION_CHANGE, "disk move", target);
		step_word(step, "%s", text_at(changed, "storage"));
		step_option(step, OPT_WAIT, NULL);
		step = NULL;
	}
	EACH_TAG (key, LIMITS) {
		if (!json_object_get(changed, key))
			continue;
		step = step ? step : disk_step(plan, ACTION_CHANGE, "disk set", target);
		step_pair(step, key, json_object_get(changed, key));
	}
	return rc == HV_OK ? resize(plan, target, disk, present) : rc;
}

static enum hv_rc plan_disk(struct plan *plan, const char *target, json_t *disk, const json_t *have)
{
	const json_t *now = json_object_get(json_object_get(have, "disks"), target);
	_cleanup_free_ char *part = hv_xasprintf("disk %s: ", target);
	size_t first = plan->count;
	enum hv_rc rc;

	if (!now)
		return add_disk(plan, target, disk, have);
	if (flag_at(have, ".new"))
		return change_disk(plan, target, disk, now);
	defaults_compare(plan, disk_fields, disk, now, part);
	rc = change_disk(plan, target, disk, now);
	return rc == HV_OK ? vm_check_volume(plan, first, target, disk, now) : rc;
}

static void remove_disk(struct plan *plan, const char *target, const json_t *present, bool is_new)
{
	struct step *step = disk_step(plan, ACTION_REMOVE, "disk remove", target);
	bool deletes = plan->cli->options.delete_disks && flag_at(present, ".own");

	if (deletes) {
		step_option(step, OPT_DELETE_FILE, NULL);
		if (plan->cli->options.purge)
			step_option(step, OPT_PURGE, NULL);
		step_option(step, OPT_YES, NULL);
	}
	if (!is_new)
		step_loses(step, "VM %s loses its disk %s; %s is %s.", plan->name, target,
			   text_at(present, "file"), deletes ? "DELETED" : "kept");
}

/* A template, an image or XML brings devices that the entry need not repeat. */
bool vm_misses_list(const struct plan *plan, const json_t *want, const json_t *have,
		    const char *key)
{
	bool brings = *text_at(want, "template") || *text_at(want, "xml") ||
		      (*text_at(want, "image") && value_is(key, "disks"));

	return !json_object_get(want, key) && !flag_at(have, ".new") &&
	       (left_empty(want, key) ||
		(!brings && (plan->cli->options.prune || json_object_get(plan->file, "cluster"))));
}

enum hv_rc vm_plan_disks(struct plan *plan, json_t *want, const json_t *have)
{
	json_t *wanted = json_object_get(want, "disks"), *present = json_object_get(have, "disks");
	json_auto_t *targets = sorted_keys(wanted), *former = sorted_keys(present);
	bool is_fresh = flag_at(have, ".new") && !*text_at(want, "xml");
	enum hv_rc rc = is_fresh ? HV_OK : vm_check_disk_names(plan, wanted, present);
	const char *target;

	if (rc == HV_OK && wanted)
		rc = vm_check_deletions(plan, wanted, present);
	for (size_t i = 0; rc == HV_OK && (target = text_in(targets, i)); i++)
		rc = plan_disk(plan, target, json_object_get(wanted, target), have);
	for (size_t i = 0; (target = text_in(former, i)); i++) {
		if (json_object_get(wanted, target))
			continue;
		if (wanted && plan->cli->options.prune)
			remove_disk(plan, target, json_object_get(present, target), is_fresh);
		else if (wanted || vm_misses_list(plan, want, have, "disks"))
			left_out_part(plan, wanted ? LEFT_UNPRUNED : LEFT_UNLISTED, "disk %s",
				      target);
	}
	return rc;
}

/* ---- media */

enum hv_rc vm_plan_media(struct plan *plan, const json_t *want, const json_t *have)
{
	const json_t *wanted = json_object_get(want, "cdroms"),
		     *present = json_object_get(have, "cdroms");
	const json_t *drives = json_object_get(have, ".drives");

	for (size_t i = 0; wanted && (text_in(wanted, i) || text_in(present, i)); i++) {
		const char *medium = text_in(wanted, i) ? text_in(wanted, i) : "";
		struct step *step;

		if (vm_file_is(text_in(present, i) ? text_in(present, i) : "", medium))
			continue;
		if (i > 0 && !text_in(drives, i) && !flag_at(have, ".new"))
			return plan_refuse(plan, HV_REFUSED,
					   "first 'drives' alone, while the VM is stopped",
					   "it has fewer CD drives than 'cdroms' needs");
		step = step_add(plan, ACTION_CHANGE, *medium ? "media insert" : "media eject",
				plan->name);
		if (*medium)
			step_word(step, "%s", medium);
		if (text_in(drives, i))
			step_word(step, "%s", text_in(drives, i));
	}
	return HV_OK;
}
