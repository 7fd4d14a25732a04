/* SPDX-License-Identifier: GPL-2.0-or-later */
/* carry_scope.h - tells a VM's host which layers go with its local disks, for a migration or its check. */
#ifndef HV_CLUSTERD_REQUESTS_CARRY_SCOPE_H
#define HV_CLUSTERD_REQUESTS_CARRY_SCOPE_H

#include "clusterd/requests/kept_cache.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/state/cluster.h"

/*
 * Without a VM it has only the storages. NULL: there are no local disks, or their layers cannot move yet.
 * The caller frees.
 */
Hv__CarryScope *carry_scope_of(const struct cluster *c, const struct vm *vm);
/*
 * As need_question(): does another VM on `host` use a file of this VM's snapshots, which a live migration
 * deletes there? The host itself finds only overlays, not a VM that has such a file as a read-only disk.
 */
bool carry_scope_question(struct kept_cache *cache, const struct cluster *c, const struct vm *vm,
			  hv_node_id host, Hv__NeedQuestion **ret);

#endif
