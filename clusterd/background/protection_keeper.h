/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protection_keeper.h - keeps the forecast of all VMs' protection up to date, in the background.
 *
 * A run begins when the state has changed in a way that may matter. After a run the keeper pauses
 * twice as long, so that it takes a third of a processor at most. Where runs are short, a request
 * ends the pause and waits for the result. A large busy cluster seldom has a fresh forecast, so the
 * latest one stands for the VMs that have not changed, unless hosts, rules or settings have.
 *
 * A failed run leaves every VM unknown. The pause after it doubles with each further failure.
 */
#ifndef HV_CLUSTERD_BACKGROUND_PROTECTION_KEEPER_H
#define HV_CLUSTERD_BACKGROUND_PROTECTION_KEEPER_H

#include "clusterd/requests/forecaster.h"
#include "clusterd/views/views.h"

struct protection_keeper;

/* `wake` is called after each run, and has protection_keeper_look() called. */
struct protection_keeper *protection_keeper_new(struct forecaster *f, void (*wake)(void *user),
						void *user);
void protection_keeper_free(struct protection_keeper *k);

/* After changes of the state. Returns when to look again (CLOCK_MONOTONIC); 0: no need. */
uint64_t protection_keeper_look(struct protection_keeper *k, const struct cluster *c,
				uint64_t now_us);
/* Gives the view the latest forecast, which is borrowed until the loop's next turn. */
void protection_keeper_show(struct protection_keeper *k, struct view *v);
/*
 * The same for a request, as control_ops.protection. False: the forecast is outdated, and a fresh
 * one is on its way.
 */
bool protection_keeper_ask(struct protection_keeper *k, struct view *v, uint64_t *ticket);
/* Runs that have ended. */
uint64_t protection_keeper_runs(const struct protection_keeper *k);

#endif
