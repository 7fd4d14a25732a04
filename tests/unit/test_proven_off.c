/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a VM counts as off for somebody who fences it. */
#include "resource/controller/fence/proven_off.h"

#include "clusterd/views/view_items.h"
#include "tests/unit/replica_world.h"

static const char *doubt(const char *name)
{
	const char *text = vm_off_doubt(w->c, vm(w, name));

	return text ? text : "none";
}

#define assert_doubt(name, words) cr_assert(strstr(doubt(name), words), "%s", doubt(name))
#define assert_off(name) cr_assert_str_eq(doubt(name), "none")

static void with_running_web1(void)
{
	w = world_with_web1(3, 2);
}

static void switch_off(void)
{
	vm_stop(w, "web1", true);
	all_succeed(w);
	assert_off("web1");
}

TestSuite(proven_off, .init = with_running_web1, .fini = free_world);

Test(proven_off, only_the_report_of_its_absence_counts)
{
	vm_stop(w, "web1", true);
	assert_doubt("web1", "has not reported");
	result(w, "web1", HV_TIMEOUT, UNKNOWN);
	assert_doubt("web1", "has not reported");
	observed(w, 2, "web1", ABSENT, HV__CAUSE__CAUSE_DESTROYED);
	assert_off("web1");
}

Test(proven_off, a_lost_host_must_be_fenced_and_the_vm_does_not_fail_over)
{
	view(w, "13", "", false);
	vm_stop(w, "web1", true);
	assert_doubt("web1", "its host is away");
	fence_result(w, 2, HV_OK);
	tick(w, 3600000);
	assert_off("web1");
	cr_assert_eq(running_count(w, OP_VM_START), 0);
}

Test(proven_off, nothing_is_off_behind_a_barrier)
{
	switch_off();
	view(w, "1", "", true);
	assert_doubt("web1", "lost hosts");
}

Test(proven_off, a_restart_is_never_off_and_a_forced_stop_ends_it)
{
	vm_restart(w, "web1");
	result(w, "web1", HV_OK, ABSENT);
	assert_doubt("web1", "meant to run");
	switch_off();
}

Test(proven_off, the_target_of_a_migration_must_lose_its_copy)
{
	vm_migrate(w, "web1", "host3");
	vm_stop(w, "web1", true);
	view(w, "13", "", false);
	fence_result(w, 2, HV_OK);
	assert_vm(w, "web1", VM_STOPPED, 0);
	assert_doubt("web1", "still being destroyed");
	all_succeed(w);
	assert_off("web1");
}

Test(proven_off, every_host_must_have_looked_for_a_new_vm)
{
	w->silent = true;
	vm_add(w, "shop", 512, 0, false);
	absent_on(w, 1, "shop");
	absent_on(w, 2, "shop");
	assert_doubt("shop", "has not said");
	absent_on(w, 3, "shop");
	assert_off("shop");
}

Test(proven_off, what_the_cluster_does_not_guard_is_not_off)
{
	switch_off();
	vm_set(w, "web1", "managed", "off");
	assert_doubt("web1", "not managed");
	vm_set(w, "web1", "managed", "on");
	assert_off("web1");
	disarm(w, true);
	assert_doubt("web1", "disarmed");
	arm(w); /* the hosts have not told yet what was started by hand */
	assert_doubt("web1", "disarmed");
}

Test(proven_off, memory_that_can_go_on_is_not_off)
{
	Hv__VmSave save = HV__VM_SAVE__INIT;

	vm_pause(w, "web1");
	all_succeed(w);
	assert_doubt("web1", "meant to run");
	save.name = "web1";
	SEND(VM_SAVE, vm_save, save);
	result(w, "web1", HV_OK, ABSENT);
	vm_stop(w, "web1", true);
	assert_doubt("web1", "saved memory");
}

static bool is_shown_off(bool current, bool out_of_touch)
{
	const struct view v = {.c = w->c, .current = current, .out_of_touch = out_of_touch};
	_cleanup_message_ Hv__VmInfo *info = view_vm_info(&v, vm(w, "web1"));

	return info->proven_off;
}

Test(proven_off, a_state_that_may_be_old_proves_nothing)
{
	switch_off();
	cr_assert(is_shown_off(true, false));
	cr_assert_not(is_shown_off(true, true));
	cr_assert_not(is_shown_off(false, false));
}

TestSuite(proven_off_sites, .init = with_web1, .fini = free_sites);

Test(proven_off_sites, only_the_site_that_may_run_it_knows)
{
	AT(west);
	assert_doubt("web1", "another site");
	fails_over("web1");
	sites_talk();
	all_succeed(AT(east));
	assert_vm(w, "web1", VM_STOPPED, 0);
	assert_doubt("web1", "another site");
	AT(west);
	switch_off();
}

Test(proven_off_sites, a_handover_is_not_off)
{
	replica_switch(east, HOW(PLANNED), "web1");
	all_succeed(east);
	assert_vm(w, "web1", VM_STOPPED, 0);
	assert_doubt("web1", "another site");
}

Test(proven_off_sites, a_task_that_would_start_it_must_be_overruled)
{
	AT(west);
	send_task("clone", "web1", "test", true);
	assert_ok();
	assert_doubt("test", "its task");
	vm_stop(w, "test", true);
	assert_off("test");
	SAYS(west, "web1", .whole = true, .held = true);
	steps_succeed();
	cr_assert_null(vm(w, "test")->task);
	assert_off("test");
}
