/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_move_plan.h - which of a VM's volumes a move takes, under which names, and which must stay. */
#ifndef HV_CLUSTERD_REQUESTS_DISK_MOVE_PLAN_H
#define HV_CLUSTERD_REQUESTS_DISK_MOVE_PLAN_H

#include "clusterd/requests/command.h"
#include "proto/control.pb-c.h"
#include "proto/diskmove.pb-c.h"

/* Checks `from` and `to`, and sets `place`. A refusal is in `plan`. */
enum hv_rc disk_move_find_place(const struct cluster *c, Hv__DiskMove *move,
				struct command_plan *plan);
/*
 * Completes a request that has its place. `words` gets what moves and what stays. HV_OK also if
 * nothing can move.
 */
enum hv_rc disk_move_plan(const struct cluster *c, const struct vm *vm, Hv__DiskMove *move,
			  Hv__DrainedVm *words, struct command_plan *plan);

#endif
