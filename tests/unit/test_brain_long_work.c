/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The limits that jobs get, and requests that wait for long work. */
#include "clusterd/jobs/vm_job.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define HOUR_MS 3600000

static struct world *w;

static void done(void)
{
	world_free(w);
}

TestSuite(long_work, .fini = done);

static bool has_limits(const struct operation *o, uint32_t total_s, uint32_t stall_s)
{
	Hv__HvJob job = HV__HV_JOB__INIT;

	vm_job_limits(w->c, o, &job);
	return job.timeout_ms == total_s * 1000 && job.stall_ms == stall_s * 1000;
}

Test(long_work, a_migration_has_a_limit_only_if_one_is_set)
{
	w = world_with_web1(2, 1);
	vm_migrate(w, "web1", "host2");
	cr_assert(has_limits(vm_op(w, "web1"), 0, 1800));
	all_succeed(w);
	set(w, "migrate_timeout_s", "7200");
	set(w, "stall_timeout_s", "300");
	vm_migrate(w, "web1", "host1");
	cr_assert(has_limits(vm_op(w, "web1"), 7200, 300));
}

Test(long_work, a_start_has_a_limit_only_if_one_is_set_and_a_stop_always)
{
	w = world_with_web1(1, 1);
	vm_stop(w, "web1", false);
	cr_assert(has_limits(vm_op(w, "web1"), 180, 0));
	vm_add(w, "web2", 512, 0, true);
	cr_assert(has_limits(vm_op(w, "web2"), 0, 60));
	set(w, "start_timeout_s", "60");
	cr_assert(has_limits(vm_op(w, "web2"), 60, 0));
}

Test(long_work, steps_and_backups_have_no_limit)
{
	const struct operation copy = {.kind = OP_TASK_STEP, .timeout_s = OP_UNTIMED_S};
	const struct operation deletion = {.kind = OP_TASK_STEP, .timeout_s = 120};
	const struct operation verify = {.kind = OP_BACKUP_KEEP, .timeout_s = OP_UNTIMED_S};

	w = world_new(1);
	set(w, "stall_timeout_s", "7200");
	cr_assert(has_limits(&copy, 0, 7200) && has_limits(&verify, 0, 7200));
	cr_assert(has_limits(&deletion, 0, 120));
}

static hv_op_id moving, queued;

static void migrate_two(void)
{
	w = world_new(2);
	set(w, "migrate_parallel", "1");
	running_vm(w, "big", 1);
	running_vm(w, "small", 1);
	vm_migrate(w, "big", "host2");
	moving = w->op;
	tick(w, 7000);
	vm_migrate(w, "small", "host2");
	queued = w->op;
}

Test(long_work, requests_wait_for_a_long_migration_and_behind_it)
{
	migrate_two();
	for (int hour = 0; hour < 30; hour++)
		tick(w, HOUR_MS);
	cr_assert(op(w, moving)->state == OP_RUNNING && op(w, queued)->state == OP_RUNNING);
	cr_assert_eq(op(w, moving)->deadline_us, op(w, queued)->deadline_us, "one tick for both");
	all_succeed(w);
	cr_assert(op(w, moving)->state == OP_DONE && op(w, queued)->state == OP_DONE);
	assert_vm(w, "small", VM_RUNNING, 2);
}

Test(long_work, requests_end_if_the_host_cannot_end_the_migration)
{
	migrate_two();
	tick(w, HOUR_MS);
	health(w, 1, false);
	tick(w, 600000);
	cr_assert(op(w, moving)->rc == HV_TIMEOUT && op(w, queued)->rc == HV_TIMEOUT);
}
