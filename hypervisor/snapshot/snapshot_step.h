/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot_step.h - helpers for the steps of the task "snapshot". The order of the steps is in
 * resource/controller/task/snapshot.c.
 */
#ifndef HV_HYPERVISOR_SNAPSHOT_SNAPSHOT_STEP_H
#define HV_HYPERVISOR_SNAPSHOT_SNAPSHOT_STEP_H

#include "hypervisor/snapshot/snapshot_xml.h"
#include "hypervisor/task/step.h"

#define SNAPSHOT_POLL_MS 100

static inline Hv__SnapshotTask *snapshot_data(struct step *s)
{
	return step_data(s, &hv__snapshot_task__descriptor);
}

/* Ends the step with the data as it is now. */
enum job_step snapshot_done(struct step *s);
/* The same with a new definition; NULL fails the step. Takes `xml`. */
enum job_step snapshot_done_with(struct step *s, char *xml);
/*
 * Has vm-files fill in a survey, and check its cleanup. *program is kept between the step's calls.
 * Returns the reply. NULL: the job waits or has failed, and the step returns *ret.
 */
Hv__SnapshotSurvey *snapshot_ask(struct step *s, struct program **program,
				 const Hv__SnapshotSurvey *survey, enum job_step *ret);
/* Lets the guest run, unless an administrator has paused it. False: libvirt has failed. */
bool snapshot_unpause(struct step *s);
/*
 * Asks QEMU whether the guest writes to an overlay; libvirt says `expected`. A libvirtd that dies
 * within a snapshot or a pivot may not know that QEMU has switched. Such a VM is destroyed, and the
 * cluster starts it on the overlay, which has all writes in both cases. False: the job has failed.
 */
bool snapshot_confirm_use(struct step *s, const char *overlay, bool expected);
/* The same for any volume, by a part of its name that no other has. */
bool snapshot_confirm_name(struct step *s, const char *name, bool expected);

#endif
