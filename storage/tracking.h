/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tracking.h - the further verbs of a volume whose storage has CAN_SNAPSHOT and CAN_TRACK. Backups and
 * replicas use them in place of qcow2's bitmaps. A storage that does not answer ends the program.
 *
 * *Changes* are VOLUME_CHANGE_LEN() bytes, with a bit for each VOLUME_CHANGE_BYTES of the volume.
 */
#ifndef HV_STORAGE_TRACKING_H
#define HV_STORAGE_TRACKING_H

#include "storage/program.h"
#include "storage/volume.h"

#define VOLUME_CHANGE_BYTES 65536
#define VOLUME_CHANGE_LEN(bytes) ((size_t)((bytes) / VOLUME_CHANGE_BYTES / 8 + 1))

struct volume_facts {
	char identity[HV_NAME_MAX + 1]; /* changes when a basis of it no longer holds */
	uint64_t bytes, written_s;	/* the date may be a minute behind */
	bool has_lock;			/* so a snapshot waits for the writer's pending writes */
};

/* Why the latest of these calls has failed. */
const char *volume_error(const char *name);
/* HV_NOT_FOUND: the volume is missing. */
enum hv_rc volume_identify(const char *name, struct volume_facts *ret);
/* Keeps a snapshot that has this name. */
bool volume_snapshot(const char *name, const char *snapshot);
/* From one snapshot to another, or with NULL to now. The caller frees. NULL: they are not known. */
uint8_t *volume_changes(const char *name, uint64_t bytes, const char *since, const char *until);
/* Tries to delete the snapshots that begin with `prefix` and with none of `kept`. */
void volume_tidy(const char *name, const char *prefix, char **kept, size_t n_kept);
/* Without a base; 0: not known. */
uint64_t volume_used_bytes(const char *name);
/* Starts a read-only server of NBD, which makes `ready_file` when it listens. */
struct program *volume_serve(const char *name, const char *export, const char *socket,
			     const char *ready_file);
/* A volume that holds a qcow2 image, from the empty image in a file. */
void volume_overlay_create(const char *name, const char *empty, uint64_t bytes);
/* The overlay's size. False: it is missing. */
bool volume_overlay_bytes(const char *name, uint64_t *ret);
/* A '1' or '0' for each snapshot, saved memory or small file, with one call. Malloc'ed. */
char *volume_survey(const char *place, char **names, size_t count);

#endif
