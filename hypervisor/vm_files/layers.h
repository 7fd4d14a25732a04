/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * layers.h - the files of an image's chain, when they are copied to another host or storage.
 *
 * The guest writes to the *top*. The layers below it are at rest, and are copied byte for byte. Each
 * copy keeps its original's modification time, so it is recognized later without reading all of it.
 * volume_clone() makes the empty top that QEMU fills for a running guest. Errors end the program.
 */
#ifndef HV_HYPERVISOR_VM_FILES_LAYERS_H
#define HV_HYPERVISOR_VM_FILES_LAYERS_H

#include "hypervisor/storage/image.h"
#include "storage/volume.h"

struct layer {
	char *path;
	char format[IMAGE_FORMAT_SIZE];
	bool subclusters;
};
struct layers {
	struct layer *at; /* the top first */
	size_t count;
};
/* Fails if a base is missing, is on the network, or has a format that its overlay does not name. */
struct layers layers_read(struct volume top);
void layers_done(struct layers *l);
#define _cleanup_layers_ _cleanup_(layers_done)

/* ---- is a file the same layer as another? */

#define LAYER_SUM_SIZE 65
struct layer_mark {
	uint64_t length, written_ns;
	char sample[LAYER_SUM_SIZE]; /* checksum of 2 MiB from all over the file */
};
struct layer_mark layer_mark(const char *path);

enum layer_match {
	LAYER_OTHER,
	LAYER_UNSURE, /* the times prove nothing: compare with layer_sum() */
	LAYER_SAME,
};
enum layer_match layer_match(const struct layer_mark *a, const struct layer_mark *b);
/* The checksum of LAYER_SUM_BYTES from `offset` on; malloc'ed. Holes are not read, and count as zeros. */
#define LAYER_SUM_BYTES (UINT64_C(64) << 20)
char *layer_sum(int fd, const char *path, uint64_t offset);
/* Gives a complete copy its original's modification time. */
void layer_set_time(const char *path, uint64_t written_ns);

#endif
