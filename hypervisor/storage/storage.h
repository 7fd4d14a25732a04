/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage.h - does the storage of the cluster's VMs work on this host? Three answers: good, bad,
 * and not known (yet), which is told as nothing.
 *
 * Each folder or device is probed by a process of its own (programs/storage_probe.c), every
 * STORAGE_EVERY_MS. Where storage hangs the process may hang in the kernel (state D), and cannot be
 * killed. No second one is begun beside it, and hypervisord can end without it, which it could not
 * with a thread that hangs.
 *
 *   [idle] --every--> [probing] --ends, 0--> good          --ends, else--> bad, with its words
 *                        |
 *                        +--- STORAGE_HANG_MS ---> bad: "does not answer"; good when one ends well
 *
 * An error counts at its second time in a row: one may be a network that was just repaired.
 *
 * The probe of a storage's place also attaches the storage, and reads its marker, size and free
 * space. A storage that is no longer wanted is detached, once. Main loop.
 */
#ifndef HV_HYPERVISOR_STORAGE_STORAGE_H
#define HV_HYPERVISOR_STORAGE_STORAGE_H

#include "base/base.h"
#include "proto/hypervisor.pb-c.h"
#include "proto/ids.h"

#include <qb/qbloop.h>

#define STORAGE_PROBE_BLIND 3	  /* exit status of `storage-probe --room`: it cannot be seen */
#define STORAGE_PROBE_READ_ONLY 4 /* of a look at a place: as 0, but it refuses writes */
/*
 * That status needs this variable. A former release's hypervisord runs the new program until it is
 * restarted, and would take the storage for lost.
 */
#define STORAGE_PROBE_READ_ONLY_ENV "HVCLUSTER_TELL_READ_ONLY"
#define STORAGE_EVERY_MS 2000
/* Probes that are started at a time; with more storages they take turns. */
#define STORAGE_AT_ONCE 64
#define STORAGE_HANG_MS 8000
#define STORAGE_ERRORS 2
#define STORAGE_LASTS_MS 60000 /* a longer fault is no short interruption */

struct storage_hooks {
	/* Faults or sights have changed; ask storage_report(). */
	void (*changed)(void *user);
	void *user;
};

struct storage_watch;
/* `program`: the path of storage-probe. There is one in a process, which answers STORAGE_SPACE. */
struct storage_watch *storage_watch_new(qb_loop_t *loop, const char *program,
					const struct storage_hooks *hooks);
/* Sets what to probe. Other places are forgotten. */
void storage_watch(struct storage_watch *s, const Hv__HvStorages *wanted);
/* A kind's probes may also block fenced hosts, so they begin again. */
void storage_watch_hosts(struct storage_watch *s, const Hv__RbdHostsList *hosts);
/*
 * Renews the conditions of read-only places and unsafe NFS mounts. A place that was read-only from the
 * start, and has no VM's disk, is meant so.
 */
struct fitness_table;
void storage_raise_conditions(const struct storage_watch *s, const struct fitness_table *vms);
/* The caller frees the message. */
Hv__HvStorage *storage_report(const struct storage_watch *s);

#endif
