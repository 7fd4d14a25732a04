/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which of libvirt's errors mean that a former copy of a VM is still being cleared away. */
#include "hypervisor/conn.h"

#include <criterion/criterion.h>

#define OTHER "0b5f1c2e-7a41-4c55-9d10-3e6a8f2b9c77"

static bool exists(int code, const char *message)
{
	_cleanup_free_ char *copy = hv_xstrdup(message);

	return conn_domain_exists(
	    &(virError){.code = code, .domain = VIR_FROM_DOMAIN, .message = copy}, "web1");
}

Test(conn, each_stage_of_a_former_copy_is_waited_for)
{
	cr_expect(exists(VIR_ERR_OPERATION_INVALID, "domain 'web1' is already active"));
	cr_expect(exists(VIR_ERR_OPERATION_INVALID, "domain 'web1' is already being started"));
	cr_expect(exists(VIR_ERR_OPERATION_FAILED, "domain 'web1' is already being removed"));
}

Test(conn, errors_that_last_are_not)
{
	cr_expect_not(
	    exists(VIR_ERR_OPERATION_FAILED, "domain 'web1' already exists with uuid " OTHER));
	cr_expect_not(
	    exists(VIR_ERR_OPERATION_FAILED, "domain 'web1' is already defined with uuid " OTHER));
	cr_expect_not(exists(VIR_ERR_OPERATION_INVALID, "domain is not running"));
	cr_expect_not(conn_domain_exists(NULL, "web1"));
}
