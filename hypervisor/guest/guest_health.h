/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_health.h - the health of the guests of this host: who is asked for a heartbeat, whom QEMU
 * or a device has stopped, and what is told of it to clusterd (GuestSeen), on change only.
 *
 * Two sources:
 *  - asks, of the guests that clusterd wants watched (HvGuests): each at its own moment, spread
 *    over its interval by its UUID, through a pool of threads of its own. An agent that hangs holds
 *    one of them for some seconds and never a job; a call that does not return costs one thread,
 *    and its guest is not asked again before it does.
 *  - facts and events of all guests: panicked, paused for a disk, the watchdog device.
 *
 * A guest that does not run, or cannot be asked, is UNKNOWN, from which nothing follows (beat.h).
 * If the main loop was late by more than GUEST_HEALTH_LATE_MS, this host stood still, and perhaps
 * its guests with it: then all silence is counted from the beginning.
 *
 * Cost: a guest that answers is one call to look it up, one for its state and one to its agent,
 * every heartbeat_s / 3, at most every 10 s; nothing runs while nobody is watched. Main loop only.
 */
#ifndef HV_HYPERVISOR_GUEST_GUEST_HEALTH_H
#define HV_HYPERVISOR_GUEST_GUEST_HEALTH_H

#include "hypervisor/conn.h"
#include "hypervisor/running/events.h"
#include "hypervisor/running/facts.h"
#include "hypervisor/job/pool.h"
#include "proto/hypervisor.pb-c.h"

#define GUEST_HEALTH_WORKERS 4	 /* asks at a time */
#define GUEST_HEALTH_TICK_MS 500 /* the least between two looks for who is due */
/* A tick that is later than this: the host or this process stood still. */
#define GUEST_HEALTH_LATE_MS 2000
#define GUEST_HEALTH_GIVE_UP_MS 20000	 /* an ask that has not returned */
#define GUEST_HEALTH_DISKS_EVERY_MS 5000 /* how often the storage of a paused guest is tried */
/* Storage that cannot be tested counts as back after this time: the guest is resumed as a trial. */
#define GUEST_HEALTH_DISKS_BLIND_MS 30000

struct guest_health_hooks {
	void (*tell)(const Hv__GuestSeen *seen, void *user);
	void *user;
};

struct guest_health;
/* `probe`: the path of storage-probe. */
struct guest_health *guest_health_new(qb_loop_t *loop, struct mailbox *mailbox, const char *probe,
				      const struct guest_health_hooks *hooks);
/* No look may be under way. NULL is fine. */
void guest_health_free(struct guest_health *gs);
void guest_health_use(struct guest_health *gs, struct conn *conn);

/* Sets the guests to be watched. Then every guest that is not (UNKNOWN, NONE) is reported. */
void guest_health_want(struct guest_health *gs, const Hv__HvGuests *wanted);
void guest_health_tell_all(struct guest_health *gs);

/* Facts about VMs have changed. `complete`: they cover all VMs, so a VM that is missing is gone. */
void guest_health_facts(struct guest_health *gs, const struct facts *fs, bool complete);
/* Takes one of libvirt's events. */
void guest_health_event(struct guest_health *gs, const struct domain_event *ev);
/* A RESET job of this VM begins, or has ended with this result. */
void guest_health_reset_begins(struct guest_health *gs, const char *uuid);
void guest_health_reset_ended(struct guest_health *gs, const char *uuid, bool done);

#endif
