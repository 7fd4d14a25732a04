/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A roll takes no host while Ceph lacks redundancy. */
#include "storage/rbd/program/ceph_status.h"
#include "resource/controller/maintenance/roll_ceph.h"
#include "tests/unit/roll_world.h"

#define POOL "rbd:vms"
#define SOURCE "hv@mon1"

/* REDUNDANCY_UNTOLD: the probe fails. */
static void host_sees(struct world *w, hv_node_id id, enum redundancy seen)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__StorageShown body = HV__STORAGE_SHOWN__INIT;
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list[] = {&sight};
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);

	sight.place = POOL;
	sight.source = SOURCE;
	sight.marker = seen ? 42 : 0;
	sight.remote = true;
	sight.redundancy = seen;
	body.boot_id = boot;
	body.sights = list;
	body.n_sights = 1;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &body;
	step(w, &ev, id);
}

static void all_see(struct world *w, enum redundancy seen)
{
	for (hv_node_id id = 1; id <= 3; id++)
		host_sees(w, id, seen);
}

static struct world *rolling(struct world *w, enum redundancy seen)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__StorageAdd m = HV__STORAGE_ADD__INIT;

	running_vm(w, "web1", 1);
	m.name = "ceph";
	m.kind = "rbd";
	m.place = POOL;
	m.source = SOURCE;
	m.key = "secret";
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &m;
	command(w, &cmd);
	all_see(w, seen);
	begin_with(w, (Hv__Roll){0});
	checks(w);
	return w;
}

Test(roll_ceph, the_next_host_waits_as_long_as_data_is_copied)
{
	struct world *w = rolling(world_new(3), REDUNDANCY_FULL);
	uint64_t limit_ms = roll(w)->host_timeout_s * 1000ULL;

	up_to_update(w, 1);
	all_see(w, REDUNDANCY_DEGRADED);
	host_says(w, OP_ROLL_UPDATE, HV_OK, "", true);
	host_says(w, OP_ROLL_REBOOT, HV_OK, "", false);
	comes_back(w, 1);
	all_see(w, REDUNDANCY_RECOVERING);
	tick(w, 15000);
	end_of_turn(w, 1);
	tick(w, 100 * limit_ms);
	w->now_us += (limit_ms - 2000) * HV_US_PER_MS;
	all_see(w, REDUNDANCY_DEGRADED);
	tick(w, limit_ms / 2);
	host_sees(w, 1, REDUNDANCY_FULL);
	assert_at(w, 2, ROLL_WAITING);
	all_see(w, REDUNDANCY_FULL);
	up_to_update(w, 2);
	world_free(w);
}

Test(roll_ceph, one_that_stays_degraded_or_silent_stops_the_roll)
{
	struct world *w = rolling(world_new(3), REDUNDANCY_DEGRADED);

	tick(w, roll(w)->host_timeout_s * 1000ULL);
	assert_ended(w, ROLL_STOPPED, HV_TIMEOUT, "the Ceph of storage ceph is degraded");
	all_see(w, REDUNDANCY_FULL);
	all_see(w, REDUNDANCY_UNTOLD);
	go_on(w, false, false);
	checks(w);
	assert_at(w, 1, ROLL_WAITING);
	world_free(w);
}

Test(roll_ceph, a_fault_during_the_drain_holds_the_update)
{
	struct world *w = rolling(world_new(3), REDUNDANCY_FULL);

	host_sees(w, 3, REDUNDANCY_DEGRADED);
	vms_move(w);
	assert_at(w, 1, ROLL_DRAINED);
	host_sees(w, 3, REDUNDANCY_FULL);
	assert_at(w, 1, ROLL_UPDATING);
	cr_assert_null(roll_ceph_warning(w->c));
	world_free(w);
}

static void goes_on_and_warns(struct world *w, const char *words)
{
	_cleanup_free_ char *warning = roll_ceph_warning(w->c);

	up_to_update(w, 1);
	cr_assert(warning && strstr(warning, words));
	world_free(w);
}

Test(roll_ceph, a_roll_that_cannot_wait_says_so)
{
	goes_on_and_warns(rolling(world_new(3), REDUNDANCY_UNSEEN), "its key cannot see");
	goes_on_and_warns(rolling(world_of_level(3, 17), REDUNDANCY_DEGRADED), "upgrade");
}

Test(roll_ceph, reads_the_status_of_ceph)
{
	static const struct {
		const char *state, *check;
		bool muted, manager;
		enum redundancy wanted;
	} cases[] = {
	    {"active+clean+scrubbing", "OSDMAP_FLAGS", false, true, REDUNDANCY_FULL},
	    {"active+remapped+backfilling", "", false, true, REDUNDANCY_FULL},
	    {"active+clean", "MON_DOWN", false, true, REDUNDANCY_DEGRADED},
	    {"active+clean", "OSD_DOWN", true, true, REDUNDANCY_FULL},
	    {"activating", "", false, true, REDUNDANCY_DEGRADED},
	    {"stale+active+clean", "", false, true, REDUNDANCY_DEGRADED},
	    {"active+undersized", "", false, true, REDUNDANCY_DEGRADED},
	    {"active+undersized", "PG_DEGRADED", true, true, REDUNDANCY_FULL},
	    {"active+recovery_wait+degraded", "", false, true, REDUNDANCY_DEGRADED},
	    {"active+recovering+degraded", "", false, true, REDUNDANCY_RECOVERING},
	    {"active+clean", "", false, false, REDUNDANCY_DEGRADED},
	    {"active+clean", "MGR_DOWN", true, false, REDUNDANCY_UNSEEN},
	    {"active+clean", "OSD_DOWN", false, false, REDUNDANCY_DEGRADED},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		json_auto_t *status =
		    json_pack("{s{s{s{sb}}} s{sb} s{s[{ss}]}}", "health", "checks", cases[i].check,
			      "muted", cases[i].muted, "mgrmap", "available", cases[i].manager,
			      "pgmap", "pgs_by_state", "state_name", cases[i].state);

		cr_assert_eq(ceph_redundancy(status), cases[i].wanted, "case %zu", i);
	}
	cr_assert_eq(ceph_redundancy(NULL), REDUNDANCY_UNSEEN);
}
