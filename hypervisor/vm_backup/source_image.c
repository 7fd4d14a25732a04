/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks the changes of a running VM's images of Ceph (doc/internals/backup.md, "Images of Ceph").
 * Before each job an image gets a bitmap in QEMU's memory, and then a snapshot, unless the former is kept.
 */
#include "hypervisor/vm_backup/source.h"

#include "backup/nbd.h"
#include "backup/repo/store.h"
#include "hypervisor/backup/bitmap.h"
#include "storage/volume.h"

static char *snapshot_of(const struct live *l)
{
	return l->snapshot ? l->snapshot : l->bitmap;
}

/* Returns NULL, or why the image has got no snapshot. */
static const char *prepare(const struct live *l, const struct live_disk *d)
{
	if (d->image->prepared)
		return NULL;
	if (!bitmap_add_transient(l->domain, d->node, l->next))
		return "QEMU makes no bitmap for it";
	d->image->prepared = l->keeps_snapshot || image_snapshot(disk_image(d->top), l->next);
	return d->image->prepared ? NULL : volume_error(disk_image(d->top));
}

static const char *begin_tracking(const struct live *l, const struct live_disk *d,
				  const char *origin)
{
	struct live_image *im = d->image;
	const char *name = disk_image(d->top), *why;

	im->bytes = d->bytes;
	if (volume_identify(name, &im->facts) != HV_OK)
		return volume_error(name);
	/* QEMU could hear of a snapshot late, and write into it. */
	if (!im->facts.has_lock)
		return "its image lacks the feature exclusive-lock ('rbd feature enable')";
	why = prepare(l, d);
	if (!why && strcmp(origin, im->facts.identity) == 0 && im->facts.bytes >= d->bytes)
		im->changes = image_changes(name, d->bytes, snapshot_of(l), l->next);
	return why;
}

void live_image_find(const struct live *l, struct live_disk *d, const char *origin)
{
	const json_t *bitmap = bitmap_find(d->node, l->bitmap);
	struct live_image *im = d->image;

	if (!im->trouble) {
		const char *why = begin_tracking(l, d, origin);

		im->trouble = hv_xstrdup(why ? why : "");
	}
	if (*im->trouble)
		return;
	if (d->bytes != im->bytes)
		fail(HV_TRY_AGAIN, "disk %s has changed its size", d->name);
	if (im->window && !bitmap)
		fail(HV_TRY_AGAIN, "disk %s has lost its bitmap", d->name);
	d->tracked = true;
	d->layer = im->facts.identity;
	d->incremental = im->changes != NULL;
	if (im->window)
		d->changed_bytes = member_number(bitmap, "count");
	for (size_t i = 0; !im->window && im->changes && i < VOLUME_CHANGE_LEN(d->bytes); i++)
		d->changed_bytes +=
		    (uint64_t)__builtin_popcount(im->changes[i]) * VOLUME_CHANGE_BYTES;
}

void live_images_prepare(struct live *l)
{
	LIVE_EACH (d, l) {
		const char *why = d->image && d->tracked ? prepare(l, d) : NULL;

		if (why)
			fail(HV_IO, "disk %s gets no snapshot: %s", d->name, why);
	}
}

static uint8_t *exported(const struct live *l, const struct nbd *export, const char *bitmap)
{
	_cleanup_free_ char *copy = hv_xasprintf("%s" BITMAP_COPY, bitmap);
	uint8_t *bits = hv_xcalloc(VOLUME_CHANGE_LEN(export->bytes), 1);

	nbd_find_changes(export, l->socket, copy, VOLUME_CHANGE_BYTES, bits);
	return bits;
}

static void take_bitmaps(const struct live *l, const struct live_disk *d)
{
	_cleanup_free_ char *name = hv_xasprintf("%s." LIVE_CHANGES, d->name);
	const struct nbd export = {.name = name, .bytes = d->bytes};
	struct live_image *im = d->image;

	if (!bitmaps_export(l->domain, d->node, name,
			    (const char *const[]){l->next, im->window ? l->bitmap : NULL, NULL}))
		fail(HV_HYPERVISOR, "QEMU does not tell the changes of disk %s", d->name);
	if (im->window) {
		free(im->changes);
		im->changes = exported(l, &export, l->bitmap);
	} else if (!im->changes) {
		im->changes = hv_xcalloc(VOLUME_CHANGE_LEN(d->bytes), 1);
	}
	if (l->keeps_snapshot) { /* the former bitmap was recording until now */
		changes_mark(im->changes, d->bytes, VOLUME_CHANGE_BYTES, im->window);
	} else {
		free(im->window);
		im->window = exported(l, &export, l->next);
		changes_mark(im->window, d->bytes, VOLUME_CHANGE_BYTES, im->changes);
	}
	im->prepared = false;
}

void live_images_take(struct live *l)
{
	LIVE_EACH (d, l)
		if (d->image && d->tracked)
			take_bitmaps(l, d);
	if (!l->keeps_snapshot)
		free(steal_ptr(l->snapshot));
	else if (!l->snapshot)
		l->snapshot = hv_xstrdup(l->bitmap);
}

/* A disk that is left out now may have a snapshot from before. */
void live_images_tidy(const struct live *l)
{
	_cleanup_free_ char **kept = hv_xcalloc(l->n_others + 1, sizeof(*kept));

	if (l->keeps_snapshot)
		return;
	for (size_t i = 0; i < l->n_others; i++)
		kept[i] = l->others[i];
	kept[l->n_others] = snapshot_of(l);
	TREE_NAMED (disk, tree_section(l->source->doc, "devices"), "disk") {
		bool read = source_has(l->source, disk);

		if (l->tracks_images && disk_is_own(disk) && source_image(disk) &&
		    (read || (!l->had_job && storage_keeps_files(source_image(disk)))))
			image_tidy(source_image(disk), l->prefix, kept, l->n_others + read);
	}
}
