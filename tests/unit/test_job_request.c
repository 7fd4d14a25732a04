/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Destinations of migrations that hypervisord takes, and those that it refuses. */
#include "hypervisor/job/job.h"

#include <criterion/criterion.h>
#include <string.h>

static Hv__HvJob migration_to(const char *uri)
{
	Hv__HvJob r = HV__HV_JOB__INIT;

	r.id = 1;
	r.kind = HV_JOB_MIGRATE;
	r.uuid = (char *)"0000000a-0000-4000-8000-000000000001";
	r.name = (char *)"web1";
	r.target_uri = (char *)uri;
	return r;
}

Test(job_request, destinations_of_every_transport_are_taken)
{
	static const char *const uris[] = {
	    "qemu+tls://host2/system", "qemu+tls://10.1.2.3:16514/system",
	    "qemu+ssh://root@host2/system", "qemu+tls://[fe80::1]/system"};

	for (size_t i = 0; i < ARRAY_SIZE(uris); i++) {
		Hv__HvJob r = migration_to(uris[i]);
		const char *fault = job_request_fault(&r);

		cr_assert_null(fault, "%s: %s", uris[i], fault);
	}
}

Test(job_request, an_address_for_the_memory_is_no_more_than_that)
{
	static const char *const bad[] = {"10.77.0.2/x", "host2?socket=x", "a b", "[fd00::2]"};
	Hv__HvJob r = migration_to("qemu+tls://10.77.0.2/system");

	r.target_name = (char *)"host2.example.org";
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		r.memory_address = (char *)bad[i];
		cr_assert(job_request_fault(&r), "%s", bad[i]);
	}
	r.memory_address = (char *)"fd00::2";
	cr_assert_null(job_request_fault(&r));
}

Test(job_request, clear_text_only_where_it_is_allowed)
{
	Hv__HvJob r = migration_to("qemu+tcp://host2/system");

	cr_assert(strstr(job_request_fault(&r), "clear text"));
	r.clear_text = true;
	cr_assert_null(job_request_fault(&r));
}
