/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/witness.h"

#define OWN_BLOCKS (WITNESS_BLOCKS / 2)

/* The records in one host's blocks. */
struct side {
	struct witness_record newest; /* count 0: there is none */
	uint64_t marks[OWN_BLOCKS];
};

static uint32_t first_block(const struct witness *w, hv_node_id node)
{
	return node > w->self || node > w->peer ? OWN_BLOCKS : 0;
}

static struct side side_of(const struct witness *w, const struct witness_reply *reply,
			   hv_node_id node)
{
	struct side s = {0};

	for (size_t i = 0; i < OWN_BLOCKS; i++) {
		struct witness_record r;

		if (!witness_record_unpack(reply->records[first_block(w, node) + i], &r) ||
		    r.id != w->id || r.node != node)
			continue;
		s.marks[i] = r.mark;
		if (r.count > s.newest.count)
			s.newest = r;
	}
	return s;
}

/* ---- whether to mark */

/* Both hosts compare the same two records, so they agree even where their logs differ. */
bool witness_is_better(const struct witness *w)
{
	uint32_t differ = w->flags ^ w->theirs.flags;

	if (differ & WITNESS_UPLINK_LOST)
		return !(w->flags & WITNESS_UPLINK_LOST);
	if (differ & WITNESS_YIELDS)
		return !(w->flags & WITNESS_YIELDS);
	return w->self < w->peer;
}

static bool is_time_to_mark(const struct witness *w)
{
	uint64_t due_us = w->parted_us + w->tie_us;

	if (!w->lost_us)
		return false;
	if (w->began_us >= w->quiet_us + WITNESS_STANDS_US)
		return true;
	if (due_us < w->lost_us)
		due_us = w->lost_us;
	return w->began_us >= due_us + (witness_is_better(w) ? 0 : WITNESS_YIELD_US);
}

static void watch_peer(struct witness *w, const struct witness_record *r, uint64_t now_us)
{
	bool counts = w->theirs.count && r->count > w->theirs.count;
	/* A storage that has held up our rounds has held up the peer's, too. */
	bool steady = now_us < w->read_us + WITNESS_SLOW_US;

	if (counts)
		w->counted_us = now_us;
	if (!steady || (counts && (r->flags & WITNESS_READY)))
		w->quiet_us = now_us;
	if (steady && counts && w->writes && w->theirs.echo && r->echo > w->theirs.echo)
		w->echoed_us = now_us;
	w->theirs = *r;
	w->read_us = now_us;
}

/* ---- rounds */

bool witness_begin(struct witness *w, uint64_t now_us, struct witness_request *ret)
{
	const struct witness_record r = {.id = w->id,
					 .node = w->self,
					 .count = w->count + 1,
					 .echo = w->theirs.count,
					 .mark = w->mark,
					 .flags = w->flags};
	bool urgent = !w->won && (w->mark || w->marked);

	if (!w->id || (!urgent && now_us < w->began_us + WITNESS_ROUND_US))
		return false;
	w->began_us = now_us;
	/* After a round without a reply, only a read tells whether its write has landed. */
	w->writes = w->knows_count && !w->only_reads;
	w->knows_count = false;
	ret->block = w->writes ? first_block(w, w->self) + (uint32_t)(r.count % OWN_BLOCKS)
			       : WITNESS_NO_WRITE;
	witness_record_pack(&r, ret->record);
	return true;
}

void witness_end(struct witness *w, const struct witness_reply *reply, uint64_t now_us)
{
	const struct side ours = side_of(w, reply, w->self), theirs = side_of(w, reply, w->peer);

	if (w->count < ours.newest.count)
		w->count = ours.newest.count;
	w->knows_count = true;
	if (!theirs.newest.count)
		return; /* perhaps another medium, such as a bare mount point */
	watch_peer(w, &theirs.newest, now_us);
	w->marked = theirs.marks[0] > w->shared_epoch || theirs.marks[1] > w->shared_epoch;
	if (w->marked) {
		if (!w->won && w->self > w->peer)
			w->mark = 0;
		return;
	}
	w->from_us = w->began_us;
	if (w->mark && w->writes && ours.marks[0] == w->mark && ours.marks[1] == w->mark)
		w->won = true;
	if (!w->mark && is_time_to_mark(w))
		w->mark = w->lone_epoch;
}

void witness_reunite(struct witness *w)
{
	w->mark = w->parted_us = w->lost_us = 0;
	w->won = false;
}

bool witness_works(const struct witness *w, uint64_t now_us)
{
	return w->echoed_us && now_us < w->echoed_us + WITNESS_FAILS_US;
}

bool witness_sees_peer(const struct witness *w, uint64_t now_us)
{
	return w->counted_us && now_us < w->counted_us + WITNESS_STANDS_US;
}
