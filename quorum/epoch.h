/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * epoch.h - identity and order of epochs, when votes suffice, and whose log is the best.
 *
 * PURE. doc/internals/protocol.md says why each rule is as it is.
 */
#ifndef HV_QUORUM_EPOCH_H
#define HV_QUORUM_EPOCH_H

#include "quorum/view.h"

/* The votes that commit an entry and open an epoch; the Activate fixes them for the epoch. */
struct vote_rule {
	/*
	 * The votes of which a majority is needed. In a majority epoch those of all configured
	 * nodes: otherwise two of four nodes could commit with the device's vote, and the other two
	 * could lead with that vote behind a barrier without having the entry. In a reduced-quorum
	 * epoch those of its members.
	 */
	uint32_t base_votes;
	uint32_t quorum;       /* votequorum's */
	uint32_t device_votes; /* that votequorum counts besides the nodes' */
};
/* A strict majority of the base and, with the device's votes, at least the quorum. */
bool vote_rule_met(const struct vote_rule *r, uint32_t votes);
/* Do the members hold a strict majority of all configured node votes? The device does not count. */
bool epoch_is_whole(uint32_t member_votes, uint32_t total_votes);

/* The state of a node's log, as its hello reports it. */
struct epoch_point {
	hv_node_id node;
	uint64_t incarnation;
	uint32_t votes;
	uint32_t level;		   /* the highest that it speaks (resource/state/level.h) */
	struct rl_epoch effective; /* latest majority epoch, or one whose barrier was lifted */
	/* The last entry of `effective`; 0: not known (an earlier release does not tell it). */
	uint64_t effective_index;
	struct rl_epoch last_epoch; /* of its last entry */
	uint64_t last_index;
	bool live;	  /* up without a break since it lifted a reduced-quorum epoch's barrier */
	bool needs_state; /* may not be donor */
	bool synced;	  /* in an Activate: has the donor's log already */
	bool follows;	  /* in an Activate: is a member of the epoch that goes on */
	bool learner;	  /* its disk does not take the log: no vote, no donor */
};
/* Same log? Equal epoch and index of the last entry mean equal entries all the way down. */
bool epoch_point_same(const struct epoch_point *a, const struct epoch_point *b);
/*
 * Order of donors, > 0 when `a` is better: effective epoch, who has more of it, live, last epoch,
 * last index, then the lower node id. `live` must come neither first nor before the amount: a live
 * node may have hung while the others, who have its entries, went on in a majority epoch, or while
 * they committed more in the same epoch. As the donor it would take those entries away.
 */
int epoch_point_cmp(const struct epoch_point *a, const struct epoch_point *b);
/* Does `a` hold entries that may have had an effect, and that `b` lacks? */
bool epoch_point_has_more(const struct epoch_point *a, const struct epoch_point *b);
/* The best of those that have a vote and do not need state themselves; NULL if there is none. */
const struct epoch_point *epoch_donor(const struct epoch_point *points, size_t n);

#endif
