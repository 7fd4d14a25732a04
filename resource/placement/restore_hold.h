/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_hold.h - what a restore of many VMs keeps from happening to their backups. PURE.
 *
 * A VM that is yet to be restored has bad disks. A job would store those, and its retention would
 * delete the good points, on every target. A recovery holds all VMs, also before it has its list.
 */
#ifndef HV_RESOURCE_PLACEMENT_RESTORE_HOLD_H
#define HV_RESOURCE_PLACEMENT_RESTORE_HOLD_H

#include "resource/state/cluster_priv.h"
#include "resource/state/restore_list.h"

#define RECOVERY_HOLDS "backup jobs, copies and retention rest until the recovery has ended"

/* The place that the VM has in the list, or would get. */
size_t restore_item_place(const struct restore_list *l, const char *uuid);
struct restore_item *restore_item_find(const struct restore_list *l, const char *uuid);
/* The recovery that is in progress; NULL: none. */
const struct operation *restore_recovery(const struct cluster *c);
/* Was the VM to get other disks, and has not got them? `vm` may be NULL. */
bool restore_item_is_owed(const struct restore_list *l, const struct restore_item *it,
			  const struct vm *vm);
/* The operation that holds the VM's backups; NULL: none. */
const struct operation *restore_holder(const struct cluster *c, const char *uuid);
/* The same as a static sentence. */
const char *restore_hold(const struct cluster *c, const char *uuid);
/* The same, if the run's present step is one that has to wait. */
const char *restore_hold_of_run(const struct cluster *c, const struct backup_run *run);
/* The name of a VM that is yet to be restored from the target; NULL: none. */
const char *restore_user_of_target(const struct cluster *c, const char *target);

#endif
