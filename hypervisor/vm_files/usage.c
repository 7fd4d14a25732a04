/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The sizes of disks, and their sums for each storage. Only headers are read and no lock is taken,
 * so the VMs may run. A file that cannot be read costs its own figures only.
 */
#include "hypervisor/vm_files/usage.h"

#include "base/file.h"
#include "hypervisor/storage/pool_place.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/ids.h"
#include "proto/storage_kind.h"
#include "storage/guest_path.h"
#include "storage/lvm/server/growth.h"
#include "storage/room.h"
#include "storage/volume.h"

#include <errno.h>
#include <glob.h>
#include <string.h>
#include <unistd.h>

#define UNKNOWN UINT64_MAX

static bool is_failing(const struct walk *w, const char *path)
{
	const struct survey *s = (const struct survey *)w;

	for (size_t i = 0; i < s->n_failing; i++) {
		size_t len = strlen(s->failing[i]);

		if (strncmp(path, s->failing[i], len) == 0 && (!path[len] || path[len] == '/'))
			return true;
	}
	return false;
}

static void note_error(struct walk *w, const char *path)
{
	struct survey *s = (struct survey *)w;
	char *error = hv_xasprintf("%s cannot be read: %s", path,
				   is_failing(w, path) ? "the host does not have its storage now"
						       : strerror(errno));

	free(s->error);
	s->error = error;
	if (!s->doubt)
		s->doubt = hv_xstrdup(error);
}

/* ---- storages */

/* NULL: the pool has no folder on this host. */
static char *pool_folder(const char *pool)
{
	_cleanup_free_ char *folder = NULL;

	return pool_place(POOL_PLACE_DIR, pool, &folder) ? steal_ptr(folder) : NULL;
}

static char *path_of_place(const char *place)
{
	return strncmp(place, HV_POOL, strlen(HV_POOL)) == 0 ? pool_folder(place + strlen(HV_POOL))
							     : hv_xstrdup(place);
}

static void add_place(struct survey *s, const Hv__UsagePlace *given)
{
	_cleanup_free_ char *path = path_of_place(given->place);
	struct place place = {.name = given->name, .free_bytes = UNKNOWN};
	struct space space;
	struct stat st;

	if (!path || *path != '/' || !walk_find(&s->walk, path, &st))
		return;
	if (S_ISDIR(st.st_mode) && path_space(path, &space))
		place.free_bytes = space.free_bytes;
	place.file_system = st.st_dev;
	place.path = realpath(path, NULL);
	if (place.path)
		s->places[s->n_places++] = place;
}

static int compare_places(const void *a, const void *b)
{
	return strcmp(((const struct place *)a)->path, ((const struct place *)b)->path);
}

/* Of two storages that are names of one folder, the answer is always the same one. */
struct place *survey_place_of(const struct survey *s, const char *real_path)
{
	_cleanup_free_ char *path = hv_xstrdup(real_path);

	for (char *end = path + strlen(path); end && end > path; end = strrchr(path, '/')) {
		struct place *found;

		*end = '\0';
		found = bsearch(&(struct place){.path = path}, s->places, s->n_places,
				sizeof(*s->places), compare_places);
		if (found)
			return found;
	}
	return NULL;
}

static struct place *place_of_file(const struct survey *s, const char *path)
{
	_cleanup_free_ char *real = realpath(path, NULL);

	return real ? survey_place_of(s, real) : NULL;
}

/* ---- files */

/* A sum stays below 2^63, whatever the headers of images claim. */
static void add_bytes(uint64_t *sum, uint64_t bytes)
{
	*sum = bytes > INT64_MAX - *sum ? INT64_MAX : *sum + bytes;
}

/* Of a raw file or device its length, else what the header says. */
static uint64_t size_of(struct survey *s, const char *path, const struct stat *st, bool raw)
{
	uint64_t bytes = UNKNOWN;
	off_t end;
	int fd;

	if (raw && S_ISREG(st->st_mode))
		return (uint64_t)st->st_size;
	if (!S_ISREG(st->st_mode) && !S_ISBLK(st->st_mode))
		return UNKNOWN;
	fd = image_open(path, st);
	if (fd < 0) {
		note_error(&s->walk, path);
		return UNKNOWN;
	}
	if (!raw)
		image_size(fd, &bytes);
	else if ((end = lseek(fd, 0, SEEK_END)) >= 0)
		bytes = (uint64_t)end;
	close(fd);
	return bytes;
}

static bool read_image(void *fd, void *data, uint64_t len, uint64_t at)
{
	memset(data, 0, len);
	return pread(*(int *)fd, data, len, (off_t)at) >= 0;
}

/* An image that QEMU gets as a device has room ahead of its data. */
static uint64_t spare_of(const char *path, const struct stat *st)
{
	_cleanup_close_ int fd = guest_path_differs(path) ? image_open(path, st) : -1;
	struct image_use use;

	if (fd < 0 || !growth_measure(read_image, &fd, &use) || !use.cluster_bytes)
		return 0;
	return allocated_bytes(st) > use.used_bytes ? allocated_bytes(st) - use.used_bytes : 0;
}

/* Adds what the file takes to the disk. Its storage counts it only the first time. */
static void count_file(struct survey *s, const char *path, const struct stat *st, bool raw,
		       Hv__DiskUsage *disk)
{
	const uint64_t spare = raw ? 0 : spare_of(path, st);
	uint64_t bytes = S_ISBLK(st->st_mode) ? size_of(s, path, st, true) : allocated_bytes(st);
	struct place *place = walk_is_new(&s->walk, st) ? place_of_file(s, path) : NULL;

	if (bytes == UNKNOWN)
		return;
	add_bytes(&disk->used_bytes, bytes);
	add_bytes(&disk->spare_bytes, spare);
	if (place) {
		add_bytes(&place->used_bytes, bytes);
		add_bytes(&place->spare_bytes, spare);
	}
	if (*s->question->only) {
		_cleanup_free_ char *real = realpath(path, NULL);

		unneeded_spare_folder(s, real ? real : path);
	}
}

static void count_chain(struct survey *s, const char *path, const struct stat *st, bool raw,
			Hv__DiskUsage *disk)
{
	_cleanup_chain_ struct chain c = {.path = path, .st = *st};

	disk->used_bytes = 0;
	do {
		count_file(s, c.path, &c.st, raw, disk);
		disk->layers++;
	} while (!raw && chain_next(&s->walk, &c));
	if (!raw && c.path && !s->error)
		s->error = hv_xasprintf("its base %s does not exist", c.path);
}

/* The keeper of a copy has overlays beside the disk. Only a VM's own folder tells whose they are. */
static void count_rounds(struct survey *s, const char *path, const char *target,
			 Hv__DiskUsage *disk)
{
	_cleanup_free_ char *folder = path_folder(path);
	_cleanup_free_ char *pattern = hv_xasprintf("%s/*" REPLICA_SUFFIX ".%s.*", folder, target);
	glob_t found;
	struct stat st;

	if (!storage_is_vm_folder(folder) || glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		if (lstat(found.gl_pathv[i], &st) == 0 && S_ISREG(st.st_mode))
			count_file(s, found.gl_pathv[i], &st, false, disk);
	globfree(&found);
}

static void count_disk(struct survey *s, const Hv__KeptFile *kept, const char *path,
		       const struct stat *st, Hv__DiskUsage *disk)
{
	struct place *place = place_of_file(s, path);

	message_set(&disk->storage, place ? place->name : "");
	disk->size_bytes = size_of(s, path, st, kept->raw);
	if (disk->size_bytes == UNKNOWN && !s->error)
		s->error = hv_xstrdup("the size is known only of raw and qcow2 images");
	if (disk->size_bytes == UNKNOWN || !place || !kept->written ||
	    !walk_is_new(&s->written, st))
		return;
	add_bytes(&place->provisioned_bytes, disk->size_bytes);
	/* The top file can grow to the disk's size, however much its bases hold. */
	if (S_ISREG(st->st_mode) && disk->size_bytes > allocated_bytes(st))
		add_bytes(&place->growth_bytes, disk->size_bytes - allocated_bytes(st));
}

static char *path_of_kept(const Hv__KeptFile *kept)
{
	if (*kept->pool)
		return pool_volume_path(kept->pool, kept->path);
	return *kept->path == '/' ? hv_xstrdup(kept->path) : NULL;
}

/* The VM is being created, or its storage was rolled back to a time when the disk had another name. */
static void note_missing(struct survey *s, const Hv__KeptFile *kept, const char *path,
			 Hv__DiskUsage *disk)
{
	const struct place *place =
	    kept->written && *kept->target ? survey_place_of(s, path) : NULL;

	message_set(&disk->error, "its file does not exist");
	message_set(&disk->storage, place ? place->name : "");
	if (*s->question->only)
		unneeded_spare_folder(s, path);
	if (place && !s->lack && strcmp(place->name, s->question->only) == 0)
		s->lack =
		    hv_xasprintf("VM %s lacks the file of its disk %s", kept->vm, kept->target);
}

static Hv__DiskUsage *measure(struct survey *s, const Hv__KeptFile *kept)
{
	_cleanup_free_ char *path = path_of_kept(kept);
	Hv__DiskUsage *disk = MESSAGE_NEW(disk_usage);
	struct stat st;

	free(steal_ptr(s->error));
	disk->size_bytes = disk->used_bytes = UNKNOWN;
	if (!path) {
		message_set(&disk->error, "it is no file or device of this host");
	} else if (walk_find(&s->walk, path, &st)) {
		count_chain(s, path, &st, kept->raw, disk);
		if (*kept->target) {
			count_rounds(s, path, kept->target, disk);
			count_disk(s, kept, path, &st, disk);
		}
	} else if (!s->error) {
		note_missing(s, kept, path, disk);
	}
	if (s->error)
		message_set(&disk->error, s->error);
	message_set(&disk->vm, kept->vm);
	message_set(&disk->target, kept->target);
	disk->medium = !kept->disk;
	return disk;
}

/* ---- the answer */

static const struct place *place_named(const struct survey *s, const char *name)
{
	for (size_t i = 0; i < s->n_places; i++)
		if (strcmp(s->places[i].name, name) == 0)
			return survey_place_of(s, s->places[i].path);
	return NULL;
}

static void add_disks(struct survey *s, const struct place *only, Hv__Usage *usage)
{
	for (size_t i = 0; i < s->question->n_kept; i++) {
		_cleanup_message_ Hv__DiskUsage *disk = measure(s, s->question->kept[i]);

		if (storages_have_measured(s->question, s->question->kept[i]))
			continue;
		if (*disk->target && (!only || strcmp(disk->storage, only->name) == 0))
			MESSAGE_APPEND(usage, disks, steal_ptr(disk));
	}
}

/* Storages on one file system draw on the same free space. */
static uint64_t overcommit_of(const struct survey *s, const struct place *place)
{
	uint64_t growth = 0;

	if (place->free_bytes == UNKNOWN)
		return 0;
	for (size_t i = 0; i < s->n_places; i++)
		if (s->places[i].file_system == place->file_system)
			add_bytes(&growth, s->places[i].growth_bytes);
	return growth > place->free_bytes ? growth - place->free_bytes : 0;
}

static void add_storage(struct survey *s, const char *name, const struct place *place,
			Hv__Usage *usage)
{
	Hv__StorageUsage *item = MESSAGE_NEW(storage_usage);

	message_set(&item->name, name);
	item->used_bytes = place->used_bytes;
	item->provisioned_bytes = place->provisioned_bytes;
	item->spare_bytes = place->spare_bytes;
	item->growth_bytes = place->growth_bytes;
	item->overcommit_bytes = overcommit_of(s, place);
	if (*s->question->only)
		item->unneeded = unneeded_list(s, place);
	MESSAGE_APPEND(usage, storages, item);
}

static void survey_init(struct survey *s, const Hv__UsageQuestion *q)
{
	*s = (struct survey){.walk = {.unreadable = note_error, .avoids = is_failing},
			     .question = q,
			     .places = hv_xcalloc(q->n_storages + 1, sizeof(*s->places))};
	for (size_t i = 0; i < q->n_failing; i++) {
		char *path = path_of_place(q->failing[i]);

		if (path)
			MESSAGE_APPEND(s, failing, path);
	}
	for (size_t i = 0; i < q->n_storages; i++)
		add_place(s, q->storages[i]);
	qsort(s->places, s->n_places, sizeof(*s->places), compare_places);
}

static void survey_done(struct survey *s)
{
	while (s->n_failing)
		free(s->failing[--s->n_failing]);
	while (s->n_places)
		free(s->places[--s->n_places].path);
	free(s->failing);
	free(s->places);
	free(s->error);
	free(s->doubt);
	free(s->lack);
	walk_done(&s->walk);
	walk_done(&s->written);
	walk_done(&s->used_folders);
}

Hv__Usage *usage_measure(const Hv__UsageQuestion *question)
{
	Hv__Usage *usage = MESSAGE_NEW(usage);
	const struct place *only;
	struct survey s;

	storages_measure(question, usage);
	if (*question->only && usage->n_storages)
		return usage;
	survey_init(&s, question);
	only = place_named(&s, question->only);
	if (*question->only && !only)
		fail(HV_IO, "storage %s has no folder or device that this host can read",
		     question->only);
	add_disks(&s, only, usage);
	if (only)
		add_storage(&s, question->only, only, usage);
	for (size_t i = 0; !only && i < s.n_places; i++)
		add_storage(&s, s.places[i].name, survey_place_of(&s, s.places[i].path), usage);
	survey_done(&s);
	return usage;
}
