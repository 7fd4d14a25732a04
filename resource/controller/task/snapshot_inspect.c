/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans the steps "inspect" and "check" of a snapshot task, and records what they find of the VM's disks. */
#include "resource/controller/task/snapshot_plan.h"

#include "proto/message.h"
#include "resource/controller/task/snapshot_compare.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

#define TOPS_MAX 64 /* fit in the task's data */

void snapshot_plan_inspect(const struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;

	snapshot_clear_lists(d);
	message_set(&d->memory_file, "");
	d->running = vm->node != 0;
	d->frozen = false;
	if (d->compares)
		d->survey = snapshot_survey_new(t);
	for (size_t i = 0; i < t->n_files && !d->compares; i++)
		if (t->files[i].top && t->files[i].backing && d->n_tops < TOPS_MAX)
			MESSAGE_APPEND(d, tops,
				       snapshot_new_disk(t, t->files[i].backing, t->files[i].path));
}

/* Only a command that gives snapshots up may take a missing file for a deleted snapshot. */
static bool may_differ(const struct vm *vm, const Hv__SnapshotTask *d,
		       const struct snapshot_verdict *v)
{
	const struct snapshot_tree *t = &vm->snapshots;

	if (vm->compare_snapshots || d->action > HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE)
		return true;
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		return false;
	for (size_t i = 0; i < t->n_items; i++)
		if (!snapshot_find(&v->tree, t->items[i].name) &&
		    (d->action != HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE ||
		     strcmp(t->items[i].name, d->name) != 0))
			return false;
	return true;
}

static bool ask(struct vm *vm, const char *question)
{
	overlays_forget(vm);
	vm->find_overlays = vm->compare_snapshots = true;
	return snapshot_fail(vm, HV_REFUSED, "%s", question);
}

static void plan_moves(Hv__SnapshotTask *d, const struct snapshot_verdict *v)
{
	snapshot_clear_lists(d);
	for (size_t i = 0; i < v->n_moves; i++) {
		Hv__SnapshotDisk *disk = MESSAGE_NEW(snapshot_disk);

		message_set(&disk->overlay, v->moves[i].from);
		message_set(&disk->image, v->moves[i].to);
		message_set(&disk->format, v->moves[i].format);
		MESSAGE_APPEND(d, disks, disk);
	}
}

static void accept_tree(struct cluster *c, struct vm *vm, struct snapshot_verdict *v)
{
	struct snapshot_tree *t = &vm->snapshots;

	for (size_t i = 0; i < t->n_items; i++)
		if (!snapshot_find(&v->tree, t->items[i].name))
			journal(c, SEV_NOTICE, "vm", vm->name, "snapshot", "without its files",
				t->items[i].name);
	if (v->difference)
		task_note(vm, "the records now follow the files: %s", v->difference);
	snapshot_tree_done(t);
	*t = v->tree;
	v->tree = (struct snapshot_tree){0};
	vm->compare_snapshots = false;
	overlays_forget_attached(vm);
}

/* The snapshots have the newest data that is left of the disk, so no file is merged or removed. */
static bool refuse_lost(struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d,
			struct snapshot_verdict *v)
{
	snapshot_fail(
	    vm, HV_REFUSED,
	    "its disk %s is missing: put it back, or 'hvcluster vm snapshot revert %s %s'", v->lost,
	    vm->name, snapshot_to_return_to(&v->tree));
	if (d->action >= HV__SNAPSHOT_ACTION__SNAPSHOT_MERGE && !v->n_moves)
		accept_tree(c, vm, v);
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_COMPARE) {
		overlays_forget(vm);
		vm->find_overlays = false; /* or the revert would be refused */
	}
	return false;
}

/*
 * The revert that the refusal names needs records that fit. So a merge moves the other disks first,
 * and other commands name the merge if more snapshots lack their files.
 */
static bool stops_at_loss(const struct cluster *c, const struct vm *vm, const Hv__SnapshotTask *d,
			  const struct snapshot_verdict *v)
{
	if (!v->lost || !v->tree.n_items || v->question ||
	    d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		return false;
	if (!gate_open(c, GATE_SNAPSHOT_REVIEW))
		return true;
	if (d->action >= HV__SNAPSHOT_ACTION__SNAPSHOT_MERGE)
		return !v->n_moves;
	return v->tree.n_items == vm->snapshots.n_items || may_differ(vm, d, v);
}

bool snapshot_record_survey(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d, bool *ret_moves)
{
	_cleanup_verdict_ struct snapshot_verdict v = {0};

	if (!d->survey)
		return snapshot_fail(vm, HV_PROTOCOL, SNAPSHOT_MALFORMED);
	snapshot_compare(vm, d->survey, &v);
	if (v.broken)
		return snapshot_fail(vm, HV_REFUSED, "%s", v.broken);
	if (stops_at_loss(c, vm, d, &v))
		return refuse_lost(c, vm, d, &v);
	if (v.difference && !may_differ(vm, d, &v))
		return snapshot_fail(vm, HV_REFUSED,
				     "%s: put the files back, or let the records follow them with "
				     "'hvcluster vm snapshot merge %s --wait'",
				     v.difference, vm->name);
	if (v.question)
		return ask(vm, v.question);
	*ret_moves = v.n_moves;
	if (*ret_moves) {
		plan_moves(d, &v);
		return true;
	}
	accept_tree(c, vm, &v);
	return true;
}

void snapshot_drop_asked(struct snapshot_tree *t, const Hv__SnapshotTask *d)
{
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE && snapshot_find(t, d->name))
		snapshot_drop(t, snapshot_find(t, d->name));
	while (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE_ALL && t->n_items)
		snapshot_drop(t, t->items);
}

static uint32_t place_in(const Hv__SnapshotSurvey *survey, const struct snapshot_file *f)
{
	uint32_t i = 0;

	while (strcmp(survey->files[i]->path, f->path) != 0)
		i++;
	return i;
}

static void add_cleanup(void *user, const struct snapshot_file *f, const struct snapshot_file *base)
{
	Hv__SnapshotCleanup *item = MESSAGE_NEW(snapshot_cleanup);
	Hv__SnapshotSurvey *survey = user;

	item->file = place_in(survey, f);
	item->merge = base != NULL;
	item->backing = base ? place_in(survey, base) : 0;
	MESSAGE_APPEND(survey, cleanup, item);
}

/* A revert keeps the disks that inspect has found. Each of its merges is checked when it begins. */
void snapshot_plan_check(const struct vm *vm, Hv__SnapshotTask *d)
{
	_cleanup_tree_ struct snapshot_tree t = snapshot_tree_copy(&vm->snapshots);

	hv__snapshot_survey__free_unpacked(steal_ptr(d->survey), NULL);
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		return;
	d->survey = snapshot_survey_new(&t);
	snapshot_drop_asked(&t, d);
	snapshot_play_cleanup(&t, add_cleanup, d->survey);
}

bool snapshot_record_disks(struct vm *vm, const Hv__SnapshotTask *d)
{
	struct snapshot_tree *t = &vm->snapshots;
	bool deletes = d->action >= HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE, ok = true;

	for (size_t i = 0; i < t->n_files; i++) {
		struct snapshot_file *f = &t->files[i];
		const struct vm_snapshot *s = snapshot_of_file(t, f->id);

		f->attached = false;
		for (size_t k = 0; k < d->n_disks; k++)
			f->attached |= strcmp(d->disks[k]->image, f->path) == 0;
		for (size_t k = 0; k < d->n_files && !f->attached; k++)
			f->top &= strcmp(d->files[k], f->path) != 0;
		f->top |= f->attached;
		if (f->attached && s && !deletes)
			ok = snapshot_fail(
			    vm, HV_REFUSED,
			    "the VM writes to %s, so snapshot '%s' and later ones are "
			    "damaged: delete them",
			    f->path, s->name);
	}
	return ok;
}
