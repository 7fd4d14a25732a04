/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * refresh.h - looks at one VM and inventories of all, from the main loop: sent through the pool,
 * given up when they hang, compared with what was last said, and only what is new is told.
 *
 * There is one inventory at a time; one that is asked for meanwhile follows it. An inventory is
 * reported in full when that was asked for (then also when it failed), else only what it changes.
 * While a VM is unknown because something is changing it, there is another inventory every
 * REFRESH_SETTLE_MS.
 */
#ifndef HV_HYPERVISOR_RUNNING_REFRESH_H
#define HV_HYPERVISOR_RUNNING_REFRESH_H

#include "hypervisor/conn.h"
#include "hypervisor/running/facts.h"
#include "hypervisor/running/inventory.h"
#include "hypervisor/job/pool.h"

#define REFRESH_TIMEOUT_MS 5000
#define REFRESH_SETTLE_MS 2000

struct refresh_hooks {
	/* The state of a VM has changed. */
	void (*news)(const struct fact *f, void *user);
	/* An inventory that was asked for; incomplete: nothing is known, and its text says why. */
	void (*inventory)(const struct inventory *inv, void *user);
	/* Something unusual, for the log. */
	void (*odd)(const char *text, void *user);
	void *user;
};

struct refresh;
/* Borrows all arguments. Nothing may be asked for before refresh_use(). */
struct refresh *refresh_new(qb_loop_t *loop, struct pool *pool, struct facts *facts,
			    const struct refresh_hooks *hooks);
void refresh_use(struct refresh *ls, struct conn *conn);
void refresh_vm(struct refresh *ls, const char *uuid, const char *name);
void refresh_all(struct refresh *ls, bool full);
/* Takes a new inventory and reports it in full with `number`, which grows with each call. */
void refresh_numbered(struct refresh *ls, uint64_t number);

#endif
