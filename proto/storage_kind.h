/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_kind.h - the kinds of storage. PURE.
 *
 * A row here is all that the brain, clusterd and the commands know of a kind. They ask what a storage
 * can do, never which kind it is. The verbs are in the kind's folder of storage/.
 */
#ifndef HV_PROTO_STORAGE_KIND_H
#define HV_PROTO_STORAGE_KIND_H

#include "proto/ids.h"

#include <stdbool.h>
#include <string.h>

#define HV_RBD "rbd:" /* "rbd:vms" is the pool vms of Ceph. Such places sort after all others */

enum storage_ability {
	CAN_SHARE = 1 << 0, /* several hosts may see the same volumes */
	CAN_MAKE = 1 << 1,  /* the cluster makes, grows and removes volumes */
	CAN_FOLDERS =
	    1 << 2, /* a VM gets a folder, and snapshots and thin clones are qcow2 overlays */
	CAN_SNAPSHOT = 1 << 3,	  /* the storage takes snapshots itself: "VOLUME@SNAPSHOT" */
	CAN_CLONE = 1 << 4,	  /* and makes thin clones of them */
	CAN_TRACK = 1 << 5,	  /* and tells the changes between two of them */
	CAN_SMALL_FILES = 1 << 6, /* firmware state, a replica's state, definitions */
	NEEDS_MOUNT = 1 << 7,	  /* hosts attach it, from a source */
	NEEDS_OPEN = 1 << 8, /* a volume has no path: it is "PLACE/NAME", and is opened by a verb */
	NEEDS_KEY = 1 << 9,
	CAN_COPIES = 1 << 14,  /* it may keep replicas' copies, and a folder may keep backups */
	NEEDS_HOLDS = 1 << 15, /* it has no locks, so the log has them (resource/state/lun.h) */
	MAY_BE_LUN = 1 << 16,  /* so a fence device that cuts off a SAN may stop a host's writes */
};
#define AS_FOLDER (CAN_MAKE | CAN_FOLDERS | CAN_SMALL_FILES)

/* Stored as numbers: rows are added at the end. A place that begins with `prefix` is of this kind. */
/* clang-format off */
#define STORAGE_KINDS(X) \
	/*NAME    name      title                prefix   abilities */ \
	X(FOLDER, "folder", "a folder",          "",      CAN_SHARE | AS_FOLDER | CAN_COPIES) \
	X(DEVICE, "device", "a block device",    "/dev/", CAN_SHARE | MAY_BE_LUN) \
	X(POOL,   "pool",   "a pool of libvirt", HV_POOL, CAN_SHARE | MAY_BE_LUN) \
	X(NFS,    "nfs",    "NFS",               "",      CAN_SHARE | AS_FOLDER | CAN_COPIES | NEEDS_MOUNT) \
	X(RBD,    "rbd",    "Ceph",              HV_RBD,  CAN_SHARE | CAN_MAKE | CAN_SNAPSHOT | CAN_CLONE | CAN_TRACK | \
	                                                  CAN_SMALL_FILES | CAN_COPIES | NEEDS_OPEN | NEEDS_KEY) \
	X(LOCAL,  "local",  "a local storage",   "",      AS_FOLDER | CAN_COPIES) \
	X(LVM,    "lvm",    "a shared LUN",      "",      CAN_SHARE | AS_FOLDER | NEEDS_MOUNT | NEEDS_HOLDS | MAY_BE_LUN)
/* clang-format on */

enum storage_kind {
#define X(NAME, ...) STORAGE_KIND_##NAME,
	STORAGE_KINDS(X)
#undef X
	    STORAGE_KIND_COUNT
};

/* Stands for the marker of a storage that shows itself without one. */
#define STORAGE_NO_MARKER 1
/* Holds the marker, in the storage's folder. */
#define STORAGE_MARKER_FILE ".hvcluster-storage"
#define VM_FOLDER_SUFFIX ".hvm"		/* of the folder that `vm create` makes for a VM */
#define EXPORT_FOLDER_SUFFIX ".partial" /* of the folder in which `vm export` works */
#define VM_FOLDER_MARK ".hvcluster-"	/* with that VM's UUID, its record or an empty file there */

/* Beside the bits of VmAdd.media_places, which an earlier release has left 0. */
#define MEDIA_PLACES_KNOWN (1U << HV_MAX_VM_STORAGE)

const char *storage_kind_name(enum storage_kind kind);
/* For sentences: "the disk is on TITLE". */
const char *storage_kind_title(enum storage_kind kind);
/* STORAGE_KIND_COUNT: there is none of that name. */
enum storage_kind storage_kind_find(const char *name);
/* The kind of a place or a volume by its name alone. Only a storage's record tells NFS, LOCAL and LVM. */
enum storage_kind storage_kind_at(const char *place);

/* Has the kind all these abilities? */
bool storage_kind_has(enum storage_kind kind, unsigned abilities);
/* The same for storage_kind_at(), so not for CAN_SHARE and NEEDS_MOUNT. */
bool storage_at_has(const char *place, unsigned abilities);
/* Can the cluster make volumes there? Those without a path need the key that `storage add` brings. */
bool storage_kind_takes_volumes(enum storage_kind kind, bool is_added);

/* Is the path `folder`, or below it? "" contains every path. */
static inline bool storage_lies_in(const char *path, const char *folder)
{
	size_t len = strlen(folder);

	while (len && folder[len - 1] == '/')
		len--;
	return !len || (strncmp(path, folder, len) == 0 && (!path[len] || path[len] == '/'));
}

static inline bool storage_is_vm_folder(const char *folder)
{
	const char *dot = strrchr(folder, '.');

	return dot && strcmp(dot, VM_FOLDER_SUFFIX) == 0;
}

/* Takes doubled and final slashes and "/." out of a path, in place. ".." stays: links change it. */
static inline void storage_place_tidy(char *path)
{
	char *to = path;

	for (const char *at = path; *at; at++) {
		if (*at == '/' && at[1] == '.' && (at[2] == '/' || !at[2]))
			at++;
		else if (*at != '/' || (at[1] && at[1] != '/'))
			*to++ = *at;
	}
	if (to == path && *path)
		*to++ = '/';
	*to = '\0';
}

/* Could a storage lose one of its servers now? Only Ceph tells. Worst last; stored as numbers. */
enum redundancy {
	REDUNDANCY_UNTOLD,
	REDUNDANCY_UNSEEN, /* the key may not ask, or Ceph has no manager */
	REDUNDANCY_FULL,
	REDUNDANCY_RECOVERING, /* degraded, and data is being copied */
	REDUNDANCY_DEGRADED,
};
#define REDUNDANCY_WORD "redundancy="

#endif
