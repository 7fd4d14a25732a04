/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * step_result.h - the answers of a rehearsal's hosts to the steps of tasks. PURE.
 *
 * Files are as the state records them, and the task's plan comes true. Without such answers the brain
 * would end a revert or a restore in place as failed, and never get to the VM's start.
 */
#ifndef HV_RESOURCE_FORECAST_STEP_RESULT_H
#define HV_RESOURCE_FORECAST_STEP_RESULT_H

#include "resource/brain.h"

/* The size with which the VM will start next. */
struct vm_size rehearsed_size(const struct vm *vm);
/*
 * The result of the present step of the VM's task, on the heap; NULL: it needs none. No domain XML is
 * read, so the VM gets its new storages here, and keeps the size of rehearsed_size().
 */
Hv__StepResult *rehearsed_step(struct cluster *c, struct vm *vm);

#endif
