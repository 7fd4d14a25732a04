/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lock_wait.h - a recovered VM waits until the storage has dropped the locks of its lost host.
 *
 * PURE. A file server keeps a dead client's locks until that client's lease ends: 90 s on Linux. A
 * start that meets such a lock has not failed. The VM stays STARTING, so that it keeps its room,
 * and has no operation between two tries, so that other VMs get the node's starts.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_LOCK_WAIT_H
#define HV_RESOURCE_CONTROLLER_FENCE_LOCK_WAIT_H

#include "resource/controller/vm/vm_machine.h"

#define LOCK_WAIT_RETRY_US (2 * HV_US_PER_S)
/* A lease and the grace period of a restarted server, with a margin. Then a lock is a failure. */
#define LOCK_WAIT_MAX_US (300 * HV_US_PER_S)

/* Takes each result of a start. True: the VM waits, and the result means nothing else. */
bool lock_wait_result(struct cluster *c, struct vm *vm, const Hv__OpResult *res);
/* For a VM that is STARTING without an operation. True: it is to be tried now. */
bool lock_wait_settle(struct cluster *c, struct vm *vm);

#endif
