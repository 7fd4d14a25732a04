/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks that the storage has room for merges. A base grows by the overlay's data that it has no
 * place for yet, and the overlay's space comes back only after the merge.
 *
 * The overlays' sizes are a quick bound. Where that does not fit, the files' maps are compared:
 * the merge of data that was only overwritten needs nothing, and is how a full storage is freed.
 */
#include "base/size.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/disk_map.h"
#include "hypervisor/vm_files/snapshots.h"
#include "storage/guest_path.h"
#include "storage/qemu_img.h"
#include "storage/room.h"

#include <jansson.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAP_BYTES (256U << 20) /* two million extents */
#define TABLE_BYTES (64 << 10) /* a qcow2 table */
#define MERGE_BYTES (64 << 10) /* a merge copies whole blocks, also for one subcluster */

struct layer {
	const Hv__SnapshotFile *file;
	struct stat st;
	uint64_t bytes; /* on the storage, after the merges so far */
	uint64_t most;	/* that its merge can write: with subclusters its length, else `bytes` */
	uint64_t size;	/* of the disk */
	int64_t gain;	/* in the first layer of each file system: free bytes since the beginning */
	struct map map;
	bool mapped, subclusters;
};

/* ---- maps */

/* Without the backing files. The image may be in use. */
static struct program *start_map(const Hv__SnapshotFile *file)
{
	json_auto_t *image = json_pack("{ss s{ss ss}}", "driver", file->format, "file", "driver",
				       "file", "filename", file->path);
	_cleanup_free_ char *text = NULL, *name = NULL;

	if (strcmp(file->format, "qcow2") == 0)
		json_object_set_new(image, "backing", json_null());
	text = json_dumps(image, 0);
	name = hv_xasprintf("json:%s", text ? text : "");
	return qemu_img_map(name, MAP_BYTES);
}

/* False: qemu-img has failed. */
static bool read_map(struct layer *l, bool is_base, bool zeros_too)
{
	_cleanup_program_ struct program *p = l->mapped ? NULL : start_map(l->file);

	if (!p)
		return true;
	await_program(p);
	l->mapped = !program_error(p) && strchr(program_output(p), ']') &&
		    map_read(program_output(p), is_base, zeros_too, &l->map, &l->size);
	return l->mapped;
}

/* ---- one merge */

static uint64_t above(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

/* QEMU copies zeros like data when it merges a file from the middle of a running chain. */
static bool copies_zeros(const Hv__SnapshotSurvey *s, const struct layer *overlay)
{
	return s->running && overlay->file->in_use && !overlay->file->attached;
}

/* Writes that the guest has not flushed take space, and are not in the map yet. */
static uint64_t unflushed(const struct layer *l)
{
	uint64_t tables = HV_MIB + l->size / 4096, by_length;
	uint64_t bytes = above(l->bytes, map_bytes(&l->map) + tables);
	struct map clusters;

	if (!l->subclusters)
		return bytes;
	/* Each subcluster may cost a block, but only as far as the file has further clusters. */
	clusters = map_in_blocks(&l->map, SUBCLUSTERED_BYTES);
	by_length = above(l->most, map_bytes(&clusters) + tables);
	free(clusters.at);
	bytes *= MERGE_BYTES / (SUBCLUSTERED_BYTES / 32);
	return bytes < by_length ? bytes : by_length;
}

/* An image that QEMU gets as a device has room to spare, in which unflushed writes do not show. */
static bool has_spare_room(const struct layer *l)
{
	return guest_path_differs(l->file->path) && strcmp(l->file->format, "qcow2") == 0;
}

static uint64_t beyond_spare_room(const struct layer *base)
{
	struct map clusters = map_in_blocks(&base->map, base->subclusters ? SUBCLUSTERED_BYTES : 1);
	uint64_t needed = map_bytes(&clusters) + map_tables(&clusters) * TABLE_BYTES + HV_MIB;

	free(clusters.at);
	return above(needed, base->bytes);
}

static uint64_t growth_by_maps(const Hv__SnapshotSurvey *s, struct layer *overlay,
			       struct layer *base)
{
	uint64_t bytes, tables, growth, limit;
	struct map copied;

	if (!read_map(overlay, false, copies_zeros(s, overlay)) || !read_map(base, true, false))
		return overlay->most;
	bytes = map_bytes(&base->map);
	tables = map_tables(&base->map);
	copied = map_in_blocks(&overlay->map, overlay->subclusters ? MERGE_BYTES : 1);
	map_join(&base->map, &copied);
	free(copied.at);
	growth = map_bytes(&base->map) - bytes;
	if (s->running && overlay->file->attached && !has_spare_room(overlay))
		growth += unflushed(overlay);
	if (growth && has_spare_room(base))
		return beyond_spare_room(base);
	/* Space that was reserved by fallocate() looks like a hole. */
	limit = above(overlay->size, base->bytes);
	if (growth && strcmp(base->file->format, "qcow2") == 0) {
		tables = (map_tables(&base->map) - tables) * TABLE_BYTES;
		return tables + (limit ? growth : 0);
	}
	return growth < limit ? growth : limit;
}

/* ---- all of them, in their order */

static int64_t *gain_of(struct layer *layers, const struct layer *l)
{
	while (layers->st.st_dev != l->st.st_dev)
		layers++;
	return &layers->gain;
}

/* Returns why there is no room, or NULL. */
static char *play_merge(const Hv__SnapshotSurvey *s, struct layer *layers,
			const Hv__SnapshotCleanup *item, bool exact)
{
	struct layer *overlay = &layers[item->file], *base = &layers[item->backing];
	uint64_t growth = exact ? growth_by_maps(s, overlay, base) : overlay->most;
	struct space space;
	int64_t left;

	if (!S_ISREG(base->st.st_mode) || !path_space(base->file->path, &space))
		return NULL; /* the merge itself reports a missing file */
	left = (int64_t)(space.free_bytes + space.trash_bytes) + *gain_of(layers, base);
	*gain_of(layers, base) -= (int64_t)growth;
	base->bytes += growth;
	base->most += growth;
	space.free_bytes = left > 0 ? (uint64_t)left : 0;
	space.trash_bytes = 0;
	if (room_fits(space, growth, ROOM_URGENT))
		return NULL;
	growth += room_reserve(space, growth, ROOM_URGENT);
	return hv_xasprintf("the merge into %s needs %s of free space for a while, and would have "
			    "%s: make room on that storage",
			    base->file->path, HV_SIZE_TEXT((growth / HV_MIB + 1) * HV_MIB),
			    HV_SIZE_TEXT(space.free_bytes / HV_MIB * HV_MIB));
}

static struct layer layer_of(const Hv__SnapshotFile *file)
{
	struct layer l = {.file = file};
	int fd;

	if (stat(file->path, &l.st) != 0)
		return l;
	fd = strcmp(file->format, "qcow2") == 0 ? image_open(file->path, &l.st) : -1;
	l.subclusters = fd >= 0 && image_has_subclusters(fd);
	if (fd >= 0)
		close(fd);
	l.bytes = (uint64_t)l.st.st_blocks * 512;
	l.most = l.subclusters ? (uint64_t)l.st.st_size : l.bytes;
	return l;
}

static char *play(const Hv__SnapshotSurvey *s, bool exact)
{
	_cleanup_free_ struct layer *layers = hv_xcalloc(s->n_files + 1, sizeof(*layers));
	char *why = NULL;

	for (size_t i = 0; i < s->n_files; i++)
		layers[i] = layer_of(s->files[i]);
	for (size_t i = 0; i < s->n_cleanup && !why; i++) {
		const Hv__SnapshotCleanup *item = s->cleanup[i];

		if (item->file >= s->n_files || item->backing >= s->n_files)
			fail(HV_PROTOCOL, "the survey's cleanup names no file");
		if (!item->merge)
			*gain_of(layers, &layers[item->file]) += (int64_t)layers[item->file].bytes;
		else if (!exact && copies_zeros(s, &layers[item->file]))
			why = hv_xstrdup("only the maps can tell");
		else
			why = play_merge(s, layers, item, exact);
	}
	for (size_t i = 0; i < s->n_files; i++)
		free(layers[i].map.at);
	return why;
}

void snapshot_check_room(const Hv__SnapshotSurvey *survey)
{
	_cleanup_free_ char *doubt = play(survey, false), *why = doubt ? play(survey, true) : NULL;

	if (why)
		fail(HV_REFUSED, "%s", why);
}
