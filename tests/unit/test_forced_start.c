/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host3 is apart, and has not said whether it runs the new VM db. What do its probes forbid? */
#include "clusterd/requests/forced_start.h"

#include "fence/lease.h"
#include "resource/state/level.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

static bool is_refused(const struct view *v, bool force)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__VmStart start = HV__VM_START__INIT;

	start.name = "db";
	start.force = force;
	return forced_start_check(v, &start, &plan) == HV_REFUSED;
}

static void check_level(uint32_t level)
{
	static struct lease_report probes;
	struct lease_heard *h = &probes.hosts[2];
	struct world *w = world_of_level(3, level);
	struct view v = {.seen.probes = &probes};

	running_vm(w, "web", 3);
	w->heard = "3";
	view(w, "12", "", false);
	vm_add(w, "db", 512, 0, true);
	v.c = w->c;
	*h = (struct lease_heard){.id = 3, .guests_known = true};
	cr_assert(is_refused(&v, true), "only another member hears it");
	cr_assert(!is_refused(&v, false));
	node_set_add(&v.seen.heard, 3);
	lease_guests_add(&h->guests, "web");
	cr_assert(is_refused(&v, true), "heard by the disk witness alone, so the list is old");
	node_set_add(&v.seen.probed, 3);
	cr_assert(!is_refused(&v, true));
	h->guests_known = false;
	cr_assert(is_refused(&v, true));
	h->guests_known = true;
	lease_guests_add(&h->guests, "db");
	cr_assert(is_refused(&v, true));
	h->guests = (struct lease_guests){0};
	lease_guests_add_paused(&h->guests, "db");
	cr_assert(is_refused(&v, true));
	h->guests = (struct lease_guests){0};
	for (size_t i = 0; i <= LEASE_GUESTS; i++)
		lease_guests_add(&h->guests, "web");
	cr_assert(is_refused(&v, true), "its name may not have fitted");
	world_free(w);
}

Test(forced_start, the_probes_forbid_it_unless_they_list_all_guests_without_this_one)
{
	check_level(HV_LEVEL);
	check_level(gate_level(GATE_HEARD_OWNER) - 1);
}
