/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * grant_note.h - the hosts that answer this one's probes without granting the lease (fence/lease.h).
 *
 * lease-keeper tells clusterd in a file beside the board, whose layout must outlast an upgrade. Only
 * forecasts and warnings depend on it.
 */
#ifndef HV_FENCE_GRANT_NOTE_H
#define HV_FENCE_GRANT_NOTE_H

#include "fence/lease.h"

struct grant_note {
	hv_node_id refusers[HV_MAX_NODES]; /* the rest is 0 */
};

/* No I/O. After lease_tick(). */
struct grant_note grant_note_of(const struct lease *l, const struct lease_orders *o);
/* Writes only what has changed since this process wrote last. */
void grant_note_write(const char *folder, struct grant_note note);
/* A missing file names nobody. */
struct grant_note grant_note_read(const char *folder);

#endif
