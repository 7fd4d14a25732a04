/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overlay_facts.h - the executor's part in finding overlays of a lost host's VMs: what hypervisord
 * is asked, and what of its answer goes into the log (resource/controller/vm/overlay.h decides).
 */
#ifndef HV_CLUSTERD_JOBS_OVERLAY_FACTS_H
#define HV_CLUSTERD_JOBS_OVERLAY_FACTS_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

/* Where a device's overlays are looked for. The caller frees the list, whose texts are the state's. */
char **overlay_places(const struct cluster *c, size_t *ret_count);
/* Fills in the overlays of a START job. The job points to the result, which the caller frees. */
char **overlay_wishes(const struct cluster *c, const struct vm *vm, Hv__HvJob *job);
/* Keeps the overlays of an answer in the place of what was kept; none, or NULL: nothing. */
void overlay_keep(Hv__HvResult **kept, const Hv__HvResult *r);
/*
 * Puts them into the result that is proposed, each with the other VM that has it as a disk. Long chains
 * are shortened. If there are still too many, the result has none.
 */
void overlay_report(const struct cluster *c, const char *vm, Hv__HvResult *kept, Hv__OpResult *ret);

#endif
