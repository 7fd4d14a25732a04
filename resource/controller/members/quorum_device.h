/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * quorum_device.h - adds and removes corosync's quorum device while the cluster runs.
 *
 * PURE. One more kind of change of corosync.conf (list_change.h). The *witness* is the host that runs
 * corosync-qnetd; the *client* is corosync-qdevice on each cluster host.
 *
 *   add     DISTRIBUTING   each host fetches the certificate and checks that it reaches the witness
 *           CONFIGURING    corosync.conf gets the device and loses two_node, in one reload
 *           CONNECTING     each host starts its client and waits for the witness's vote
 *   remove  DISCONNECTING  each host stops its client: votequorum ignores two_node while a device votes
 *           UNCONFIGURING  corosync.conf loses the device and gets two_node back
 *
 * A failed addition is undone by the phases of a removal, and the other way round.
 */
#ifndef HV_RESOURCE_CONTROLLER_MEMBERS_QUORUM_DEVICE_H
#define HV_RESOURCE_CONTROLLER_MEMBERS_QUORUM_DEVICE_H

#include "resource/state/cluster_priv.h"

/*
 * Adds a device if corosync.conf has none, else removes it. `base` is the file afterwards, `source` the
 * node that has the certificate (0 for a removal). Returns the operation that waits for the change.
 */
hv_op_id quorum_device_begin(struct cluster *c, const char *base, hv_node_id source,
			     const char *actor);
/* Returns whether the phase has changed. */
bool quorum_device_step(struct cluster *c);
/*
 * The last step of a join or a removal; true when it is done or not needed. The client exits when a node
 * or the device has no vote (ffsplit), so each host starts it again if the device has a vote now.
 */
bool quorum_device_reconnect(struct cluster *c);
void quorum_device_result(struct cluster *c, const struct node *n, const Hv__OpResult *res);
/* Hosts may disagree about the device's vote just now, so two parts could both have quorum. */
bool quorum_device_unsettled(const struct cluster *c);
/*
 * Would one more listed node cost the quorum? The witness counts nodes, also those without a vote, and
 * votes only for a part with at least half of them.
 */
bool quorum_device_blocks_join(const struct cluster *c);
/* The first listed node that is not online; NULL: all are. */
const struct node *quorum_device_absent_node(const struct cluster *c);

#endif
