/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A model of lun-server's shrink. It waits for no idle time, so that it meets starts, merges and migrations. */
#include "proto/message.h"
#include "tests/sim/lun.h"

#include <sys/param.h>

void san_shrink_begin(struct san *w, struct san_host *h, unsigned volume)
{
	_cleanup_message_ Hv__LunAnswer *a = san_look(w, h, volume);
	const unsigned size = MAX(w->used[volume], SAN_AHEAD);

	if (!a->others && a->own != MODE(WRITE) && san_has_paths(w, h) &&
	    w->group.catalog[volume].state == ENTRY_NAMED && !w->group.catalog[volume].raw &&
	    size < w->group.catalog[volume].size)
		h->m.change = (struct san_change){CHANGE_SHRINK, .volume = volume, .size = size,
						  .write_holds = a->write_holds};
	if (h->m.change.kind == CHANGE_SHRINK && prng_chance(&w->prng, 400))
		h->m.change = (struct san_change){
		    CHANGE_UNMAP,      AT_FOURTH, volume, size, .write_holds = a->write_holds,
		    .step = UNMAP_HOLD};
}

static bool hold_alone(struct san *w, struct san_host *h, struct san_change *ch)
{
	const struct san_device *d = &h->m.devices[ch->volume];
	const unsigned size = h->m.group.catalog[ch->volume].size;
	struct san_told t;

	if (h->m.group.catalog[ch->volume].state != ENTRY_NAMED || size <= ch->size ||
	    d->held == MODE(WRITE) || d->stage == DEVICE_LOOKED || d->stage == DEVICE_HELD)
		return false;
	ch->holds = true;
	t = ASK(w, h, HOLD, .volume = ch->volume, .mode = MODE(WRITE), .bytes = size,
		.may_be_old = true);
	return t.granted && t.write_holds == ch->write_holds + 1;
}

static void let_go(struct san_host *h)
{
	h->m.change.holds = false;
	h->m.must_sync = true;
}

static void reduce(struct san_group *g, const struct san_change *ch)
{
	for (int e = 0; e < SAN_EXTENTS; e++)
		if (g->owner[e] == ch->volume && g->position[e] >= ch->size)
			g->owner[e] = 0;
}

bool san_shrink(struct san *w, struct san_host *h)
{
	struct san_change *ch = &h->m.change;
	const struct san_device *d = &h->m.devices[ch->volume];

	switch (ch->cut++) {
	case CUT_HOLD:
		if (!hold_alone(w, h, ch))
			ch->at = AT_UNLOCK;
		return false;
	case CUT_DEVICE:
		if (d->size > ch->size)
			san_map(w, h, ch->volume, ch->size);
		return false;
	case CUT_LOG:
		if (!ASK(w, h, SHRINK, .volume = ch->volume, .bytes = ch->size).granted)
			ch->at = AT_UNLOCK;
		return false; /* nothing to write yet */
	case CUT_CATALOG:
		h->m.group.catalog[ch->volume].size = ch->size;
		return true;
	case CUT_LVM:
		break;
	}
	let_go(h);
	reduce(&h->m.group, ch);
	w->counts->shrinks++;
	ch->at = AT_UNLOCK;
	return true;
}
