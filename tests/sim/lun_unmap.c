/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A model of lun-server's unmapping: of a volume's end before it shrinks, or of all of it before it is removed. */
#include "tests/sim/lun.h"

#include "proto/message.h"

static void let_go(struct san_host *h)
{
	h->m.change.holds = false;
	h->m.must_sync = true;
}

static void hold_end(struct san *w, struct san_host *h, struct san_change *ch)
{
	const struct san_device *d = &h->m.devices[ch->volume];
	struct san_told t;

	if (!prng_chance(&w->prng, 20)) /* a check takes long enough for a guest to come and go */
		return;
	ch->step = UNMAP_END;
	if (d->held == MODE(WRITE) || d->stage == DEVICE_LOOKED || d->stage == DEVICE_HELD)
		return;
	ch->holds = true;
	t = ASK(w, h, HOLD, .volume = ch->volume, .mode = MODE(WRITE),
		.bytes = w->group.catalog[ch->volume].size, .may_be_old = true);
	if (t.granted && t.write_holds == ++ch->write_holds)
		ch->step = UNMAP_LOOK;
}

/* With the lock, which it then returns. */
static void hold_unused(struct san *w, struct san_host *h, struct san_change *ch)
{
	bool granted = false;

	if (h->m.group.catalog[ch->volume].state == ENTRY_UNLINKED &&
	    !h->m.devices[ch->volume].held) {
		ch->holds = true;
		granted = ASK(w, h, HOLD, .volume = ch->volume, .mode = MODE(WRITE),
			      .bytes = h->m.group.catalog[ch->volume].size, .may_be_old = true)
			      .granted;
	}
	ch->step = granted ? UNMAP_DISCARD : UNMAP_END;
	ch->at = AT_FOURTH;
	ASK(w, h, UNLOCK, .serial = h->m.group.serial);
}

static void end(struct san_host *h, struct san_change *ch)
{
	const struct san_change next = {ch->size ? CHANGE_SHRINK : CHANGE_REMOVE,
					.volume = ch->volume, .size = ch->size,
					.write_holds = ch->write_holds};
	const bool is_done = ch->is_unmapped;

	let_go(h);
	*ch = is_done ? next : (struct san_change){0};
}

bool san_unmap_step(struct san *w, struct san_host *h)
{
	struct san_change *ch = &h->m.change;

	if (ch->step == UNMAP_UNLINK) {
		ch->step = UNMAP_HOLD;
		if (h->m.group.catalog[ch->volume].state != ENTRY_NAMED ||
		    san_is_disk(w, ch->volume))
			return false;
		h->m.group.catalog[ch->volume].state = ENTRY_UNLINKED;
		return true;
	}
	if (ch->step == UNMAP_HOLD) {
		(ch->size ? hold_end : hold_unused)(w, h, ch);
	} else if (ch->step == UNMAP_LOOK && san_has_paths(w, h)) {
		h->m.group = w->group;
		ch->step =
		    w->group.catalog[ch->volume].state == ENTRY_NAMED ? UNMAP_DISCARD : UNMAP_END;
	} else if (ch->step == UNMAP_DISCARD && san_has_paths(w, h) && prng_chance(&w->prng, 100)) {
		san_unmap(w, h, ch->volume, ch->size);
		ch->is_unmapped = true;
		ch->step = UNMAP_END;
	} else if (ch->step == UNMAP_END) {
		end(h, ch);
	}
	return false;
}
