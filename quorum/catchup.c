/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How a laggard gets what it lacks. It asks (SyncRequest: where its epochs end, which contents it
 * holds); the donor sends the entries after the last common one, or its snapshot and all entries,
 * in chunks that everyone hears. The laggard puts them aside and replaces its log in one write when
 * all are there: what it acked before stays durable until then (doc/internals/protocol.md,
 * "Catching up").
 *
 * Contents are good whatever becomes of the transfer that brought them: they are kept, and written
 * at once, until we have caught up. Where many are missing the donor sends a part of them, and we
 * ask for more when our disk holds those.
 */
#include "quorum/replog_priv.h"

#include <string.h>

static void drop_entries(struct log_entry **items, size_t *n, size_t *cap)
{
	for (size_t i = 0; i < *n; i++)
		blob_unref((*items)[i].blob);
	free(*items);
	*items = NULL;
	*n = *cap = 0;
}

static void push_entry(struct log_entry **items, size_t *n, size_t *cap, const struct log_entry *en)
{
	if (*n == *cap) {
		*cap = *cap ? *cap * 2 : 64;
		*items = hv_xrealloc(*items, *cap, sizeof(**items));
	}
	(*items)[*n] = *en;
	blob_ref(en->blob);
	(*n)++;
}

/* ---- laggard */

static void transfer_drop(struct taking *t)
{
	t->running = false;
	free(t->state);
	t->state = NULL;
	t->state_len = t->state_have = 0;
	image_unref(t->image);
	t->image = NULL;
	drop_entries(&t->got, &t->n_got, &t->cap_got);
}

void catchup_stop(struct replog *log)
{
	transfer_drop(&log->taking);
	drop_entries(&log->taking.held, &log->taking.n_held, &log->taking.cap_held);
	memset(&log->taking, 0, sizeof(log->taking));
	donor_stop(log);
}

/* Malloc'ed. */
static uint8_t *held_names(const struct content_set *held, size_t *ret_len)
{
	uint8_t *names = hv_xcalloc(held->n, CONTENT_NAME_LEN), *at = names;

	for (size_t i = 0; i < held->cap; i++) {
		if (!held->slots[i].used)
			continue;
		memcpy(at, held->slots[i].name, CONTENT_NAME_LEN);
		at += CONTENT_NAME_LEN;
	}
	*ret_len = (size_t)(at - names);
	return names;
}

static void request_send(struct replog *log)
{
	Hv__PeerMessage msg = HV__PEER_MESSAGE__INIT;
	Hv__SyncRequest m = HV__SYNC_REQUEST__INIT;
	Hv__EpochId id = peer_epoch_out(&log->ep.id), epochs[ENTRIES_MAX_RUNS];
	Hv__EpochRun runs[ENTRIES_MAX_RUNS], *pointers[ENTRIES_MAX_RUNS];
	struct epoch_run own[ENTRIES_MAX_RUNS];
	_cleanup_free_ uint8_t *held = held_names(&log->held, &m.held.len);

	m.held.data = held;
	m.n_runs = log->needs_state ? 0 : entries_runs(&log->log, own);
	for (size_t i = 0; i < m.n_runs; i++) {
		hv__epoch_run__init(&runs[i]);
		epochs[i] = peer_epoch_out(&own[i].epoch);
		runs[i].epoch = &epochs[i];
		runs[i].last_index = own[i].last_index;
		pointers[i] = &runs[i];
	}
	m.epoch = &id;
	m.runs = pointers;
	msg.body_case = HV__PEER_MESSAGE__BODY_SYNC_REQUEST;
	msg.sync_request = &m;
	rl_send(log, &msg);
	log->taking.asked_us = log->now_us;
	log->taking.waits = false;
}

/* Asks when the contents so far are on the disk, so that it never has much to write at a time. */
static void request_more(struct replog *log)
{
	if (log->taking.write > log->durable_write && !log->disk_failed)
		log->taking.waits = true;
	else
		request_send(log);
}

void catchup_durable(struct replog *log)
{
	struct taking *t = &log->taking;

	if (!t->on)
		return;
	t->progress++;
	if (!t->waits || t->write > log->durable_write)
		return;
	t->moved_us = log->now_us;
	request_send(log);
}

void catchup_begin(struct replog *log)
{
	const struct image *own = log->log.image;

	content_set_reserve(&log->held, own ? own->n_contents : 0);
	for (size_t i = 0; own && i < own->n_contents; i++)
		content_set_keep(&log->held, own->contents[i]);
	log->taking.on = true;
	log->taking.moved_us = log->now_us;
	request_send(log);
}

void catchup_needless(struct replog *log)
{
	log->ep.first_index = entries_last_index(&log->log) + 1;
	content_set_clear(&log->held);
}

void catchup_hold(struct replog *log, const struct log_entry *en)
{
	struct taking *t = &log->taking;

	if (t->n_held == BUFFER_MAX) {
		hello_leave_epoch(log);
		return;
	}
	push_entry(&t->held, &t->n_held, &t->cap_held, en);
}

/* Every laggard can use a snapshot; entries help only a node that holds the one before them. */
static bool usable(const struct replog *log, const Hv__SyncChunk *m)
{
	struct rl_epoch here, common = peer_epoch_in(m->common_epoch);

	if (m->snapshot || m->ahead)
		return true;
	return !log->needs_state && entries_epoch_at(&log->log, m->common_index, &here) &&
	       rl_epoch_cmp(&here, &common) == 0;
}

static void transfer_start(struct replog *log, const Hv__SyncChunk *m)
{
	struct taking *t = &log->taking;

	transfer_drop(t);
	if (m->part != 0 || !usable(log, m))
		return;
	t->running = true;
	t->transfer = m->transfer;
	t->parts = m->parts;
	t->next_part = 0;
	t->snapshot = m->snapshot;
	t->ahead = m->ahead;
	t->names = m->names;
	t->base_index = m->base_index;
	t->base_epoch = peer_epoch_in(m->base_epoch);
	t->base_effective = peer_epoch_in(m->base_effective);
	t->common_index = m->common_index;
	t->last_index = m->last_index;
	t->first_index = m->first_index;
	t->state_len = m->snapshot ? m->state_len : 0;
	t->state = hv_xcalloc(1, (size_t)t->state_len);
}

static uint64_t transfer_after(const struct taking *t)
{
	return t->snapshot ? t->base_index : t->common_index;
}

/* false: the chunk does not fit what came before it. */
static bool transfer_add(struct taking *t, const Hv__SyncChunk *m)
{
	if (m->part != t->next_part || m->parts != t->parts ||
	    m->state.len > t->state_len - t->state_have)
		return false;
	if (m->state.len)
		memcpy(t->state + t->state_have, m->state.data, m->state.len);
	t->state_have += m->state.len;
	for (size_t i = 0; i < m->n_entries; i++) {
		const Hv__LogEntry *e = m->entries[i];
		struct log_entry en = {peer_epoch_in(e->epoch), e->type, e->fenced_node, NULL};

		if (e->index != transfer_after(t) + t->n_got + 1)
			return false;
		if (t->n_got && rl_epoch_cmp(&en.epoch, &t->got[t->n_got - 1].epoch) < 0)
			return false;
		en.blob = blob_copy(e->data.data, e->data.len);
		push_entry(&t->got, &t->n_got, &t->cap_got, &en);
		blob_unref(en.blob);
	}
	t->next_part++;
	t->progress++;
	return true;
}

static bool transfer_whole(const struct taking *t)
{
	return t->state_have == t->state_len && transfer_after(t) + t->n_got == t->last_index &&
	       t->first_index > 0 && t->first_index <= t->last_index + 1;
}

static void done_send(struct replog *log)
{
	Hv__PeerMessage msg = HV__PEER_MESSAGE__INIT;
	Hv__SyncDone m = HV__SYNC_DONE__INIT;
	Hv__EpochId id = peer_epoch_out(&log->ep.id);

	m.epoch = &id;
	m.node = log->self;
	m.last_index = entries_last_index(&log->log);
	msg.body_case = HV__PEER_MESSAGE__BODY_SYNC_DONE;
	msg.sync_done = &m;
	rl_send(log, &msg);
}

/*
 * This node's log becomes the donor's: in memory now, on disk by one atomic write. Takes over
 * `image`, the state at its base.
 */
static void replace_log(struct replog *log, struct taking *t, struct image *image)
{
	struct rl_write w = {0};

	compact_stop(log);
	if (t->snapshot) {
		entries_reset(&log->log, t->base_index, &t->base_epoch, &t->base_effective, image);
		w.set_base = w.drop_all = true;
		w.base_index = t->base_index;
		w.base_epoch = t->base_epoch;
		w.base_effective = t->base_effective;
	} else {
		entries_truncate(&log->log, t->common_index);
		w.truncate = true;
		w.keep_index = t->common_index;
	}
	for (size_t i = 0; i < t->n_got; i++)
		entries_append(&log->log, &t->got[i]);
	for (size_t i = 0; i < t->n_held; i++)
		if (t->first_index + i > t->last_index)
			entries_append(&log->log, &t->held[i]);
	log->ep.first_index = t->first_index;
	log->ep.ack_from_write =
	    rl_write(log, &w, transfer_after(t) + 1, entries_last_index(&log->log));
	if (t->snapshot || log->applied_index > t->common_index)
		commit_rewind(log);
}

/* Ends the transfer as soon as the driver can use the state. */
static void taking_finish(struct replog *log)
{
	struct member *self = commit_member(log, log->self);
	struct taking *t = &log->taking;

	if (t->image && log->cfg.has_read && !log->cfg.has_read(log->user, t->image))
		return;
	replace_log(log, t, steal_ptr(t->image));
	content_set_clear(&log->held);
	transfer_drop(&log->taking);
	drop_entries(&log->taking.held, &log->taking.n_held, &log->taking.cap_held);
	log->taking.on = false;
	log->needs_state = false;
	log->status_dirty = true;
	if (self)
		self->synced = true;
	done_send(log);
	proposals_flush(log);
	commit_advance(log);
}

/*
 * False: the state names contents that this node does not hold. They were not sent, because the
 * laggard that asked has them.
 */
static bool taking_whole(struct replog *log)
{
	struct taking *t = &log->taking;

	if (t->snapshot && t->base_index) {
		t->image = image_join(t->state, (size_t)t->state_len, t->names, &log->held);
		if (!t->image)
			return false;
		t->state = NULL;
	}
	taking_finish(log);
	return true;
}

/*
 * Keeps a content in memory and on the disk. Its name is made from the bytes that came, so nothing
 * has to be checked.
 */
static void take_contents(struct replog *log, const Hv__SyncChunk *m)
{
	_cleanup_free_ struct content **fresh = hv_xcalloc(m->n_contents, sizeof(*fresh));
	struct rl_write w = {.ahead = fresh};

	if (log->held.n + m->n_contents > HV_MAX_CONTENTS)
		content_set_clear(&log->held);
	for (size_t i = 0; i < m->n_contents; i++) {
		struct content *c = content_new(m->contents[i].data, m->contents[i].len);

		if (!content_set_find(&log->held, c->name)) {
			content_set_keep(&log->held, c);
			c->stored = true;
			fresh[w.n_ahead++] = c;
		}
		content_unref(c);
	}
	if (w.n_ahead)
		log->taking.write = rl_write(log, &w, 1, 0);
}

static void take_chunk(struct replog *log, const Hv__SyncChunk *m)
{
	struct taking *t = &log->taking;

	if (!t->running || t->transfer != m->transfer)
		transfer_start(log, m);
	take_contents(log, m);
	if (t->running && !transfer_add(t, m))
		transfer_drop(t);
	else if (t->running)
		t->moved_us = log->now_us;
	if (t->running && t->next_part == t->parts) {
		if (!t->ahead && transfer_whole(t) && taking_whole(log))
			return;
		transfer_drop(t);
	}
	/* A transfer for another node is over, or one that was not complete: the donor is free. */
	if (!t->running && m->part + 1 == m->parts)
		request_more(log);
}

void catchup_chunk(struct replog *log, hv_node_id sender, const Hv__SyncChunk *m)
{
	if (!commit_heard(log, sender, m->epoch) || sender != log->ep.donor)
		return;
	if (log->taking.on) {
		if (!log->taking.image)
			take_chunk(log, m);
		return;
	}
	if (sender == log->self)
		donor_chunk(log, m);
}

void catchup_done(struct replog *log, hv_node_id sender, const Hv__SyncDone *m)
{
	struct member *from = commit_heard(log, sender, m->epoch);

	if (!from)
		return;
	from->synced = true;
	from->lag_us = log->now_us;
	log->status_dirty = true;
}

void catchup_tick(struct replog *log)
{
	struct taking *t = &log->taking;

	if (!log->ep.active || !t->on)
		return;
	if (t->image) {
		t->moved_us = log->now_us;
		taking_finish(log);
		return;
	}
	/* The donor refuses: look for another epoch. */
	if (log->now_us - t->moved_us > log->cfg.ack_timeout_us * SYNC_PATIENCE)
		hello_leave_epoch(log);
	else if (!t->running && (!t->waits || log->disk_failed) &&
		 log->now_us - t->asked_us > log->cfg.ack_timeout_us)
		request_send(log);
}
