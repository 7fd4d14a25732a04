/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/move_plan.h"
#include "clusterd/requests/ipc_server.h"
#include "proto/message.h"
#include "proto/move_obstacles.h"

#include <criterion/criterion.h>

#define FULL "the storage has less room than the disks need"

Test(move_obstacles, those_of_a_full_host_are_cut_to_an_operators_request)
{
	_cleanup_message_ Hv__MoveObstacles *all = MESSAGE_NEW(move_obstacles);
	Hv__MoveObstacles sent;

	for (int i = 0; i < 150; i++)
		move_obstacles_add(all, "db", "host2", FULL);
	sent = move_obstacles_within(all, MOVE_OBSTACLES_USER_BYTES);
	cr_assert_gt(sent.n_items, 50);
	cr_assert_lt(hv__move_obstacles__get_packed_size(&sent),
		     IPC_SERVER_UNPRIVILEGED_BYTES - 4 * HV_NAME_MAX);
	cr_assert_eq(move_obstacles_within(all, SIZE_MAX).n_items, 150);
}

static void block(Hv__MoveTarget *t)
{
	MESSAGE_APPEND(t, obstacles, MESSAGE_NEW(obstacle));
	message_set(&t->obstacles[0]->text, FULL);
}

Test(move_obstacles, one_that_the_forecast_was_not_told_still_counts)
{
	_cleanup_message_ Hv__WhatIfResponse *forecast = MESSAGE_NEW(what_if_response);
	_cleanup_message_ Hv__DrainPlan *plans = MESSAGE_NEW(drain_plan);
	Hv__MovePlan *plan = MESSAGE_NEW(move_plan);
	Hv__WhatIfVm *vm = MESSAGE_NEW(what_if_vm);

	MESSAGE_APPEND(plans, vms, plan);
	MESSAGE_APPEND(forecast, vms, vm);
	for (int i = 0; i < 2; i++) {
		MESSAGE_APPEND(plan, targets, MESSAGE_NEW(move_target));
		message_set(&plan->targets[i]->node, i ? "host3" : "host2");
	}
	vm->with_disks = true;
	message_set(&vm->to, "host2");
	block(plan->targets[0]);
	move_plan_count_disks(plans, forecast);
	cr_assert_str_eq(vm->to, "host3");
	cr_assert_eq(forecast->vms_stuck, 0);
	block(plan->targets[1]);
	move_plan_count_disks(plans, forecast);
	cr_assert_str_eq(vm->reason, FULL);
	cr_assert_eq(forecast->vms_stuck, 1);
}
