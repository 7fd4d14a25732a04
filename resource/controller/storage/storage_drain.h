/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_drain.h - `storage drain`: one task "move" for each VM of a storage, in the order of names.
 *
 * PURE. A move is planned from the VM's domain XML, which the brain does not read. So the coordinator
 * proposes each step (clusterd/background/storage_drainer.h), and the brain admits its move like an administrator's.
 * A VM that cannot move is noted and passed. A move that a lost host has ended is tried again.
 */
#ifndef HV_RESOURCE_CONTROLLER_STORAGE_STORAGE_DRAIN_H
#define HV_RESOURCE_CONTROLLER_STORAGE_STORAGE_DRAIN_H

#include "resource/controller/answer.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/storage_drain.h"

#define DRAIN_PASSED_MAX 16 /* in one step */

/* Does the VM or one of its snapshots have a file there? */
bool vm_uses_storage(const struct cluster *c, const struct vm *vm, const struct storage *s);
/* Why no drain begins a move now: "the cluster is disarmed". NULL: there is no such cause. */
const char *storage_drain_hindrance(const struct cluster *c);
/* Refuses that the storage loses its name while a drain goes by it. */
struct answer storage_drain_check_name(const struct cluster *c, const struct storage *s);
/* At the end of a step of the brain: takes the results of moves. */
void storage_drains_settle(struct cluster *c);

#endif
