/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * quorum_force.h - `hvcluster quorum force`: an administrator lets a part without quorum go on.
 *
 * Needed when a majority is gone for good, or one of two hosts that were both down. The
 * administrator confirms that each node that this one does not see is off. Then
 *   - corosync is told that the votes it sees are all there are (driver_force), and this node's log
 *     may lead;
 *   - a reduced-quorum epoch begins, behind its barrier: the command is written to the audit trail,
 *     and each node that was named gets its proof, as by `fence confirm`;
 *   - with the barrier lifted the cluster works, and starts the VMs of the missing nodes.
 * The command is refused where it is not needed, where other members are at work, where the list is
 * not exactly that of the missing nodes, and on a node whose own log is lost. The confirmations are
 * kept until every node is proven off.
 */
#ifndef HV_CLUSTERD_REQUESTS_QUORUM_FORCE_H
#define HV_CLUSTERD_REQUESTS_QUORUM_FORCE_H

#include "clusterd/views/views.h"

#define QUORUM_FORCE_AFTER_MS 10000 /* others may still come before that */

struct quorum_force_ops {
	enum hv_rc (*begin)(void *user, char **ret_text); /* driver_force() */
	uint64_t (*propose)(void *user, const Hv__Event *ev, enum rl_entry_type type,
			    hv_node_id fenced);
	bool (*pending)(void *user, uint64_t mark);
};
struct quorum_force {
	bool on, audited;
	char *actor;
	hv_node_id off[HV_MAX_NODES];
	uint64_t marks[HV_MAX_NODES];
	size_t n_off;
};
/* Configured nodes whose clusterd does not work with this one. */
void quorum_force_missing(const struct view *v, struct node_set *ret);
const char *quorum_force_name(const struct view *v, hv_node_id id);
/* Why the command is refused on this node now; NULL: it is not. The caller frees. */
char *quorum_force_refusal(const struct view *v);
/* *ret_text (malloc'ed) and *ret_hint of a refusal. */
enum hv_rc quorum_force_begin(struct quorum_force *f, const struct view *v,
			      const Hv__QuorumForceRequest *req, const struct quorum_force_ops *ops,
			      void *user, char **ret_text, const char **ret_hint);
/* To be called whenever the state has settled and this node may act. */
void quorum_force_look(struct quorum_force *f, const struct cluster *c, size_t barrier,
		       const struct quorum_force_ops *ops, void *user);
void quorum_force_done(struct quorum_force *f);

#endif
