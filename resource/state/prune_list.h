/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prune_list.h - the replicated part of `backups prune`, which its operation holds. PURE. */
#ifndef HV_RESOURCE_STATE_PRUNE_LIST_H
#define HV_RESOURCE_STATE_PRUNE_LIST_H

#include "base/base.h"
#include "proto/ids.h"

#define PRUNE_ITEMS_MAX (2 * HV_MAX_VMS) /* removed VMs have repositories, too */

/* As BackupPruned. */
struct prune_item {
	char *name, *uuid;
	uint64_t expire_before_s;
};

struct prune_list {
	char *target;
	struct prune_item *items; /* that have no run yet, the next one first */
	size_t n_items;
};

#endif
