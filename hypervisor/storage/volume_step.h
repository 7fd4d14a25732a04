/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_step.h - for steps of VM tasks that work on an image of Ceph. They use step.state. */
#ifndef HV_HYPERVISOR_STORAGE_VOLUME_STEP_H
#define HV_HYPERVISOR_STORAGE_VOLUME_STEP_H

#include "hypervisor/task/step.h"
#include "hypervisor/xml/tree.h"

/* Runs a verb of rbd-volume on the image of a <disk>. After JOB_DONE job.text has its output or error. */
enum job_step rbd_step(struct step *s, const char *verb, xmlNodePtr disk, uint64_t bytes);
/* The same for a <disk> as text. A success has no text. */
enum job_step rbd_step_xml(struct step *s, const char *verb, const char *disk, uint64_t bytes);

#endif
