/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/snapshot_plan.h"

#include "proto/message.h"
#include "resource/state/journal.h"

#include <inttypes.h>

#define TOPS_MAX 64 /* fit in the task's data */
#define MALFORMED "a host has sent a malformed result"

_printf_(3, 4) static bool fail(struct vm *vm, enum hv_rc rc, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	task_fail(vm, rc, text);
	return false;
}

static void clear_lists(Hv__SnapshotTask *d)
{
	while (d->n_disks)
		hv__snapshot_disk__free_unpacked(d->disks[--d->n_disks], NULL);
	while (d->n_tops)
		hv__snapshot_disk__free_unpacked(d->tops[--d->n_tops], NULL);
	while (d->n_files)
		free(d->files[--d->n_files]);
}

static Hv__SnapshotDisk *new_disk(const struct snapshot_tree *t, uint32_t base, const char *overlay)
{
	Hv__SnapshotDisk *disk = MESSAGE_NEW(snapshot_disk);

	message_set(&disk->image, snapshot_file_get(t, base)->path);
	message_set(&disk->format, snapshot_file_get(t, base)->format);
	message_set(&disk->overlay, overlay);
	return disk;
}

/* ---- the VM's present disks */

void snapshot_plan_inspect(const struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;

	clear_lists(d);
	message_set(&d->memory_file, "");
	d->running = vm->node != 0;
	d->frozen = false;
	for (size_t i = 0; i < t->n_files; i++)
		if (t->files[i].top && t->files[i].backing && d->n_tops < TOPS_MAX)
			MESSAGE_APPEND(d, tops, new_disk(t, t->files[i].backing, t->files[i].path));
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
			ok = fail(vm, HV_REFUSED,
				  "the VM writes to %s, so snapshot '%s' and later ones are "
				  "damaged: delete them",
				  f->path, s->name);
	}
	return ok;
}

/* ---- new files */

/* UUID and time keep the name unique, also after a rename or the restore of a backup. */
static char *new_path(const struct cluster *c, const struct vm *vm, const char *beside,
		      const char *part, const char *extension)
{
	return hv_xasprintf("%.*s/%.24s-%.4s-%" PRIx64 "%02x.%s.%s",
			    (int)(strrchr(beside, '/') - beside), beside, vm->name, vm->uuid,
			    c->wall_ms, (unsigned)(c->index & 0xff), part, extension);
}

static bool has_room(struct vm *vm, size_t files)
{
	return vm->snapshots.n_files + files <= SNAPSHOT_FILES_MAX ||
	       fail(vm, HV_LIMIT,
		    "the VM's snapshots would have more than %d files: delete a snapshot",
		    SNAPSHOT_FILES_MAX);
}

/* Takes `path`. */
static bool plan_file(struct vm *vm, char *path, uint32_t backing, char **ret_field)
{
	_cleanup_free_ char *taken = path;

	if (!snapshot_path_valid(taken) || snapshot_file_find(&vm->snapshots, taken))
		return fail(vm, HV_LIMIT, "the file name %.300s is in use, or longer than %d bytes",
			    taken, HV_PATH_MAX);
	snapshot_file_add(&vm->snapshots, taken, backing ? "qcow2" : NULL, backing)->created = true;
	message_set(ret_field, taken);
	return true;
}

static bool plan_overlay(const struct cluster *c, struct vm *vm, Hv__SnapshotDisk *disk)
{
	struct snapshot_file *base = snapshot_file_find(&vm->snapshots, disk->image);

	if (!snapshot_path_valid(disk->image) || !hv_name_valid(disk->target) ||
	    !hv_name_valid(disk->format) || (base && !base->format))
		return fail(vm, HV_REFUSED,
			    "each disk needs a format, and an absolute path of at most %d bytes",
			    HV_PATH_MAX);
	if (!base) {
		base = snapshot_file_add(&vm->snapshots, disk->image, disk->format, 0);
		base->top = base->attached = true;
	}
	return plan_file(vm, new_path(c, vm, disk->image, disk->target, "qcow2"), base->id,
			 &disk->overlay);
}

bool snapshot_plan_create(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	const char *first;

	if (!d->n_disks || d->n_disks > SNAPSHOT_DISKS_MAX)
		return fail(vm, HV_REFUSED,
			    "a snapshot needs 1 to %d writable disks, and the VM has %zu",
			    SNAPSHOT_DISKS_MAX, d->n_disks);
	/* A base and an overlay for each disk, and room for a later revert. */
	if (!has_room(vm, 2 * d->n_disks + 2 + SNAPSHOT_DISKS_MAX))
		return false;
	for (size_t i = 0; i < d->n_disks; i++)
		if (!plan_overlay(c, vm, d->disks[i]))
			return false;
	first = d->disks[0]->image;
	if (d->memory &&
	    !plan_file(vm, new_path(c, vm, first, "memory", "save"), 0, &d->memory_file))
		return false;
	return plan_file(vm, new_path(c, vm, first, "domain", "xml"), 0, &d->definition_file);
}

bool snapshot_plan_revert(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;
	const struct vm_snapshot *s = snapshot_find(t, d->name);

	if (!s)
		return fail(vm, HV_PROTOCOL, MALFORMED);
	if (!has_room(vm, s->n_disks))
		return false;
	clear_lists(d);
	for (size_t i = 0; i < s->n_disks; i++) {
		Hv__SnapshotDisk *disk = new_disk(t, s->disks[i].file, "");

		MESSAGE_APPEND(d, disks, disk);
		message_set(&disk->target, s->disks[i].target);
		if (!plan_overlay(c, vm, disk))
			return false;
	}
	message_set(&d->definition_file, snapshot_file_get(t, s->definition)->path);
	message_set(&d->definition_hash, s->definition_hash);
	if (d->memory && s->memory)
		message_set(&d->memory_file, snapshot_file_get(t, s->memory)->path);
	return true;
}

/* ---- results of create and revert */

static uint32_t plain_file(const struct snapshot_tree *t, const char *path)
{
	const struct snapshot_file *f = snapshot_file_find(t, path);

	return f && !f->format ? f->id : 0;
}

static bool is_planned(const struct snapshot_tree *t, const Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_disks; i++) {
		const struct snapshot_file *f = snapshot_file_find(t, d->disks[i]->overlay);

		if (!f || !f->backing || !hv_name_valid(d->disks[i]->target))
			return false;
	}
	return d->n_disks && d->n_disks <= SNAPSHOT_DISKS_MAX &&
	       plain_file(t, d->definition_file) &&
	       (!*d->memory_file || plain_file(t, d->memory_file));
}

static bool is_replaced(const struct snapshot_tree *t, const Hv__SnapshotTask *d, uint32_t id)
{
	for (size_t i = 0; i < d->n_disks; i++)
		if (snapshot_file_root(t, snapshot_file_find(t, d->disks[i]->overlay)->id) ==
		    snapshot_file_root(t, id))
			return true;
	return false;
}

bool snapshot_record_overlays(struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d)
{
	struct snapshot_tree *t = &vm->snapshots;

	if (!is_planned(t, d))
		return fail(vm, HV_PROTOCOL, MALFORMED);
	for (size_t i = 0; i < t->n_files; i++) {
		struct snapshot_file *f = &t->files[i];

		if (!f->attached)
			continue;
		f->attached = false;
		f->top = !is_replaced(t, d, f->id);
		if (f->top)
			journal(c, SEV_NOTICE, "vm", vm->name, "disk", "detached and kept",
				f->path);
	}
	for (size_t i = 0; i < d->n_disks; i++) {
		struct snapshot_file *f = snapshot_file_find(t, d->disks[i]->overlay);

		f->top = f->attached = true;
	}
	return true;
}

bool snapshot_record_taken(const struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d)
{
	struct snapshot_tree *t = &vm->snapshots;
	struct vm_snapshot *s;

	if (!is_planned(t, d) || !hv_name_valid(d->name) || snapshot_find(t, d->name) ||
	    t->n_items >= VM_SNAPSHOTS_MAX || !hv_name_valid(d->definition_hash))
		return fail(vm, HV_PROTOCOL, MALFORMED);
	s = snapshot_add(t, d->name);
	s->description =
	    *d->description ? hv_xstrndup(d->description, SNAPSHOT_DESCRIPTION_MAX) : NULL;
	s->wall_ms = c->wall_ms;
	s->running = d->running;
	s->frozen = d->frozen;
	s->memory = plain_file(t, d->memory_file);
	s->definition = plain_file(t, d->definition_file);
	s->definition_hash = hv_xstrdup(d->definition_hash);
	s->vm_name = hv_xstrdup(vm->name);
	s->n_disks = d->n_disks;
	s->disks = hv_xcalloc(s->n_disks, sizeof(*s->disks));
	for (size_t i = 0; i < s->n_disks; i++) {
		s->disks[i].target = hv_xstrdup(d->disks[i]->target);
		s->disks[i].file = snapshot_file_find(t, d->disks[i]->overlay)->backing;
	}
	return true;
}

/* ---- cleaning up; the tree does not change between a plan and its record */

bool snapshot_plan_remove(const struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;

	clear_lists(d);
	for (size_t i = 0; i < t->n_files; i++)
		if (snapshot_file_removable(t, &t->files[i]))
			MESSAGE_APPEND(d, files, hv_xstrdup(t->files[i].path));
	return d->n_files;
}

/* Ascending: a backing file that becomes removable here is left for the next round. */
void snapshot_record_removed(struct vm *vm)
{
	struct snapshot_tree *t = &vm->snapshots;

	for (size_t i = 0; i < t->n_files;) {
		if (snapshot_file_removable(t, &t->files[i]))
			snapshot_file_drop(t, &t->files[i]);
		else
			i++;
	}
}

bool snapshot_plan_merge(const struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;
	const struct snapshot_file *overlay = snapshot_next_merge(t);

	if (!overlay)
		return false;
	clear_lists(d);
	MESSAGE_APPEND(d, disks, new_disk(t, overlay->backing, overlay->path));
	for (size_t i = 0; i < t->n_files; i++)
		if (t->files[i].backing == overlay->id)
			MESSAGE_APPEND(d, files, hv_xstrdup(t->files[i].path));
	return true;
}

void snapshot_record_merged(struct vm *vm)
{
	const struct snapshot_file *overlay = snapshot_next_merge(&vm->snapshots);

	if (overlay)
		snapshot_merged(&vm->snapshots, snapshot_file_get(&vm->snapshots, overlay->id));
}
