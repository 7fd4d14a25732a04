/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * list_change.h - hosts are added to corosync's node list and taken out of it while the cluster runs.
 *
 * PURE. One change at a time. Each step is a corosync.conf with the next version that every host
 * whose corosync runs must have before one of them tells all to read it (`corosync-cfgtool -R`): a
 * host with another list would break the ring.
 *
 *   join   LISTING   in the list without a vote
 *          LISTED    the new host may start; it is waited for
 *          VOTING    it is online, and gets its vote
 *   leave  DRAINING  its VMs leave it
 *          UNVOTING  no vote: the others have a majority without it, so its end is no loss
 *          STOPPING  its clusterd and corosync stop
 *          UNLISTING out of the list, and forgotten
 *          A host that is proven off begins with UNLISTING. Several such hosts may leave in one step.
 *   address  see list_address.h
 *   timers   see list_timers.h
 *   UNDOING  corosync refused a list, or the new host did not come: the former nodes, with the next
 *          version. The reason is kept.
 *
 * Votes change by one at a time, so a majority of the new list and one of the former share a host.
 * Hosts that leave together need not keep that: they are off, and an administrator gives them up.
 */
#ifndef HV_RESOURCE_CONTROLLER_MEMBERS_LIST_CHANGE_H
#define HV_RESOURCE_CONTROLLER_MEMBERS_LIST_CHANGE_H

#include "resource/state/cluster_priv.h"

/* There is none in progress, and corosync has the list that the cluster wants. */
void list_join(struct cluster *c, struct node *n, const char *actor);
/* Returns the operation that waits for it. */
hv_op_id list_leave(struct cluster *c, struct node *n, const char *actor);
/* The same for hosts that are off, with one corosync.conf. The change has the name of the first. */
hv_op_id list_leave_together(struct cluster *c, struct node *const *hosts, size_t count,
			     const char *actor);
hv_op_id list_readdress(struct cluster *c, struct node *n, const Hv__NodeAddress *cmd,
			const char *actor);
/* The next step. Not behind a barrier. */
void list_settle(struct cluster *c);
uint64_t list_deadline_us(const struct cluster *c);
/* Operations that hosts carry out for it. */
bool list_is_ours(const struct operation *op);
void list_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);
void list_executor_lost(struct cluster *c, struct operation *op);

/* It is no member any more: as the change wants it, or it was never more than a name. */
bool list_lets_go(const struct node *n);
/*
 * The node is being taken out of the list. If it boots meanwhile, its old file may have two_node and
 * give it a quorum alone, so it must not fence the host that stays.
 */
bool list_is_dropping(const struct node *n);
/* corosync has told a list before, and the cluster has the level at which this matters. */
bool list_is_known(const struct cluster *c);
/*
 * It runs no VM of the cluster's, and cannot go on alone, since its log is not caught up: it is new in
 * corosync's list, and has been no member since; or its clusterd has said goodbye. To fence it would
 * prove nothing more.
 */
bool list_vacant(const struct cluster *c, const struct node *n);
/* Does corosync have the nodes and votes that the cluster wants? */
bool list_agrees(const struct cluster *c);
/* A host whose corosync may run and that cannot be given another list now; NULL: none. */
const struct node *list_out_of_reach(const struct cluster *c);
/*
 * The host of a two_node pair that is off; NULL: none. No host can join then: corosync ignores
 * two_node when a third one is in the ring, and the remaining host would lose its quorum.
 */
const struct node *list_pair_member_off(const struct cluster *c);
/* two_node may come into force just now: no watchdog proves its host off. */
bool list_distrusts_time(const struct cluster *c);
/* Two hosts have a vote, and there is no quorum device: either goes on alone (votequorum(5)). */
bool list_two_node(const struct cluster *c);
/* "host4 joins: ..."; with no change in progress why the latest one was undone; NULL: nothing to say.
 * The caller frees. */
char *list_text(const struct cluster *c);

#endif
