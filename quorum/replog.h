/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replog.h - the replicated log, pure: events in; messages, writes and commits out.
 *
 * PURE. No clock (the time comes in), no I/O, no randomness. The simulator and clusterd run this
 * object code. The rules are in doc/internals/protocol.md. A driver (clusterd, the simulator) feeds
 * inputs one at a time and carries out the outputs in order before the next input:
 *
 *     rl_input(log, &in);
 *     while (rl_next_output(log, &out)) carry_out(&out);
 *
 * Contract between core and driver
 *  - RL_OUT_MULTICAST: hand the packed PeerMessage to CPG (agreed order). Delivered to ourselves
 *    too. May be delayed, may be lost when the view changes, is never duplicated or reordered.
 *  - RL_OUT_WRITE: persist in order. When everything up to and including write number `write` is on
 *    stable storage, feed RL_IN_DURABLE with that number. A write is applied atomically: after a
 *    crash either all of it is there or none. Group commit across writes is welcome.
 *  - RL_OUT_APPLY: the entry is committed: give it to the brain, in this order, exactly once per
 *    boot and snapshot lineage. After it the driver calls rl_set_digest(log, index, digest).
 *  - RL_OUT_INSTALL: replace the brain's state by this image (a snapshot at `index`; NULL with
 *    index 0: the empty state of a new cluster); the write that makes it durable was put out
 *    before. It may go back: what a lineage applied behind its barrier is undone when the lineage
 *    is discarded. The snapshot found at boot comes this way too, as the first output after
 *    rl_new().
 *  - RL_OUT_STATUS: rl_status() changed (active, inactive, coordinator, barrier): look.
 *  - RL_OUT_DIVERGED: our digest is not the majority's: the state is dropped, the core asks its
 *    peers for everything. Log it loudly.
 *  - rl_propose(), rl_gossip() and rl_force() make outputs too: carry them out as well.
 *  - A multicast that the driver cannot queue must not be dropped alone: leave the group
 *    (RL_IN_EVICTED).
 *  - RL_OUT_GOSSIP: a member's Gossip came in (packed), ours included.
 *  - Behind a barrier (rl_status()->barrier > 0) a node answers no client: carried-over commands
 *    may be applied then, and are only certain to stay once the barrier is lifted.
 *  - rl_proposal results: every proposal accepted by rl_propose() is delivered exactly once through
 *    RL_OUT_APPLY or is re-proposed by the core itself in the next epoch until it is; the brain
 *    skips what it has seen by (proposer, incarnation, seq). They are kept in order, but behind a
 *    barrier RL_FENCE overtakes waiting commands: its Event carries seq 0 ("not counted"), and the
 *    brain takes it twice without harm.
 *  - An RL_FENCE with a fenced_node is good for the epoch it was proposed in. What is not applied
 *    when the next one begins is forgotten (it may still be applied, as an entry of the old epoch,
 *    without lifting a barrier): whoever still needs a proof gets a new one.
 *  - Each input carries the driver's time: `now_us` for our own deadlines; `cluster_us` and
 *    `wall_ms` for the one event that the log writes itself (the view).
 */
#ifndef HV_QUORUM_REPLOG_H
#define HV_QUORUM_REPLOG_H

#include "base/base.h"
#include "proto/ids.h"
#include "proto/image.h"
#include "proto/rc.h"

enum rl_entry_type {
	RL_VIEW = 1,	/* first entry of an epoch; data is an Event with a View body */
	RL_COMMAND = 2, /* anything that waits for a lifted barrier */
	RL_FENCE = 3,	/* allowed behind the barrier; lifts fenced_node's part of it, if set */
};

struct rl_epoch {
	uint64_t number;
	hv_node_id node;
	uint64_t incarnation;
};
/* By number, node, incarnation. */
int rl_epoch_cmp(const struct rl_epoch *a, const struct rl_epoch *b);

struct rl_entry {
	struct rl_epoch epoch;
	uint64_t index;
	enum rl_entry_type type;
	hv_node_id fenced_node;
	size_t len;
	const uint8_t *data; /* owned by whoever holds the entry */
};

/* What the store found at boot. `entries` follow `base` without a gap. Borrowed during rl_new(). */
struct rl_boot {
	uint64_t promised;	    /* highest epoch number promised, durable */
	uint64_t base_index;	    /* snapshot's index, 0 for none */
	struct rl_epoch base_epoch; /* epoch of the entry at base_index */
	struct rl_epoch base_effective;
	struct image *image; /* state at base_index; the log takes a reference of its own */
	const struct rl_entry *entries;
	size_t n_entries;
	bool damaged; /* the store was unusable: we hold nothing and may not be donor or lead */
};

struct rl_node_cfg {
	hv_node_id id;
	uint32_t votes;
};
/* The last of two nodes, whose peer cannot lead (rl_lead_alone()). All 0: it is not that. */
struct rl_alone {
	uint64_t epoch;	   /* the number of the one whose barrier was lifted */
	uint64_t promised; /* the latest number promised since */
	hv_node_id peer;
};
struct rl_config {
	hv_node_id self;
	uint64_t incarnation; /* of this process start: a durable counter, which only rises */
	uint32_t level;	      /* the highest that we speak (resource/state/level.h) */
	struct rl_node_cfg nodes[HV_MAX_NODES];
	size_t n_nodes;
	uint64_t hello_timeout_us; /* wait for missing hellos, then go without */
	uint64_t ack_timeout_us;   /* a member silent for so long is left out */
	uint64_t heartbeat_us;
	uint64_t snapshot_every; /* entries between compactions; */
	size_t snapshot_bytes;	 /* and the most that they may hold, 0: no matter */
	size_t ahead_bytes;	 /* contents that are sent or written at a time, 0: no matter */
	size_t max_pending;	 /* proposals in flight */
	size_t apply_at_once;	 /* entries that one input may have applied, 0: no matter */
	struct rl_alone alone;	 /* as the process before has left it, in this boot */
	/* Can the driver install this state, of another member, at once? Asked again with each tick
	 * until it can; it may read it in a thread meanwhile. NULL: it always can. */
	bool (*has_read)(void *user, struct image *image);
	/* Has this host fresh probes of that node (fence/lease.h)? NULL: never. */
	bool (*hears)(void *user, hv_node_id node);
};

struct rl_ring {
	hv_node_id node;
	uint64_t seq;
};

enum rl_in_kind {
	RL_IN_TICK = 1, /* nothing but time: at rl_next_due_us(), or every heartbeat_us / 2 */
	RL_IN_CONFCHG,	/* CPG membership: `members`, intersected with the totem ring by the driver;
			   `ring`, `ring_members` */
	RL_IN_QUORUM,	/* votequorum's answer for `ring` */
	RL_IN_DELIVER,	/* a message of `sender` in agreed order */
	RL_IN_DURABLE,	/* writes up to number `write` are on disk */
	RL_IN_WRITE_FAILED, /* the disk refused: we stop acking and say so */
	RL_IN_DISCONNECT,   /* corosync is gone: no view, no quorum */
	RL_IN_NODES,	    /* the configured node list changed: `nodes` */
	RL_IN_EVICTED, /* self-delivery stopped or a gap in time was found: the driver leaves the
			  group and joins again; nothing until the next CONFCHG */
};
struct rl_input {
	enum rl_in_kind kind;
	uint64_t now_us;     /* CLOCK_MONOTONIC of this host */
	uint64_t cluster_us; /* the driver's estimate of cluster time: for View.at_us */
	uint64_t wall_ms;    /* for display */
	/* CONFCHG, QUORUM */
	struct rl_ring ring;
	const hv_node_id *members;
	size_t n_members;
	const hv_node_id *ring_members;
	size_t n_ring_members;
	bool quorate;
	uint32_t quorum;
	uint32_t device_votes;
	/* CONFCHG: when a stall of this host or its corosync began; 0: none, or it has recovered. */
	uint64_t stalled_us;
	/* DELIVER */
	hv_node_id sender;
	const uint8_t *data;
	size_t len;
	/* DURABLE */
	uint64_t write;
	/* NODES */
	const struct rl_node_cfg *nodes;
	size_t n_nodes;
};

enum rl_out_kind {
	RL_OUT_MULTICAST = 1,
	RL_OUT_WRITE,
	RL_OUT_APPLY,
	RL_OUT_INSTALL,
	RL_OUT_STATUS,
	RL_OUT_DIVERGED,
	RL_OUT_GOSSIP
};

/*
 * One atomic write. In this order: replace (truncate after keep_index, or everything for a
 * snapshot), append, promise.
 *
 * When a base is on the disk, all contents that its record names are: the store writes those that
 * it does not hold yet in the same transaction. `ahead` are contents that a later base will name:
 * written before, a little at a time, so that no write takes long. They are kept until then.
 */
struct rl_write {
	uint64_t number;
	bool set_promised;
	uint64_t promised;
	bool set_base; /* a snapshot replaces base and all entries up to base_index */
	bool drop_all; /* with set_base: also every later entry (log replaced atomically) */
	uint64_t base_index;
	struct rl_epoch base_epoch, base_effective;
	struct image *image; /* of the base; NULL: the empty state */
	struct content **ahead;
	size_t n_ahead;
	bool truncate; /* entries above keep_index are removed first */
	uint64_t keep_index;
	const struct rl_entry *entries;
	size_t n_entries;
};
/* Everything pointed to stays valid until the next call of rl_next_output() or rl_input(); a driver
 * that hands it to a thread copies it, or takes references of images and contents. */
struct rl_output {
	enum rl_out_kind kind;
	const uint8_t *data; /* MULTICAST: packed PeerMessage; GOSSIP: packed Gossip */
	size_t len;
	struct image *image; /* INSTALL; NULL: the empty state */
	uint64_t index;	     /* INSTALL */
	hv_node_id node;     /* GOSSIP: who said it */
	const struct rl_write *write;
	const struct rl_entry *entry; /* APPLY */
};

enum rl_phase {
	RL_DOWN,
	RL_NO_QUORUM,
	RL_HELLO,
	RL_ACTIVATING,
	RL_SYNCING,
	RL_ACTIVE,
	RL_LEFT_OUT
};
struct rl_status {
	enum rl_phase phase;
	struct rl_epoch epoch;
	hv_node_id coordinator; /* lowest active member; 0 when none */
	bool minority;
	size_t barrier; /* lost members that still hold the barrier */
	uint64_t last_index, durable_index, commit_index, applied_index, base_index;
	bool more_committed; /* entries wait for the next tick (apply_at_once) */
	bool quorate;
	uint32_t votes, votes_needed, votes_total;
	bool disk_failed;
	size_t pending;	  /* own proposals not yet applied */
	bool caught_up;	  /* since this start: may lead a reduced-quorum epoch */
	bool needs_state; /* our store was damaged or our state diverged, and no donor has helped
			     yet */
	struct rl_alone alone; /* the driver keeps it for the next process, before each write */
	bool leads_alone;      /* by `alone`, and with the log that it was for */
	bool peer_unseen;      /* an epoch with others was promised, and none acknowledged since */
	uint64_t refused;      /* peer messages that were malformed */
	uint32_t too_old; /* the cluster's level, which we do not speak: nothing is done any more;
			     0: we do */
	/* When (now_us) the latest of our heartbeats was sent that has come back in this epoch; 0:
	 * none has. Whoever is expelled hears none any more: fence/selfguard.h. */
	uint64_t heartbeat_back_us;

	size_t n_members, n_learners, n_view, n_ring; /* only so many of these mean something: */
	hv_node_id members[HV_MAX_NODES];
	hv_node_id learners[HV_MAX_NODES]; /* of the members, without a vote: their disk does not
					      take the log */
	hv_node_id view[HV_MAX_NODES];	   /* who is in the group now, members or not */
	hv_node_id ring[HV_MAX_NODES];	   /* whom corosync sees, in the group or not */
};

struct replog;

/*
 * The brain's snapshot function: called inside rl_input() when the log is to be compacted. Returns
 * the state at the applied index, with one reference, which is the log's.
 */
typedef struct image *(*rl_snapshot_fn)(void *user, uint64_t index);

struct replog *rl_new(const struct rl_config *cfg, const struct rl_boot *boot, rl_snapshot_fn fn,
		      void *user);
void rl_free(struct replog *log);
void rl_input(struct replog *log, const struct rl_input *in);
/* false: nothing left. */
bool rl_next_output(struct replog *log, struct rl_output *ret_out);
/*
 * When the next RL_IN_TICK is wanted, in the time of `now_us`; 0: not before another input. It may
 * lie in the past: then at once. Ask again after every input.
 */
uint64_t rl_next_due_us(const struct replog *log);
/*
 * Queue a proposal. HV_OK, HV_NO_QUORUM (not active), HV_LIMIT (too many in flight), HV_REFUSED
 * (behind the barrier and not RL_FENCE). The data is copied. Outputs are made.
 */
enum hv_rc rl_propose(struct replog *log, uint64_t now_us, enum rl_entry_type type,
		      hv_node_id fenced_node, const uint8_t *data, size_t len);
/* Not logged, best effort, to every member: packed PeerMessage with a Gossip body is made from
 * these. */
void rl_gossip(struct replog *log, const uint8_t *gossip, size_t len);
void rl_set_digest(struct replog *log, uint64_t index, uint64_t digest);
/*
 * The cluster's level, as the state has it, after each entry and each installed state. Whoever
 * speaks less takes part no more, itself included (rl_status()->too_old). When it rises the log is
 * compacted soon, so that few entries of a former level stay in it.
 */
void rl_set_level(struct replog *log, uint32_t level);
/*
 * The administrator's word ("quorum force", audited by the driver): this node may lead with what it
 * holds, although it was not caught up since its start or its store was damaged. Until the process
 * ends.
 */
void rl_force(struct replog *log, uint64_t now_us);
/*
 * This process is about to promise that it will not go on alone (NodeGoodbye). Until it ends it counts
 * as not caught up, and so leads no epoch with a reduced quorum.
 */
void rl_retire(struct replog *log);
/*
 * The driver's word that `peer`, the other of two nodes, is not caught up: its boot has ended, or it
 * has said goodbye. Until this node promises an epoch with it, lone epochs then need no quorum and have
 * no barrier. Does nothing unless this node is the only member, with no barrier left.
 */
void rl_lead_alone(struct replog *log, hv_node_id peer);
const struct rl_status *rl_status(const struct replog *log);
/* May its owner act? The epoch is active, and the state has all that was committed: `applied` is the
 * epoch of the latest entry in it. */
bool rl_current(const struct rl_status *s, const struct rl_epoch *applied);
const char *rl_phase_name(enum rl_phase phase);

#endif
