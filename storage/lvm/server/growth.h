/* SPDX-License-Identifier: GPL-2.0-or-later */
/* growth.h - how much of its volume a qcow2 image uses, and how large the volume should be. */
#ifndef HV_STORAGE_LVM_SERVER_GROWTH_H
#define HV_STORAGE_LVM_SERVER_GROWTH_H

#include "storage/room.h"

#define QCOW2_MAGIC "QFI\xfb"

struct image_use {
	uint64_t disk_bytes;
	uint64_t cluster_bytes; /* 0: it is no qcow2 image */
	uint64_t used_bytes;	/* by its refcounts, which lag behind a running QEMU */
};
/* Fills `data`, with zeros beyond the end. */
typedef bool image_reader(void *user, void *data, uint64_t len, uint64_t at);
/* False: a read has failed. */
bool growth_measure(image_reader *reader, void *user, struct image_use *ret);

struct growth {
	struct image_use image;
	uint64_t capacity;   /* of the volume */
	uint64_t more_bytes; /* about to be written at once */
	uint64_t storage_bytes;
	bool full_size;
};
/* The room that a thin volume keeps ahead of its guest. */
uint64_t growth_ahead(uint64_t storage_bytes);
/* The volume is due to grow when the image uses so much. Never 0. */
uint64_t growth_threshold(const struct growth *g);
/* The capacity without which the caller cannot go on, and the one to ask for. */
uint64_t growth_least(const struct growth *g);
uint64_t growth_wanted(const struct growth *g);
/* As growth_threshold(), but beyond what is used: a guest that has little room gets more only when it writes. */
uint64_t growth_due(const struct growth *g);
/* Has it so little room that a guest should not begin with that? */
bool growth_is_short(const struct growth *g);

enum purpose {
	FOR_COMMAND, /* never takes the reserve */
	FOR_WRITER,  /* bytes whose writer asks storage/room.h itself, and may be urgent */
	FOR_GROWTH,  /* a running guest has used its room */
};
/* Capacities of one volume. */
struct need {
	uint64_t least, wanted;
	enum purpose purpose;
};
/* The one rule for the room of a LUN: the capacity that a volume gets, in whole extents. Less than `least`: it does not fit. */
uint64_t growth_grant(struct space s, uint64_t capacity, struct need n);

#endif
