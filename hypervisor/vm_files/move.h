/* SPDX-License-Identifier: GPL-2.0-or-later */
/* move.h - the verbs "move-VERB" of vm-files. */
#ifndef HV_HYPERVISOR_VM_FILES_MOVE_H
#define HV_HYPERVISOR_VM_FILES_MOVE_H

#include "proto/diskmove.pb-c.h"

void move_carry_out(const char *verb, const Hv__DiskMoveJob *job);

#endif
