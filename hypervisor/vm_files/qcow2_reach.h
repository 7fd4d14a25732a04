/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qcow2_reach.h - how long a qcow2 file must be to have all that its tables point to.
 *
 * Refcounts are not read, so this also holds for a dirty image, and for one that QEMU is writing to.
 */
#ifndef HV_HYPERVISOR_VM_FILES_QCOW2_REACH_H
#define HV_HYPERVISOR_VM_FILES_QCOW2_REACH_H

#include "base/base.h"

struct qcow2_reach {
	uint64_t end, cluster_bytes;
	const char *fault; /* why no image can have these tables; or NULL */
	int error;	   /* errno of a failed read */
};

/* The image is `size` bytes from `start` on. Reads at most `tables`, with progress_beat(). */
struct qcow2_reach qcow2_reach(int fd, uint64_t start, uint64_t size, uint64_t tables);

#endif
