/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot_tree.h - a VM's snapshots, and the files that hold them (doc/reference/snapshots.md).
 *
 * PURE. A snapshot names one image for each disk, which is never written again: the guest writes to
 * an overlay of it. Snapshots and files are kept apart. Deleting a snapshot only takes it off the
 * list, and the work on the files follows from what is still needed:
 *
 *   an unneeded file without overlays     is removed
 *   an unneeded image with one overlay    takes that overlay's data, and its place (a merge)
 *   an unneeded image with more overlays  stays: a merge would change the other branches
 *
 * A file is listed before it is created and until it is removed, so the same rules clean up after a
 * task that failed.
 *
 * A disk on Ceph has no overlays. Each of its RBD snapshots is listed as a raw file without a backing
 * file, "rbd:POOL/IMAGE@hvcluster-snapshot-ID". The image itself is not listed.
 */
#ifndef HV_RESOURCE_STATE_SNAPSHOT_TREE_H
#define HV_RESOURCE_STATE_SNAPSHOT_TREE_H

#include "base/base.h"
#include "resource/state/record.h"

#define VM_SNAPSHOTS_MAX 24    /* and one more, which holds the former state during a revert */
#define SNAPSHOT_DISKS_MAX 16  /* of a snapshot */
#define SNAPSHOT_FILES_MAX 200 /* of a VM; the tree and the XML fit in one entry of a restore */
#define SNAPSHOT_DESCRIPTION_MAX 200
#define SNAPSHOT_CPU_MAX 3072

#define HALF_REVERTED_TEXT "its disks on Ceph are only partly reverted"

struct snapshot_file {
	uint32_t id;	  /* ascending */
	uint32_t backing; /* of an overlay: a lower id; 0: none that the cluster knows */
	char *path;
	char *format;  /* of a disk image; NULL: a memory or definition file */
	bool created;  /* by a snapshot task; no other file is ever removed */
	bool top;      /* has the latest data of a disk, also of a detached one */
	bool attached; /* named by the VM's definition, as of the latest snapshot task */
	bool loose;    /* a top that the VM did not use in any way at that time: it may be merged */
	bool measured; /* `mib` is known; only in a project (controller/access/quota.h) */
	uint64_t mib;  /* on its storage */
};

struct snapshot_disk {
	char *target;
	uint32_t file;
};

struct vm_snapshot {
	char *name;
	char *parent; /* an earlier snapshot, or NULL */
	char *description;
	uint64_t wall_ms;
	bool running; /* the VM ran when the snapshot was taken */
	bool frozen;  /* and the guest's file systems were frozen */
	bool differs; /* its memory may have devices that its definition lacks */
	struct snapshot_disk *disks;
	size_t n_disks;
	uint32_t memory;  /* a file, or 0 */
	char *cpu_vendor; /* of the host on which that was written; NULL: not known */
	char *cpu;	  /* the <cpu> as the guest had it; the file has only what was asked for */
	uint32_t definition;	 /* the file with the domain XML of that moment */
	char *definition_hash;	 /* a changed file is refused */
	char *vm_name;		 /* libvirt restores memory only under the same name */
	uint32_t mem_mib, vcpus; /* of that definition; 0: taken before GATE_SURVIVE */
	uint64_t disk_mib; /* the VM counts with at least this much; 0: taken outside a project */
};

struct snapshot_tree {
	struct vm_snapshot *items; /* oldest first */
	size_t n_items;
	struct snapshot_file *files;
	size_t n_files;
	char *current; /* the snapshot from which the VM's present state descends, or NULL */
	bool
	    half_reverted; /* the rollback of its RBD images has not ended: the VM must not start */
};

/* Pointers into the tree last until it is changed. */
struct vm_snapshot *snapshot_find(const struct snapshot_tree *t, const char *name);
struct snapshot_file *snapshot_file_get(const struct snapshot_tree *t, uint32_t id);
struct snapshot_file *snapshot_file_find(const struct snapshot_tree *t, const char *path);
/* Is the path that of an RBD snapshot of `image`, which is "rbd:POOL/IMAGE"? */
bool snapshot_is_of_image(const char *path, const char *image);
/* The first RBD snapshot of that image, or NULL. */
const struct snapshot_file *snapshot_image_find(const struct snapshot_tree *t, const char *image);
bool snapshot_tree_uses_pool(const struct snapshot_tree *t);
/* The lowest known image below a file. Files of one disk have the same root. */
uint32_t snapshot_file_root(const struct snapshot_tree *t, uint32_t id);
/* The first snapshot that names the file, or NULL. */
const struct vm_snapshot *snapshot_of_file(const struct snapshot_tree *t, uint32_t id);

/* Adds a child of the current snapshot, and makes it the current one. */
struct vm_snapshot *snapshot_add(struct snapshot_tree *t, const char *name);
/* The snapshot's parent adopts its children. */
void snapshot_drop(struct snapshot_tree *t, struct vm_snapshot *s);
void snapshot_set_current(struct snapshot_tree *t, const char *name);
struct snapshot_file *snapshot_file_add(struct snapshot_tree *t, const char *path,
					const char *format, uint32_t backing);
void snapshot_file_drop(struct snapshot_tree *t, struct snapshot_file *f);

bool snapshot_file_removable(const struct snapshot_tree *t, const struct snapshot_file *f);
bool snapshot_file_mergeable(const struct snapshot_tree *t, const struct snapshot_file *f);
/* An overlay that is to be merged into its backing file, or NULL. */
const struct snapshot_file *snapshot_next_merge(const struct snapshot_tree *t);
/* The backing file takes the overlay's place. The overlay becomes removable. */
void snapshot_merged(struct snapshot_tree *t, struct snapshot_file *overlay);
/* Is a file left to merge or to remove? */
bool snapshot_cleanup_due(const struct snapshot_tree *t);
/* Forgets the files of disks that no snapshot has. Called when no cleanup is due. */
void snapshot_forget_unused(struct snapshot_tree *t);

/* Removes and merges all that is due, and tells each beforehand. `base` is NULL for a removal. */
void snapshot_play_cleanup(struct snapshot_tree *t,
			   void (*tell)(void *user, const struct snapshot_file *f,
					const struct snapshot_file *base),
			   void *user);

struct snapshot_tree snapshot_tree_copy(const struct snapshot_tree *t);
void snapshot_tree_done(struct snapshot_tree *t);
#define _cleanup_tree_ _cleanup_(snapshot_tree_done)

bool snapshot_path_valid(const char *path);
/* Also a name in a pool. */
bool snapshot_place_valid(const char *path);
bool snapshot_tree_valid(const struct snapshot_tree *t);
/* Decodes a tree from a backup into a zeroed *ret. False: damaged, and *ret is empty. */
bool snapshot_tree_decode(const uint8_t *data, size_t len, struct snapshot_tree *ret);

#endif
