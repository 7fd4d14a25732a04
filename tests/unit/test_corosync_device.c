/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The quorum device in corosync.conf. */
#include "setup/corosync_conf.h"

#include <criterion/criterion.h>
#include <string.h>

#define BASE(quorum) "totem {\n}\nquorum {\n\tprovider: corosync_votequorum\n" quorum "}\n# end\n"
#define DEVICE(algorithm)                                                                          \
	"device {\nmodel: net\nnet {\nalgorithm: " algorithm "\n}\nheuristics {\ntimeout: "        \
	"5\n}\n}\n"

Test(corosync_device, adding_and_removing_leaves_the_rest_as_it_was)
{
	_cleanup_free_ char *with = ring_device_set(BASE("# device {\n"), "fd00::3");
	_cleanup_free_ char *host = ring_device_value(with, "host");
	_cleanup_free_ char *without = ring_device_set(with, "");

	cr_assert_str_eq(host, "fd00::3");
	cr_assert(ring_has_device(with) && !ring_has_device(without));
	cr_assert_str_eq(without, BASE("# device {\n"));
}

Test(corosync_device, subsections_belong_to_the_device)
{
	_cleanup_free_ char *without = ring_device_set(BASE(DEVICE("lms") "wait_for_all: 0\n"), "");

	cr_assert_str_eq(without, BASE("wait_for_all: 0\n"));
	cr_assert_null(ring_device_value(BASE(DEVICE("lms")), "timeout"));
}

/* A further node is joining, and has no vote yet. */
static void assert_votes(const char *base, size_t voters, const char *expected)
{
	struct ring_conf r = {.base = (char *)base, .n_nodes = voters + 1};
	_cleanup_free_ char *fitted = NULL, *again = NULL, *votes = NULL;

	for (size_t i = 0; i < voters; i++)
		r.nodes[i].votes = 1;
	r.base = fitted = ring_device_fit_votes(&r);
	again = ring_device_fit_votes(&r);
	votes = ring_device_value(fitted, "votes");
	cr_assert_str_eq(votes, expected);
	cr_assert_str_eq(again, fitted);
}

Test(corosync_device, votes_follow_the_number_of_voting_hosts)
{
	for (size_t hosts = 1; hosts <= 4; hosts++)
		assert_votes(BASE(DEVICE("ffsplit")), hosts, hosts % 2 ? "0" : "1");
	assert_votes(BASE(DEVICE("lms")), 3, "2");
}

Test(corosync_device, settings_that_exclude_a_device_are_named)
{
	struct ring_conf r = {.base = (char *)BASE("auto_tie_breaker: 1\n")};
	_cleanup_free_ char *why = ring_device_refusal(&r, "witness");

	cr_assert(why && strstr(why, "auto_tie_breaker"));
	r.base = (char *)BASE("auto_tie_breaker: 0\n");
	cr_assert_null(ring_device_refusal(&r, "witness"));
}

Test(corosync_device, expected_votes_is_dropped)
{
	const char *text =
	    BASE("expected_votes: 2\n") "nodelist {\nnode {\nnodeid: 1\nring0_addr: a\n}\n}\n";
	_cleanup_(ring_conf_done) struct ring_conf r = {0};
	_cleanup_free_ char *why = NULL;

	cr_assert_eq(ring_conf_read(text, &r, &why), HV_OK, "%s", why);
	cr_assert_str_eq(r.base, BASE(""));
}
