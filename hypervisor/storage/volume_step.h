/* SPDX-License-Identifier: GPL-2.0-or-later */
/* volume_step.h - for steps of VM tasks that work on a volume without a path. They use step.state. */
#ifndef HV_HYPERVISOR_STORAGE_VOLUME_STEP_H
#define HV_HYPERVISOR_STORAGE_VOLUME_STEP_H

#include "hypervisor/storage/host_verbs.h"
#include "hypervisor/task/step.h"
#include "hypervisor/xml/tree.h"
#include "storage/deletion.h"

/* Runs a call on the volume of a <disk>. After JOB_DONE job.text has its output or error. */
enum job_step volume_step(struct step *s, enum volume_call call, xmlNodePtr disk, uint64_t bytes);
/* The same for a <disk> as text. A success has no text. */
enum job_step volume_step_xml(struct step *s, enum volume_call call, const char *disk,
			      uint64_t bytes);
/* The only way to VOLUME_REMOVE. */
enum job_step volume_step_remove(struct step *s, const char *disk, enum deletion reason);

#endif
