/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Notices that this host or its corosync stood still. Such a host is never told that it lost its
 * quorum. If a majority stood still, the next ring may lack a healthy host, as after an outage.
 */
#include "clusterd/driver_priv.h"

#include "base/clock.h"
#include "clusterd/process/logging.h"

/*
 * The host stood still for so long (frozen, suspended) that the others have long gone on without
 * us, though corosync may take another second to tell. Nothing is done on what was true before.
 */
#define STALL_US (2 * HV_US_PER_S)

static void note_stall(struct driver *d, uint64_t since_us, uint64_t now_us)
{
	if (!d->stalled_us)
		d->stalled_us = since_us;
	d->stall_end_us = now_us;
}

static void look_at_host(struct driver *d, uint64_t now_us)
{
	/* Unlike CLOCK_MONOTONIC it also runs while the host is suspended. */
	uint64_t up_us = boot_us();
	uint64_t gap_us = d->last_tick_us ? up_us - d->last_tick_us : 0;

	d->last_tick_us = up_us;
	if (gap_us <= STALL_US)
		return;
	log_warning("this host stood still for %llu ms",
		    (unsigned long long)(gap_us / HV_US_PER_MS));
	note_stall(d, gap_us < now_us ? now_us - gap_us : 1, now_us);
	d->must_leave = true;
	d->ops.stalled(d->user);
}

static void look_at_corosync(struct driver *d, uint64_t now_us, uint64_t heartbeat_us)
{
	if (d->unread_us && now_us - d->unread_us > STALL_US)
		note_stall(d, d->unread_us, now_us);
	if (!d->cpg || !cpg_link_unread(d->cpg))
		d->unread_us = 0;
	else if (!d->unread_us || heartbeat_us > d->unread_us) /* then corosync is only busy */
		d->unread_us = now_us;
}

void driver_notice_stall(struct driver *d)
{
	uint64_t now_us = mono_us(), heartbeat_us = rl_status(d->log)->heartbeat_back_us;

	/* Only a heartbeat that was sent after the stall shows that the ring works. */
	if (heartbeat_us > d->stall_end_us)
		d->stalled_us = 0;
	look_at_host(d, now_us);
	look_at_corosync(d, now_us, heartbeat_us);
}
