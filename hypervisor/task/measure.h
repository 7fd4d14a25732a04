/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * measure.h - the sizes of a VM's disks, for its project's quota (resource/controller/access/quota.h).
 *
 * Worker threads. Nothing is done for a VM without a project. A disk that does not answer is left out,
 * and fails no step.
 */
#ifndef HV_HYPERVISOR_TASK_MEASURE_H
#define HV_HYPERVISOR_TASK_MEASURE_H

#include "hypervisor/task/step.h"
#include "proto/snapshot.pb-c.h"

/* Adds the sizes to the result of a step that has changed disks, or has checked such a change. */
void measure_after_step(struct step *s);
/* These tell what the task is going to need. `xml` is the definition after the revert. */
void measure_revert(struct step *s, const Hv__SnapshotTask *d, const char *xml);
void measure_growth(struct step *s, uint64_t from_bytes, uint64_t to_bytes);

#endif
