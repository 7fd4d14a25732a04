/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_note.h - where the disk witness is, in the file "witness" of the state directory.
 *
 * A clusterd that starts without its peer has only an old snapshot of the state. The note may be
 * dropped: it has the id, the peer's node id, and the storage's kind, place and source, a line each.
 */
#ifndef HV_CLUSTERD_FENCE_LEASE_WITNESS_NOTE_H
#define HV_CLUSTERD_FENCE_LEASE_WITNESS_NOTE_H

#include "resource/state/storage.h"

struct witness_note {
	uint32_t id; /* 0: there is no witness, and the texts are NULL */
	hv_node_id peer;
	char *kind, *place, *source;
};

struct witness_note witness_note_read(const char *state_dir);
/* `s` NULL: there is none. A thread writes the file, because the disk may hang. */
void witness_note_set(struct witness_note *n, const char *state_dir, uint32_t id, hv_node_id peer,
		      const struct storage *s);
void witness_note_done(struct witness_note *n);

#endif
