/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_now.h - the hosts and their votes as they are now: the state, corrected by seen.h. */
#ifndef HV_CLUSTERD_VIEWS_VIEW_NOW_H
#define HV_CLUSTERD_VIEWS_VIEW_NOW_H

#include "clusterd/views/views.h"

/* Has this host left the log because its own messages do not return? */
bool view_corosync_hangs(const struct view *v);
/* Does the cluster act, with this host? Behind a barrier it does not. */
bool view_decides(const struct view *v);
/* Has this host been without the log for longer than a change of the members takes? */
bool view_is_stalled(const struct view *v);

/* The hosts of this ring whose clusterd works. Only their votes help the log. */
void view_working(const struct view *v, struct node_set *ret);
struct vote_count {
	uint32_t present, total; /* both with the witness's */
	bool quorate;
};
struct vote_count view_votes(const struct view *v);

/* The state that is shown. It differs from the log's only on a stalled host. */
enum node_state view_node_state(const struct view *v, const struct node *n);
/* Why it differs; static. NULL: it does not. */
const char *view_node_correction(const struct view *v, const struct node *n);
/* No member, but corosync sees it or it is heard. An empty one has the state OFFLINE. */
bool view_is_apart(const struct view *v, const struct node *n);
/* Is this host the one that has dropped out, while the others may go on? */
bool view_self_is_apart(const struct view *v);

/* Behind a barrier the log takes no reports: what its state lacks, or may. NULL: nothing. The caller frees. */
char *view_unrecorded(const struct view *v);

/* The members of the last effective epoch in this host's log. */
void view_last_members(const struct view *v, struct node_set *ret);
/* Is this one of two hosts, and was that epoch its own alone? */
bool view_ran_last(const struct view *v);
/* For how long the victim had been gone when its failover could begin; 0: it began at once. */
uint64_t view_failover_delay_us(const struct view *v, const struct failover *f);

#endif
