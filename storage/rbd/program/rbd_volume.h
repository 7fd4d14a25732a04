/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_volume.h - the parts of rbd-volume. An error ends the program (base/fail.h). */
#ifndef HV_STORAGE_RBD_PROGRAM_RBD_VOLUME_H
#define HV_STORAGE_RBD_PROGRAM_RBD_VOLUME_H

#include "base/fail.h"
#include "proto/ceph.pb-c.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <rbd/librbd.h>
#include <stdio.h>
#include <string.h>

struct ceph {
	const Hv__RbdImage *request;
	rados_t cluster;
	rados_ioctx_t pool;
};

/* ---- clone.c */
void clone_check_possible(const struct ceph *c);
void clone_check_none(const struct ceph *c);
void clone_create(const struct ceph *c);
/* Prints "1", or nothing. */
void clone_show_possible(const struct ceph *c);
void clone_make(const struct ceph *c, const struct ceph *parent);
/* The clones that are in the cluster's trash, or the others; of the image's snapshot, if one is set. */
size_t clone_count(const struct ceph *c, rbd_image_t image, bool set_aside);
void clone_remove_set_aside(const struct ceph *c);

/* ---- trash.c */
/* Prints "1" if the image or snapshot exists. */
void trash_show_exists(const struct ceph *c);
void trash_rename(const struct ceph *c);
void trash_keep_snapshot(const struct ceph *c);

/* ---- copy_over.c */
void copy_over(const struct ceph *c);

/* ---- health.c */
/* Malloc'ed, or NULL. `stem` chooses the objects that are asked for. */
char *health_warning(const struct ceph *c, const char *stem);

/* ---- pool.c */
void ceph_connect(struct ceph *c);
/* Only to the monitors. Returns the result of librados. */
int ceph_try_connect(struct ceph *c);
/* NULL: the error is not that of a full pool. */
const char *ceph_way_to_room(int result);
/* Fails if `result` is an error of librados: "cannot DOING image NAME", with the next step. */
void ceph_must(const struct ceph *c, int result, const char *doing);
/* Enters the namespace of "NAMESPACE/IMAGE", and returns the rest. */
const char *ceph_enter(const struct ceph *c, const char *name);
/* *ret_answer is NULL if there is none. */
int ceph_ask_monitor(const struct ceph *c, const char *command, json_t **ret_answer);

/* ---- probe.c */
/* A line "SIZE FREE PERCENT". */
void pool_print_space(const struct ceph *c);
/* 0, or the error of a full pool if only its reserve is left (storage/room.h). */
int pool_room_error(const struct ceph *c);
void pool_show(const struct ceph *c);
void pool_check(const struct ceph *c);
void pool_check_room(const struct ceph *c);
/* Fails with HV_EXISTS if the monitors of `original` are those of another Ceph. */
void pool_check_same(const struct ceph *c);

/* ---- object.c and stream.c, which have their data on this descriptor */
#define DATA_FD 3
#define OBJECT_PREFIX "hvcluster/"
bool object_exists(const struct ceph *c);
void object_date(const struct ceph *c);
void object_get(const struct ceph *c);
void object_put(const struct ceph *c);
void object_remove(const struct ceph *c);
void object_witness(const struct ceph *c);
struct listed {
	const char *name;
	uint64_t bytes;
	struct timespec made;
};
/* Of the present namespace. The caller frees, after rbd_image_spec_list_cleanup(). */
rbd_image_spec_t *stream_images(const struct ceph *c, size_t *ret_count);
/* An image whose removal was interrupted is visited once, without size and date. */
void stream_each_image(const struct ceph *c, const char *prefix,
		       void (*visit)(const struct ceph *c, const struct listed *image));
void stream_read(const struct ceph *c);
void stream_read_head(const struct ceph *c);
/* Reads chunks, each after its length as a uint32_t. Only an empty one gives the image its name. */
void stream_upload(const struct ceph *c);
void stream_list(const struct ceph *c);

/* ---- record.c, which has its data there, too */
/* A line for each image that has one. */
void record_list(const struct ceph *c);
/* The ImageRecords of `names`. */
void record_get(const struct ceph *c);
void record_put(const struct ceph *c);
/* Ignores errors: clusterd tidies what stays behind. */
void record_remove(const struct ceph *c);
/* The same, if the image is gone. */
void record_tidy(const struct ceph *c);

/* ---- blocklist.c */
/* The IP address in a client's "HOST:0/NONCE"; that of this client, or "". Both malloc'ed. */
char *ceph_host_of(const char *address);
char *ceph_own_host(const struct ceph *c);
void blocklist_check(const struct ceph *c);
/* Returns a warning (malloc'ed), or NULL. */
char *blocklist_add_fenced(const struct ceph *c);
/* Returns if the cluster has not blocked this host, or the host is outside the cluster. */
void blocklist_leave(const struct ceph *c);

/* ---- memory.c, survey.c */
void memory_store(const struct ceph *c);
void memory_remove(const struct ceph *c);
void survey_parts(const struct ceph *c);

/* ---- lock.c */
void lock_show(const struct ceph *c);
void lock_break(const struct ceph *c);
/* Breaks the lock of a holder on any host, unless it answers. */
void lock_break_dead(const struct ceph *c);
/* Fails with HV_BUSY if a living client has the image open for writing, also without the lock. */
void lock_check_unused(const struct ceph *c);

/* ---- overlay.c */
/* From `file`, an empty qcow2 image. */
void overlay_create(const struct ceph *c);
/* Prints the virtual size; nothing if there is no such overlay. */
void overlay_size(const struct ceph *c);

/* ---- read.c */
/* Prints "BYTES WRITTEN_S HAS_LOCK IDENTITY". */
void read_identity(const struct ceph *c);
/* Sets a bit in `file` for each change from `since` to `snapshot`, or to now, within `bytes`. */
void read_changes(const struct ceph *c);
void read_serve(const struct ceph *c);

/* ---- snapshot.c */
void snapshot_list(const struct ceph *c);
void snapshot_take(const struct ceph *c);
void snapshot_retake(const struct ceph *c);
void snapshot_delete(const struct ceph *c);
/* To the one of `names`. A missing snapshot is no error. */
void snapshot_rename(const struct ceph *c);
void snapshot_roll_back(const struct ceph *c);
/* Is `snapshot` gone, or has a guest run on the image since? If not, the time does not depend on the size. */
bool snapshot_is_outdated(const struct ceph *c);
/* Prints "1" if the image has changed since the newest snapshot of its VM. */
void snapshot_show_unsaved(const struct ceph *c);
void snapshot_show_data(const struct ceph *c);
/* Deletes those that begin with `snapshot` and with none of `names`; without a `name`, of all images. */
void snapshot_tidy(const struct ceph *c);
/* Fails if the image has clones, or snapshots that are not the cluster's. False: it has no snapshot. */
bool snapshot_check_purge(const struct ceph *c);
/* Deletes all snapshots of an image that passes that check. */
void snapshot_purge(const struct ceph *c);

/* ---- image.c */
bool image_exists(const struct ceph *c);
/* Prints progress as qemu-img does; a callback for librbd. */
int image_progress(uint64_t done, uint64_t total, void *unused);
/* The same without a percentage, for work that is only a part of the verb. */
int image_advance(uint64_t done, uint64_t total, void *unused);
rbd_image_t image_open(const struct ceph *c, bool writes);
void image_size(const struct ceph *c);
/* `since` is a snapshot, or NULL. All ones: not known. */
uint64_t image_use(rbd_image_t image, const char *since, uint64_t size, bool with_parent);
void image_measure(const struct ceph *c);
void image_create(const struct ceph *c);
void image_import(const struct ceph *c);
void image_export(const struct ceph *c);
void image_grow(const struct ceph *c);
/* Frees the room of an image that a hanging client holds. The image is only fit for removal then. */
void image_drop_data(const struct ceph *c);
void image_check_remove(const struct ceph *c);
void image_remove(const struct ceph *c);

#endif
