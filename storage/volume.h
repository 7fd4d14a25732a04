/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * volume.h - a disk or an ISO on a storage of any kind.
 *
 * Each verb can be repeated, and may hang with its storage. So verbs run in helper programs, which are
 * killed, and an error ends the program (base/fail.h).
 *
 * A name is opaque above this header. Each stored spelling is one: a path, "POOL/IMAGE", or
 * "rbd:POOL/IMAGE[@SNAPSHOT]". The source of a copy may also be a file in QEMU's "json:" notation.
 *
 * QEMU's tools reach the data only through volume_open() and volume_node(), a new volume reads as zeros,
 * and no verb renames one. So a kind may activate its volumes, as shared LVM must. Only the verbs under
 * "changes" alter a storage's metadata.
 */
#ifndef HV_STORAGE_VOLUME_H
#define HV_STORAGE_VOLUME_H

#include "proto/ceph.pb-c.h"
#include "proto/storage_kind.h"
#include "proto/usage.pb-c.h"
#include "storage/deletion.h"
#include "storage/room.h"

/* The texts are borrowed. */
struct volume {
	const char *name;
	const char *format; /* never probed */
};

/* With the format that its kind gives new disks. */
struct volume volume_for_disk(const char *name);
/* Are these two spellings of one name? */
bool volume_is_same(const char *a, const char *b);
/* Has its kind all these abilities? Not for CAN_SHARE and NEEDS_MOUNT. */
bool volume_has(const char *name, unsigned abilities);

/* Borrows a request's ways to a VM's volumes. Other volumes are reached through their storage. */
void volumes_learn(Hv__RbdImage *const *images, size_t count);
/* Fails if the volume needs a way, and the request had none. */
void volume_check_learned(const char *name);

/* As the guest sees it. */
uint64_t volume_bytes(struct volume v);
struct volume_data {
	uint64_t bytes; /* that a copy takes, with those of the volume's bases */
	bool is_bound;	/* any part of them may be zeros, which a copy at rest leaves out */
};
struct volume_data volume_data(struct volume v);
void volume_check_exists(const char *name);
/* Fails if somebody writes to it, unless QEMU's own lock would tell so. */
void volume_check_idle(const char *name);
/* Fails if a QEMU has it open or it is no plain volume, unless the storage itself would refuse to part with it. */
void volume_check_unused(const char *name);
/* Fails if the storage knows of clones or foreign snapshots. */
void volume_check_removable(const char *name);
/* A small volume byte for byte. The caller frees `data`, which is NULL for a missing file. */
ProtobufCBinaryData volume_load(const char *name);

/* Makes the names that were added to a place, or deleted from it, durable. */
void storage_sync(const char *place);
struct space storage_space(const char *place);
/* Of the storage that has the volume, or will have it. */
struct space volume_space(const char *name);

/* Is this place or volume in an added storage with NEEDS_OPEN, which may keep more than disks? Never fails. */
bool storage_keeps_files(const char *name);
/* The source of the volume's storage, as `storage add` has stored it. Malloc'ed. */
char *storage_source(const char *name);
/* Why the volume's storage may lead to other data than `way` does; malloc'ed, or NULL. Takes `way`. */
char *volume_outside_storage(const char *name, Hv__RbdImage *way);

/* Adds the disks and sums of the storages with NEEDS_OPEN. */
void storages_measure(const Hv__UsageQuestion *q, Hv__Usage *usage);
bool storages_have_measured(const Hv__UsageQuestion *q, const Hv__KeptFile *kept);

struct stored_image {
	const char *name; /* as in proto/image_name.h */
	uint64_t bytes, made_s;
};
typedef void stored_image_found(const struct stored_image *image, void *user);
/* The ISOs and disk images of a storage with NEEDS_OPEN. Waits some seconds at most. Returns an error (malloc'ed), or NULL. */
char *storage_list_images(const char *place, stored_image_found *found, void *user,
			  struct space *ret);

struct open_volume {
	struct volume volume;
	char *address;	   /* for QEMU's tools */
	const char *cache; /* their cache mode in which no failed write goes unnoticed */
	bool is_remote;	   /* parallel requests pay */
	const char *fault; /* why the storage holds up writes; NULL: none is known */
	int fd;		   /* the kind's own, as is the next */
	void *watch;
};
struct open_volume volume_open(struct volume v, bool writes);
/* After a write: returns when that is durable. */
void volume_close(struct open_volume *o);

/* The volume as a block node, for a chain of several. The caller frees. NULL: the name is not UTF-8. */
struct json_t *volume_node(struct volume v);

/* ---- changes */

/* Replaces a volume of that name. */
void volume_create(struct volume v, uint64_t bytes);
/* A thin clone of a base in the same storage. 0 bytes: as large as that. `subclusters`: qemu_img.h. */
void volume_clone(struct volume base, const char *name, uint64_t bytes, bool subclusters);
/* Also a snapshot. Refuses a volume that is open; a missing one is no error. */
void volume_remove(const char *name, enum deletion reason);
/* Removes a volume that no guest has used, without waiting for the lock of a writer that was killed. */
void volume_discard(const char *name, enum deletion reason);
/* Removes the volumes beside this one in which that VM has saved its memory. */
void volume_remove_memory(const char *name, const char *uuid);

/* A stopped VM's disk as the base of thin clones. Without CAN_CLONE there is nothing to do. */
enum base_step {
	BASE_CHECK_POSSIBLE,
	BASE_CHECK_IDLE,
	BASE_MAKE, /* clones of a former base keep their data */
	BASE_CHECK_NO_CLONES,
	BASE_DROP,
};
void volume_base(const char *name, enum base_step step);

#endif
