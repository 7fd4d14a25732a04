/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd_locks.h - the locks that a VM's dead QEMU has left on its images. Worker threads.
 *
 * The next QEMU's first write would wait 30 s for them. The cluster starts or resumes a VM only with
 * proof that no other QEMU of it runs, so these two jobs break them. Nobody waits for the break: if it
 * fails, Ceph's own time-out still frees the image.
 */
#ifndef HV_STORAGE_RBD_HOST_RBD_LOCKS_H
#define HV_STORAGE_RBD_HOST_RBD_LOCKS_H

#include "hypervisor/job/job.h"

#include <libvirt/libvirt.h>

/*
 * For a START whose VM is absent. False: return *ret_step, because Ceph has not
 * answered yet, or a living client writes to an image.
 */
bool rbd_locks_before_start(struct job *j, virConnectPtr v, void **state, enum job_step *ret_step);
/* Why the locks could not be looked at, malloc'ed; NULL: they were. */
char *rbd_locks_warning(const void *state);
void rbd_locks_release(void *state);
/* The source of a migration may have died before it gave its locks up. */
void rbd_locks_after_resume(virDomainPtr d);

#endif
