/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm snapshot list`, and what `status` says about the snapshots of VMs. */
#include "clusterd/views/view_items.h"

#include "proto/message.h"
#include "resource/controller/task/snapshot_rollback.h"
#include "base/duration.h"

#include <inttypes.h>

#define VMS_WARNED_MAX 8

static Hv__VmSnapshotInfo *snapshot_info(const struct snapshot_tree *t, const struct vm_snapshot *s)
{
	Hv__VmSnapshotInfo *info = MESSAGE_NEW(vm_snapshot_info);

	info->name = view_str(s->name);
	info->parent = view_str(s->parent);
	info->description = view_str(s->description);
	info->wall_ms = s->wall_ms;
	info->consistency = view_str(s->memory	  ? "memory"
				     : s->frozen  ? "frozen"
				     : s->running ? "crash"
						  : "stopped");
	info->memory_file = view_str(s->memory ? snapshot_file_get(t, s->memory)->path : NULL);
	info->definition_file = view_str(snapshot_file_get(t, s->definition)->path);
	info->definition_hash = view_str(s->definition_hash);
	for (size_t i = 0; i < s->n_disks; i++) {
		Hv__VmSnapshotDisk *disk = MESSAGE_NEW(vm_snapshot_disk);

		disk->target = view_str(s->disks[i].target);
		disk->file = view_str(snapshot_file_get(t, s->disks[i].file)->path);
		disk->format = view_str(snapshot_file_get(t, s->disks[i].file)->format);
		MESSAGE_APPEND(info, disks, disk);
	}
	return info;
}

static bool merge_is_due(const struct vm *vm)
{
	return !vm->task && snapshot_cleanup_due(&vm->snapshots);
}

enum hv_rc view_vm_snapshots(const struct view *v, const Hv__VmSnapshotsRequest *req,
			     Hv__ControlResponse *r)
{
	const struct vm *vm = cluster_vm_by_name(v->c, req->vm);
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__VmSnapshotsResponse *list;

	if (!vm)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(64), req->vm);
	r->body_case = HV__CONTROL_RESPONSE__BODY_VM_SNAPSHOTS;
	r->vm_snapshots = list = MESSAGE_NEW(vm_snapshots_response);
	list->current = view_str(vm->snapshots.current);
	list->merge_due = merge_is_due(vm);
	for (size_t i = 0; i < vm->snapshots.n_items; i++)
		view_add(&budget, &list->snapshots, &list->n_snapshots,
			 snapshot_info(&vm->snapshots, &vm->snapshots.items[i]));
	return HV_OK;
}

static bool reaches(const struct view *v, uint64_t value, const char *setting)
{
	int64_t limit;

	return hv_parse_number(cluster_setting(v->c, setting), 1, INT32_MAX, &limit) &&
	       value >= (uint64_t)limit;
}

/* NULL: nothing is wrong. */
static char *warning_of(const struct view *v, const struct vm *vm)
{
	const struct snapshot_tree *t = &vm->snapshots;
	uint64_t now_ms = view_wall_of(v, v->now_us);
	uint64_t days =
	    t->n_items && now_ms > t->items->wall_ms ? (now_ms - t->items->wall_ms) / DAY_MS : 0;

	if (t->half_reverted && !vm->task) {
		_cleanup_free_ char *remedy = rollback_remedy(vm);

		return hv_xasprintf("VM %s: " HALF_REVERTED_TEXT ": %s", vm->name, remedy);
	}
	if (merge_is_due(vm))
		return hv_xasprintf("VM %s: the merge of a deleted snapshot is not finished: "
				    "hvcluster vm snapshot merge %s",
				    vm->name, vm->name);
	if (!reaches(v, days, "snapshot_warn_days") &&
	    !reaches(v, t->n_items, "snapshot_warn_count"))
		return NULL;
	return hv_xasprintf("VM %s has %zu snapshot%s, up to %" PRIu64
			    " day%s old; the overlays grow until the snapshots are deleted: "
			    "hvcluster vm snapshot list %s",
			    vm->name, t->n_items, t->n_items == 1 ? "" : "s", days,
			    days == 1 ? "" : "s", vm->name);
}

void view_snapshot_summary(const struct view *v, Hv__StatusResponse *s)
{
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		const struct snapshot_tree *t = &vm->snapshots;
		_cleanup_free_ char *warning =
		    t->n_files || t->half_reverted ? warning_of(v, vm) : NULL;

		if (warning && s->snapshot_warnings++ < VMS_WARNED_MAX)
			MESSAGE_APPEND(s, warnings, steal_ptr(warning));
		if (t->n_items &&
		    (!s->snapshots || t->items->wall_ms < s->oldest_snapshot_wall_ms)) {
			s->oldest_snapshot_wall_ms = t->items->wall_ms;
			message_set(&s->oldest_snapshot_vm, vm->name);
		}
		s->snapshots += (uint32_t)t->n_items;
	}
}
