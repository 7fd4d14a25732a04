/* SPDX-License-Identifier: GPL-2.0-or-later */
/* volume_call.h - a job's calls on "PLACE/NAME[@SNAPSHOT]" in a storage with NEEDS_OPEN. Worker threads. */
#ifndef HV_HYPERVISOR_STORAGE_VOLUME_CALL_H
#define HV_HYPERVISOR_STORAGE_VOLUME_CALL_H

#include "hypervisor/storage/host_verbs.h"

/* NULL or false: the job has failed. `fd` may be -1. */
struct program *volume_call_start(struct job *j, enum volume_call call, const char *name, int fd);
/* Blocks until the call ends, the time comes (0: the job's deadline), or a cancel. `p` may be NULL. */
bool volume_call_wait(struct job *j, const char *name, struct program *p, uint64_t until_us);
/* The volume's kind of storage, for sentences. */
const char *volume_call_title(const char *name);

#endif
