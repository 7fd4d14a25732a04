/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd_memory.h - a VM's memory as an image in its Ceph pool. Worker threads.
 *
 * libvirt saves to a file and restores from one, so the memory passes through a *staging file* in the
 * host's state directory. Memory that Ceph does not take after its guest has ended becomes a *kept file*
 * there. `image` is "rbd:POOL/NAME", and texts are malloc'ed.
 */
#ifndef HV_HYPERVISOR_STORAGE_STAGING_H
#define HV_HYPERVISOR_STORAGE_STAGING_H

#include "storage/rbd/host/rbd_call.h"

#include <libvirt/libvirt.h>

/* Call once. The first call after a boot deletes the staging files. */
void rbd_memory_init(const char *state_dir, const char *run_dir);
/* Would `vm save` put the memory of this VM into a pool? */
bool rbd_memory_is_pooled(const char *xml);
/* The image for a memory file of the job's VM (running/save.h). NULL: the memory is in a folder. */
char *rbd_memory_image(const struct job *j, const char *file);
char *rbd_memory_staging(const char *image);
char *rbd_memory_kept(const char *image);
/* Deletes the staging file, and frees the room that a check or a fetch has booked for it. */
void rbd_memory_unstage(const char *image);

/* NULL or false: the job has failed. */
bool rbd_memory_fits(struct job *j, virDomainPtr d, const char *image);
/* Begins to copy the staging file into the pool. */
struct program *rbd_memory_store(struct job *j, const char *image);
/* Blocks. Returns a file with the memory. */
char *rbd_memory_fetch(struct job *j, const char *image);
/* Deletes this host's files, and begins to delete the image. */
struct program *rbd_memory_delete(struct job *j, const char *image);

#endif
