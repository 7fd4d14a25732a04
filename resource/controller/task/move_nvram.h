/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move_nvram.h - QEMU cannot switch to another NVRAM file. So the move of a running VM only notes where
 * that file is to go, and the cluster begins a second move before the VM's next start. PURE.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_MOVE_NVRAM_H
#define HV_RESOURCE_CONTROLLER_TASK_MOVE_NVRAM_H

#include "proto/diskmove.pb-c.h"
#include "resource/controller/task/task_kind.h"

/* Begins that move if the VM is about to start. After a failure the VM starts, and its next start tries again. */
void move_nvram_if_due(struct cluster *c, struct vm *vm);

#endif
