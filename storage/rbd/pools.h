/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd_pools.h - the Ceph storages of this host with their keys, for helper programs. Any thread.
 *
 * hypervisord keeps them in a file of its run directory, which only root reads. Not for pure code.
 */
#ifndef HV_STORAGE_RBD_POOLS_H
#define HV_STORAGE_RBD_POOLS_H

#include "proto/ceph.pb-c.h"

#include <stdbool.h>

/* A link beside that file leads the command line to the program rbd-volume. */
#define RBD_PROGRAM_LINK HV_RUN_DIR "/ceph-pools.program"

/* For hypervisord, before its first thread. Its children inherit the choice. */
void rbd_pools_init(const char *run_dir);
/* False: errno. Does nothing without rbd_pools_init(). */
bool rbd_pools_write(const Hv__RbdPools *pools);

/* NULL: hypervisord has not heard of the storages since the boot. The caller frees. */
Hv__RbdPools *rbd_pools_read(void);
/* The way to a storage with these fields. The caller frees. */
Hv__RbdImage *rbd_pool_new(const char *place, const char *source, const char *key);
/* For a program with one thread: from now on this pool counts as a storage. It is borrowed. */
void rbd_pools_lend(Hv__RbdImage *pool);
/* The way to "POOL" or "POOL/NAME", with or without "rbd:". The caller frees. NULL: no such storage. */
Hv__RbdImage *rbd_pools_find(const char *name);
/* Is that pool a storage, and may the cluster keep more than disks there (GATE_POOL_FILES)? */
bool rbd_pools_keep_files(const char *name);

/* Files that are only in memory, because they have a key. -1: errno. The input of rbd-volume: */
int rbd_request_file(const Hv__RbdImage *request);
/* A ceph.conf for QEMU's tools: */
int rbd_config_file(const Hv__RbdImage *r, uint32_t timeout_s);

#endif
