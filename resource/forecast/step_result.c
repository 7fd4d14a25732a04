/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/step_result.h"

#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/moved_volume.h"
#include "proto/new_files.h"
#include "resource/controller/task/snapshot_plan.h"
#include "resource/controller/task/task_kind.h"
#include "resource/placement/storage.h"

#define SOME_HASH "00"

struct vm_size rehearsed_size(const struct vm *vm)
{
	return vm->next_size.mem_mib
		   ? vm->next_size
		   : (struct vm_size){(uint32_t)vm->mem_mib, vm->vcpus, vm->pages, vm->page_kib};
}

static Hv__StepResult *with_data(const ProtobufCMessage *data)
{
	Hv__StepResult *result = MESSAGE_NEW(step_result);

	result->data = message_pack(data);
	return result;
}

/* ---- storages and definitions */

/* Ascending, as a VM has them. */
struct places {
	char *at[HV_MAX_VM_STORAGE];
	size_t count;
};

static void add_place(struct places *all, const char *place)
{
	size_t i = 0;

	while (i < all->count && strcmp(all->at[i], place) < 0)
		i++;
	if (all->count == ARRAY_SIZE(all->at) || (i < all->count && strcmp(all->at[i], place) == 0))
		return;
	memmove(all->at + i + 1, all->at + i, (all->count++ - i) * sizeof(*all->at));
	all->at[i] = (char *)place;
}

/* A folder that is no storage yet is taken to be on all hosts. */
static void add_storage(struct places *all, const struct storage *s)
{
	if (s)
		add_place(all, s->place);
}

static struct places places_of(const struct vm *vm)
{
	struct places all = {0};

	for (size_t i = 0; i < vm->n_storage; i++)
		add_place(&all, vm->storage[i]);
	return all;
}

static void give_places(struct cluster *c, struct vm *vm, const struct places *all)
{
	uint32_t media = vm->media_places & MEDIA_PLACES_KNOWN;

	for (size_t i = 0; i < vm->n_storage; i++)
		for (size_t k = 0; k < all->count && (vm->media_places >> i & 1); k++)
			if (strcmp(vm->storage[i], all->at[k]) == 0)
				media |= UINT32_C(1) << k;
	storage_needs(c, vm, all->at, all->count, media);
	vm_touch(c, vm);
}

static Hv__StepResult *with_definition(const struct vm *vm, const char *xml)
{
	const struct vm_size size = rehearsed_size(vm);
	Hv__StepResult *result = MESSAGE_NEW(step_result);
	Hv__StepDefinition *d = result->definition = MESSAGE_NEW(step_definition);

	message_set(&d->xml, xml);
	d->mem_mib = size.mem_mib;
	d->vcpus = size.vcpus;
	d->pages = size.pages;
	d->page_kib = size.page_kib;
	d->media_places = vm->media_places;
	for (size_t i = 0; i < vm->n_storage; i++)
		MESSAGE_APPEND(d, storage, hv_xstrdup(vm->storage[i]));
	return result;
}

/* No host checks the new definition here, and most changes leave a host's obstacles as they are. */
static void keep_verdicts(struct vm *vm, const char *xml)
{
	struct vm then = {.xml = content_new(xml, strlen(xml))};

	if (vm->fitness.definition == vm_definition(vm))
		vm->fitness.definition = vm_definition(&then);
	content_unref(then.xml);
}

static Hv__StepResult *changed(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__VmChange *change = task_data(vm, &hv__vm_change__descriptor);
	struct places all = places_of(vm);

	if (!*change->xml)
		return NULL;
	if (*change->new_file)
		add_storage(&all, storage_of_path(c, change->new_file));
	give_places(c, vm, &all);
	keep_verdicts(vm, change->xml);
	return with_definition(vm, change->xml);
}

static Hv__StepResult *replaced(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	struct places all = {0};

	if (!files->replacement)
		return NULL;
	if (files->replacement->keeps_disks)
		all = places_of(vm);
	for (size_t i = 0; i < files->n_files; i++) {
		_cleanup_free_ char *name = new_file_name(files, files->files[i]);

		if (files->files[i]->kind == HV__NEW_FILE__KIND__DISK)
			add_storage(&all, storage_of_path(c, name));
	}
	give_places(c, vm, &all);
	return with_definition(vm, files->replacement->xml);
}

/* Only the XML tells whether other files stay in the former storage, so the VM keeps that, too. */
static Hv__StepResult *moved(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__DiskMove *move = task_data(vm, &hv__disk_move__descriptor);
	struct places all = places_of(vm);

	if (move->at >= move->n_volumes || (vm->node && task_at(vm, "move-copy")))
		return NULL;
	move->volumes[move->at]->switched = true;
	add_storage(&all, cluster_storage_of(c, move->place));
	give_places(c, vm, &all);
	return with_data(&move->base);
}

/* ---- snapshots */

static uint32_t place_in_tree(const struct snapshot_tree *t, uint32_t id)
{
	return id ? (uint32_t)(snapshot_file_get(t, id) - t->files) + 1 : 0;
}

static void survey(const struct snapshot_tree *t, Hv__SnapshotSurvey *s)
{
	if (!s || s->n_files != t->n_files)
		return;
	for (size_t i = t->n_files; i-- > 0;) {
		Hv__SnapshotFile *f = s->files[i];

		f->state = HV__SNAPSHOT_FILE__STATE__PRESENT;
		f->backing = place_in_tree(t, t->files[i].backing);
		f->attached = t->files[i].attached;
		f->in_use |= f->attached;
		f->written_s = 1 + (f->attached ? t->n_files : i);
		if (f->backing)
			s->files[f->backing - 1]->in_use |= f->in_use;
	}
}

static void add_disk(Hv__SnapshotTask *d, const char *image, const char *format)
{
	Hv__SnapshotDisk *disk;

	for (size_t i = 0; i < d->n_disks; i++)
		if (strcmp(d->disks[i]->image, image) == 0)
			return;
	disk = MESSAGE_NEW(snapshot_disk);
	disk->target = hv_xasprintf("disk%zu", d->n_disks);
	message_set(&disk->image, image);
	message_set(&disk->format, format && *format ? format : "qcow2");
	MESSAGE_APPEND(d, disks, disk);
}

/* The plan of a live clone names the disks of an original that has no snapshots yet. */
static void add_cloned_disks(const struct cluster *c, const struct vm *vm, Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < c->tasks.count; i++) {
		const struct vm *clone = c->tasks.items[i];
		_cleanup_task_data_ Hv__VmFiles *files =
		    clone->task->shares_other && strcmp(clone->task->other, vm->uuid) == 0
			? task_data(clone, &hv__vm_files__descriptor)
			: NULL;

		for (size_t k = 0; files && files->awaited_op == vm->task->op && k < files->n_files;
		     k++)
			if (files->files[k]->kind == HV__NEW_FILE__KIND__DISK)
				add_disk(d, files->files[k]->source,
					 files->files[k]->source_format);
	}
}

static Hv__StepResult *inspected(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);
	const struct snapshot_tree *t = &vm->snapshots;

	survey(t, d->survey);
	for (size_t i = 0; i < t->n_files; i++)
		if (t->files[i].attached)
			add_disk(d, t->files[i].path, t->files[i].format);
	if (d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		add_cloned_disks(c, vm, d);
	return with_data(&d->base);
}

static Hv__StepResult *taken(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);

	message_set(&d->definition_hash, SOME_HASH);
	return with_data(&d->base);
}

static Hv__StepResult *reverted(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);

	if (!d->needs || !*d->needs->xml)
		return NULL;
	keep_verdicts(vm, d->needs->xml);
	return with_definition(vm, d->needs->xml);
}

/* ---- the table */

/* clang-format off */
static const struct {
	const char *step;
	Hv__StepResult *(*result)(struct cluster *c, struct vm *vm);
} rows[] = {
	{"change-apply",     changed},
	{"replace-switch",   replaced},
	{"move-copy",        moved},
	{"move-switch",      moved},
	{"snapshot-inspect", inspected},
	{"snapshot-switch",  reverted},
	{"snapshot-take",    taken},
};
/* clang-format on */

Hv__StepResult *rehearsed_step(struct cluster *c, struct vm *vm)
{
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (task_at(vm, rows[i].step))
			return rows[i].result(c, vm);
	return NULL;
}
