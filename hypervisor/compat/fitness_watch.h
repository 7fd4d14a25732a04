/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fitness_watch.h - checks in the background whether this host can start each VM's next definition.
 *
 * A definition is parsed once, into needs (needs.h) that VMs share. A need is probed when a definition
 * names it, and then again and again: every 5 s for a bridge or an unmet need, else every 20 s. With
 * thousands of files or refused definitions the periods grow, so that the load does not.
 *
 * Threads probe, one for libvirt, one for definitions, one for each folder, and one for the servers of
 * a network disk (fitness_table.h has their periods). So a storage that hangs delays only the VMs
 * of the folders that need it. A file that misses FITNESS_MISSES probes is an obstacle. Main loop only.
 *
 * libvirt is asked once whether it accepts a definition (accepted.h). When the host's packages have changed, clusterd
 * is asked for all definitions again.
 */
#ifndef HV_HYPERVISOR_COMPAT_FITNESS_WATCH_H
#define HV_HYPERVISOR_COMPAT_FITNESS_WATCH_H

#include "hypervisor/conn.h"
#include "hypervisor/link.h"

struct fitness_watch;
/* Tells clusterd the verdicts on new definitions, and those that have changed. Never freed. */
struct fitness_watch *fitness_watch_new(qb_loop_t *loop, struct mailbox *mailbox, struct conn *conn,
					struct link *link);
void fitness_watch_take(struct fitness_watch *w, const Hv__HvDefinitions *batch);
/* A VM becomes filtered without a new definition. `uuid` NULL: any may have. */
void fitness_watch_firewall_changed(struct fitness_watch *w, const char *uuid);
const struct fitness_table *fitness_watch_table(const struct fitness_watch *w);

#endif
