/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Data that a trial's commands delete or set aside, and the room that they need. The state has no files
 * but those of snapshots, so the prepared commands tell. Only hosts know how much of a disk is used and
 * how much room is free: the client adds that (cli/storage/room_left.h).
 */
#include "base/plural.h"
#include "base/size.h"
#include "base/text.h"
#include "clusterd/requests/kind_verbs.h"
#include "proto/message.h"
#include "proto/moved_volume.h"
#include "proto/new_files.h"
#include "proto/removed_disk.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/controller/task/swap.h"
#include "resource/effects/comparison.h"
#include "resource/forecast/outcome.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"
#include "resource/state/setting.h"

#define WHEN_FULL "when the new disks are full"
#define OF_UNKNOWN_SIZE "only a host can tell how much"

/* A task, with its data unpacked. */
struct work {
	struct comparison *cmp;
	struct cluster **first; /* for lose_old_disks() */
	const char *name;
	const struct vm *was; /* NULL: the VM is new */
	const void *data;
	bool to_trash; /* for the data that it discards */
};

static void add_loss(struct comparison *cmp, const char *vm, bool to_trash, const char *fmt, ...)
    _printf_(4, 5);
static void add_loss(struct comparison *cmp, const char *vm, bool to_trash, const char *fmt, ...)
{
	const uint32_t days = cluster_trash_days(cmp->after);
	_cleanup_free_ char *what = NULL, *kept = NULL;
	va_list ap;

	va_start(ap, fmt);
	what = hv_xvasprintf(fmt, ap);
	va_end(ap);
	kept = to_trash ? hv_xasprintf("%s, for up to %u day%s", what, days, plural(days)) : NULL;
	comparison_add(cmp, (struct found_effect){.kind = to_trash ? EFFECT_DATA_SET_ASIDE
								   : EFFECT_DATA_DELETED,
						  .vm = vm,
						  .detail = to_trash ? kept : what});
}

/* With 0 bytes the size is not known. */
static void add_room(struct comparison *cmp, const char *vm, const char *storage, uint64_t bytes,
		     const char *detail)
{
	comparison_add(cmp, (struct found_effect){.kind = EFFECT_ROOM_NEEDED,
						  .vm = vm,
						  .object = storage,
						  .detail = bytes ? detail : OF_UNKNOWN_SIZE,
						  .bytes = bytes});
}

static const char *name_of_place(const struct cluster *c, const char *place)
{
	const struct storage *s = cluster_storage_of(c, place);

	return s ? s->name : place;
}

/* A storage that the command brings about is known to the client only by its place. */
static void add_file(const struct work *w, const char *path, uint64_t bytes, const char *detail)
{
	const struct storage *s = storage_of_path(w->cmp->after, path);
	_cleanup_free_ char *folder = path_parent(path);

	add_room(w->cmp, w->name, name_of_place(w->cmp->before, s ? s->place : folder), bytes,
		 detail);
}

/* Only the domain XML tells in which of several storages a disk is. */
static void add_beside_disks(const struct work *w, uint64_t bytes, const char *detail)
{
	const char *found = NULL;
	bool several = false;

	for (size_t i = 0; w->was && i < w->was->n_storage; i++) {
		const char *name = name_of_place(w->cmp->before, w->was->storage[i]);

		if (w->was->media_places >> i & 1)
			continue;
		several |= found && strcmp(found, name) != 0;
		found = name;
	}
	if (found && !several)
		add_room(w->cmp, w->name, found, bytes, detail);
	else
		comparison_gives_up(w->cmp, TOPIC_DATA);
}

/* ---- replicas on hosts */

/* A rehearsal forgets old disks. *first is the state before the trial, which is read when it is needed. */
static void lose_old_disks(struct comparison *cmp, struct cluster **first, const char *name,
			   bool to_trash)
{
	const struct vm *vm;

	*first = *first ? *first : brain_copy(cmp->trial->state);
	vm = cluster_vm_by_name(*first, name);
	for (size_t i = 0; vm && vm->copy && i < vm->copy->n_holders; i++) {
		const struct copy_holder *h = &vm->copy->holders[i];

		if (copy_has_old_disks(h) && node_is_member(cluster_node(*first, h->node)))
			add_loss(cmp, name, to_trash, "the old disks on %s",
				 node_name(*first, h->node));
	}
}

static void lose_copy(struct comparison *cmp, const struct vm *was, bool to_trash)
{
	if (vm_copy_host(was))
		add_loss(cmp, was->name, to_trash, "the replica on %s",
			 node_name(cmp->before, vm_copy_host(was)));
}

/* ---- tasks */

static void lose_memory(const struct work *w)
{
	if (w->was && vm_is_saved(w->was))
		add_loss(w->cmp, w->name, false, "the saved memory");
}

static void lose_unfilled(const struct work *w)
{
	if (w->was && vm_fills(w->was))
		add_loss(w->cmp, w->name, false,
			 "all that the guest has written since the instant restore");
}

static void lose_disks(const struct work *w, const char *which)
{
	const size_t snapshots = w->was ? w->was->snapshots.n_items : 0;

	if (w->was && vm_fills(w->was))
		lose_unfilled(w);
	else if (snapshots)
		add_loss(w->cmp, w->name, w->to_trash, "%s and %zu snapshot%s", which, snapshots,
			 plural(snapshots));
	else
		add_loss(w->cmp, w->name, w->to_trash, "%s", which);
}

static void of_delete(const struct work *w)
{
	lose_disks(w, "its own disks");
	lose_memory(w);
	if (!w->was)
		return;
	lose_copy(w->cmp, w->was, w->to_trash);
	if (local_place(w->cmp->before, w->was))
		lose_old_disks(w->cmp, w->first, w->name, w->to_trash);
}

static void of_new_files(const struct work *w)
{
	const Hv__VmFiles *files = w->data;

	for (size_t i = 0; i < files->n_files; i++) {
		_cleanup_free_ char *name = new_file_name(files, files->files[i]);

		if (files->files[i]->kind == HV__NEW_FILE__KIND__DISK)
			add_file(w, name, new_file_disk_mib(files->files[i]) * HV_MIB, WHEN_FULL);
	}
}

/* Most files only get their names back. */
static void of_untrash(const struct work *w)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(w->data);

	for (size_t i = 0; back && i < back->n_moves; i++) {
		const Hv__TrashMove *m = back->moves[i];

		if (m->copies && !*m->hash)
			add_file(w, *m->to ? m->to : m->from, 0, NULL);
	}
}

static void of_replace(const struct work *w)
{
	const Hv__Replacement *r = ((const Hv__VmFiles *)w->data)->replacement;
	bool swaps = files_swap(w->data);

	if (r->n_old_files)
		lose_disks(w, swaps	       ? "its present state"
			      : r->keeps_disks ? "the replaced disks"
					       : "its present disks");
	(swaps ? of_untrash : of_new_files)(w);
}

static void of_export(const struct work *w)
{
	add_file(w, ((const Hv__VmFiles *)w->data)->archive, 0, NULL);
}

static void of_change(const struct work *w)
{
	const Hv__VmChange *change = w->data;

	if (change_removed_disk(change))
		add_loss(w->cmp, w->name, w->to_trash, "disk %s", change->device);
	else if (*change->old_file)
		add_loss(w->cmp, w->name, false, "the UEFI settings");
	if (*change->new_file && (change->new_bytes || *change->new_image))
		add_file(w, change->new_file, change->new_bytes, WHEN_FULL);
}

static void of_resize(const struct work *w)
{
	const Hv__DiskResize *resize = w->data;

	add_beside_disks(w, resize->relative ? resize->bytes : 0, "when the disk is full");
}

static void of_move(const struct work *w)
{
	const Hv__DiskMove *move = w->data;

	add_room(w->cmp, w->name, name_of_place(w->cmp->before, move->place), 0, NULL);
}

static void add_new_layers(const struct work *w)
{
	for (size_t i = 0; w->was && i < cluster_storage_count(w->cmp->before); i++) {
		const struct storage *s = cluster_storage_at(w->cmp->before, i);
		const struct kind_verbs *verbs = kind_verbs_of(s->kind);

		if (verbs->layer_room && vm_uses_storage(w->cmp->before, w->was, s))
			add_room(w->cmp, w->name, s->name, 0, verbs->layer_room(s));
	}
}

/* A merge keeps all data. */
static void of_snapshot(const struct work *w)
{
	const Hv__SnapshotTask *d = w->data;
	_cleanup_buffer_ struct buffer names = {0};
	size_t count = 0;

	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		add_loss(w->cmp, w->name, w->to_trash, "all changes that no snapshot holds");
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE ||
	    d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		add_new_layers(w);
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE && d->memory)
		add_beside_disks(w, w->was ? w->was->mem_mib * HV_MIB : 0,
				 "at most, for the memory");
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE)
		add_loss(w->cmp, w->name, false, "snapshot %s", d->name);
	if (d->action != HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE_ALL || !w->was)
		return;
	for (; count < w->was->snapshots.n_items; count++)
		buffer_join(&names, ", ", "%s", w->was->snapshots.items[count].name);
	if (count)
		add_loss(w->cmp, w->name, false, "snapshot%s %s", plural(count), names.data);
}

static void of_nothing(const struct work *w)
{
}

/* The compiler names a kind of task that is missing here. */
#define of_create of_new_files
#define of_clone of_new_files
#define of_import of_new_files
#define of_restore of_new_files
#define of_abandon lose_unfilled
#define of_discard lose_memory
#define of_template of_nothing
#define of_rename of_nothing
#define of_fill of_nothing  /* its restore has counted the disks */
#define of_carry of_nothing /* as a migration, whose plan has the room */

static const struct {
	const struct task_kind *kind;
	void (*compare)(const struct work *w);
} tasks[] = {
#define X(name, effects) {&task_##name, of_##name},
    TASK_KINDS(X)
#undef X
};

static void of_task(struct comparison *cmp, struct cluster **first, const Hv__VmTask *task)
{
	const struct task_kind *kind = task_kind_find(task->kind);
	_cleanup_message_ void *data = kind->data ? message_unpack(kind->data, task->data) : NULL;
	const char *name = task->create ? task->create->name : task->name;
	const struct work w = {.cmp = cmp,
			       .first = first,
			       .name = name,
			       .was = task->create ? NULL : cluster_vm_by_name(cmp->before, name),
			       .data = data,
			       .to_trash =
				   task_trashes(cmp->after, task) && task_fills_trash(kind, data)};

	for (size_t i = 0; i < ARRAY_SIZE(tasks); i++)
		if (tasks[i].kind == kind)
			tasks[i].compare(&w);
}

/* ---- other commands */

/* The moves are planned one by one, from the domain XML. So no VM is named: some may stay. */
static void of_drain(struct comparison *cmp, const Hv__StorageDrain *drain)
{
	const struct storage *from = cluster_storage_by_name(cmp->before, drain->storage);

	for (size_t i = 0; from && i < cluster_vm_count(cmp->before); i++) {
		if (!vm_uses_storage(cmp->before, cluster_vm_at(cmp->before, i), from))
			continue;
		add_room(cmp, NULL, name_of_place(cmp->before, drain->to), 0, NULL);
		return;
	}
}

/* Without a date a prune frees only what no restore point needs. */
static void expire(struct comparison *cmp, const char *vm, uint64_t before_s, const char *target)
{
	if (before_s)
		add_loss(cmp, vm, false, "the restore points on %s that are not pinned", target);
}

static void of_upkeep(struct comparison *cmp, const Hv__BackupUpkeep *u)
{
	if (u->acknowledges)
		return;
	if (u->verb == HV__BACKUP_WORK__VERB__FORGET)
		add_loss(cmp, u->name, false, "restore point %s on %s", u->point, u->target);
	if (u->verb != HV__BACKUP_WORK__VERB__PRUNE)
		return;
	expire(cmp, u->name, u->expire_before_s, u->target);
	for (size_t i = 0; i < u->n_each; i++)
		expire(cmp, u->each[i]->name, u->each[i]->expire_before_s, u->target);
}

static void of_removed_job(struct comparison *cmp, const Hv__BackupJobRemove *remove)
{
	const struct backup_job *job = cluster_backup_job(cmp->before, remove->name);
	_cleanup_free_ char *when =
	    remove->expire_days
		? hv_xasprintf("in %u day%s", remove->expire_days, plural(remove->expire_days))
		: hv_xstrdup("at once");
	const char *target = job && !*remove->target ? job->target : remove->target;

	if (remove->expires)
		add_loss(cmp, NULL, false,
			 "%s, the restore points of job %s on %s, except pinned ones and each VM's "
			 "newest good one",
			 when, remove->name, target);
}

static bool awaits_decision(const struct vm *vm)
{
	return vm_replica(vm) &&
	       (vm->replica->role == ROLE(TAKEN) || vm->replica->role == ROLE(SUPERSEDED));
}

static void of_discarded(struct comparison *cmp, struct cluster **first, const Hv__ReplicaSwitch *s)
{
	for (size_t i = 0; i < s->n_vms; i++)
		lose_old_disks(cmp, first, s->vms[i], cluster_trash_days(cmp->after) && !s->purge);
	EACH_KEPT_VM (cmp, was, is) {
		if (awaits_decision(was) && !awaits_decision(is))
			add_loss(cmp, was->name, false,
				 "the disks at this site, which those of site %s overwrite",
				 was->replica->site);
	}
}

/* A replica at another site stays there. */
static void of_unreplicated(struct comparison *cmp, const Hv__ReplicaRemove *remove)
{
	const struct vm *was = *remove->tag ? NULL : cluster_vm_by_name(cmp->before, remove->vm);

	if (was)
		lose_copy(cmp, was, cluster_trash_days(cmp->after) && !remove->purge);
}

void compare_data(struct comparison *cmp)
{
	_cleanup_cluster_ struct cluster *first = NULL;

	for (size_t i = 0; i < cmp->trial->n_accepted; i++) {
		const Hv__Command *cmd = cmp->trial->accepted[i];

		if (cmd->body_case == HV__COMMAND__BODY_VM_TASK)
			of_task(cmp, &first, cmd->vm_task);
		else if (cmd->body_case == HV__COMMAND__BODY_REPLICA_RESTORE)
			of_task(cmp, &first, cmd->replica_restore->replace);
		else if (cmd->body_case == HV__COMMAND__BODY_STORAGE_DRAIN)
			of_drain(cmp, cmd->storage_drain);
		else if (cmd->body_case == HV__COMMAND__BODY_BACKUP_UPKEEP)
			of_upkeep(cmp, cmd->backup_upkeep);
		else if (cmd->body_case == HV__COMMAND__BODY_BACKUP_JOB_REMOVE)
			of_removed_job(cmp, cmd->backup_job_remove);
		else if (cmd->body_case == HV__COMMAND__BODY_REPLICA_REMOVE)
			of_unreplicated(cmp, cmd->replica_remove);
		else if (cmd->body_case == HV__COMMAND__BODY_REPLICA_SWITCH &&
			 cmd->replica_switch->how == HV__REPLICA_SWITCH__HOW__DISCARD)
			of_discarded(cmp, &first, cmd->replica_switch);
	}
}
