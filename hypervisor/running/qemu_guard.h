/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd_qemu.h - ends a QEMU that has images of Ceph open. Any thread but the main loop's.
 *
 * Such a QEMU gives up its locks only if it ends by itself, which takes some milliseconds. While Ceph
 * hangs it neither starts nor ends, and libvirt's call waits for it.
 */
#ifndef HV_HYPERVISOR_RUNNING_QEMU_GUARD_H
#define HV_HYPERVISOR_RUNNING_QEMU_GUARD_H

#include "hypervisor/job/job.h"

#include <pthread.h>
#include <sys/types.h>

#define RBD_CLOSE_MS 3000

bool rbd_qemu_has_images(pid_t pid);

struct rbd_guard {
	const struct job *job;
	uint64_t kill_us;
	int ended; /* an eventfd; -1: nothing is guarded */
	pthread_t thread;
};
/*
 * Until the guard ends, such a QEMU of the job's VM is killed after `kill_us` (0: the job's deadline) or
 * a cancel of the job.
 */
void rbd_guard_begin(struct rbd_guard *g, const struct job *j, uint64_t kill_us);
void rbd_guard_end(struct rbd_guard *g);

#endif
