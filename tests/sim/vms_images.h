/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_images.h - disk images that remember what was written (option --snapshots).
 *
 * Each VM has two disks. The number of a set of disks (vms_devices.c) names the top image of both.
 * A guest writes whenever it begins or ceases to run, and around each step of a task.
 *
 * S1: the running guest's disks, and those of its definition, read as the guest has written them.
 * S2: a snapshot reads as the disks did when it was taken.
 * S3: each file is known to the cluster, or removed.
 * S4: no guest runs on disks that are partly rolled back (option --ceph).
 */
#ifndef HV_TESTS_SIM_VMS_IMAGES_H
#define HV_TESTS_SIM_VMS_IMAGES_H

#include "tests/sim/vms.h"

#define IMAGE_DISKS 2
#define IMAGE_BLOCKS 16
#define IMAGES_MAX 256 /* of a VM in a run; places are not used again */
#define IMAGE_SNAPSHOTS_MAX 64

struct blocks {
	uint32_t at[IMAGE_BLOCKS]; /* the number of a write; 0: not allocated */
};

/* Also a memory or definition file. The first IMAGE_DISKS are the VM's original disks. */
struct sim_image {
	char path[64];
	char copy[64]; /* its second name, from a move's copy until the drop or undo */
	bool exists;
	bool before_failover; /* the copy that took over has ended the snapshots of that time */
	struct sim_image *backing;
	struct blocks data;
	const struct blocks *reverts_to; /* once the VM's definition names this image */
};

struct vm_images {
	struct sim_image files[IMAGES_MAX];
	size_t n_files;
	struct blocks written[IMAGE_DISKS];
	struct blocks taken[IMAGE_SNAPSHOTS_MAX][IMAGE_DISKS]; /* a snapshot's name is its index */
	bool is_taken[IMAGE_SNAPSHOTS_MAX];
	unsigned names, writes;
	size_t
	    file_disks; /* the later disks are RBD images, and their snapshots are whole copies */
	bool torn;	/* a revert has changed some of the data */
	bool mirrors;	/* QEMU has an active commit that is ready */
};

struct vm_images *images_of(struct sim *s, int k);
/* In `taken`. The last place is that of the latest live clone. */
size_t images_index_of(const char *snapshot);
/* A path that is new gets a place, without existing yet. */
struct sim_image *image_at(struct vm_images *v, const char *path);
struct sim_image *image_top(struct vm_images *v, unsigned disks, size_t disk);
/* The set of disks with `top` in place of the image that has the same original. */
unsigned images_with(const struct vm_images *v, unsigned disks, const struct sim_image *top);
bool images_use(struct vm_images *v, unsigned disks, const struct sim_image *image);
bool image_reads(const struct sim_image *image, const struct blocks *expected);
/* Copies the first blocks of an overlay into its backing file. */
void image_commit(const struct sim_image *overlay, size_t blocks);
/* S1 */
void images_check(struct sim *s, int k, unsigned disks, const char *when);
void images_write(struct sim *s, hv_node_id host, int k);

#endif
