/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bitmap_layers.h - keeps a replica's bitmap usable when a disk gains or loses a layer. All of this blocks.
 *
 * A basis names the layer in which its bitmap was made. Another layer stands in for that one if a *receipt*
 * says that it has got all its bits. A receipt is a bitmap of which only the name counts,
 * BITMAP.FROM.TO.STEPS, so it goes where the bitmap goes. It is written last. Errors are not reported:
 * without a receipt the disk is compared.
 */
#ifndef HV_HYPERVISOR_BACKUP_BITMAP_LAYERS_H
#define HV_HYPERVISOR_BACKUP_BITMAP_LAYERS_H

#include "hypervisor/backup/bitmap.h"
#include "hypervisor/xml/tree.h"

#define BITMAP_GRAIN 65536
#define BITMAP_NOTE_GRAIN (1U << 30) /* of one that is only a name */
/* The last part of a replica's bitmap name begins with the duty's `resyncs`, for a basis that is made of it. */
#define RESYNCS_DIGITS 3

/* bitmap_node() for a <disk> or <backingStore> of the live XML. */
const json_t *bitmap_node_of_layer(const json_t *nodes, xmlNodePtr layer);
/* To a qcow2 image that no VM has open. False: it exists, or cannot be made. */
bool bitmap_add_to_image(const char *path, const char *name, uint32_t grain);
/* Adds a bitmap to a running VM's top layer. */
bool bitmap_add_to_node(virDomainPtr d, const json_t *node, const char *name, uint32_t grain);
/* `to` reads like `from`, and takes its place. No VM has them open. */
void bitmaps_hand_on(const char *from, const char *to);
/* libvirt has merged the layer `from` into `to`, with its bitmaps. */
void bitmaps_note_merge(virDomainPtr d, const char *from, const char *to);
/* Is `layer` the `origin`, or does a receipt among `names` let it stand in? */
bool bitmap_reaches(const json_t *names, const char *bitmap, const char *origin, const char *layer);

#endif
