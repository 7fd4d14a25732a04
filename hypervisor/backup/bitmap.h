/* SPDX-License-Identifier: GPL-2.0-or-later */
/* bitmap.h - the dirty bitmaps that backups and replicas keep in qcow2 images. All of this blocks. */
#ifndef HV_HYPERVISOR_BACKUP_BITMAP_H
#define HV_HYPERVISOR_BACKUP_BITMAP_H

#include "base/base.h"

#include <jansson.h>
#include <libvirt/libvirt.h>

#define BITMAP_PREFIX "hvcluster-"
#define REPLICA_BITMAP_PREFIX BITMAP_PREFIX "replica-"

/* A command of QMP. Both take `arguments`. NULL or false: QEMU refuses, or does not answer. */
json_t *qemu_ask(virDomainPtr d, const char *command, json_t *arguments);
bool qemu_tell(virDomainPtr d, const char *command, json_t *arguments);

/* QEMU's block nodes. NULL: it does not answer. */
json_t *bitmap_nodes(virDomainPtr d);
/* The node of the layer with this `index` in the live XML; NULL: it has none. Borrowed. */
const json_t *bitmap_node(const json_t *nodes, const char *index);
/* The node's bitmap of that name, or NULL. Borrowed. */
const json_t *bitmap_find(const json_t *node, const char *name);
/* Has it noted each write since it was made? `bitmap` may be NULL. */
bool bitmap_is_sound(const json_t *bitmap);
/* Removes the bitmaps whose names begin with `prefix`, but not with `keep`, from the writable nodes. */
void bitmaps_remove_others(virDomainPtr d, const json_t *nodes, const char *prefix,
			   const char *keep);

/*
 * Bitmaps that are only in QEMU's memory, as a raw image can have them. False: QEMU refuses.
 * The second exports a copy of each of `names`, as NAME BITMAP_COPY, until libvirt's open job ends.
 */
#define BITMAP_COPY ".copy"
bool bitmap_add_transient(virDomainPtr d, const json_t *node, const char *name);
bool bitmaps_export(virDomainPtr d, const json_t *node, const char *export,
		    const char *const *names);

/* The names of the bitmaps with this prefix that have noted each write. The caller frees the array. */
json_t *bitmaps_sound_in_image(const char *path, const char *prefix);
json_t *bitmaps_sound_in_node(const json_t *node, const char *prefix);
#define BITMAPS_EACH(name, names)                                                                  \
	for (size_t name##_at = 0; ((name) = json_string_value(json_array_get(names, name##_at))); \
	     name##_at++)
/* Removes the bitmaps whose names begin with `prefix` from a qcow2 image that no VM has open. */
void bitmaps_remove_of_image(const char *path, const char *prefix);
/* The same for an image that a VM on another host may have open: QEMU marks its bitmaps as in use. */
void bitmaps_remove_closed(const char *path, const char *prefix);

/*
 * QEMU refuses to resize an image with a bitmap that a crash has left open. Removes those of backups,
 * from the running domain or else from the qcow2 image.
 */
void bitmaps_remove_broken(virDomainPtr d, const char *path);

#endif
