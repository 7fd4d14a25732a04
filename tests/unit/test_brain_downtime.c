/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The downtime ledger: which outages are recorded, with which phases, and what the report makes of them. */
#include "tests/unit/brain_world.h"

#include "clusterd/views/views.h"
#include "resource/state/cluster_priv.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define HOUR_MS 3600000ULL
#define HISTORY(h, w, name)                                                                        \
	_cleanup_(outage_list_done) struct outage_list h =                                         \
	    downtime_read((w)->c, vm(w, name), (w)->now_us)
/* Each step of the world takes a millisecond. */
#define assert_about(ms, want)                                                                     \
	cr_assert((ms) + 10 >= (want) && (ms) <= (want) + 10, "%llu ms", (unsigned long long)(ms))

static void crash(struct world *w, const char *name, uint64_t down_ms)
{
	observed(w, vm(w, name)->node, name, ABSENT, HV__CAUSE__CAUSE_CRASHED);
	tick(w, down_ms);
	result(w, name, HV_OK, RUNNING);
}

static Hv__VmAvailability availability(struct world *w, uint64_t since_ms, uint64_t until_ms)
{
	Hv__AvailabilityRequest req = HV__AVAILABILITY_REQUEST__INIT;
	Hv__ControlResponse r = HV__CONTROL_RESPONSE__INIT;
	Hv__VmAvailability figures;

	req.vm = (char *)"web1";
	req.since_wall_ms = since_ms;
	req.until_wall_ms = until_ms;
	cr_assert_eq(view_availability(&(struct view){.c = w->c, .now_us = w->now_us}, &req, &r),
		     HV_OK);
	cr_assert_eq(r.availability->n_vms, 1);
	cr_assert_str_eq(r.availability->vms[0]->name, "web1");
	figures = *r.availability->vms[0];
	hv__availability_response__free_unpacked(r.availability, NULL);
	return figures;
}

Test(downtime, a_failover_is_one_unplanned_outage_with_its_phases)
{
	struct world *w = world_with_web1(3, 3);

	view(w, "12", "", false);
	tick(w, 4000);
	fence_result(w, 3, HV_OK);
	tick(w, 1500);
	result(w, "web1", HV_OK, RUNNING);

	HISTORY(h, w, "web1");
	cr_assert(h.count == 1 && !h.items[0].planned && !vm(w, "web1")->downtime.ongoing);
	cr_assert_eq(h.items[0].reason.code, REASON_NODE_LOST);
	cr_assert_str_eq(h.items[0].node, "host3");
	assert_about(h.items[0].phase_ms[OUTAGE_FENCING], 4000);
	assert_about(h.items[0].phase_ms[OUTAGE_STARTING], 1500);
	assert_about(outage_duration_ms(&h.items[0]), 5500);
	world_free(w);
}

Test(downtime, a_vm_that_ran_on_while_its_host_was_lost_had_no_outage)
{
	struct world *w = world_with_web1(3, 3);

	view(w, "12", "", false);
	tick(w, 500);
	view(w, "123", "", false);
	report(w, 3, "web1=running");

	HISTORY(h, w, "web1");
	cr_assert_eq(h.count, 0);
	world_free(w);
}

Test(downtime, stop_pause_and_migration_are_planned)
{
	struct world *w = world_with_web1(3, 1);

	vm_stop(w, "web1", false);
	all_succeed(w);
	tick(w, 9000);
	vm_start(w, "web1", "host1");
	all_succeed(w);
	vm_pause(w, "web1");
	all_succeed(w);
	tick(w, 2000);
	vm_resume(w, "web1");
	all_succeed(w);
	vm_migrate(w, "web1", "host2");
	tick(w, 30000);
	all_succeed(w);

	HISTORY(h, w, "web1");
	cr_assert_eq(h.count, 3);
	for (size_t i = 0; i < h.count; i++)
		cr_assert(h.items[i].planned && h.items[i].reason.code == REASON_ADMIN,
			  "outage %zu", i);
	assert_about(h.items[0].phase_ms[OUTAGE_STOPPED], 9000);
	assert_about(h.items[1].phase_ms[OUTAGE_PAUSED], 2000);
	assert_about(outage_duration_ms(&h.items[2]), 1);
	world_free(w);
}

Test(downtime, an_announced_reboot_of_the_host_is_planned)
{
	struct world *w = world_with_web1(3, 3);

	set(w, "node_shutdown", "freeze");
	node_shutdown(w, "host3", true);
	all_succeed(w);
	view(w, "12", "", false);
	tick(w, 60000);
	rebooted(w, 3);
	view(w, "123", "", false);
	report(w, 3, "");
	all_succeed(w);

	HISTORY(h, w, "web1");
	assert_vm(w, "web1", VM_RUNNING, 3);
	cr_assert(h.count == 1 && h.items[0].planned);
	assert_about(h.items[0].phase_ms[OUTAGE_FROZEN], 60000);
	world_free(w);
}

Test(downtime, a_failed_start_turns_planned_into_unplanned_and_a_stop_turns_it_back)
{
	struct world *w = world_with_web1(1, 1);

	vm_stop(w, "web1", false);
	all_succeed(w);
	vm_start(w, "web1", "host1");
	result(w, "web1", HV_FAILED, ABSENT);
	vm_stop(w, "web1", false);
	w->now_us += 7 * HV_US_PER_S;

	HISTORY(h, w, "web1");
	cr_assert(h.count == 3 && h.items[0].planned && !h.items[1].planned && h.items[2].planned);
	cr_assert_eq(h.items[1].reason.code, REASON_START_FAILED);
	assert_about(h.items[2].phase_ms[OUTAGE_STOPPED], 7000);
	world_free(w);
}

Test(downtime, a_panicked_guest_is_down_until_its_reset)
{
	struct world *w = world_with_web1(1, 1);
	Hv__Event ev = HV__EVENT__INIT;
	Hv__GuestHealth told = HV__GUEST_HEALTH__INIT;
	Hv__GuestSeen seen = HV__GUEST_SEEN__INIT;

	seen.uuid = vm(w, "web1")->uuid;
	seen.trouble = HV__GUEST_TROUBLE__TROUBLE_PANICKED;
	told.node = 1;
	told.guest = &seen;
	ev.body_case = HV__EVENT__BODY_GUEST_HEALTH;
	ev.guest_health = &told;
	step(w, &ev, 1);
	tick(w, 5000);
	vm_reset(w, "web1");
	result(w, "web1", HV_OK, RUNNING);

	HISTORY(h, w, "web1");
	cr_assert(h.count == 1 && !h.items[0].planned && !vm(w, "web1")->downtime.ongoing);
	cr_assert_eq(h.items[0].reason.code, REASON_GUEST_PANICKED);
	assert_about(h.items[0].phase_ms[OUTAGE_GUEST], 5000);
	world_free(w);
}

Test(downtime, a_blackout_is_unobserved_for_a_running_vm_and_counts_for_a_stopped_one)
{
	struct world *w = world_with_web1(1, 1);

	running_vm(w, "db1", 1);
	vm_stop(w, "db1", false);
	all_succeed(w);
	w->wall_offset_ms = 5 * HOUR_MS; /* cluster time stood still */
	rebooted(w, 1);
	view(w, "1", "", false);
	report(w, 1, "");
	all_succeed(w);
	tick(w, HOUR_MS);
	crash(w, "web1", 1000);

	HISTORY(web, w, "web1");
	HISTORY(db, w, "db1");
	cr_assert(web.count == 2 && !web.items[0].planned && !web.items[1].unobserved_ms);
	assert_about(availability(w, 0, cluster_wall_ms(w->c)).unobserved_ms, 5 * HOUR_MS);
	cr_assert_eq(outage_duration_ms(&db.items[0]) / HOUR_MS, 6);
	world_free(w);
}

Test(downtime, a_wrong_clock_changes_no_duration_and_no_later_date)
{
	struct world *w = world_with_web1(1, 1);

	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	w->wall_offset_ms = 9000 * HOUR_MS;
	all_succeed(w);
	w->wall_offset_ms = 0;
	tick(w, HOUR_MS);
	crash(w, "web1", 1000);

	HISTORY(h, w, "web1");
	assert_about(outage_duration_ms(&h.items[0]), 1);
	assert_about(h.items[1].began_wall_ms - h.items[0].began_wall_ms, HOUR_MS);
	world_free(w);
}

Test(downtime, the_report_cuts_outages_at_the_ends_of_its_period)
{
	struct world *w = world_with_web1(1, 1);
	uint64_t start = cluster_wall_ms(w->c);
	Hv__VmAvailability a;

	tick(w, 90000);
	crash(w, "web1", 10000);
	vm_stop(w, "web1", false);
	all_succeed(w);

	a = availability(w, 0, start + 200000);
	cr_assert(a.recorded_ms == 200000 && a.planned_outages == 1 && a.unplanned_outages == 1);
	cr_assert_eq((a.availability_ppm + 500) / 1000, 900);
	cr_assert_eq((a.uptime_ppm + 500) / 1000, 450);
	a = availability(w, start + 92000, start + 95000);
	cr_assert(a.unplanned_ms == 3000 && !a.planned_outages && !a.availability_ppm);
	cr_assert_eq(availability(w, start, start + 80000).availability_ppm, 1000000);
	cr_assert_eq(availability(w, 0, start - 1).availability_ppm, UINT64_MAX);
	world_free(w);
}

Test(downtime, a_crash_loop_drops_only_its_own_outages_and_a_snapshot_keeps_the_rest)
{
	struct world *w = world_with_web1(1, 1);
	const char *why = NULL;
	struct image *image;

	w->twin = false;
	w->c->downtime.last_number = DOWNTIME_PAGES; /* db1 shares the page of web1 */
	running_vm(w, "db1", 1);
	crash(w, "db1", 700);
	for (unsigned i = 0; i < 400; i++) {
		tick(w, HOUR_MS);
		crash(w, "web1", 1000);
	}
	image = brain_encode(w->c);
	cluster_free(w->c);
	w->c = brain_decode(image, &why);
	image_unref(image);
	cr_assert(w->c, "%s", why);

	HISTORY(web, w, "web1");
	cr_assert(web.count == DOWNTIME_PAGE_OUTAGES - 1 && web.count + web.dropped == 400);
	cr_assert(availability(w, 0, cluster_wall_ms(w->c)).truncated);
	cr_assert_not(availability(w, web.since_wall_ms, cluster_wall_ms(w->c)).truncated);

	vm_remove(w, "web1", true);
	all_succeed(w);
	HISTORY(db, w, "db1");
	cr_assert_eq(db.count, 1);
	assert_about(outage_duration_ms(&db.items[0]), 700);
	cr_assert_lt(w->c->downtime_pages[1]->len, 100);
	world_free(w);
}

Test(downtime, a_stored_page_is_read_and_a_cut_one_is_refused)
{
	static const char page[] = "\x0a\x1d\x08\xe8\x07\x1a\x09\x08\x02\x12\x05host3\x22\x05host3"
				   "\xd0\x06\xa0\x1f\xf0\x06\xdc\x0b";
	struct world *w = world_with_web1(1, 1);
	struct content *cut = content_new(page, sizeof(page) - 2);

	w->c->downtime_pages[1] = content_new(page, sizeof(page) - 1);
	cr_assert(downtime_page_valid(w->c->downtime_pages[1]) && !downtime_page_valid(cut));
	HISTORY(h, w, "web1");
	cr_assert(h.count == 1 && h.items[0].began_wall_ms == 1000);
	cr_assert_eq(h.items[0].reason.code, REASON_NODE_LOST);
	cr_assert_eq(h.items[0].phase_ms[OUTAGE_FENCING], 4000);
	cr_assert_eq(h.items[0].phase_ms[OUTAGE_STARTING], 1500);
	content_unref(cut);
	world_free(w);
}

Test(downtime, recording_begins_when_the_upgrade_is_finished)
{
	struct world *w = world_of_level(1, 2);

	running_vm(w, "web1", 1);
	crash(w, "web1", 1000);
	cr_assert(!vm(w, "web1")->downtime.number && !w->c->downtime.wall_ms);

	w->level[1] = 3;
	view(w, "1", "", false);
	tick(w, 25 * HOUR_MS);
	HISTORY(h, w, "web1");
	cr_assert(h.count == 0 && h.since_wall_ms == cluster_wall_ms(w->c));
	world_free(w);
}
