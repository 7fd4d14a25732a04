/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/subnet.h"

#include <criterion/criterion.h>

Test(subnet, only_cidr_notation_is_valid)
{
	static const char *const bad[] = {"",		"eth1",		"10.1.0.0", "10.1.0.0/",
					  "10.1.0.0/0", "10.1.0.0/33",	"10.1/16",  "/24",
					  "fd00::/129", "10.1.0.0/24 x"};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		cr_assert_not(subnet_valid(bad[i]), "%s", bad[i]);
	cr_assert(subnet_valid("10.1.0.7/24") && subnet_valid("FD00::/64"));
}

Test(subnet, a_prefix_may_be_a_netmask_without_gaps)
{
	struct ip_address four, six;

	cr_assert(ip_read("10.1.0.0", &four) && ip_read("fd00::", &six));
	cr_assert_eq(ip_read_prefix("255.255.254.0", &four), 23);
	cr_assert_eq(ip_read_prefix("255.0.255.0", &four), 0);
	cr_assert_eq(ip_read_prefix("ffff::", &four), 0);
	cr_assert_eq(ip_read_prefix("255.255.254.0", &six), 0);
}

Test(subnet, the_first_address_within_it_is_found)
{
	static const char *const cases[][2] = {{"10.1.0.0/24", "10.1.0.5"},
					       {"10.1.0.128/25", "10.1.0.200"},
					       {"fd00:0:0:1::/64", "fd00:0:0:1::5"},
					       {"10.2.0.0/16", "none"},
					       {"a01::/16", "none"}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *found = subnet_find(
		    cases[i][0], "10.1.1.5 x 10.1.0.5 10.1.0.200 fd00::5 fd00:0:0:1::5");

		cr_assert_str_eq(found ? found : "none", cases[i][1]);
	}
}
