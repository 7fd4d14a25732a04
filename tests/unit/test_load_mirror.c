/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which samples reach the state. The window is 5 minutes, and a sample comes every 10 s. */
#include "clusterd/mirrors/load_mirror.h"
#include "resource/state/vm_load.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

static struct world *w;
static struct load_mirror mirror;
static Hv__HvVmLoad web1;
static uint32_t available_mib;
static uint64_t now_us = 1;
static unsigned reports;

static uint64_t propose(void *user, const Hv__Event *ev)
{
	Hv__Event copy = *ev;

	step(w, &copy, 1);
	return ++reports;
}

static bool pending(void *user, uint64_t mark)
{
	return false;
}

static void minutes(unsigned count, uint32_t cpu)
{
	Hv__HvVmLoad *vms[] = {&web1};
	Hv__HvLoad load = {.n_vms = 1, .vms = vms, .available_mib = available_mib};

	web1.cpu_permille = cpu;
	for (unsigned i = 0; i < count * 6; i++) {
		now_us += 10 * HV_US_PER_S;
		load_mirror_take(&mirror, w->c, 1, &load, now_us);
		load_mirror_reconcile(&mirror, w->c, 1, &(struct load_mirror_ops){propose, pending},
				      NULL);
	}
}

static void set_up(void)
{
	w = world_new(2);
	vm_add(w, "web1", 4096, 0, true);
	all_succeed(w);
	set(w, "placement", "load");
	web1 = (Hv__HvVmLoad){.uuid = vm(w, "web1")->uuid, .resident_mib = 3000, .used_mib = 1000};
}

static void tear_down(void)
{
	load_mirror_done(&mirror);
	world_free(w);
}

TestSuite(load_mirror, .init = set_up, .fini = tear_down);

Test(load_mirror, the_first_figures_take_a_window_and_are_said_once)
{
	minutes(4, 700);
	cr_assert_not(vm(w, "web1")->load_known);

	minutes(60, 700);

	cr_assert_eq(reports, 1);
	cr_assert_eq(node(w, 1)->vms_load_cpu, 700);
	cr_assert_eq(node(w, 1)->vms_load_mib, 3000);
}

Test(load_mirror, nothing_is_said_with_another_placement_but_the_figures_are_ready)
{
	set(w, "placement", "count");
	minutes(10, 700);
	cr_assert_eq(reports, 0);

	set(w, "placement", "load");
	load_mirror_reconcile(&mirror, w->c, 1, &(struct load_mirror_ops){propose, pending}, NULL);

	cr_assert_eq(vm(w, "web1")->load_cpu, 700);
}

Test(load_mirror, a_burst_below_the_window_is_ignored)
{
	minutes(30, 100);
	minutes(3, 4000);
	minutes(30, 100);

	cr_assert_eq(reports, 1);
}

Test(load_mirror, a_lasting_change_is_said_once_and_exactly)
{
	minutes(30, 100);
	minutes(6, 4000);
	cr_assert_eq(vm(w, "web1")->load_cpu, 4000);
	minutes(30, 4000);
	minutes(30, 500);

	cr_assert_eq(vm(w, "web1")->load_cpu, 500);
	cr_assert_eq(reports, 3);
}

Test(load_mirror, a_guest_that_is_busy_most_of_the_time_is_found)
{
	minutes(30, 100);
	for (int i = 0; i < 20; i++) {
		minutes(3, 4000);
		minutes(1, 100);
	}

	cr_assert_gt(vm(w, "web1")->load_cpu, 1500);
	cr_assert_leq(reports, 3);
}

Test(load_mirror, dynamic_memory_counts_without_caches)
{
	vm_set(w, "web1", "memory_floor", "512M");
	minutes(6, 100);

	cr_assert_eq(node(w, 1)->vms_load_mib, 1000);
}

Test(load_mirror, other_programs_can_make_a_host_short_of_memory)
{
	available_mib = 8192 - 3000;
	minutes(30, 100);
	cr_assert_eq(node(w, 1)->other_load_mib, 0);

	available_mib = 300;
	minutes(6, 100);
	cr_assert(node_short_of_memory(node(w, 1)));
	cr_assert(journal_has(w, "node host1", "enough memory", "short of memory"));

	available_mib = 4000;
	minutes(6, 100);
	cr_assert(journal_has(w, "node host1", "short of memory", "enough memory"));
}
