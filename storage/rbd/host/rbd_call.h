/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_call.h - a job's calls of rbd-volume on "rbd:POOL/NAME[@SNAPSHOT]", with the storage's key. Worker threads. */
#ifndef HV_STORAGE_RBD_HOST_RBD_CALL_H
#define HV_STORAGE_RBD_HOST_RBD_CALL_H

#include "storage/rbd/rbd_object.h"
#include "storage/rbd/rbd_program.h"
#include "hypervisor/job/job.h"

#define RBD_SILENT_TEXT "Ceph does not answer in time, or is full: see 'ceph health detail'"

/* NULL or false: the job has failed. `fd` may be -1. */
struct program *rbd_call_start(struct job *j, const char *verb, const char *name, int fd);
/* Blocks until the call ends, the time comes (0: the job's deadline), or a cancel. `p` may be NULL. */
bool rbd_call_wait(struct job *j, struct program *p, uint64_t until_us);
/* Does the pool take a write now, and has it room for so many bytes? Blocks for some seconds. */
bool rbd_call_probe(struct job *j, const char *name, uint64_t bytes);

#endif
