/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the images by their names. No file is opened. */
#include "base/clock.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/storage/pool_place.h"
#include "hypervisor/vm_files/images.h"
#include "hypervisor/vm_files/util.h"
#include "proto/image_name.h"
#include "storage/volume.h"

#include <dirent.h>
#include <errno.h>

#define DEPTH 2		/* Proxmox VE has its ISOs in template/iso */
#define IMAGES_MAX 2000 /* fit in one reply */
#define FOLDERS_MS 5000 /* for those below the storages' own, which may be anybody's */

struct listing {
	const Hv__ImageQuestion *question;
	Hv__ImageList *list;
	Hv__ImageStorage *storage;
	uint64_t end_ms;
};

/* ---- the VMs that have an image */

/* Only a file of the same name is looked at, since the storage of others may hang. */
static bool is_same_file(const Hv__KeptFile *kept, const char *path, const struct stat *st)
{
	_cleanup_free_ char *its = NULL;
	struct stat other;

	if (strcmp(basename(kept->path), basename(path)) != 0)
		return false;
	its = *kept->pool ? pool_volume_path(kept->pool, kept->path) : hv_xstrdup(kept->path);
	if (!its)
		return false;
	return strcmp(its, path) == 0 ||
	       (stat(its, &other) == 0 && other.st_dev == st->st_dev && other.st_ino == st->st_ino);
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void add_user(Hv__StoredImage *image, const char *vm)
{
	for (size_t i = 0; i < image->n_used_by; i++)
		if (strcmp(image->used_by[i], vm) == 0)
			return;
	MESSAGE_APPEND(image, used_by, hv_xstrdup(vm));
}

/* True: the file is a disk that a VM writes to, or a layer of one. */
static bool add_users(const Hv__ImageQuestion *q, Hv__StoredImage *image, const struct stat *st)
{
	bool written = false;

	for (size_t i = 0; i < q->n_kept; i++) {
		if (!images_verbs_at(image->path)->is_same(q->kept[i], image->path, st))
			continue;
		add_user(image, q->kept[i]->vm);
		written |= q->kept[i]->sole || q->kept[i]->shared;
	}
	if (image->n_used_by)
		qsort(image->used_by, image->n_used_by, sizeof(*image->used_by), by_text);
	return written;
}

/* ---- folders */

static void note_error(struct listing *l, const char *path, const char *cause)
{
	if (!*l->storage->error)
		l->storage->error = hv_xasprintf("cannot read %s: %s", path, cause);
}

static void add_found(struct listing *l, const char *name, const struct stat *st)
{
	_cleanup_message_ Hv__StoredImage *image = MESSAGE_NEW(stored_image);

	image->path = image_path_in(l->storage->folder, name);
	if (add_users(l->question, image, st) && !*l->question->name)
		return;
	if (l->list->n_images == IMAGES_MAX) {
		note_error(l, l->storage->folder, "there are too many images");
		return;
	}
	image->id = hv_xasprintf("%s:%s", l->storage->name, name);
	message_set(&image->storage, l->storage->name);
	message_set(&image->name, name);
	message_set(&image->kind, image_kind_of(name));
	image->size_bytes = (uint64_t)st->st_size;
	image->modified_wall_ms = st->st_mtime > 0 ? (uint64_t)st->st_mtime * 1000 : 0;
	MESSAGE_APPEND(l->list, images, steal_ptr(image));
}

static void add_image(struct listing *l, const char *name)
{
	_cleanup_free_ char *path = path_join(l->storage->folder, name);
	struct stat st = {0};

	if (stat(path, &st) != 0 && errno != ENOENT && errno != ENOTDIR && errno != ELOOP)
		note_error(l, path, strerror(errno));
	if (S_ISREG(st.st_mode))
		add_found(l, name, &st);
}

static bool may_enter(const struct listing *l, const char *name)
{
	_cleanup_free_ char *path = path_join(l->storage->folder, name);

	for (size_t i = 0; i < l->question->n_places; i++)
		if (strcmp(l->question->places[i], path) == 0)
			return false;
	return !storage_is_vm_folder(path) && mono_ms() < l->end_ms;
}

/* `prefix` is "" or ends with a slash. */
static void add_folder(struct listing *l, const char *prefix, unsigned depth)
{
	_cleanup_free_ char *folder = path_join(l->storage->folder, prefix);
	DIR *dir = opendir(folder);
	struct dirent *entry;

	while (dir && (errno = 0, entry = readdir(dir))) {
		_cleanup_free_ char *name = hv_xasprintf("%s%s", prefix, entry->d_name);
		_cleanup_free_ char *below = hv_xasprintf("%s/", name);

		if (*entry->d_name == '.')
			continue;
		if (entry->d_type != DT_DIR && image_name_valid(name))
			add_image(l, name);
		else if (depth && (entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) &&
			 may_enter(l, name))
			add_folder(l, below, depth - 1);
	}
	if (errno && !*prefix)
		note_error(l, l->storage->folder, strerror(errno));
	if (dir)
		closedir(dir);
}

/* False: the pool's volumes are no files. */
static bool find_folder(Hv__ImageStorage *s)
{
	_cleanup_free_ char *found = NULL;

	if (*s->error || storage_kind_at(s->folder) != STORAGE_KIND_POOL)
		return true;
	if (!pool_place(POOL_PLACE_DIR, s->folder + strlen(HV_POOL), &found))
		message_set(&s->error, found);
	else if (found)
		message_set(&s->folder, found);
	return found != NULL;
}

static void add_storage(struct listing *l)
{
	Hv__ImageStorage *s = l->storage;
	struct space space = {0};

	if (!*s->error && !path_space(s->folder, &space))
		note_error(l, s->folder, strerror(errno));
	s->writable = s->writable && !*s->error && !space.read_only;
	s->free_bytes = space.free_bytes;
	if (*s->error)
		return;
	if (*l->question->name)
		add_image(l, l->question->name);
	else
		add_folder(l, "", DEPTH);
}

/* ---- storages without folders */

static void add_volume(const struct stored_image *image, void *user)
{
	struct listing *l = user;
	const char *only = l->question->name;
	const struct stat st = {.st_size = (off_t)image->bytes, .st_mtime = (time_t)image->made_s};

	if (image_name_valid(image->name) && (!*only || strcmp(only, image->name) == 0))
		add_found(l, image->name, &st);
}

static void add_volumes(struct listing *l)
{
	Hv__ImageStorage *s = l->storage;
	struct space space = {0};
	_cleanup_free_ char *error =
	    *s->error ? NULL : storage_list_images(s->folder, add_volume, l, &space);

	if (error)
		note_error(l, s->folder, error);
	s->free_bytes = space.free_bytes;
	s->writable &= !*s->error;
}

static bool is_same_volume(const Hv__KeptFile *kept, const char *name, const struct stat *st)
{
	return strcmp(kept->path, name) == 0;
}

/* ---- all storages */

const struct images_verbs *images_verbs_at(const char *place)
{
	static const struct images_verbs files = {add_storage, is_same_file, images_remove_file};
	static const struct images_verbs volumes = {add_volumes, is_same_volume,
						    images_remove_volume};

	return storage_at_has(place, NEEDS_OPEN) ? &volumes : &files;
}

static int by_id(const void *a, const void *b)
{
	return strcmp((*(Hv__StoredImage *const *)a)->id, (*(Hv__StoredImage *const *)b)->id);
}

Hv__ImageList *images_list(Hv__ImageQuestion *question)
{
	struct listing l = {question, MESSAGE_NEW(image_list), .end_ms = mono_ms() + FOLDERS_MS};

	if (*question->name && !image_name_valid(question->name))
		fail(HV_PROTOCOL, "the question names no image");
	for (size_t i = 0; i < question->n_storages; i++) {
		l.storage = question->storages[i];
		if (!find_folder(l.storage)) {
			message_freep(&l.storage);
			continue;
		}
		MESSAGE_APPEND(l.list, storages, l.storage);
		images_verbs_at(l.storage->folder)->list(&l);
	}
	question->n_storages = 0;
	if (l.list->n_images)
		qsort(l.list->images, l.list->n_images, sizeof(*l.list->images), by_id);
	return l.list;
}
