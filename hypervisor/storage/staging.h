/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * staging.h - a VM's memory as a volume in a storage without folders. Worker threads.
 *
 * libvirt saves to a file and restores from one, so the memory passes through a *staging file* in the
 * host's state directory. Memory that the storage does not take after its guest has ended becomes a *kept file*
 * there. `image` is "PLACE/NAME", and texts are malloc'ed.
 */
#ifndef HV_HYPERVISOR_STORAGE_STAGING_H
#define HV_HYPERVISOR_STORAGE_STAGING_H

#include "hypervisor/storage/volume_call.h"

#include <libvirt/libvirt.h>

/* Call once. The first call after a boot deletes the staging files. */
void staging_init(const char *state_dir, const char *run_dir);
/* Would `vm save` put the memory of this VM into a volume? */
bool staging_is_needed(const char *xml);
/* The image for a memory file of the job's VM (running/save.h). NULL: the memory is in a folder. */
char *staging_volume(const struct job *j, const char *file);
char *staging_file(const char *image);
char *staging_kept(const char *image);
/* Deletes the staging file, and frees the room that a check or a fetch has booked for it. */
void staging_end(const char *image);

/* NULL or false: the job has failed. */
bool staging_fits(struct job *j, virDomainPtr d, const char *image);
/* Begins to copy the staging file into the volume. */
struct program *staging_store(struct job *j, const char *image);
/* Blocks. Returns a file with the memory. */
char *staging_fetch(struct job *j, const char *image);
/* Blocks. Returns the XML in the memory, for which only its head is fetched. */
char *staging_describe(struct job *j, virConnectPtr v, const char *image);
#define STAGING_UNREADABLE "the snapshot's memory cannot be read (revert with --without-memory)"
/* Deletes this host's files, and begins to delete the image. */
struct program *staging_delete(struct job *j, const char *image);

#endif
