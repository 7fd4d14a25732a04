/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * send_writes.h - takes a guest's writes from QEMU's mirror jobs (hypervisor/backup/mirror.h), as an NBD
 * server with one queue for all disks.
 *
 * A write is queued before the guest learns that it is done. So the writes up to any place in the queue
 * leave the disks as a power cut might.
 */
#ifndef HV_HYPERVISOR_VM_REPLICA_SEND_WRITES_H
#define HV_HYPERVISOR_VM_REPLICA_SEND_WRITES_H

#include "base/base.h"

#define WRITES_BYTES (16ULL << 20) /* a longer queue slows the guest down */

struct guest_write {
	struct guest_write *next;
	uint64_t offset;
	uint32_t disk, len;
	bool zeros;
	uint8_t data[];
};

/* Serves one disk until QEMU hangs up, in any thread. Returns why writes may be missing, or NULL. */
const char *writes_serve(int fd, uint32_t disk, uint64_t bytes, bool (*may_end)(void));
/* Waits until the queue is half full, or a disk has been hung up. */
void writes_await(unsigned ms);
/* Empties the queue; the caller frees each write. *ret_ended: the number of disks that were hung up. */
struct guest_write *writes_take(size_t *ret_ended);

#endif
