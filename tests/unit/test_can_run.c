/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Obstacles that depend on the host's libvirt, which here is the library with its test driver. */
#include "hypervisor/compat/can_run.h"

#include <criterion/criterion.h>
#include <string.h>

#define VM(devices) "<domain type='test'><devices>" devices "</devices></domain>"
#define WATCHDOG(model) "<watchdog model='" model "' action='none'/>"

static bool watchdogs_are_an_obstacle(const char *xml)
{
	virConnectPtr v = virConnectOpen("test:///default");
	Hv__CanRunQuery query = HV__CAN_RUN_QUERY__INIT;
	Hv__CanRunAnswer answer;
	bool found = false;

	cr_assert_not_null(v);
	query.xml = (char *)xml;
	query.running = true;
	can_run(v, &query, &answer);
	for (size_t i = 0; i < answer.n_obstacles; i++)
		found |= strstr(answer.obstacles[i]->text, "two watchdog devices") != NULL;
	can_run_done(&answer);
	virConnectClose(v);
	return found;
}

Test(can_run, a_second_watchdog_needs_libvirt_9_1)
{
	cr_assert_not(watchdogs_are_an_obstacle(VM(WATCHDOG("i6300esb"))));
	cr_assert_eq(watchdogs_are_an_obstacle(VM(WATCHDOG("i6300esb") WATCHDOG("itco"))),
		     !LIBVIR_CHECK_VERSION(9, 1, 0));
}
