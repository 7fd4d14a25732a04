/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The extents of the LUN. These checks know nothing of the log. */
#include "tests/sim/lun.h"

#include <sys/param.h>

bool san_extend(struct san_group *g, unsigned volume, unsigned size)
{
	unsigned has = 0;

	for (int e = 0; e < SAN_EXTENTS; e++)
		has += g->owner[e] == volume;
	for (int e = 0; e < SAN_EXTENTS && has < size; e++) {
		if (g->owner[e])
			continue;
		g->owner[e] = (uint8_t)volume;
		g->position[e] = (uint8_t)has++;
	}
	return has >= size;
}

void san_write_group(struct san *w, struct san_host *h)
{
	struct san_group *g = &h->m.group;
	bool discards = prng_chance(&w->prng, 500);

	if (g->serial++ != w->group.serial)
		san_fail(w, "S1: host%u overwrites metadata that has changed since it read them",
			 h->id);
	for (int e = 0; e < SAN_EXTENTS; e++) {
		unsigned former = w->group.owner[e];

		if (!former || g->owner[e] == former)
			continue;
		for (int i = 0; i < SAN_HOSTS; i++)
			if (w->hosts[i].m.devices[former].size > w->group.position[e])
				san_fail(w, "S3: volume %u loses extents that host%d has mapped",
					 former, i + 1);
		if (g->catalog[former].state == ENTRY_NAMED &&
		    w->group.position[e] < MAX(w->used[former], g->catalog[former].size))
			san_fail(w, "S5: volume %u loses extents that its file has", former);
		if (discards)
			w->data[e] = 0;
	}
	w->group = *g;
	h->m.writes = false;
}

void san_map(struct san *w, struct san_host *h, unsigned volume, unsigned size)
{
	struct san_device *d = &h->m.devices[volume];
	unsigned found = 0;

	hv_assert(size <= SAN_LARGEST);
	for (int e = 0; e < SAN_EXTENTS; e++) {
		if (w->group.owner[e] != volume || w->group.position[e] >= size)
			continue;
		d->extents[w->group.position[e]] = (uint8_t)e;
		found++;
	}
	if (found < size)
		san_fail(w, "S3: host%u maps extents that volume %u does not have", h->id, volume);
	if (size < w->used[volume])
		san_fail(w, "S5: host%u maps %u of the %u extents that volume %u uses", h->id, size,
			 w->used[volume], volume);
	d->size = size;
}

void san_write(struct san *w, struct san_host *h, unsigned volume, unsigned position)
{
	struct san_device *d = &h->m.devices[volume];

	hv_assert(position < d->size && d->writable);
	d->queued = san_has_paths(w, h) ? 0 : position + 1;
	if (d->queued)
		return;
	if (w->group.owner[d->extents[position]] != volume)
		san_fail(w, "S3: host%u writes to an extent that volume %u has lost", h->id,
			 volume);
	for (int i = 0; i < SAN_HOSTS; i++) {
		const struct san_device *other = &w->hosts[i].m.devices[volume];

		if (other->queued)
			san_fail(w,
				 "S2: host%u writes to volume %u before an older write of host%d",
				 h->id, volume, i + 1);
		if (other != d && other->size && w->group.catalog[volume].raw)
			san_fail(w, "S4: host%u writes to volume %u, which host%d has open", h->id,
				 volume, i + 1);
	}
	w->data[d->extents[position]] = (uint8_t)volume;
	if (position >= w->used[volume])
		w->used[volume] = position + 1;
}

void san_check_open(struct san *w, const struct san_host *h, unsigned volume)
{
	const struct san_device *d = &h->m.devices[volume];

	if (d->size < w->used[volume])
		san_fail(w, "S5: host%u opens volume %u with %u of %u extents", h->id, volume,
			 d->size, w->used[volume]);
	for (unsigned at = 0; at < d->size; at++) {
		unsigned data = w->data[d->extents[at]];

		if (at < w->used[volume] && data != volume)
			san_fail(w, "S3: volume %u has lost data", volume);
		if (at >= w->used[volume] && data && w->group.catalog[volume].raw)
			san_fail(w, "S7: volume %u shows data of volume %u", volume, data);
	}
}

void san_unmap(struct san *w, const struct san_host *h, unsigned volume, unsigned from)
{
	for (int e = 0; e < SAN_EXTENTS; e++) {
		if (h->m.group.owner[e] != volume || h->m.group.position[e] < from ||
		    h->m.group.position[e] >= h->m.group.catalog[volume].size)
			continue;
		if (w->group.owner[e] != volume)
			san_fail(w, "S3: host%u unmaps an extent that volume %u has lost", h->id,
				 volume);
		if (w->group.catalog[volume].state == ENTRY_NAMED &&
		    w->group.position[e] < w->used[volume])
			san_fail(w, "S5: host%u unmaps data of volume %u", h->id, volume);
		w->data[e] = 0;
	}
	w->counts->unmaps++;
}
