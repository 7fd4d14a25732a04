/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * need_question.h - "who else needs these files?", for the steps of tasks that delete a file, merge
 * into one or attach one for writing. The host answers before the step: hypervisor/vm_files/need.c.
 *
 * The question lists what all VMs keep, so it goes with the job and never into the log.
 */
#ifndef HV_CLUSTERD_REQUESTS_NEED_QUESTION_H
#define HV_CLUSTERD_REQUESTS_NEED_QUESTION_H

#include "proto/vmfiles.pb-c.h"
#include "resource/state/cluster.h"

/* For the present step of the VM's task; the caller frees it. NULL: the step endangers no file. */
Hv__NeedQuestion *need_question(const struct cluster *c, const struct vm *vm);

#endif
