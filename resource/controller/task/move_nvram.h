/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move_nvram.h - QEMU cannot switch to another NVRAM file. So the move of a running VM only notes where
 * that file is to go, and the cluster begins a second move before the VM's next start. PURE.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_MOVE_NVRAM_H
#define HV_RESOURCE_CONTROLLER_TASK_MOVE_NVRAM_H

#include "proto/diskmove.pb-c.h"
#include "resource/controller/task/task_kind.h"

void move_nvram_forget(struct vm *vm); /* move.c */
/* Begins that move if the VM is about to start. It is tried once, and the VM starts in any case. */
void move_nvram_if_due(struct cluster *c, struct vm *vm);

#endif
