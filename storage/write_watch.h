/* SPDX-License-Identifier: GPL-2.0-or-later */
/* write_watch.h - the state of a storage that QEMU copies into, and that holds writes up in place of failing them. */
#ifndef HV_STORAGE_WRITE_WATCH_H
#define HV_STORAGE_WRITE_WATCH_H

#include "proto/ids.h"
#include "storage/program.h"

/* Initialise with {0}. The kind's verb fills it. */
struct write_watch {
	struct program *probe;
	uint64_t next_ms;
	bool full;
	char fault[HV_TEXT_MAX]; /* with the next step; empty while the storage works */
};

static inline void write_watch_done(struct write_watch *w)
{
	program_free(steal_ptr(w->probe));
}

#endif
