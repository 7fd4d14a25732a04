/* SPDX-License-Identifier: GPL-2.0-or-later */
/* bitmap.h - the dirty bitmaps that backups keep in qcow2 images. All of this blocks. */
#ifndef HV_HYPERVISOR_BACKUP_BITMAP_H
#define HV_HYPERVISOR_BACKUP_BITMAP_H

#include "proto/base.h"

#include <jansson.h>
#include <libvirt/libvirt.h>

#define BITMAP_PREFIX "hvcluster-"

/* QEMU's block nodes. NULL: it does not answer. */
json_t *bitmap_nodes(virDomainPtr d);
/* The node of the layer with this `index` in the live XML; NULL: it has none. Borrowed. */
const json_t *bitmap_node(const json_t *nodes, const char *index);
/* The node's bitmap of that name, or NULL. Borrowed. */
const json_t *bitmap_find(const json_t *node, const char *name);
/* Has it noted each write since it was made? `bitmap` may be NULL. */
bool bitmap_is_sound(const json_t *bitmap);
/* Removes the node's bitmaps whose names begin with `prefix`, but for `keep`. */
void bitmaps_remove_others(virDomainPtr d, const json_t *node, const char *prefix,
			   const char *keep);

/* A qcow2 image's bitmaps with their flags, as qemu-img lists them. NULL: it has none. */
json_t *bitmaps_of_image(const char *path);
/* For one of those, which may be NULL. */
bool bitmap_was_closed(const json_t *bitmap);

/*
 * QEMU refuses to resize an image with a bitmap that a crash has left open. Removes those of backups,
 * from the running domain or else from the qcow2 image.
 */
void bitmaps_remove_broken(virDomainPtr d, const char *path);

#endif
