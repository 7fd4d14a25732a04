/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The trash below the steps of all tasks. A step that discards a guest's data has a row here, and then
 * finds that data gone. The table is the only place that knows which steps those are.
 */
#include "hypervisor/trash/trash.h"

#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/change/apply.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/task/files.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/removed_disk.h"
#include "proto/snapshot.pb-c.h"
#include "proto/volume_name.h"

#define PREPARE_US                                                                                 \
	(20 * HV_US_PER_S) /* the disks that a restore replaces may be on a dead storage */
#define UNDO_MS 60000
#define LOOK_MS 20
#define NAMED_MAX 8

/* ---- what each step discards */

static void add_name(char ***list, size_t *count, const char *name)
{
	*list = hv_xrealloc(*list, *count + 2, sizeof(**list));
	if (*name == '/' || !strchr(name, '@')) /* a storage's own snapshot goes with its volume */
		(*list)[(*count)++] = hv_xstrdup(name);
	if (text_ends(name, ".domain.xml"))
		(*list)[(*count)++] = hv_xasprintf("%s" FIRMWARE_SUFFIX, name);
}

/* vm-files knows the names. */
static void of_delete(struct step *s, Hv__TrashJob *job)
{
	job->files = message_copy(step_data(s, &hv__vm_files__descriptor));
}

static const char *removed_disk(struct step *s)
{
	return change_removed_disk(step_data(s, &hv__vm_change__descriptor));
}

static void of_detaching(struct step *s, Hv__TrashJob *job)
{
	if (removed_disk(s))
		MESSAGE_APPEND(job, prepared, hv_xstrdup(removed_disk(s)));
}

static void of_detached(struct step *s, Hv__TrashJob *job)
{
	const Hv__VmChange *change = step_data(s, &hv__vm_change__descriptor);
	_cleanup_doc_ xmlDocPtr disk = *change->rbd_disk ? tree_read(change->rbd_disk) : NULL;
	_cleanup_doc_ xmlDocPtr live = s->domain ? change_read_live(s->domain) : NULL;

	if (!removed_disk(s))
		return;
	MESSAGE_APPEND(job, names, hv_xstrdup(removed_disk(s)));
	if (disk)
		MESSAGE_APPEND(job, images, host_way_to_disk(s->v, xmlDocGetRootElement(disk)));
	if (device_find_source(pool_disks_resolved(live), removed_disk(s)))
		job_finish(s->job, HV_IO, "%s is not deleted: it is still in use", removed_disk(s));
}

static const Hv__Replacement *replacement_of(struct step *s)
{
	return ((const Hv__VmFiles *)step_data(s, &hv__vm_files__descriptor))->replacement;
}

/* NULL: the task has no entry of the trash. The caller frees. */
static Hv__TrashReturn *way_of(struct step *s)
{
	const Hv__VmFiles *files = step_data(s, &hv__vm_files__descriptor);

	return files->from_trash.len
		   ? message_unpack(&hv__trash_return__descriptor, files->from_trash)
		   : NULL;
}

/* The present state of a swap becomes an entry like the one that comes back. */
static bool swaps_reverted(struct step *s)
{
	_cleanup_message_ Hv__TrashReturn *back = way_of(s);

	return back && strcmp(back->kind, TRASH_REVERTED) == 0;
}

/* A storage's own snapshot is an item if its volume stays: of a reverted state, or of a disk that is not replaced. */
static void add_old_file(struct step *s, const Hv__TrashJob *job, char ***list, size_t *count,
			 const char *name)
{
	const Hv__Replacement *r = replacement_of(s);
	_cleanup_free_ char *volume = volume_name_without_snapshot(name);

	add_name(list, count, name);
	if (*name != '/' && strchr(name, '@') && job->order->undoes &&
	    !texts_have(r->old_files, r->n_old_files, volume))
		(*list)[(*count)++] = hv_xstrdup(name);
}

static void list_old_files(struct step *s, Hv__TrashJob *job)
{
	const Hv__Replacement *r = replacement_of(s);

	for (size_t i = 0; r && i < r->n_old_files; i++)
		add_old_file(s, job, &job->prepared, &job->n_prepared, r->old_files[i]);
}

/* A swap has prepared its entry in a step of its own. */
static void of_switch(struct step *s, Hv__TrashJob *job)
{
	_cleanup_message_ Hv__TrashReturn *back = way_of(s);

	if (!back)
		list_old_files(s, job);
}

/* The entry's record has the firmware state. A cancelled step has said that the file is kept. */
static void of_replaced(struct step *s, Hv__TrashJob *job)
{
	const Hv__Replacement *r = replacement_of(s);
	const char *last = r && r->n_old_files ? r->old_files[r->n_old_files - 1] : NULL;

	if (last && !text_ends(last, FIRMWARE_SUFFIX) && !step_cancelled(s))
		add_old_file(s, job, &job->names, &job->n_names, last);
}

/* The former state is a snapshot until now. Layers that only it needs follow in later rounds. */
static void of_reverted(struct step *s, Hv__TrashJob *job)
{
	const Hv__SnapshotTask *d = step_data(s, &hv__snapshot_task__descriptor);

	if (d->action != HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT || s->task->undoing ||
	    !*d->former_file)
		return;
	texts_set(&job->names, &job->n_names, d->files, d->n_files);
	if (!texts_have(d->files, d->n_files, d->former_file))
		return;
	message_set(&job->definition_file, d->former_file);
	message_set(&job->definition_hash, d->former_hash);
	for (size_t i = 0; i < d->n_replaced; i++)
		MESSAGE_APPEND(job, prepared,
			       hv_xstrdup(*d->replaced[i]->overlay ? d->replaced[i]->overlay
								   : d->replaced[i]->image));
}

enum effect {
	KEEPS,
	DELETES,
	RENAMES,
	WRITES
}; /* on the files of the step's question, which may be bases */

static const struct row {
	const char *step;
	enum effect effect;
	const char *kind;
	void (*fill)(struct step *s, Hv__TrashJob *job);
} rows[] = {
    {"files-delete", DELETES, TRASH_VM, of_delete},
    {"change-apply", KEEPS, TRASH_DISK, of_detaching},
    {"change-delete", DELETES, TRASH_DISK, of_detached},
    {"replace-switch", KEEPS, TRASH_REPLACED, of_switch},
    {"files-drop", DELETES, TRASH_REPLACED, of_replaced},
    {"snapshot-remove", DELETES, TRASH_REVERTED, of_reverted},
    {"snapshot-commit", WRITES, NULL, NULL},
    {"template-check", WRITES, NULL, NULL},
    {"trash-end", RENAMES, NULL, NULL},
    {"move-drop", DELETES, NULL, NULL},
    {"move-drop-own", DELETES, NULL, NULL},
};

static const struct row *row_of(const struct step *s)
{
	for (size_t i = 0; s->task->trash.len && i < ARRAY_SIZE(rows); i++)
		if (strcmp(rows[i].step, s->task->step) == 0)
			return &rows[i];
	return NULL;
}

static Hv__TrashJob *job_of(struct step *s)
{
	Hv__TrashJob *job = trash_job_new();

	job->order = message_unpack(&hv__trash_order__descriptor, s->task->trash);
	hv_assert(job->order && job->order->entry && job->order->record);
	return job;
}

static void say(struct step *s, const char *text)
{
	Hv__StepResult *r = step_result(s);
	_cleanup_free_ char *all = hv_xasprintf("%s%s%s", r->trash, *r->trash ? "; " : "", text);
	_cleanup_free_ char *cut = hv_xstrndup(all, HV_TEXT_MAX);

	hv_text_flatten(cut);
	message_set(&r->trash, cut);
}

/* ---- before the step */

/* NULL: there is nothing to do. */
static struct program *start_put(struct step *s, const struct row *row, const char *verb)
{
	_cleanup_message_ Hv__TrashJob *job = job_of(s);

	message_set(&job->order->entry->kind, row->kind);
	if (row->fill != of_delete && row->fill != of_switch)
		job->order->entry->snapshots = 0;
	message_set(&job->xml, s->xml);
	if (job->order->days)
		row->fill(s, job);
	if (s->job->rc != HV_OK || (!job->files && !job->n_names && !job->n_prepared))
		return NULL;
	host_ways_add(s->v, s->xml, &job->images, &job->n_images);
	return vm_files_start(verb, &job->base);
}

static void refuse_step(struct step *s, const struct row *row)
{
	_cleanup_free_ char *cause = hv_xstrdup(s->job->text), *why = NULL;
	enum hv_rc rc = vm_files_failure(s->trashing) == HV_REFUSED ? HV_REFUSED : s->job->rc;

	program_free(steal_ptr(s->trashing));
	s->job->rc = HV_OK;
	if (row->fill != of_delete)
		job_finish(
		    s->job, rc, "the old data stays%s, because it cannot go to the trash: %s",
		    row->fill == of_reverted ? " until the next snapshot command" : "", cause);
	else if (program_run(start_put(s, row, "trash-put-undo"), UNDO_MS, &why) == HV_OK)
		job_finish(s->job, rc,
			   "the VM keeps its files, because they cannot go to the trash: %.300s. "
			   "Repeat the command, or add --purge",
			   cause);
	else
		job_finish(s->job, rc,
			   "the VM's files cannot go to the trash: %.180s. Some may be there "
			   "already (%.180s): see 'hvcluster trash list'",
			   cause, why);
}

/* Without its prepared entry a file is kept later on, so a failure here loses nothing. */
static bool is_prepared(struct step *s, enum job_step *ret)
{
	if (program_wait(s->trashing, LOOK_MS) ||
	    mono_us() - program_progress_us(s->trashing) > PREPARE_US)
		return true;
	program_follow(s->trashing, s->job);
	*ret = job_wait(s->job, LOOK_MS);
	return false;
}

static bool is_set_aside(struct step *s, const struct row *row, enum job_step *ret)
{
	program_wait(s->trashing, LOOK_MS);
	*ret = program_poll(s->trashing, s->job, "moving to the trash") ? JOB_DONE : JOB_WAIT;
	if (*ret == JOB_WAIT)
		return false;
	trash_watch_wake();
	if (s->job->rc != HV_OK) {
		refuse_step(s, row);
		return false;
	}
	s->set_aside = *program_output(s->trashing);
	if (s->set_aside)
		say(s, program_output(s->trashing));
	return true;
}

bool trash_before_step(struct step *s, enum job_step *ret)
{
	const struct row *row = s->past_trash ? NULL : row_of(s);

	if (!row || !row->fill)
		return true;
	if (!s->trashing)
		s->trashing = start_put(s, row, "trash-put");
	*ret = JOB_DONE;
	if (s->job->rc != HV_OK ||
	    (s->trashing &&
	     !(row->effect == KEEPS ? is_prepared(s, ret) : is_set_aside(s, row, ret))))
		return false;
	program_free(steal_ptr(s->trashing));
	s->past_trash = true;
	return true;
}

/* ---- after the step */

/* Other entries have waited for their bases to return to the former paths. */
static void list_renamed(struct step *s, Hv__TrashJob *job)
{
	_cleanup_message_ Hv__TrashReturn *back = way_of(s);

	job->files = message_copy(step_data(s, &hv__vm_files__descriptor));
	for (size_t i = 0; back && i < back->n_moves; i++)
		if (*back->moves[i]->to)
			MESSAGE_APPEND(job, prepared, hv_xstrdup(back->moves[i]->from));
}

void trash_after_step(struct step *s)
{
	const struct row *row = s->job->rc == HV_OK ? row_of(s) : NULL;
	_cleanup_message_ Hv__TrashJob *job = row && row->effect != KEEPS ? job_of(s) : NULL;
	_cleanup_message_ Hv__TrashList *gone = NULL;
	_cleanup_buffer_ struct buffer text = {0};
	const Hv__NeedQuestion *q = s->task->question;

	if (!job)
		return;
	if (row->effect == RENAMES)
		list_renamed(s, job);
	else if (q && row->effect == WRITES)
		texts_set(&job->names, &job->n_names, q->files, q->n_files);
	else if (q)
		texts_set(&job->prepared, &job->n_prepared, q->files, q->n_files);
	if (row->effect == RENAMES && !job->n_prepared)
		return;
	gone = trash_ask_all("trash-review", job);
	for (size_t i = 0; i < gone->n_entries && i < NAMED_MAX; i++)
		buffer_printf(&text, "%s%s",
			      i ? ", " : "deleted from the trash, because the base has changed: ",
			      gone->entries[i]->id);
	if (gone->n_entries > NAMED_MAX)
		buffer_printf(&text, " and %zu more", gone->n_entries - NAMED_MAX);
	if (!text.len)
		return;
	say(s, text.data);
	trash_watch_wake();
}

/* ---- the way back */

static Hv__TrashJob *job_of_keep(struct step *s)
{
	Hv__TrashJob *job = job_of(s);
	bool reverted = swaps_reverted(s);

	message_set(&job->order->entry->kind, reverted ? TRASH_REVERTED : TRASH_REPLACED);
	if (reverted)
		job->order->entry->snapshots = 0;
	list_old_files(s, job);
	host_ways_add(s->v, s->xml, &job->images, &job->n_images);
	return job;
}

enum job_step untrash_step(struct step *s)
{
	if (!s->trashing) {
		bool keeps = strcmp(s->task->step, "trash-keep") == 0 && s->task->trash.len;
		_cleanup_message_ Hv__TrashJob *job = keeps ? job_of_keep(s) : trash_job_new();

		job->files = message_copy(step_data(s, &hv__vm_files__descriptor));
		message_set(&job->xml, s->xml);
		s->trashing = vm_files_start(s->task->step, &job->base);
		program_wait(s->trashing, LOOK_MS);
	}
	if (!program_poll(s->trashing, s->job, "bringing the disks back"))
		return JOB_WAIT;
	trash_watch_wake();
	if (s->job->rc == HV_IO)
		s->job->rc = vm_files_failure(s->trashing);
	return s->job->rc == HV_OK ? step_done(s) : JOB_DONE;
}
