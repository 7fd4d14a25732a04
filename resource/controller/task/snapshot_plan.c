/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/snapshot_plan.h"

#include "proto/message.h"
#include "proto/rbd_source.h"
#include "resource/controller/task/revert.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#include <inttypes.h>
#include <stdio.h>

bool snapshot_fail(struct vm *vm, enum hv_rc rc, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	task_fail(vm, rc, text);
	return false;
}

void snapshot_clear_lists(Hv__SnapshotTask *d)
{
	while (d->n_disks)
		hv__snapshot_disk__free_unpacked(d->disks[--d->n_disks], NULL);
	while (d->n_tops)
		hv__snapshot_disk__free_unpacked(d->tops[--d->n_tops], NULL);
	while (d->n_files)
		free(d->files[--d->n_files]);
	hv__snapshot_survey__free_unpacked(steal_ptr(d->survey), NULL);
}

Hv__SnapshotDisk *snapshot_new_disk(const struct snapshot_tree *t, uint32_t base,
				    const char *overlay)
{
	Hv__SnapshotDisk *disk = MESSAGE_NEW(snapshot_disk);

	message_set(&disk->image, snapshot_file_get(t, base)->path);
	message_set(&disk->format, snapshot_file_get(t, base)->format);
	message_set(&disk->overlay, overlay);
	return disk;
}

static bool storage_takes_it(const Hv__SnapshotTask *d, const Hv__SnapshotDisk *disk)
{
	return d->takes_images && storage_at_has(disk->image, CAN_SNAPSHOT);
}

bool snapshot_has_images(const Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_disks; i++)
		if (storage_takes_it(d, d->disks[i]))
			return true;
	return false;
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
	       snapshot_fail(vm, HV_LIMIT,
			     "the VM's snapshots would have more than %d files: delete a snapshot",
			     SNAPSHOT_FILES_MAX);
}

/* Takes `path`. */
static bool plan_file(struct vm *vm, char *path, uint32_t backing, char **ret_field)
{
	_cleanup_free_ char *taken = path;

	if (!snapshot_place_valid(taken) || snapshot_file_find(&vm->snapshots, taken))
		return snapshot_fail(vm, HV_LIMIT,
				     "the file name %.300s is in use, or longer than %d bytes",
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
		return snapshot_fail(
		    vm, HV_REFUSED,
		    "each disk needs a format, and an absolute path of at most %d bytes",
		    HV_PATH_MAX);
	if (!base) {
		base = snapshot_file_add(&vm->snapshots, disk->image, disk->format, 0);
		base->top = base->attached = true;
	}
	return plan_file(vm, new_path(c, vm, disk->image, disk->target, "qcow2"), base->id,
			 &disk->overlay);
}

static bool plan_rbd_snapshot(const struct cluster *c, struct vm *vm, Hv__SnapshotDisk *disk)
{
	if (!hv_name_valid(disk->target) || strchr(disk->image, '@'))
		return snapshot_fail(vm, HV_PROTOCOL, SNAPSHOT_MALFORMED);
	if (!plan_file(vm,
		       hv_xasprintf("%s@" RBD_SNAPSHOT_OF_VM "%" PRIx64 "%02x", disk->image,
				    c->wall_ms, (unsigned)(c->index & 0xff)),
		       0, &disk->overlay))
		return false;
	snapshot_file_find(&vm->snapshots, disk->overlay)->format = hv_xstrdup("raw");
	return true;
}

/* A snapshot's definition and memory lie beside this. */
static const char *home_of(const Hv__SnapshotTask *d, Hv__SnapshotDisk *const *disks, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!storage_takes_it(d, disks[i]))
			return disks[i]->image;
	return disks[0]->image;
}

static void leave_out(Hv__SnapshotTask *d)
{
	size_t taken = 0;

	hv__snapshot_survey__free_unpacked(steal_ptr(d->survey), NULL);
	for (size_t i = 0; i < d->n_disks; i++)
		if (d->compares && d->disks[i]->left_out)
			hv__snapshot_disk__free_unpacked(d->disks[i], NULL);
		else
			d->disks[taken++] = d->disks[i];
	d->n_disks = taken;
}

bool snapshot_plan_create(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	const char *first;

	leave_out(d);
	if (!d->n_disks || d->n_disks > SNAPSHOT_DISKS_MAX)
		return snapshot_fail(vm, HV_REFUSED,
				     "a snapshot needs 1 to %d writable disks, and the VM has %zu",
				     SNAPSHOT_DISKS_MAX, d->n_disks);
	/* A base and an overlay for each disk, and room for a later revert. */
	if (!has_room(vm, 2 * d->n_disks + 2 + SNAPSHOT_DISKS_MAX + d->compares))
		return false;
	for (size_t i = 0; i < d->n_disks; i++)
		if (!(storage_takes_it(d, d->disks[i]) ? plan_rbd_snapshot
						       : plan_overlay)(c, vm, d->disks[i]))
			return false;
	first = home_of(d, d->disks, d->n_disks);
	if (d->memory &&
	    !plan_file(vm, new_path(c, vm, first, "memory", "save"), 0, &d->memory_file))
		return false;
	return plan_file(vm, new_path(c, vm, first, "domain", "xml"), 0, &d->definition_file);
}

/* The present disk that has come from this file; NULL: it is detached. */
static const Hv__SnapshotDisk *present_disk(const struct snapshot_tree *t,
					    const Hv__SnapshotTask *d, uint32_t id)
{
	for (size_t i = 0; d->compares && i < d->n_disks; i++) {
		const struct snapshot_file *f = snapshot_file_find(t, d->disks[i]->image);

		if (snapshot_is_of_image(snapshot_file_get(t, id)->path, d->disks[i]->image))
			return d->disks[i];
		if (f && f->format && snapshot_file_root(t, f->id) == snapshot_file_root(t, id))
			return d->disks[i];
	}
	return NULL;
}

static void add_replaced(Hv__SnapshotTask *d, const Hv__SnapshotDisk *now)
{
	Hv__SnapshotDisk *disk = MESSAGE_NEW(snapshot_disk);

	message_set(&disk->target, now->target);
	message_set(&disk->image, now->image);
	MESSAGE_APPEND(d, replaced, disk);
}

/* Fills in d->replaced. A disk that has got snapshot='no' since is skipped. */
static bool sort_disks(struct vm *vm, Hv__SnapshotTask *d, const struct vm_snapshot *s,
		       bool *skipped)
{
	const struct snapshot_tree *t = &vm->snapshots;
	size_t n_skipped = 0;

	for (size_t i = 0; i < s->n_disks; i++) {
		const Hv__SnapshotDisk *now = present_disk(t, d, s->disks[i].file);

		skipped[i] = now && now->left_out;
		n_skipped += skipped[i];
		if (skipped[i] && ((d->memory && s->memory) || n_skipped == s->n_disks))
			return snapshot_fail(
			    vm, HV_REFUSED,
			    "disk %.64s has snapshot='no' now, and snapshot '%s' needs it%s",
			    now->target, s->name,
			    n_skipped < s->n_disks ? " for its memory: revert with --without-memory"
						   : ": take that out with 'hvcluster vm edit'");
		if (now && !skipped[i])
			add_replaced(d, now);
	}
	return true;
}

/* The present state stays until the VM runs from the snapshot, and the trash takes it from there. */
static bool plan_former(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	if (!d->n_replaced || vm->snapshots.half_reverted ||
	    (!*d->memory_file && vm->intent != INTENT_STARTED && !vm->task->trashes))
		return true;
	if (vm->snapshots.n_items > VM_SNAPSHOTS_MAX)
		return snapshot_fail(
		    vm, HV_LIMIT,
		    "the VM has more than %d snapshots: delete one, or stop the VM and "
		    "revert with --without-memory%s",
		    VM_SNAPSHOTS_MAX, vm->task->trashes ? " --purge" : "");
	for (size_t i = 0; i < d->n_replaced; i++)
		if (storage_takes_it(d, d->replaced[i]) &&
		    !(has_room(vm, 1) && plan_rbd_snapshot(c, vm, d->replaced[i])))
			return false;
	return has_room(vm, 1) &&
	       plan_file(vm,
			 new_path(c, vm, home_of(d, d->replaced, d->n_replaced), "domain", "xml"),
			 0, &d->former_file);
}

/* An overlay in a folder is still to be planned. */
static Hv__SnapshotDisk *add_reverted(const struct snapshot_tree *t, const struct snapshot_disk *of,
				      Hv__SnapshotTask *d)
{
	Hv__SnapshotDisk *disk = snapshot_new_disk(t, of->file, "");

	MESSAGE_APPEND(d, disks, disk);
	message_set(&disk->target, of->target);
	if (storage_takes_it(d, disk)) {
		message_set(&disk->overlay, disk->image);
		disk->image[strcspn(disk->image, "@")] = '\0';
	}
	return disk;
}

void snapshot_sketch_revert(const struct snapshot_tree *t, const struct vm_snapshot *s,
			    Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < s->n_disks; i++) {
		const Hv__SnapshotDisk *now = present_disk(t, d, s->disks[i].file);

		if (now)
			add_replaced(d, now);
	}
	snapshot_clear_lists(d);
	for (size_t i = 0; i < s->n_disks; i++) {
		Hv__SnapshotDisk *disk = add_reverted(t, &s->disks[i], d);
		_cleanup_free_ char *overlay = hv_xasprintf("%s.next.qcow2", disk->image);

		if (!*disk->overlay)
			message_set(&disk->overlay, overlay);
	}
}

bool snapshot_plan_revert(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;
	const struct vm_snapshot *s = snapshot_find(t, d->name);
	bool skipped[SNAPSHOT_DISKS_MAX] = {0};

	if (!s)
		return snapshot_fail(vm, HV_PROTOCOL, SNAPSHOT_MALFORMED);
	if (!has_room(vm, s->n_disks) || !sort_disks(vm, d, s, skipped))
		return false;
	snapshot_clear_lists(d);
	if (d->compares && !d->attributes)
		d->attributes = task_attributes(vm);
	for (size_t i = 0; i < s->n_disks; i++) {
		Hv__SnapshotDisk *disk = skipped[i] ? NULL : add_reverted(t, &s->disks[i], d);

		if (disk && !*disk->overlay && !plan_overlay(c, vm, disk))
			return false;
	}
	revert_ask(c, vm, s, d);
	return !d->compares || plan_former(c, vm, d);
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

		if (!f ||
		    !(storage_takes_it(d, d->disks[i]) ? f->format != NULL : f->backing != 0) ||
		    !hv_name_valid(d->disks[i]->target))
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

static bool stays_attached(const Hv__SnapshotTask *d, const struct snapshot_file *f)
{
	if (d->compares && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		return true; /* it is left out */
	for (size_t i = 0; d->compares && i < d->n_staying; i++)
		if (strcmp(d->staying[i], f->path) == 0)
			return true;
	return false;
}

bool snapshot_record_overlays(struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d)
{
	struct snapshot_tree *t = &vm->snapshots;

	if (!is_planned(t, d))
		return snapshot_fail(vm, HV_PROTOCOL, SNAPSHOT_MALFORMED);
	for (size_t i = 0; i < t->n_files; i++) {
		struct snapshot_file *f = &t->files[i];

		if (!f->attached || (!is_replaced(t, d, f->id) && stays_attached(d, f)))
			continue;
		f->attached = false;
		f->top = !is_replaced(t, d, f->id);
		if (f->top)
			journal(c, SEV_NOTICE, "vm", vm->name, "disk", "detached and kept",
				f->path);
	}
	for (size_t i = 0; i < d->n_disks; i++) {
		struct snapshot_file *f = snapshot_file_find(t, d->disks[i]->overlay);

		f->top = f->attached = !storage_takes_it(d, d->disks[i]);
	}
	return true;
}

static struct vm_snapshot *add_snapshot(const struct cluster *c, struct vm *vm,
					const Hv__SnapshotTask *d, const char *name, size_t n_disks)
{
	struct vm_snapshot *s = snapshot_add(&vm->snapshots, name);

	s->wall_ms = c->wall_ms;
	s->running = d->running;
	s->vm_name = hv_xstrdup(vm->name);
	if (gate_open(c, GATE_SURVIVE)) { /* the larger size, where a change waits for a restart */
		s->mem_mib = vm->next_size.mem_mib > vm->mem_mib ? vm->next_size.mem_mib
								 : (uint32_t)vm->mem_mib;
		s->vcpus = vm->next_size.vcpus > vm->vcpus ? vm->next_size.vcpus : vm->vcpus;
	}
	s->disk_mib = vm->disk_mib;
	s->n_disks = n_disks;
	s->disks = hv_xcalloc(n_disks, sizeof(*s->disks));
	return s;
}

static const struct snapshot_file *former_file(const struct snapshot_tree *t,
					       const Hv__SnapshotTask *d, size_t i)
{
	const Hv__SnapshotDisk *disk = d->replaced[i];

	return snapshot_file_find(t, storage_takes_it(d, disk) ? disk->overlay : disk->image);
}

static bool former_is_planned(const struct snapshot_tree *t, const Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_replaced; i++) {
		const struct snapshot_file *f = former_file(t, d, i);

		if (!f || !f->format || !hv_name_valid(d->replaced[i]->target))
			return false;
	}
	return d->compares && d->n_replaced && d->n_replaced <= SNAPSHOT_DISKS_MAX &&
	       t->n_items <= VM_SNAPSHOTS_MAX && plain_file(t, d->former_file) &&
	       hv_name_valid(d->former_hash);
}

void snapshot_record_former(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d)
{
	struct snapshot_tree *t = &vm->snapshots;
	char name[sizeof(SNAPSHOT_FORMER) + 12] = SNAPSHOT_FORMER;
	struct vm_snapshot *s;

	if (!former_is_planned(t, d))
		return;
	for (unsigned n = 2; snapshot_find(t, name); n++)
		snprintf(name, sizeof(name), SNAPSHOT_FORMER "-%u", n);
	message_set(&d->former, name);
	if (t->current && gate_open(c, GATE_WHOLE_UNDO))
		message_set(&d->former_parent, t->current);
	s = add_snapshot(c, vm, d, name, d->n_replaced);
	s->disk_mib = vm->task->reserved.disk_mib; /* the VM has the reverted disks by now */
	s->description = hv_xasprintf("the state before the revert to %s", d->name);
	s->definition = plain_file(t, d->former_file);
	s->definition_hash = hv_xstrdup(d->former_hash);
	for (size_t i = 0; i < s->n_disks; i++) {
		s->disks[i].target = hv_xstrdup(d->replaced[i]->target);
		s->disks[i].file = former_file(t, d, i)->id;
	}
}

bool snapshot_record_taken(const struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d)
{
	struct snapshot_tree *t = &vm->snapshots;
	struct vm_snapshot *s;

	if (!is_planned(t, d) || !hv_name_valid(d->name) || snapshot_find(t, d->name) ||
	    t->n_items >= VM_SNAPSHOTS_MAX || !hv_name_valid(d->definition_hash))
		return snapshot_fail(vm, HV_PROTOCOL, SNAPSHOT_MALFORMED);
	s = add_snapshot(c, vm, d, d->name, d->n_disks);
	s->description =
	    *d->description ? hv_xstrndup(d->description, SNAPSHOT_DESCRIPTION_MAX) : NULL;
	s->frozen = d->frozen;
	s->memory = plain_file(t, d->memory_file);
	s->cpu_vendor = s->memory ? vendor_copy(cluster_node(c, journal_vm_node(vm))) : NULL;
	if (s->memory && d->judges && *d->memory_cpu && strlen(d->memory_cpu) <= SNAPSHOT_CPU_MAX)
		s->cpu = hv_xstrdup(d->memory_cpu);
	s->differs = s->memory && vm->awaits_start && gate_open(c, GATE_PROJECTS);
	s->definition = plain_file(t, d->definition_file);
	s->definition_hash = hv_xstrdup(d->definition_hash);
	for (size_t i = 0; i < s->n_disks; i++) {
		const struct snapshot_file *f = snapshot_file_find(t, d->disks[i]->overlay);

		s->disks[i].target = hv_xstrdup(d->disks[i]->target);
		s->disks[i].file = f->backing ? f->backing : f->id;
	}
	if (d->compares && *d->left_out)
		task_note(vm, "left out, and not changed by a revert: %.200s", d->left_out);
	return true;
}
