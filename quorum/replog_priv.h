/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replog_priv.h - the state of the replicated log, shared by its files and by nobody else:
 *
 *   replog.c      inputs, timers, status
 *   proposals.c   our own proposals, in order, until they are applied
 *   due.c         when the clock is to be looked at again
 *   hello.c       what a node says of its log when it looks for an epoch
 *   activation.c  who activates an epoch, when, with whom; leaving out and taking in
 *   accept.c      an activate is delivered: follow it or not; promises; the first entry
 *   alone.c       the last of two nodes goes on without votes and proofs
 *   commit.c      append, durable, ack, commit, apply; digests; who is silent
 *   compact.c     the state becomes the log's new base
 *   catchup.c     how a laggard gets what it lacks
 *   donor.c       and who gives it
 */
#ifndef HV_QUORUM_REPLOG_PRIV_H
#define HV_QUORUM_REPLOG_PRIV_H

#include "proto/content_set.h"
#include "quorum/entries.h"
#include "quorum/epoch.h"
#include "quorum/outbox.h"
#include "quorum/peer_msg.h"

#define REPORTS 8	  /* digests remembered of each member */
#define OWN_DIGESTS 1024  /* and of ourselves */
#define OWN_HEARTBEATS 16 /* heartbeats whose return is awaited */
#define SYNC_PATIENCE 5	  /* a syncing member may be silent this many times longer */
#define BUFFER_MAX 65536  /* entries that a syncing member holds back; then it begins again */

/* What a peer has last reported of its log. */
struct hello {
	bool valid;
	struct rl_ring ring;
	struct node_set members;
	uint64_t seen, promised, cluster_us;
	uint64_t wall_ms, heard_us; /* the peer's wall clock (0: not said), and our time then */
	uint32_t outage_ms;
	struct epoch_point point;
	bool caught_up, quorate, quorum_known, disk_failed;
};
struct peer {
	hv_node_id id;
	uint64_t incarnation; /* highest heard; messages of older ones are ignored */
	bool was_away;	      /* a view has lacked the peer since it was last heard */
	/* When the peer last spoke of an epoch in this view; 0: not since its hello. */
	uint64_t epoch_heard_us;
	struct hello hello;
};

/* A member of the epoch. */
struct member {
	hv_node_id id;
	uint64_t incarnation;
	uint32_t votes, level;
	bool intact;  /* its promise counts: it has not lost its store */
	bool learner; /* follows without a vote */
	bool stalled; /* its disk does not take the log, as it reports */
	bool promised;
	bool synced;
	uint64_t acked;
	uint64_t heard_us;
	uint64_t lag_target, lag_us; /* since lag_us it has not acked lag_target */
	uint64_t progress;
	struct {
		uint64_t index, digest;
	} reports[REPORTS];
	unsigned next_report;
};

struct epoch_state {
	bool active;
	bool begun;  /* its view entry was delivered */
	bool opened; /* this node has activated the epoch, and has sent the view entry */
	bool minority;
	struct rl_epoch id;
	struct node_set members, lost, in_ring, barrier;
	struct node_set heard; /* of `lost`, by the promises so far */
	struct member m[HV_MAX_NODES];
	struct vote_rule rule, promise_rule;
	uint32_t member_votes;
	hv_node_id donor;
	uint64_t first_index; /* index of the view entry; 0: not known while this node is syncing */
	uint64_t since_us;
	uint64_t promise_write; /* the write that makes our promise durable */
	bool promise_sent;
	uint64_t ack_from_write; /* earlier writes made another log durable */
	uint64_t acked;		 /* our last ack */
	uint64_t heartbeat_us, heartbeat_seq;
	uint64_t heartbeats_us[OWN_HEARTBEATS]; /* when they were sent, by number; */
	uint64_t heartbeat_back_us;		/* and the latest of them that came back */
};

/* Laggard: what has come so far, and the entries of the epoch that wait behind it. */
struct taking {
	bool on;
	bool running; /* a transfer that we can use is under way */
	uint64_t asked_us, moved_us, progress;
	uint64_t transfer;
	uint32_t parts, next_part;
	bool snapshot;
	uint64_t base_index, last_index, common_index, first_index;
	struct rl_epoch base_epoch, base_effective;
	bool ahead;	/* only contents come: the rest is asked for afterwards */
	uint64_t write; /* the latest that puts contents on our disk */
	bool waits;	/* for `write`: then this node asks again */
	uint32_t names;
	uint8_t *state; /* the record, and behind it the names of its contents */
	uint64_t state_len, state_have;
	struct image *image; /* complete, and the driver is reading it */
	struct log_entry *got;
	size_t n_got, cap_got;
	struct log_entry *held;
	size_t n_held, cap_held;
};
/* Donor: one transfer at a time. */
struct giving {
	bool on;
	uint64_t transfer;
	bool snapshot;
	uint64_t base_index, last_index, common_index, first_index;
	struct rl_epoch base_epoch, base_effective, common_epoch;
	struct image *image; /* whose record is sent */
	uint8_t *names;	     /* of its contents */
	uint64_t state_pos;  /* in the record, and then in the names */
	bool ahead;
	struct content **contents; /* contents that the laggard lacks */
	size_t n_contents, content_pos;
	struct log_entry *items;
	size_t n, pos;
	uint32_t part, parts;
};

/* The state that is to be the log's base, once the disk holds what it names. */
struct next_base {
	struct image *image; /* NULL: none */
	uint64_t index;
	struct content **fresh; /* contents that the disk does not have yet; the image's */
	size_t n_fresh, pos;
	uint64_t write; /* the latest that puts some of them on the disk */
};

struct proposal {
	enum rl_entry_type type;
	hv_node_id fenced_node;
	struct blob *blob;
	bool sent;    /* sent in the present epoch */
	bool applied; /* applied behind a barrier, so that it may be undone */
};

struct pending_write {
	uint64_t number, last_index, since_us;
};

struct replog {
	hv_node_id self;
	uint64_t incarnation;
	struct rl_config cfg; /* timeouts and limits; its node list is in `nodes` */
	rl_snapshot_fn snapshot_fn;
	void *user;

	uint64_t now_us, cluster_us, wall_ms;
	uint64_t ticked_us; /* the last RL_IN_TICK */
	struct node_list nodes;
	struct entries log;
	uint64_t promised;
	uint64_t commit_index, applied_index;
	bool more_committed;  /* than apply_at_once: they follow with the next tick */
	size_t applied_bytes; /* of entries, since the state was encoded last */
	struct next_base next;
	struct content_set held; /* while we need some: the contents that we have */
	struct outbox out;
	struct unpack_room room; /* of the message that is read */

	/* CPG view */
	bool in_view, left_out;
	struct rl_ring ring;
	struct node_set view, ring_members;
	uint64_t detected_us; /* by our clock: the time of the cluster may leap meanwhile */
	struct {
		bool known, quorate;
		struct rl_ring ring;
		uint32_t quorum, device_votes;
	} told, votes; /* by votequorum, and as they count (alone_count_votes()) */
	bool worked;   /* this node was in an epoch that has committed something */
	/*
	 * Since when there is no quorum, no corosync or a stall; 0: this node works, or has not
	 * worked yet.
	 */
	uint64_t no_quorum_us;
	uint64_t seen;		 /* highest activate number delivered in this view */
	uint64_t hello_since_us; /* since when this node looks for an epoch */
	uint64_t hello_sent_us;
	unsigned hello_count;
	uint64_t activate_sent_us; /* 0: no activate of this node is under way */
	bool want_again;	   /* nodes or votes changed under a running epoch */
	struct peer peers[HV_MAX_NODES];
	size_t n_peers;

	struct epoch_state ep;
	struct taking taking;
	struct giving giving;
	uint64_t transfers;
	bool caught_up, live, needs_state, disk_failed;
	struct rl_alone alone;
	bool peer_unseen;
	bool retired; /* rl_retire() */
	bool stalled; /* this node's disk does not take the log, as it has told the others */

	/* durability */
	uint64_t next_write, durable_write, durable_index;
	struct pending_write *writes;
	size_t writes_head, n_writes, writes_cap;

	struct proposal *pending;
	size_t pending_head, n_pending, pending_cap, n_unsent;

	struct {
		uint64_t index, digest;
	} digests[OWN_DIGESTS];
	uint64_t brain_index, brain_digest;
	/* The cluster's level: the highest that the state or a peer's hello has named. */
	uint32_t level;
	bool level_rose; /* compact soon */

	bool status_dirty;
	struct rl_status status;
	uint64_t refused;
};

/* replog.c */
void rl_send(struct replog *log, Hv__PeerMessage *m);
struct peer *rl_peer(struct replog *log, hv_node_id id);
bool rl_ring_equal(const struct rl_ring *a, const struct rl_ring *b);
bool rl_quorate(const struct replog *log); /* votequorum's answer for this view's ring is yes */
/* Numbers the write, remembers how far the log reaches after it, puts it out. */
uint64_t rl_write(struct replog *log, struct rl_write *w, uint64_t first, uint64_t last);
bool rl_is_active(const struct replog *log); /* begun and holding the epoch's log */
bool rl_stalled(const struct replog *log);   /* our disk does not take the log now */
/* When writes under way will count as a stalled disk. */
uint64_t rl_stalls_us(const struct replog *log);

/* proposals.c */
void proposals_flush(struct replog *log);
void proposals_unsent(struct replog *log); /* a new epoch: all are to be sent again */
void proposals_applied(struct replog *log, const struct log_entry *en);
void proposals_certain(struct replog *log); /* the barrier is lifted: what was applied stays */
void proposals_done(struct replog *log);

/* hello.c */
void hello_view(struct replog *log); /* a new view was set: begin to look for an epoch */
void hello_send(struct replog *log);
void hello_in(struct replog *log, struct peer *p, const Hv__PeerMessage *msg);
/* Leaves the epoch and, if there is a view, looks for another one. */
void hello_leave_epoch(struct replog *log);
void hello_own_point(const struct replog *log, struct epoch_point *ret);
/* For how long there was no quorum since this node worked; UINT32_MAX: it has never worked. */
uint32_t hello_outage_ms(const struct replog *log);
bool hello_current(const struct replog *log, const struct peer *p);
/* Has the cluster left the peer's release behind? Then the peer takes part in nothing. */
bool hello_outdated(const struct replog *log, const struct peer *p);
void hello_tick(struct replog *log);
uint64_t hello_again_us(const struct replog *log);

/* activation.c */
void activation_try(struct replog *log); /* the first epoch of a view */
void activation_again(
    struct replog *log); /* the next one within it, if members are to be left out or taken in */

/* accept.c */
void accept_activate(struct replog *log, hv_node_id sender, const Hv__Activate *m);
void accept_promise(struct replog *log, hv_node_id sender, const Hv__Promise *m);
void accept_durable(struct replog *log);

/* alone.c */
void alone_resume(struct replog *log);
bool alone_leads(const struct replog *log);
void alone_promises(struct replog *log); /* the epoch in log->ep */
bool alone_ends_by_list(struct replog *log);
void alone_count_votes(struct replog *log); /* after a new answer or view */

/* commit.c */
struct member *commit_member(struct replog *log, hv_node_id id);
struct member *commit_heard(struct replog *log, hv_node_id sender, const Hv__EpochId *epoch);
void commit_append(struct replog *log, hv_node_id sender, const Hv__Append *m);
void commit_ack(struct replog *log, hv_node_id sender, const Hv__Ack *m);
void commit_heartbeat(struct replog *log, hv_node_id sender, const Hv__Heartbeat *m);
void commit_durable(struct replog *log);
/* Tells the others if the state of this node's disk has changed. */
void commit_stalled(struct replog *log);
void commit_advance(struct replog *log);
/* Has the member not been heard, or not acked for too long? */
bool commit_silent(const struct replog *log, const struct member *m);
void commit_tick(struct replog *log);
void commit_rewind(struct replog *log); /* the brain goes back to the base */

/* compact.c */
void compact_step(struct replog *log);
void compact_stop(struct replog *log);
/* How many of these are sent or written at a time; at least one, if there are any. */
size_t compact_piece(const struct replog *log, struct content *const *contents, size_t n);

/* catchup.c */
void catchup_begin(struct replog *log);
void catchup_stop(struct replog *log); /* both roles */
void catchup_hold(struct replog *log, const struct log_entry *en);
void catchup_durable(struct replog *log);
void catchup_needless(struct replog *log); /* we hold the epoch's log */
void catchup_chunk(struct replog *log, hv_node_id sender, const Hv__SyncChunk *m);
void catchup_done(struct replog *log, hv_node_id sender, const Hv__SyncDone *m);
void catchup_tick(struct replog *log);

/* donor.c */
void donor_stop(struct replog *log);
void donor_request(struct replog *log, hv_node_id sender, const Hv__SyncRequest *m);
void donor_chunk(struct replog *log, const Hv__SyncChunk *m); /* our own came back */

#endif
