/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * member_fence.h - may the cluster fence a living member that no administrator has named?
 *
 * PURE. It wants to for storage_loss=fence, on_stop_failure=fence, join_timeout_ms and a LUN's lock.
 * A fence costs working guests, so the host is *spared* if the others would have no quorum, or if the
 * brake holds (fence_window.h). A spared host stays a member, and the wish is not kept: the caller
 * asks again when it has fresh evidence.
 *
 * The reports of a host that is to be fenced no longer count, so its evidence grows old. The fence
 * is therefore called off when all devices have failed and up to three members had a turn, or when
 * the host must be spared by now.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_MEMBER_FENCE_H
#define HV_RESOURCE_CONTROLLER_FENCE_MEMBER_FENCE_H

#include "resource/state/cluster_priv.h"

/* True also raises the alert. */
bool member_fence_spares(struct cluster *c, struct node *n);
/* As node_want_fence(); false also if the host is spared. */
bool member_fence_want(struct cluster *c, struct node *n, struct why why);
/* Is the host to be fenced by such a wish? That does not outlast a restart of its clusterd. */
bool member_fence_is_unasked(const struct cluster *c, const struct node *n);
/* Before a device is used on a LOST node. True: the fence is called off. */
bool member_fence_reconsider(struct cluster *c, struct node *n);
/* The host, which never left, is a member again, and reports what it runs. */
void member_fence_call_off(struct cluster *c, struct node *n, const char *cause);

#endif
