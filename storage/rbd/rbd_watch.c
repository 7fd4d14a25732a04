/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/rbd_watch.h"

#include "base/clock.h"

#include <stdio.h>

#define EVERY_MS 3000

void rbd_watch_poll(struct write_watch *w, const Hv__RbdImage *image)
{
	if (!w->next_ms)
		w->next_ms = mono_ms() + EVERY_MS;
	if (!w->probe && mono_ms() >= w->next_ms)
		w->probe = rbd_program_start("check-room", image, RBD_PROBE_S);
	if (!w->probe || !program_wait(w->probe, 0))
		return;
	w->full = rbd_program_rc(w->probe) == HV_NO_CAPACITY;
	snprintf(w->fault, sizeof(w->fault), "%s",
		 program_error(w->probe) ? rbd_program_error(w->probe) : "");
	w->next_ms = 0;
	write_watch_done(w);
}
