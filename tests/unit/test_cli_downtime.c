/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `report availability`: its dates, and its table. */
#include "tests/unit/cli_check.h"

static enum server_act give_report(const Hv__ControlRequest *request, unsigned n,
				   Hv__ControlResponse *ret)
{
	static Hv__AvailabilityResponse body = HV__AVAILABILITY_RESPONSE__INIT;
	static Hv__VmAvailability vm = HV__VM_AVAILABILITY__INIT, *vms[] = {&vm};

	vm.name = *request->availability->after ? S("web2") : S("web1");
	vm.availability_ppm = 990050;
	vm.unplanned_outages = 2;
	vm.unplanned_ms = 5500;
	body.since_wall_ms = request->availability->since_wall_ms;
	body.until_wall_ms = request->availability->until_wall_ms;
	body.vms = vms;
	body.n_vms = 1;
	body.more = !*request->availability->after;
	ret->body_case = HV__CONTROL_RESPONSE__BODY_AVAILABILITY;
	ret->availability = &body;
	return SERVER_ANSWER;
}

Test(cli_downtime, the_report_has_its_period_and_every_page)
{
	struct run *r =
	    runs(give_report,
		 "hvcluster report availability --since 2023-11 --until 2024-02-29T14:30", 0);

	must_have(r->out, "from 2023-11-01 00:00:00 until 2024-02-29 14:30:00");
	must_have(r->out, "99.0050 %  5.5 s (2)");
	must_have(r->out, "web1");
	must_have(r->out, "web2");
}

Test(cli_downtime, a_bad_period_is_refused_before_the_cluster_is_asked)
{
	static const char *const cases[][2] = {
	    {"2023-13", "is not a date"}, {"2023-02-30", "is not a date"},
	    {"11", "is not a date"},	  {"yesterday", "is not a date"},
	    {"9999", "is in the future"}, {"2023-11 --until 2023-11", "is not before --until"},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char line[128];
		struct run *r;

		snprintf(line, sizeof(line), "hvcluster report availability --since %s",
			 cases[i][0]);
		r = runs(give_report, line, hv_rc_exit_status(HV_BAD_INPUT));
		must_have(r->err, cases[i][1]);
		cr_assert_eq(r->requests, 0);
	}
}
