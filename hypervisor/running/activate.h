/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * activate.h - makes the disks of a paused VM usable, and leaves the VM paused.
 *
 * QEMU keeps its disks *inactive* after it has written the guest's memory out, and at the target of a
 * migration, until the guest runs next. QEMU 7.2 aborts when such a VM is migrated or saved, or when
 * a disk grows; a merge fails. Only a resume activates the disks, so the guest runs for a few
 * milliseconds. QEMU itself is asked whether that is needed: nothing is remembered.
 */
#ifndef HV_HYPERVISOR_RUNNING_ACTIVATE_H
#define HV_HYPERVISOR_RUNNING_ACTIVATE_H

#include "hypervisor/job/job.h"

#include <libvirt/libvirt.h>

/*
 * For jobs of the VM's owner, after their look and before they touch the VM. Blocks. With
 * `stays_paused` a VM that runs is paused: an earlier hypervisord may have died after the resume.
 * False: the job has failed.
 */
bool activate_disks(struct job *j, virDomainPtr d, bool stays_paused);
/* virDomainResume(). A VM whose disks cannot be activated is switched off, so that it starts again. */
int activate_resume(virDomainPtr d);
/* For a paused VM. Blocks. */
bool activate_is_needed(virDomainPtr d);
/* Whether libvirt's event of a resume comes from activate_disks(). Any thread. */
bool activate_is_resuming(const char *uuid);
/* Tells that libvirt's event of a pause is on its way to the main loop. Any thread. */
void activate_saw_pause(const char *uuid);

#endif
