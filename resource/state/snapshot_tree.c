/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/snapshot_tree.h"

#include "proto/rbd_source.h"
#include "proto/storage_kind.h"
#include "proto/volume_name.h"
#include "resource/state/state_fields.h"

#include <string.h>

/* ---- looking up */

struct vm_snapshot *snapshot_find(const struct snapshot_tree *t, const char *name)
{
	for (size_t i = 0; name && i < t->n_items; i++)
		if (strcmp(t->items[i].name, name) == 0)
			return &t->items[i];
	return NULL;
}

static struct snapshot_file *file_by_id(const struct snapshot_tree *t, uint32_t id)
{
	for (size_t i = 0; i < t->n_files; i++)
		if (t->files[i].id == id)
			return &t->files[i];
	return NULL;
}

struct snapshot_file *snapshot_file_get(const struct snapshot_tree *t, uint32_t id)
{
	struct snapshot_file *f = file_by_id(t, id);

	hv_assert(f);
	return f;
}

struct snapshot_file *snapshot_file_find(const struct snapshot_tree *t, const char *path)
{
	for (size_t i = 0; i < t->n_files; i++)
		if (strcmp(t->files[i].path, path) == 0)
			return &t->files[i];
	return NULL;
}

bool snapshot_is_of_image(const char *path, const char *image)
{
	size_t len = strlen(image);

	return storage_at_has(path, CAN_SNAPSHOT) && strncmp(path, image, len) == 0 &&
	       path[len] == '@';
}

const struct snapshot_file *snapshot_image_find(const struct snapshot_tree *t, const char *image)
{
	for (size_t i = 0; i < t->n_files; i++)
		if (snapshot_is_of_image(t->files[i].path, image))
			return &t->files[i];
	return NULL;
}

bool snapshot_tree_uses_pool(const struct snapshot_tree *t)
{
	for (size_t i = 0; i < t->n_files; i++)
		if (storage_at_has(t->files[i].path, CAN_SNAPSHOT))
			return true;
	return t->half_reverted;
}

uint32_t snapshot_file_root(const struct snapshot_tree *t, uint32_t id)
{
	for (size_t i = t->n_files; i-- > 0;)
		if (t->files[i].id == id && t->files[i].backing)
			id = t->files[i].backing;
	return id;
}

const struct vm_snapshot *snapshot_of_file(const struct snapshot_tree *t, uint32_t id)
{
	for (size_t i = 0; i < t->n_items; i++) {
		const struct vm_snapshot *s = &t->items[i];

		if (s->memory == id || s->definition == id)
			return s;
		for (size_t k = 0; k < s->n_disks; k++)
			if (s->disks[k].file == id)
				return s;
	}
	return NULL;
}

/* ---- adding and dropping */

static void set_name(char **field, const char *name)
{
	free(*field);
	*field = name ? hv_xstrdup(name) : NULL;
}

void snapshot_set_current(struct snapshot_tree *t, const char *name)
{
	set_name(&t->current, name);
}

struct vm_snapshot *snapshot_add(struct snapshot_tree *t, const char *name)
{
	hv_assert(t->n_items <= VM_SNAPSHOTS_MAX && !snapshot_find(t, name));
	t->items = hv_xrealloc(t->items, t->n_items + 1, sizeof(*t->items));
	t->items[t->n_items] = (struct vm_snapshot){.name = hv_xstrdup(name), .parent = t->current};
	t->current = hv_xstrdup(name);
	return &t->items[t->n_items++];
}

void snapshot_drop(struct snapshot_tree *t, struct vm_snapshot *s)
{
	for (size_t i = 0; i < t->n_items; i++)
		if (snapshot_find(t, t->items[i].parent) == s)
			set_name(&t->items[i].parent, s->parent);
	if (snapshot_find(t, t->current) == s)
		set_name(&t->current, s->parent);
	record_clear(&record_vm_snapshot, s);
	t->n_items--;
	memmove(s, s + 1, (t->n_items - (size_t)(s - t->items)) * sizeof(*s));
}

struct snapshot_file *snapshot_file_add(struct snapshot_tree *t, const char *path,
					const char *format, uint32_t backing)
{
	hv_assert(t->n_files < SNAPSHOT_FILES_MAX);
	t->files = hv_xrealloc(t->files, t->n_files + 1, sizeof(*t->files));
	t->files[t->n_files] = (struct snapshot_file){
	    .id = t->n_files ? t->files[t->n_files - 1].id + 1 : 1,
	    .backing = backing,
	    .path = hv_xstrdup(path),
	    .format = format ? hv_xstrdup(format) : NULL,
	};
	return &t->files[t->n_files++];
}

void snapshot_file_drop(struct snapshot_tree *t, struct snapshot_file *f)
{
	record_clear(&record_snapshot_file, f);
	t->n_files--;
	memmove(f, f + 1, (t->n_files - (size_t)(f - t->files)) * sizeof(*f));
}

/* ---- cleaning up */

static bool is_needed(const struct snapshot_tree *t, const struct snapshot_file *f)
{
	return f->top || f->attached || snapshot_of_file(t, f->id);
}

static size_t count_overlays(const struct snapshot_tree *t, uint32_t id)
{
	size_t n = 0;

	for (size_t i = 0; i < t->n_files; i++)
		n += t->files[i].backing == id;
	return n;
}

/* A top that is read-only now, or lies below another tool's overlay, keeps its name and chain. */
static bool backs_pinned_top(const struct snapshot_tree *t, uint32_t id)
{
	for (size_t i = 0; i < t->n_files; i++) {
		const struct snapshot_file *f = &t->files[i];
		uint32_t below = f->top && !f->attached && !f->loose ? f->id : 0;

		while (below > id)
			below = snapshot_file_get(t, below)->backing;
		if (below == id)
			return true;
	}
	return false;
}

bool snapshot_file_removable(const struct snapshot_tree *t, const struct snapshot_file *f)
{
	return f->created && !is_needed(t, f) && !count_overlays(t, f->id);
}

bool snapshot_file_mergeable(const struct snapshot_tree *t, const struct snapshot_file *f)
{
	if (!f->backing || is_needed(t, snapshot_file_get(t, f->backing)))
		return false;
	if (f->attached && count_overlays(t, f->id)) /* the disk was changed by hand */
		return false;
	return count_overlays(t, f->backing) == 1 && !backs_pinned_top(t, f->backing);
}

/* Oldest first: the data of a chain of deleted snapshots is then copied once. */
const struct snapshot_file *snapshot_next_merge(const struct snapshot_tree *t)
{
	for (size_t i = 0; i < t->n_files; i++)
		if (snapshot_file_mergeable(t, &t->files[i]))
			return &t->files[i];
	return NULL;
}

void snapshot_merged(struct snapshot_tree *t, struct snapshot_file *overlay)
{
	struct snapshot_file *base = snapshot_file_get(t, overlay->backing);

	for (size_t i = 0; i < t->n_files; i++)
		if (t->files[i].backing == overlay->id)
			t->files[i].backing = base->id;
	for (size_t i = 0; i < t->n_items; i++)
		for (size_t k = 0; k < t->items[i].n_disks; k++)
			if (t->items[i].disks[k].file == overlay->id)
				t->items[i].disks[k].file = base->id;
	base->top = overlay->top;
	base->attached = overlay->attached;
	base->loose = overlay->loose;
	overlay->top = overlay->attached = overlay->loose = false;
}

bool snapshot_cleanup_due(const struct snapshot_tree *t)
{
	for (size_t i = 0; i < t->n_files; i++)
		if (snapshot_file_removable(t, &t->files[i]))
			return true;
	return snapshot_next_merge(t);
}

void snapshot_forget_unused(struct snapshot_tree *t)
{
	bool used[SNAPSHOT_FILES_MAX] = {0}; /* by the index of a root */

	for (size_t i = 0; i < t->n_files; i++)
		if (snapshot_of_file(t, t->files[i].id))
			used[snapshot_file_get(t, snapshot_file_root(t, t->files[i].id)) -
			     t->files] = true;
	for (size_t i = t->n_files; i-- > 0;)
		if (!used[snapshot_file_get(t, snapshot_file_root(t, t->files[i].id)) - t->files])
			snapshot_file_drop(t, &t->files[i]);
}

void snapshot_play_cleanup(struct snapshot_tree *t,
			   void (*tell)(void *user, const struct snapshot_file *f,
					const struct snapshot_file *base),
			   void *user)
{
	for (;;) {
		const struct snapshot_file *overlay;

		for (size_t i = t->n_files; i--;)
			if (snapshot_file_removable(t, &t->files[i])) {
				tell(user, &t->files[i], NULL);
				snapshot_file_drop(t, &t->files[i]);
			}
		overlay = snapshot_next_merge(t);
		if (!overlay)
			return;
		tell(user, overlay, snapshot_file_get(t, overlay->backing));
		snapshot_merged(t, snapshot_file_get(t, overlay->id));
	}
}

/* ---- copying */

struct snapshot_tree snapshot_tree_copy(const struct snapshot_tree *t)
{
	struct record_writer packed = {0};
	struct snapshot_tree copy = {0};

	record_put(&packed, &record_snapshot_tree, t);
	hv_assert(snapshot_tree_decode(packed.data, packed.len, &copy));
	free(packed.data);
	return copy;
}

void snapshot_tree_done(struct snapshot_tree *t)
{
	record_clear(&record_snapshot_tree, t);
	*t = (struct snapshot_tree){0};
}

/* ---- validating */

bool snapshot_place_valid(const char *path)
{
	for (const char *p = path; *p; p++)
		if ((unsigned char)*p < ' ')
			return false;
	return volume_name_is_whole(path) && strchr(path, '/') && strlen(path) <= HV_PATH_MAX;
}

bool snapshot_path_valid(const char *path)
{
	return *path == '/' && snapshot_place_valid(path);
}

static bool is_image(const struct snapshot_tree *t, uint32_t id)
{
	const struct snapshot_file *f = file_by_id(t, id);

	return f && f->format;
}

static bool is_plain_file(const struct snapshot_tree *t, uint32_t id)
{
	return file_by_id(t, id) && !is_image(t, id);
}

static bool file_valid(const struct snapshot_tree *t, const struct snapshot_file *f)
{
	if (f->id <= f->backing || (f > t->files && f->id <= f[-1].id))
		return false;
	if (storage_at_has(f->path, CAN_SNAPSHOT) && f->format && !strchr(f->path, '@'))
		return false;
	if (f->backing && (!f->created || !f->format || !is_image(t, f->backing)))
		return false;
	return snapshot_place_valid(f->path) && snapshot_file_find(t, f->path) == f;
}

static bool snapshot_valid(const struct snapshot_tree *t, const struct vm_snapshot *s)
{
	const struct vm_snapshot *parent = snapshot_find(t, s->parent);

	for (size_t i = 0; i < s->n_disks; i++)
		if (!is_image(t, s->disks[i].file))
			return false;
	if (s->parent && (!parent || parent >= s))
		return false;
	return hv_name_valid(s->name) && snapshot_find(t, s->name) == s && s->n_disks &&
	       is_plain_file(t, s->definition) && (!s->memory || is_plain_file(t, s->memory));
}

bool snapshot_tree_valid(const struct snapshot_tree *t)
{
	for (size_t i = 0; i < t->n_files; i++)
		if (!file_valid(t, &t->files[i]))
			return false;
	for (size_t i = 0; i < t->n_items; i++)
		if (!snapshot_valid(t, &t->items[i]))
			return false;
	return !t->current || snapshot_find(t, t->current);
}

bool snapshot_tree_decode(const uint8_t *data, size_t len, struct snapshot_tree *ret)
{
	struct record_reader r = {.format = RECORD_FORMAT};

	if (!len)
		return true;
	if (!record_get(&r, &record_snapshot_tree, (struct record_bytes){data, data + len}, ret) &&
	    snapshot_tree_valid(ret))
		return true;
	snapshot_tree_done(ret);
	return false;
}
