/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lun_claims.h - grants and frees the lock and the holds of a shared LUN (proto/lun.proto).
 *
 * PURE. A claim ends by its host's request, by a proof that the host is off, or when the host shows
 * another boot. No time ends it. A place in the queue is no claim: a host that is away keeps it, is
 * passed over, and is not fenced for it.
 */
#ifndef HV_RESOURCE_CONTROLLER_STORAGE_LUN_CLAIMS_H
#define HV_RESOURCE_CONTROLLER_STORAGE_LUN_CLAIMS_H

#include "resource/state/cluster_priv.h"

/*
 * Replies. False: nothing else can follow, so the step neither settles nor moves the cluster's clock,
 * which must not pass a deadline unseen.
 */
bool lun_asked(struct cluster *c, const Hv__Event *ev);
/* Frees the claims of the node's other boots. */
void luns_node_boot(struct cluster *c, struct node *n, const char *boot_id);
/* For a forecast, in which no lun-server would ever give a claim back. */
void luns_keep_still(struct cluster *c);
/* Passes free locks on. */
void luns_settle(struct cluster *c);

#endif
