/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_guard.h - ends a QEMU for which host_must_close() holds. Any thread but the main loop's.
 *
 * Such a QEMU gives up its locks only if it ends by itself, which takes some milliseconds. While its storage
 * hangs it neither starts nor ends, and libvirt's call waits for it.
 */
#ifndef HV_HYPERVISOR_RUNNING_QEMU_GUARD_H
#define HV_HYPERVISOR_RUNNING_QEMU_GUARD_H

#include "hypervisor/job/job.h"

#include <pthread.h>

#define QEMU_CLOSE_MS 3000

struct qemu_guard {
	const struct job *job;
	uint64_t kill_us;
	int ended; /* an eventfd; -1: nothing is guarded */
	pthread_t thread;
};
/*
 * Until the guard ends, such a QEMU of the job's VM is killed after `kill_us` (0: the job's deadline) or
 * a cancel of the job.
 */
void qemu_guard_begin(struct qemu_guard *g, const struct job *j, uint64_t kill_us);
void qemu_guard_end(struct qemu_guard *g);

#endif
