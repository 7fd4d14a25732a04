/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/move_layers.h"

#include "base/text.h"
#include "proto/message.h"
#include "proto/moved_volume.h"
#include "proto/volume_name.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

/* The root of the disk with which the file moves; 0: none. */
static uint32_t root_of(const struct snapshot_tree *t, const struct snapshot_file *f)
{
	const struct vm_snapshot *s = snapshot_of_file(t, f->id);

	if (f->format)
		return snapshot_file_root(t, f->id);
	for (size_t i = 0; s && *f->path == '/' && i < s->n_disks; i++)
		if (*snapshot_file_get(t, s->disks[i].file)->path == '/')
			return snapshot_file_root(t, s->disks[i].file);
	return 0;
}

static uint32_t place_of_base(const struct snapshot_tree *t, const Hv__MovedVolume *v,
			      const struct snapshot_file *f)
{
	return f->backing ? moved_layer_place(v, snapshot_file_get(t, f->backing)->path) : 0;
}

/* ---- planning */

/* ".vda.qcow2", ".memory.save": hosts tell the files of snapshots by these. */
static const char *ending_of(const char *path)
{
	const char *ending = path + strlen(path);

	for (unsigned dots = 0; dots < 2 && ending[-1] != '/';)
		dots += *--ending == '.';
	return ending;
}

void move_layers_plan(const struct vm *vm, Hv__MovedVolume *v, uint32_t token)
{
	const struct snapshot_tree *t = &vm->snapshots;
	const struct snapshot_file *own = snapshot_file_find(t, v->from);

	if (!own || !own->format || *v->from != '/' || *v->to != '/')
		return;
	for (const struct snapshot_file *f = t->files; f < t->files + t->n_files; f++) {
		Hv__MovedLayer *layer;

		if (root_of(t, f) != root_of(t, own))
			continue;
		layer = MESSAGE_NEW(moved_layer);
		layer->from = hv_xstrdup(f->path);
		layer->format = hv_xstrdup(f->format ? f->format : "");
		layer->backing = place_of_base(t, v, f);
		layer->to = f->id == root_of(t, own)
				? hv_xstrdup(v->to)
				: hv_xasprintf("%.*s/%.24s-%.4s-%08x%02x%s",
					       (int)(strrchr(v->to, '/') - v->to), v->to, vm->name,
					       vm->uuid, token, f->id, ending_of(f->path));
		MESSAGE_APPEND(v, layers, layer);
	}
	message_set(&v->to, v->layers[moved_layer_place(v, v->from) - 1]->to);
}

/* ---- checking */

static bool is_new_name(const struct snapshot_tree *t, const Hv__MovedVolume *v, size_t at)
{
	const char *to = v->layers[at]->to;

	for (size_t i = 0; i < at; i++)
		if (strcmp(v->layers[i]->to, to) == 0)
			return false;
	return snapshot_path_valid(to) && !snapshot_file_find(t, to);
}

/* The plan is made before the command is logged, and later comes back from hosts. */
static bool fits(const struct snapshot_tree *t, const Hv__MovedVolume *v)
{
	const struct snapshot_file *own = snapshot_file_find(t, v->from);
	size_t n = 0;

	for (const struct snapshot_file *f = t->files; own && f < t->files + t->n_files; f++) {
		if (root_of(t, f) != root_of(t, own))
			continue;
		if (moved_layer_place(v, f->path) != n + 1 || !is_new_name(t, v, n) ||
		    v->layers[n]->backing != place_of_base(t, v, f) ||
		    (f == own && strcmp(v->layers[n]->to, v->to) != 0))
			return false;
		n++;
	}
	return n == v->n_layers;
}

static bool needs_pool(const struct snapshot_tree *t, const Hv__DiskMove *d,
		       const Hv__MovedVolume *v)
{
	_cleanup_free_ char *volume = volume_name_of_stored(v->from);
	bool is_nvram = v->kind == HV__MOVED_VOLUME__KIND__NVRAM;

	return snapshot_image_find(t, volume) ||
	       (*d->place != '/' && (snapshot_file_find(t, v->from) || (is_nvram && t->n_items)));
}

/* Such a file may not even exist. An unfinished merge can move: it may have lacked room. */
static bool has_waste(const struct snapshot_tree *t)
{
	for (size_t i = 0; i < t->n_files; i++)
		if (snapshot_file_removable(t, &t->files[i]))
			return true;
	return false;
}

struct answer move_layers_check(const struct cluster *c, const struct vm *vm, const Hv__DiskMove *d)
{
	_cleanup_free_ char *delete =
	    hv_xasprintf("hvcluster vm snapshot remove %s --all --wait", vm->name);
	_cleanup_free_ char *merge =
	    hv_xasprintf("hvcluster vm snapshot merge %s --wait", vm->name);
	const struct snapshot_tree *t = &vm->snapshots;
	bool open = gate_open(c, GATE_MOVE_LAYERS);

	for (size_t i = 0; i < d->n_volumes; i++) {
		const Hv__MovedVolume *v = d->volumes[i];

		if (!open && (t->n_items || snapshot_file_find(t, v->from)))
			return answer_no(
			    HV_REFUSED, delete,
			    "VM " SUBJECT
			    " has snapshots, which cannot move before the upgrade is finished",
			    vm->name);
		if (!open)
			continue;
		if (needs_pool(t, d, v))
			return answer_no(
			    HV_REFUSED, delete,
			    "%.64s of VM " SUBJECT
			    " has snapshots, which cannot move into or out of a pool of Ceph",
			    v->device, vm->name);
		if (v->n_layers && (has_waste(t) || vm->compare_snapshots))
			return answer_no(HV_REFUSED, merge,
					 "the files of the snapshots of VM " SUBJECT
					 " must be checked and cleaned up first",
					 vm->name);
		if (!fits(t, v))
			return answer_no(HV_TRY_AGAIN, "repeat the command",
					 "the snapshots of VM " SUBJECT " have just changed",
					 vm->name);
	}
	return answer_ok(0);
}

/* ---- the switch */

bool move_layers_record(struct cluster *c, struct vm *vm, const Hv__MovedVolume *v)
{
	if (!fits(&vm->snapshots, v))
		return false;
	for (size_t i = 0; i < v->n_layers; i++) {
		struct snapshot_file *f = snapshot_file_find(&vm->snapshots, v->layers[i]->from);

		text_set_optional(&f->path, v->layers[i]->to);
		if (f->format)
			text_set_optional(&f->format, "qcow2");
		if (f->top && strcmp(f->path, v->to) != 0)
			journal(c, SEV_NOTICE, "vm", vm->name, "detached disk", "moved", f->path);
	}
	return true;
}

/* A failover only renames the copy's files, so each must be in the storage of its original. */
bool move_outdates_copy(const struct cluster *c, const Hv__MovedVolume *v)
{
	return v->kind != HV__MOVED_VOLUME__KIND__SNAPSHOTS &&
	       (*v->from != '/' || *v->to != '/' ||
		storage_of_path(c, v->from) != storage_of_path(c, v->to));
}
