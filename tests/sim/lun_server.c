/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A model of lun-server. Anything may happen between two of its steps. */
#include "proto/message.h"
#include "resource/state/lun.h"
#include "tests/sim/lun.h"

#include <sys/param.h>

#define RESULT(name) HV__LUN_ANSWER__RESULT__##name

/* ---- the log */

static void commit(struct san *w, struct san_host *h, Hv__LunRequest *req)
{
	SAN_EVENT(w, h, LUN_ASKED, lun_asked, (&(Hv__LunAsked){.lun = req, .boot_id = h->boot_id}));
	san_trace(w, "host%u request %u: %s of volume %u, mode %u, size %u: %s", h->id,
		  (unsigned)req->number, hv__lun_request__verb__descriptor.values[req->verb].name,
		  (unsigned)req->volume, req->mode, (unsigned)req->bytes,
		  w->reply.rc
		      ? hv_rc_name(w->reply.rc)
		      : hv__lun_answer__result__descriptor.values[w->reply.lun_result].name);
}

void san_deliver_late(struct san *w, struct san_host *h)
{
	_cleanup_message_ Hv__LunRequest *req = steal_ptr(h->late);

	w->counts->late_requests++;
	commit(w, h, req);
}

Hv__LunAnswer *san_look(const struct san *w, const struct san_host *h, uint64_t volume)
{
	return lun_describe(w->c, cluster_lun(w->c, SAN_NAME), h->id, h->boot_id, volume);
}

struct san_told san_ask(struct san *w, struct san_host *h, Hv__LunRequest req)
{
	_cleanup_message_ Hv__LunAnswer *a = NULL;
	bool owed_sync = h->m.must_sync && req.verb != HV__LUN_REQUEST__VERB__SYNC;

	req.base.descriptor = &hv__lun_request__descriptor;
	req.storage = (char *)SAN_NAME;
	req.arriving_vm = req.arriving_vm ? req.arriving_vm : (char *)"";
	req.number = ++h->m.number;
	h->m.must_sync = true;
	if (owed_sync || !san_is_member(w, h))
		return (struct san_told){0};
	if (w->faults && !h->late && prng_chance(&w->prng, 40)) {
		h->late = message_copy(&req.base);
		return (struct san_told){0};
	}
	commit(w, h, &req);
	if (w->reply.rc != HV_OK || (w->faults && prng_chance(&w->prng, 40)))
		return (struct san_told){0};
	h->m.must_sync = false;
	a = san_look(w, h, req.volume);
	if (a->serial > w->group.serial)
		san_fail(w, "S1: the catalog is older than the log says");
	return (struct san_told){true,
				 w->reply.lun_result == RESULT(GRANTED),
				 w->reply.lun_result == RESULT(HELD),
				 a->others == MODE(WRITE),
				 (unsigned)a->bytes,
				 a->write_holds};
}

/* Nothing else touches its hold or its device meanwhile. */
static bool is_being_cut(const struct san_host *h, unsigned volume)
{
	return h->m.change.holds && h->m.change.volume == volume;
}

static void sync_claims(struct san *w, struct san_host *h)
{
	Hv__LunHold holds[SAN_VOLUMES], *list[SAN_VOLUMES] = {0};
	size_t count = 0;

	for (unsigned volume = 1; volume < SAN_VOLUMES; volume++) {
		if (!h->m.devices[volume].held && !is_being_cut(h, volume))
			continue;
		hv__lun_hold__init(&holds[volume]);
		holds[volume].volume = volume;
		holds[volume].mode =
		    is_being_cut(h, volume) ? MODE(WRITE) : h->m.devices[volume].held;
		list[count++] = &holds[volume];
	}
	ASK(w, h, SYNC, .holds = list, .n_holds = count,
	    .keeps_lock = h->m.change.kind == CHANGE_UNMAP ? h->m.change.at != AT_FOURTH
							   : h->m.change.kind != CHANGE_NONE);
}

/* ---- devices */

static char *arriving_vm(struct san *w, const struct san_host *h, unsigned volume)
{
	for (int vm = 0; vm < SAN_VMS; vm++)
		if (h->m.qemus[vm].arrives &&
		    (w->vms[vm].base == volume || w->vms[vm].top == volume))
			return w->vms[vm].uuid;
	return NULL;
}

static void hold(struct san *w, struct san_host *h, unsigned volume)
{
	struct san_device *d = &h->m.devices[volume];
	char *vm = arriving_vm(w, h, volume);
	const Hv__LunMode mode = MAX(san_wanted_mode(w, h, volume), d->held);
	struct san_told t = ASK(w, h, HOLD, .volume = volume, .mode = mode, .bytes = d->next_size,
				.may_be_old = !d->is_settled, .arriving_vm = vm);

	w->counts->stale_sizes += t.answered && t.size != d->next_size;
	d->stage = t.granted ? DEVICE_HELD : DEVICE_STALE;
	d->held = t.granted ? mode : d->held;
	d->has_raised = d->is_settled;
	d->is_settled = t.granted && !t.shares_writing;
	d->refused = t.held;
	d->next_size = t.size;
}

static void load_table(struct san *w, struct san_host *h, unsigned volume)
{
	struct san_device *d = &h->m.devices[volume];

	if (w->group.catalog[volume].size < d->next_size)
		san_fail(w, "S5: the log has more of volume %u than the catalog", volume);
	san_map(w, h, volume, d->next_size);
	for (unsigned at = w->used[volume]; w->group.catalog[volume].raw && at < d->size; at++)
		w->data[d->extents[at]] = 0;
	d->threshold = d->size - SAN_AHEAD;
	d->writable = d->held == MODE(WRITE);
	d->stage = DEVICE_FRESH;
}

/* A base after a snapshot, and before a merge. */
static void change_mode(struct san *w, struct san_host *h, unsigned volume)
{
	struct san_device *d = &h->m.devices[volume];

	if (!d->writable) {
		d->stage = DEVICE_STALE;
	} else if (!d->queued) {
		d->writable = false;
		d->held = MODE(READ);
		d->needs = 0;
		ASK(w, h, HOLD, .volume = volume, .mode = MODE(READ), .may_be_old = true);
	}
}

static void refresh(struct san *w, struct san_host *h, unsigned volume)
{
	struct san_device *d = &h->m.devices[volume];
	bool named = w->group.catalog[volume].state == ENTRY_NAMED;

	if (d->stage == DEVICE_LOOKED) {
		hold(w, h, volume);
	} else if (!san_has_paths(w, h)) {
		return;
	} else if (d->stage == DEVICE_STALE && named) {
		d->next_size = w->group.catalog[volume].size;
		d->is_settled = false;
		d->stage = DEVICE_LOOKED;
	} else if (d->stage == DEVICE_HELD && d->is_settled && !d->has_raised &&
		   d->next_size < w->group.catalog[volume].size) {
		d->next_size = w->group.catalog[volume].size; /* this one may raise the log's */
		d->stage = DEVICE_LOOKED;
	} else if (d->stage == DEVICE_HELD && named) {
		load_table(w, h, volume);
	} else if (d->stage == DEVICE_FRESH &&
		   d->writable != (san_wanted_mode(w, h, volume) == MODE(WRITE))) {
		change_mode(w, h, volume);
	} else if (d->stage == DEVICE_FRESH && d->size < d->needs) {
		if (d->size < w->group.catalog[volume].size && prng_chance(&w->prng, 300))
			d->stage = DEVICE_STALE;
		if (d->needs > w->group.catalog[volume].size && !h->m.change.kind)
			h->m.change =
			    (struct san_change){CHANGE_GROW, .volume = volume, .size = d->needs};
	}
}

static void release(struct san *w, struct san_host *h, unsigned volume)
{
	struct san_device *d = &h->m.devices[volume];

	if (d->queued || w->now_us < h->m.lingers_us)
		return;
	*d = (struct san_device){0};
	ASK(w, h, HOLD, .volume = volume);
}

/* ---- changes of metadata; each step returns whether it has something to write */

static bool give_up(struct san_change *ch)
{
	ch->at = AT_FOURTH;
	return false;
}

static bool create(struct san *w, struct san_change *ch, struct san_group *g)
{
	if (ch->at == AT_FIRST) {
		if (g->last_volume + 1 == SAN_VOLUMES)
			return give_up(ch);
		ch->volume = ++g->last_volume;
		g->catalog[ch->volume].state = ENTRY_INTENDED;
	} else if (ch->at == AT_SECOND) {
		return san_extend(g, ch->volume, ch->size) || give_up(ch);
	} else if (ch->at == AT_THIRD) {
		g->catalog[ch->volume].state = ENTRY_NAMED;
		g->catalog[ch->volume].size = ch->size;
		g->catalog[ch->volume].raw = ch->vm < 0;
	} else if (ch->vm >= 0 && !w->vms[ch->vm].top && !w->vms[ch->vm].next_top) {
		w->vms[ch->vm].next_top = ch->volume;
	}
	w->counts->creates += ch->at == AT_FOURTH;
	return ch->at != AT_FOURTH;
}

static bool grow(struct san *w, struct san_change *ch, struct san_group *g)
{
	if (g->catalog[ch->volume].state != ENTRY_NAMED || g->catalog[ch->volume].size >= ch->size)
		return give_up(ch);
	if (ch->at == AT_FIRST)
		return san_extend(g, ch->volume, ch->size) || give_up(ch);
	g->catalog[ch->volume].size = ch->size;
	w->counts->growths++;
	return true;
}

/* Also finishes what a dead host has left of a creation or a removal. */
static bool remove_volume(struct san *w, struct san_host *h, struct san_change *ch,
			  struct san_group *g)
{
	if (g->catalog[ch->volume].state == ENTRY_NONE || san_is_disk(w, ch->volume))
		return give_up(ch);
	if (ch->at == AT_FIRST) {
		g->catalog[ch->volume].state = ENTRY_UNLINKED;
	} else if (ch->at == AT_SECOND) {
		if (!ASK(w, h, FORGET, .volume = ch->volume).granted)
			return give_up(ch);
		for (int e = 0; e < SAN_EXTENTS; e++)
			if (g->owner[e] == ch->volume)
				g->owner[e] = 0;
	} else {
		g->catalog[ch->volume].state = ENTRY_NONE;
		w->counts->removals++;
	}
	return true;
}

static void take_lock(struct san *w, struct san_host *h, struct san_change *ch)
{
	_cleanup_message_ Hv__LunAnswer *a = san_look(w, h, 0);
	struct san_told t;

	if (ch->at == AT_QUEUE && !a->has_lock)
		return;
	t = ASK(w, h, LOCK, .for_growth = ch->kind == CHANGE_GROW);
	ch->at = t.granted ? AT_READ : t.answered ? AT_QUEUE : AT_LOCK;
}

static void change(struct san *w, struct san_host *h)
{
	struct san_change *ch = &h->m.change;
	struct san_group *g = &h->m.group;

	if (ch->at <= AT_QUEUE) {
		take_lock(w, h, ch);
	} else if (ch->at == AT_UNLOCK) {
		h->m.must_sync |= ch->holds;
		*ch = (struct san_change){0};
		ASK(w, h, UNLOCK, .serial = g->serial);
	} else if (ch->at != AT_READ && ch->kind == CHANGE_UNMAP) {
		h->m.writes = san_unmap_step(w, h);
	} else if (ch->at != AT_READ && ch->kind == CHANGE_SHRINK) {
		h->m.writes = san_shrink(w, h);
	} else if (ch->at != AT_READ) {
		h->m.writes = ch->kind == CHANGE_CREATE ? create(w, ch, g)
			      : ch->kind == CHANGE_GROW ? grow(w, ch, g)
							: remove_volume(w, h, ch, g);
		ch->at++;
	} else if (san_has_paths(w, h)) {
		*g = w->group;
		ch->at++;
	}
}

/* ---- the process */

/* Its devices stay, and so does a program that it has started, even if that is killed. */
void san_server_crash(struct san *w, struct san_host *h)
{
	h->m.server_back_us = w->now_us + prng_range(&w->prng, 1, 5) * HV_US_PER_S;
	h->m.must_sync = true;
	if (h->m.writes)
		h->m.change.at = AT_UNLOCK;
	else if (h->m.change.step != UNMAP_DISCARD) /* it cannot end before that */
		h->m.change = (struct san_change){0};
	for (struct san_device *d = h->m.devices; d < h->m.devices + SAN_VOLUMES; d++) {
		d->held = !d->size ? MODE(NONE) : d->writable ? MODE(WRITE) : MODE(READ);
		if (d->stage != DEVICE_FRESH)
			d->stage = DEVICE_STALE;
	}
}

void san_server_work(struct san *w, struct san_host *h)
{
	uint64_t wanted = san_wanted(w, h);

	if (w->now_us < h->m.server_back_us)
		return;
	if (h->m.must_sync)
		sync_claims(w, h);
	for (unsigned volume = 1; volume <= w->group.last_volume; volume++) {
		if (is_being_cut(h, volume)) {
			h->m.devices[volume].refused = true;
		} else if (!(wanted & SAN_BIT(volume))) {
			if (h->m.devices[volume].held)
				release(w, h, volume);
		} else if (prng_chance(&w->prng, h->m.devices[volume].refused ? 150 : 600)) {
			refresh(w, h, volume);
		}
	}
	if (h->m.change.kind && !h->m.writes)
		change(w, h);
}
