/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/need_question.h"

#include "base/text.h"
#include "clusterd/requests/clash.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/pool_disk.h"
#include "proto/change.pb-c.h"
#include "proto/compat.pb-c.h"
#include "proto/lun_place.h"
#include "proto/message.h"
#include "proto/moved_volume.h"
#include "proto/storage_kind.h"
#include "proto/rbd_source.h"
#include "resource/controller/task/snapshot_plan.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/state/level.h"
#include "resource/state/storage.h"

#include <string.h>

struct asking {
	const struct cluster *c;
	const struct vm *vm;
	const struct kept_list *kept; /* by its present definition */
	Hv__NeedQuestion *q;
};

static void *data_of(const struct vm *vm, const ProtobufCMessageDescriptor *type)
{
	const struct content *data = vm->task->data;

	return data ? protobuf_c_message_unpack(type, NULL, data->len, data->data) : NULL;
}

static void add_file(Hv__NeedQuestion *q, const char *path)
{
	if (*path == '/')
		MESSAGE_APPEND(q, files, hv_xstrdup(path));
}

static Hv__KeptFile *file_of(const struct vm *vm, const struct kept *k)
{
	Hv__KeptFile *file = MESSAGE_NEW(kept_file);

	message_set(&file->vm, vm->name);
	message_set(&file->path, k->path);
	if (*k->pool)
		message_set(&file->pool, k->pool);
	file->raw = k->raw;
	file->base_named = k->base_named;
	file->disk = k->kind == KEPT_DISK || k->kind == KEPT_BASE;
	file->shared = k->use == KEPT_SHARED;
	file->sole = k->use == KEPT_OWN;
	file->host = !vm->node && fitness_disk_host_is_guessed(vm) ? 0 : fitness_disk_host(vm);
	return file;
}

static bool is_file(const struct kept *k)
{
	return *k->path == '/' || *k->pool;
}

static void add_other(Hv__NeedQuestion *q, const struct vm *vm, const struct kept *k)
{
	if (is_file(k))
		MESSAGE_APPEND(q, others, file_of(vm, k));
}

/* No linked clone may come to lie on a disk that is written. */
static void add_written_other(Hv__NeedQuestion *q, const struct vm *vm, const struct kept *k)
{
	if (!is_file(k))
		return;
	add_other(q, vm, k);
	q->others[q->n_others - 1]->written = k->kind == KEPT_DISK && k->use != KEPT_READ_ONLY;
}

static void add_own(Hv__NeedQuestion *q, const struct vm *vm, const struct kept *k)
{
	if (is_file(k))
		MESSAGE_APPEND(q, own, file_of(vm, k));
}

static struct kept snapshot_kept(const struct snapshot_file *f)
{
	return (struct kept){.kind = KEPT_DISK,
			     .name = f->path,
			     .path = f->path,
			     .pool = (char *)"",
			     .raw = !f->format || strcmp(f->format, "raw") == 0};
}

/* The files between a disk's first and latest one are reached through the chain. */
static void add_snapshots(Hv__NeedQuestion *q, const struct vm *vm, const struct kept_list *but)
{
	for (size_t i = 0; i < vm->snapshots.n_files; i++) {
		const struct snapshot_file *f = &vm->snapshots.files[i];
		const struct kept k = snapshot_kept(f);

		if (f->format && (f->top || !f->backing) && !kept_find(but, f->path))
			add_other(q, vm, &k);
	}
}

/* ---- the files that a step endangers, and the VM's own part in the question */

static void add_memory(const struct asking *a, const char *file)
{
	_cleanup_free_ char *path = file ? kept_beside(a->kept, file) : NULL;

	add_file(a->q, path ? path : "");
}

/* Only the host knows the path of a pool's volume, and only `attached` can name a pool. */
static void add_kept(const struct asking *a, const struct kept *k)
{
	struct kept without_bases = *k;

	without_bases.raw = true;
	if (*k->pool)
		MESSAGE_APPEND(a->q, attached, file_of(a->vm, &without_bases));
	else
		add_file(a->q, k->path);
}

static void of_delete(const struct asking *a)
{
	_cleanup_message_ Hv__VmFiles *files = data_of(a->vm, &hv__vm_files__descriptor);

	for (size_t i = 0; files && i < files->n_snapshot_files; i++) {
		const struct kept k =
		    snapshot_kept(&(struct snapshot_file){.path = files->snapshot_files[i]});

		add_file(a->q, k.path);
		add_own(a->q, a->vm, &k);
	}
	for (size_t i = 0; i < a->kept->count; i++) {
		const struct kept *k = &a->kept->at[i];

		if (kept_dies_with_vm(k) || k->local || pool_disk_is_own(k))
			add_kept(a, k);
		add_own(a->q, a->vm, k);
	}
	add_memory(a, a->vm->saved.file);
	add_memory(a, a->vm->saved.leftover);
}

static void of_template(const struct asking *a)
{
	for (size_t i = 0; i < a->kept->count; i++)
		if (a->kept->at[i].kind == KEPT_DISK && a->kept->at[i].use == KEPT_OWN)
			add_kept(a, &a->kept->at[i]);
}

static bool has_raw_disk(const struct kept_list *list, const struct kept *like)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct kept *k = &list->at[i];

		if (k->kind == KEPT_DISK && k->raw && is_file(k) &&
		    strcmp(k->name, like->name) == 0 &&
		    (k->use != KEPT_READ_ONLY || like->use == KEPT_READ_ONLY))
			return true;
	}
	return false;
}

/* A disk that is raw already is not looked at: its first bytes are its guest's. */
static void add_new_raw(Hv__NeedQuestion *q, const struct vm *vm, const struct kept_list *before,
			const struct kept_list *after)
{
	for (size_t i = 0; i < after->count; i++) {
		const struct kept *k = &after->at[i];

		if (k->kind == KEPT_DISK && k->raw && is_file(k) && !has_raw_disk(before, k))
			MESSAGE_APPEND(q, new_raw, file_of(vm, k));
	}
}

/* Files that the edit drops are no obstacle: the new name may be that of the same file. */
static void of_change(const struct asking *a)
{
	_cleanup_message_ Hv__VmChange *change = data_of(a->vm, &hv__vm_change__descriptor);
	_cleanup_kept_ struct kept_list after = {0};

	if (!change)
		return;
	add_file(a->q, change->old_file);
	a->q->checks_format = !change->skip_hosts;
	kept_read(change->xml, strlen(change->xml), &after);
	add_new_raw(a->q, a->vm, a->kept, &after);
	for (size_t i = 0; i < after.count; i++) {
		const struct kept *k = &after.at[i];

		if (k->use != KEPT_READ_ONLY && is_file(k) && !kept_has_like(a->kept, k))
			MESSAGE_APPEND(a->q, attached, file_of(a->vm, k));
	}
	for (size_t i = 0; i < a->kept->count; i++) {
		const struct kept *k = &a->kept->at[i];

		(kept_has_like(&after, k) ? add_written_other : add_own)(a->q, a->vm, k);
	}
	add_snapshots(a->q, a->vm, &after);
}

static void of_detached(const struct asking *a)
{
	_cleanup_message_ Hv__VmChange *change = data_of(a->vm, &hv__vm_change__descriptor);

	add_file(a->q, change ? change->old_file : "");
	for (size_t i = 0; i < a->kept->count; i++)
		add_other(a->q, a->vm, &a->kept->at[i]);
}

/* A disk or log that the VM has given up since the point may be another VM's own by now. */
static void of_replace(const struct asking *a)
{
	_cleanup_message_ Hv__VmFiles *files = data_of(a->vm, &hv__vm_files__descriptor);
	const char *xml = files && files->replacement ? files->replacement->xml : "";
	_cleanup_kept_ struct kept_list after = {0};

	a->q->vms_only = true;
	kept_read(xml, strlen(xml), &after);
	for (size_t i = 0; i < after.count; i++) {
		const struct kept *k = &after.at[i];

		if (!is_file(k) || k->local || kept_has_like(a->kept, k))
			continue;
		if (k->use != KEPT_READ_ONLY)
			MESSAGE_APPEND(a->q, attached, file_of(a->vm, k));
		else if (kept_is_device(k) && !*k->pool)
			MESSAGE_APPEND(a->q, joined, hv_xstrdup(k->path));
	}
}

static void of_replaced(const struct asking *a)
{
	_cleanup_message_ Hv__VmFiles *files = data_of(a->vm, &hv__vm_files__descriptor);
	const Hv__Replacement *r = files ? files->replacement : NULL;

	add_file(a->q, r && r->n_old_files ? r->old_files[r->n_old_files - 1] : "");
	for (size_t i = 0; i < a->kept->count; i++)
		add_other(a->q, a->vm, &a->kept->at[i]);
}

static void of_moved(const struct asking *a)
{
	_cleanup_message_ Hv__DiskMove *move = data_of(a->vm, &hv__disk_move__descriptor);

	if (move && !move->keep_old && move->at < move->n_volumes &&
	    !move->volumes[move->at]->is_lun)
		add_file(a->q, moved_next_drop(move->volumes[move->at]));
	for (size_t i = 0; i < a->kept->count; i++)
		add_other(a->q, a->vm, &a->kept->at[i]);
}

/* A template's disks stay on the source for as long as its clones there need them. */
static void of_carry(const struct asking *a)
{
	_cleanup_message_ Hv__CarryTask *carry = data_of(a->vm, &hv__carry_task__descriptor);
	const struct snapshot_tree *t = &a->vm->snapshots;

	if (a->vm->is_template && gate_open(a->c, GATE_CARRY_LAYERS))
		return;
	for (size_t i = 0; i < t->n_files; i++)
		if (local_path(a->c, t->files[i].path))
			add_file(a->q, t->files[i].path);
	for (const struct kept *k = a->kept->at; carry && k < a->kept->at + a->kept->count; k++)
		for (size_t i = 0; i < carry->n_places; i++)
			if (kept_dies_with_vm(k) && storage_lies_in(k->path, carry->places[i]))
				add_file(a->q, k->path);
}

static void of_resize(const struct asking *a)
{
	_cleanup_message_ Hv__DiskResize *resize = data_of(a->vm, &hv__disk_resize__descriptor);

	for (const struct kept *k = a->kept->at; resize && k < a->kept->at + a->kept->count; k++)
		if (k->kind == KEPT_DISK && is_file(k) && strcmp(k->target, resize->device) == 0)
			MESSAGE_APPEND(a->q, attached, file_of(a->vm, k));
}

/* The task takes care of the files of the tree. */
static void add_own_tree(const struct asking *a)
{
	const struct snapshot_tree *t = &a->vm->snapshots;

	for (size_t i = 0; i < t->n_files; i++) {
		const struct kept k = snapshot_kept(&t->files[i]);

		add_own(a->q, a->vm, &k);
	}
	for (size_t i = 0; i < a->kept->count; i++) {
		const struct kept *k = &a->kept->at[i];

		if (k->kind != KEPT_BASE && !snapshot_file_find(t, k->path))
			add_other(a->q, a->vm, k);
	}
}

static void of_commit(const struct asking *a)
{
	const struct snapshot_tree *t = &a->vm->snapshots;
	const struct snapshot_file *overlay = snapshot_task_merge(a->vm);

	if (!overlay)
		return;
	add_file(a->q, snapshot_file_get(t, overlay->backing)->path);
	add_file(a->q, overlay->path);
	add_own_tree(a);
}

/* The copy is of no use unless the disk's other files can be merged afterwards. */
static void of_separate(const struct asking *a)
{
	const struct snapshot_tree *t = &a->vm->snapshots;
	const struct snapshot_file *branch = snapshot_next_branch(t);

	for (size_t i = 0; branch && i < t->n_files; i++)
		if (snapshot_file_root(t, t->files[i].id) == snapshot_file_root(t, branch->id))
			add_file(a->q, t->files[i].path);
	add_own_tree(a);
}

static void of_remove(const struct asking *a)
{
	const struct snapshot_tree *t = &a->vm->snapshots;

	for (size_t i = 0; i < t->n_files; i++)
		if (snapshot_file_removable(t, &t->files[i]))
			add_file(a->q, t->files[i].path);
	add_own_tree(a);
}

/* As the step itself will: another tool may have put a disk on an overlay. */
static void play_inspect(struct snapshot_tree *t, const struct kept_list *kept)
{
	for (size_t i = 0; i < t->n_files; i++) {
		const struct kept *k = kept_find(kept, t->files[i].path);

		t->files[i].attached = k && k->kind == KEPT_DISK && k->use != KEPT_READ_ONLY;
		t->files[i].top |= t->files[i].attached;
	}
}

/* The disks get new overlays on the snapshot's files, and lose their present ones. */
static void play_revert(struct snapshot_tree *t, const struct vm_snapshot *s)
{
	for (size_t k = 0; k < s->n_disks && t->n_files < SNAPSHOT_FILES_MAX; k++) {
		uint32_t root = snapshot_file_root(t, s->disks[k].file);
		struct snapshot_file *overlay;

		if (storage_at_has(snapshot_file_get(t, root)->path, CAN_SNAPSHOT))
			continue;
		for (size_t i = 0; i < t->n_files; i++)
			if (t->files[i].attached && snapshot_file_root(t, t->files[i].id) == root)
				t->files[i].top = t->files[i].attached = false;
		overlay = snapshot_file_add(t, "new", "qcow2", s->disks[k].file);
		overlay->created = overlay->top = overlay->attached = true;
	}
}

static void add_endangered(void *q, const struct snapshot_file *f, const struct snapshot_file *base)
{
	add_file(q, base ? base->path : f->path);
}

/* Plays the whole task on a copy of the tree, so that a refusal comes before the first change. */
static void of_snapshot_task(const struct asking *a)
{
	_cleanup_message_ Hv__SnapshotTask *d = data_of(a->vm, &hv__snapshot_task__descriptor);
	_cleanup_tree_ struct snapshot_tree t = {0};
	struct vm_snapshot *s;

	if (!d || d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE)
		return;
	/* Up to level 4 the task has no step "check". */
	if (d->compares && strcmp(a->vm->task->step, "snapshot-inspect") == 0)
		return;
	t = snapshot_tree_copy(&a->vm->snapshots);
	play_inspect(&t, a->kept);
	s = snapshot_find(&t, d->name);
	if (s && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		play_revert(&t, s);
	if (s && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE)
		snapshot_drop(&t, s);
	while (t.n_items && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE_ALL)
		snapshot_drop(&t, t.items);
	snapshot_play_cleanup(&t, add_endangered, a->q);
	add_own_tree(a);
}

/* The step adds the NVRAM and the disks that only the snapshot's definition names. */
static void of_branch(const struct asking *a)
{
	a->q->vms_only = true;
}

#define FREE_TEMPLATE "delete the thin clones first, or make a VM with 'vm clone --full'"
#define KEEP_SNAPSHOTS "leave the snapshots as they are while it is needed"

static const struct row {
	const char *step;
	void (*fill)(const struct asking *a);
	const char *way_out;
} rows[] = {
    {"files-check-delete", of_delete, "leave out --delete-disks"},
    {"files-delete", of_delete, "leave out --delete-disks"},
    {"template-check", of_template, FREE_TEMPLATE},
    {"change-check", of_change, "leave this file as it is"},
    {"change-delete", of_detached, "keep the file, which is detached now"},
    {"replace-check", of_replace, "restore only the disks, with --disk"},
    {"files-drop", of_replaced, "keep the file"},
    {"move-drop", of_moved, "keep the file"},
    {"move-drop-own", of_moved, "keep the file"},
    {"carry-send", of_carry, "leave the VM on its host while that is so"},
    {"resize-measure", of_resize, "leave the disk's size as it is"},
    {"snapshot-inspect", of_snapshot_task, KEEP_SNAPSHOTS},
    {"snapshot-check", of_snapshot_task, KEEP_SNAPSHOTS},
    {"snapshot-branch", of_branch, "give that VM a file of its own first"},
    {"snapshot-commit", of_commit, KEEP_SNAPSHOTS},
    {"snapshot-separate", of_separate, KEEP_SNAPSHOTS},
    {"snapshot-remove", of_remove, KEEP_SNAPSHOTS},
};

/* ---- the other VMs */

/*
 * The cluster starts a VM that is meant to run without a question, so its disks count as written.
 * Rounds write to those of a copy.
 */
static void add_current(Hv__NeedQuestion *q, const struct vm *vm, const struct kept *k)
{
	const struct vm_replica *r = vm_replica(vm);
	bool written = vm->node || vm->intent == INTENT_STARTED ||
		       (r && (role_receives(r->role) || r->role == ROLE(HANDING_OVER)));

	(written ? add_written_other : add_other)(q, vm, k);
}

void need_question_add_vm(Hv__NeedQuestion *q, const struct vm *vm, const struct kept_list *kept)
{
	_cleanup_kept_ struct kept_list more = {0};

	for (size_t i = 0; vm->task && i < vm->task->n_claims; i++)
		kept_add_disk(vm->task->claims[i], &more);
	if (vm->saved.file) {
		_cleanup_free_ char *memory = kept_beside(kept, vm->saved.file);

		kept_add_memory(memory, &more);
	}
	for (size_t i = 0; i < kept->count; i++)
		add_current(q, vm, &kept->at[i]);
	for (size_t i = 0; i < more.count; i++)
		add_other(q, vm, &more.at[i]);
	add_snapshots(q, vm, kept);
}

static void add_vms_but(const struct kept_cache *cache, const struct cluster *c,
			const struct vm *vm, Hv__NeedQuestion *q)
{
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (cluster_vm_at(c, i) != vm)
			need_question_add_vm(q, cluster_vm_at(c, i),
					     kept_cache_of(cache, cluster_vm_at(c, i)));
}

void need_question_add_vms(const struct kept_cache *cache, const struct cluster *c,
			   Hv__NeedQuestion *q)
{
	add_vms_but(cache, c, NULL, q);
}

bool need_question_of_reader(struct kept_cache *cache, const struct cluster *c, const struct vm *vm,
			     Hv__NeedQuestion **ret)
{
	bool on_lun = false, ready;

	*ret = NULL;
	for (size_t i = 0; i < vm->n_storage; i++)
		on_lun |= !(vm->media_places >> i & 1) && text_starts(vm->storage[i], LUN_PLACES);
	ready = !on_lun || need_question_of_writer(cache, c, vm, NULL, ret);
	if (*ret && !(*ret)->before_start)
		message_freep(ret);
	return ready;
}

/* A move by hand was checked by its command, which has --ignore-images. */
static bool begins_move_of_drain(const struct vm *vm)
{
	_cleanup_message_ Hv__DiskMove *move = strcmp(vm->task->step, "move-check") == 0
						   ? data_of(vm, &hv__disk_move__descriptor)
						   : NULL;

	return move && *move->from;
}

bool need_question(struct kept_cache *cache, const struct cluster *c, const struct vm *vm,
		   Hv__NeedQuestion **ret)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);
	const struct row *row = rows;

	*ret = NULL;
	if (begins_move_of_drain(vm))
		return need_question_of_reader(cache, c, vm, ret);
	while (strcmp(row->step, vm->task->step) != 0)
		if (++row == rows + ARRAY_SIZE(rows))
			return true;
	if (!kept_cache_fill(cache, c))
		return false;
	row->fill(&(struct asking){.c = c, .vm = vm, .kept = kept_cache_of(cache, vm), .q = q});
	if (!q->n_files && !q->n_attached && !q->n_new_raw && row->fill != of_branch)
		return true;
	message_set(&q->way_out, row->way_out);
	add_vms_but(cache, c, vm, q);
	*ret = steal_ptr(q);
	return true;
}

bool need_question_of_template(struct kept_cache *cache, const struct cluster *c,
			       const struct vm *vm, Hv__NeedQuestion **ret)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	*ret = NULL;
	if (!vm || !vm->is_template)
		return true;
	if (!kept_cache_fill(cache, c))
		return false;
	of_template(&(struct asking){.vm = vm, .kept = kept_cache_of(cache, vm), .q = q});
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (*s->place == '/' && !s->marker)
			MESSAGE_APPEND(q, places, hv_xstrdup(s->place));
	}
	if ((!q->n_files && !q->n_attached) || !q->n_places)
		return true;
	message_set(&q->way_out, FREE_TEMPLATE);
	add_vms_but(cache, c, vm, q);
	*ret = steal_ptr(q);
	return true;
}

/* ---- before `vm add`, `vm start` and `vm overlay` */

/* A start empties a log. Earlier releases let VMs have one NVRAM file, and such a VM still starts. */
static void add_written(Hv__NeedQuestion *q, const char *name, const struct kept_list *kept,
			bool nvram)
{
	const struct vm vm = {.name = (char *)name};

	for (size_t i = 0; i < kept->count; i++) {
		const struct kept *k = &kept->at[i];

		if (k->use != KEPT_READ_ONLY && is_file(k) && !k->local &&
		    (k->kind == KEPT_DISK || k->kind == KEPT_LOG ||
		     (nvram && k->kind == KEPT_NVRAM)))
			MESSAGE_APPEND(q, attached, file_of(&vm, k));
	}
}

/* A stopped VM may be the template of linked clones. */
static void add_vm_without_bases(Hv__NeedQuestion *q, const struct vm *vm,
				 const struct kept_list *kept)
{
	size_t first = q->n_others;

	for (size_t i = 0; i < kept->count; i++) {
		const struct kept *k = &kept->at[i];

		if (k->kind != KEPT_BASE)
			add_current(q, vm, k);
	}
	add_snapshots(q, vm, kept);
	for (size_t i = first; i < q->n_others; i++)
		q->others[i]->raw = true;
}

ProtobufCBinaryData need_question_record(const char *uuid, const struct vm *vm,
					 const struct kept_list *kept)
{
	_cleanup_message_ Hv__KeptRecords *one = MESSAGE_NEW(kept_records);
	Hv__KeptRecord *r = MESSAGE_NEW(kept_record);

	MESSAGE_APPEND(one, records, r);
	message_set(&r->uuid, uuid);
	if (vm) {
		r->started = MESSAGE_NEW(need_question);
		r->stopped = MESSAGE_NEW(need_question);
		need_question_add_vm(r->started, vm, kept);
		add_vm_without_bases(r->stopped, vm, kept);
	}
	return message_pack(&one->base);
}

/* False: the command itself refuses this XML, with a better message. */
static bool of_new_vm(const struct cluster *c, const Hv__AddCheck *add, Hv__NeedQuestion *q)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *clash = NULL;
	size_t len = strlen(add->xml);
	struct domain_info info = {0};

	domain_xml_parse(add->xml, len, &info, NULL);
	clash = clash_disk(c, "", add->xml, len, false);
	if (clash || cluster_vm_by_name(c, *add->name ? add->name : info.name) ||
	    (*info.uuid && cluster_vm(c, info.uuid)))
		return false;
	kept_read(add->xml, len, &kept);
	add_written(q, info.name, &kept, true);
	add_new_raw(q, &(struct vm){.name = info.name}, &(struct kept_list){0}, &kept);
	q->checks_format = add->checks_format;
	message_set(&q->way_out,
		    add->starts ? "give this VM a file of its own, or add a template with --stopped"
				: "give this VM a file of its own");
	return true;
}

static void of_overlays(const Hv__AddCheck *add, Hv__NeedQuestion *q)
{
	_cleanup_kept_ struct kept_list kept = {0};

	for (size_t i = 0; i < add->n_overlays; i++)
		kept_add_disk(add->overlays[i], &kept);
	add_written(q, add->name, &kept, false);
	message_set(&q->way_out, "name another file, or 'none'");
}

bool need_question_of_writer(struct kept_cache *cache, const struct cluster *c, const struct vm *vm,
			     const Hv__AddCheck *add, Hv__NeedQuestion **ret)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	*ret = NULL;
	if (add && add->n_overlays) {
		vm = cluster_vm_by_name(c, add->name);
		if (vm)
			of_overlays(add, q);
		add = NULL;
	} else if (vm && !vm->node && !vm->is_template) { /* the brain refuses to start one */
		add_written(q, vm->name, kept_cache_read(cache, c, vm), false);
		/* After a restore or a host's loss the start itself looks for overlays. */
		q->before_start = !vm->find_overlays && !vm->n_overlays && !vm->restored;
		message_set(&q->way_out, "a start would damage that disk. Start a copy ('hvcluster "
					 "vm clone'), or change the file ('hvcluster vm edit')");
	}
	if (add && !kept_cache_fill(cache, c))
		return false;
	if ((add && !of_new_vm(c, add, q)) || (!q->n_attached && !q->n_new_raw))
		return true;
	if (!kept_cache_fill(cache, c))
		return false;
	q->vms_only = add ? !add->starts : !q->before_start;
	if (!add)
		add_vms_but(cache, c, vm, q);
	*ret = steal_ptr(q);
	return true;
}
