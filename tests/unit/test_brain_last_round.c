/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The last round to another site in a shutdown. */
#include "tests/unit/site_world.h"
#include "tests/unit/replica_world.h"

TestSuite(last_round, .fini = free_sites);

static void east_shuts_down(void)
{
	with_web1();
	site_shutdown(east, false);
	result(east, "web1", HV_OK, ABSENT);
}

Test(last_round, the_hosts_wait_until_the_other_site_has_it)
{
	east_shuts_down();
	cr_assert_eq(replica(east, "web1")->sender, 2);
	SAYS(east, "web1", .read = true);
	cr_assert(node(east, 1)->leaving_op && node(east, 2)->leaving_op);
	SAYS(east, "web1", .read = true, .whole = true);
	cr_assert(!node(east, 1)->leaving_op && !node(east, 2)->leaving_op);
}

Test(last_round, one_that_keeps_failing_is_given_up_early)
{
	east_shuts_down();
	SAYS(east, "web1", .problem = "no room");
	tick(east, 60000);
	cr_assert_not(node(east, 2)->leaving_op);
}

Test(last_round, a_silent_site_is_not_waited_for)
{
	east_shuts_down();
	hears_nothing(east);
	tick(east, 31000);
	cr_assert_not(node(east, 2)->leaving_op);
}

Test(last_round, level_17_sends_none_and_records_no_disks)
{
	sites_level = 17;
	with_web1();
	SAYS(east, "web1", .whole = true, .lacking_disks = "vdb");
	site_shutdown(east, false);
	result(east, "web1", HV_OK, ABSENT);
	cr_assert(!node(east, 2)->leaving_op && !replica(east, "web1")->lacking_disks);
}
