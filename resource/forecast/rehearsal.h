/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rehearsal.h - the real brain on a copy of the state, with hosts on which every operation succeeds.
 *
 * PURE. Operations end in the order of their usual times (pace.h). Only jobs on VMs and fencing are
 * answered. Work that keeps failing (a start, a stop, a migration, the destruction of a stale copy)
 * does not succeed here either, so its room stays taken. Nor does a migration to a lost host, or
 * that of a guest which was too busy for its latest one.
 */
#ifndef HV_RESOURCE_FORECAST_REHEARSAL_H
#define HV_RESOURCE_FORECAST_REHEARSAL_H

#include "proto/control.pb-c.h"
#include "resource/brain.h"
#include "resource/forecast/pace.h"

struct rehearsal {
	struct cluster *c;
	uint64_t now_us;
	struct pace pace;
	struct action_list out; /* of the latest step */
	struct set jobs;	/* operations that are still to be answered, by time */
	struct set busy; /* uuids of too busy guests: a command makes the brain forget that */
	const Hv__MoveObstacles *obstacles; /* these migrations fail; may be NULL */
	const Hv__HostFindings *findings;   /* starts that fail, and guests that run; may be NULL */
	const hv_node_id *dead_bmcs;	    /* of these hosts */
	size_t n_dead_bmcs;
	const char *dark_zone; /* none of its fence devices answers; may be NULL */
	bool heeds_tests;      /* nor does a device that has failed the members' latest tests */
	bool met_dead_device;
	/*
	 * A zone has thousands of VMs, and each step looks at all that wait. So results of one moment
	 * share a step. If times do not matter either, a VM that has a reservation runs at once.
	 */
	bool in_waves, untimed;
	bool completes_tasks; /* their steps get the answers of step_result.h */
	bool gathers;	      /* events have no consequences before rehearsal_tick() */
	/* Called before each success, and before each failure; may be NULL. */
	void (*on_done)(void *arg, const struct operation *op);
	void (*on_failed)(void *arg, const struct operation *op);
	void *arg;
};

/* `now_us`: the cluster's time, if it is later than the state's. */
void rehearsal_begin(struct rehearsal *r, const struct image *state, uint64_t now_us);
/* The two halves of that. A step between them meets the state exactly as it is. */
void rehearsal_open(struct rehearsal *r, const struct image *state, uint64_t now_us);
void rehearsal_isolate(struct rehearsal *r);
/* Applies an event, whose time and origin are filled in. */
void rehearsal_step(struct rehearsal *r, Hv__Event ev);
/* The brain looks at changes that were made between two steps. */
void rehearsal_tick(struct rehearsal *r);
/* The stopped VM is to get other disks, so its storages and its hosts' verdicts no longer bind it. */
void rehearsal_forget_disks(struct rehearsal *r, const char *uuid);
/* The host reports units of a device that was added to the copy. */
void rehearsal_add_units(struct rehearsal *r, const char *host, const char *device, uint32_t units);
/* By `findings`: the VM's guest, if it runs already; why its start fails on that host. Else NULL. */
const Hv__FoundGuest *rehearsal_guest_of(const struct rehearsal *r, const struct vm *vm);
const char *rehearsal_start_obstacle(const struct rehearsal *r, const struct vm *vm,
				     hv_node_id node);
/* Goes on until nothing is under way. */
void rehearsal_finish(struct rehearsal *r);
/* Returns the copy, which the caller frees. */
struct cluster *rehearsal_end(struct rehearsal *r);

#endif
