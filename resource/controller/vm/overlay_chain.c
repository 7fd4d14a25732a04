/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/overlay_chain.h"

#include <string.h>

static const Hv__Overlay *find(const Hv__OpResult *res, const char *path)
{
	for (size_t i = 0; i < res->n_overlays; i++)
		if (strcmp(res->overlays[i]->path, path) == 0)
			return res->overlays[i];
	return NULL;
}

const char *overlay_disk_of(const Hv__OpResult *res, const char *path)
{
	const Hv__Overlay *o = find(res, path);

	for (size_t depth = 0; o && depth < res->n_overlays; depth++) {
		const Hv__Overlay *below = find(res, o->lies_on);

		if (!below)
			return o->lies_on;
		o = below;
	}
	return NULL;
}

bool overlay_is_of_others(const Hv__OpResult *res, const Hv__Overlay *o)
{
	for (size_t depth = 0; o && depth <= res->n_overlays; depth++) {
		const Hv__Overlay *above = NULL;

		if (*o->used_by)
			return true;
		for (size_t i = 0; i < res->n_overlays && !above; i++)
			if (strcmp(res->overlays[i]->lies_on, o->path) == 0)
				above = res->overlays[i];
		o = above;
	}
	return false;
}

const char *overlay_time_doubt(const Hv__Overlay *o, uint64_t written_us)
{
	if (o->base_is_device)
		return "its base is a device, which does not tell when it was written";
	if (o->base_written_us > written_us)
		return "its base was written after it";
	if (o->created_us && o->base_written_us > o->created_us + OVERLAY_LEFT_US)
		return "it was made long before its base was written for the last time";
	return NULL;
}

/* The newest chain that begins with one overlay. */
struct branch {
	struct overlay_chain chain;
	uint64_t written_us; /* of its top */
};

static struct branch newest_on(const struct vm *vm, const Hv__OpResult *res, const char *base);

/* Without a top: the overlay and all above it say nothing new. */
static struct branch branch_of(const struct vm *vm, const Hv__OpResult *res, const Hv__Overlay *o)
{
	const struct branch none = {0};
	const char *doubt;
	struct branch b;

	/* A file of the snapshots is a merged overlay that could not be removed yet. */
	if (overlay_is_of_others(res, o) ||
	    (!vm->restored && snapshot_file_find(&vm->snapshots, o->path)))
		return none;
	b = newest_on(vm, res, o->path);
	if (!b.chain.top && !o->has_data)
		return none;
	if (!b.chain.top)
		b = (struct branch){{o->path, NULL}, o->written_us};
	if (vm->restored) {
		b.chain.doubt = OVERLAY_UNKNOWN_TO_BACKUP;
		return b;
	}
	if (!o->base_is_device && o->base_written_us > b.written_us + OVERLAY_LEFT_US)
		return none;
	doubt = overlay_time_doubt(o, o->has_data ? o->written_us : b.written_us);
	if (doubt)
		b.chain.doubt = doubt;
	return b;
}

/* A path that is listed twice counts once, so no list has a loop that begins at a disk. */
static struct branch newest_on(const struct vm *vm, const Hv__OpResult *res, const char *base)
{
	struct branch newest = {0};
	size_t count = 0;

	for (size_t i = 0; i < res->n_overlays; i++) {
		const Hv__Overlay *o = res->overlays[i];
		struct branch b;

		if (strcmp(o->lies_on, base) != 0 || find(res, o->path) != o)
			continue;
		b = branch_of(vm, res, o);
		if (b.chain.top && (!count++ || b.written_us > newest.written_us))
			newest = b;
	}
	if (count > 1 && !newest.chain.doubt)
		newest.chain.doubt = OVERLAY_HAS_RIVALS;
	return newest;
}

struct overlay_chain overlay_chain_of(const struct vm *vm, const Hv__OpResult *res,
				      const char *disk)
{
	hv_assert(!find(res, disk));
	return newest_on(vm, res, disk).chain;
}
