/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The timers of corosync.conf follow its token and its links. */
#include "setup/corosync_timers.h"

#include <criterion/criterion.h>
#include <string.h>

#define TOKEN "token: 1000\ntoken_coefficient: 0\n"
#define RESENDS(n) "    token_retransmits_before_loss_const: " #n "\n"
#define PINGS(timeout) "        knet_ping_interval: 200\n        knet_ping_timeout: " #timeout "\n"
#define PATIENT PINGS(3000) "        knet_pong_count: 1\n"
#define LINK(n, keys) "    interface {\n        linknumber: " #n "\n" keys "    }\n"

enum verdict { SOUND, FRAGILE, SLOW };

static enum verdict judge(const struct ring_conf *conf)
{
	_cleanup_free_ char *fragile = ring_timers_fragile(conf), *slow = ring_timers_slow(conf);

	return slow ? SLOW : fragile ? FRAGILE : SOUND;
}

/* Three hosts with these links, such as "01", and the inside of totem {} before and after. */
static void fits(const char *links, const char *before, enum verdict verdict, const char *after)
{
	_cleanup_free_ char *base = hv_xasprintf("totem {\n%s}\nquorum {\n}\n", before);
	_cleanup_free_ char *wanted =
	    hv_xasprintf("totem {\n%s}\nquorum {\n}\n", after ? after : before);
	_cleanup_free_ char *fitted = NULL, *again = NULL;
	struct ring_conf conf = {.base = base, .n_nodes = 3};

	for (; *links; links++)
		conf.nodes[0].address[*links - '0'] = "192.0.2.1";
	cr_assert_eq(judge(&conf), verdict, "%s", base);
	conf.base = fitted = ring_timers_fit(&conf);
	cr_assert_str_eq(fitted, wanted, "%s", fitted);
	cr_assert_eq(judge(&conf), SOUND, "%s", fitted);
	again = ring_timers_fit(&conf);
	cr_assert_str_eq(again, fitted);
}

Test(corosync_timers, only_a_single_link_gets_the_long_timeout)
{
	fits("0", TOKEN, FRAGILE, TOKEN RESENDS(20) LINK(0, PATIENT));
	fits("1", "", FRAGILE, RESENDS(20) LINK(1, PATIENT));
	fits("01", TOKEN, FRAGILE, TOKEN RESENDS(20));
	fits("0", "transport: udpu\n", FRAGILE, "transport: udpu\n" RESENDS(20));
}

Test(corosync_timers, a_second_link_takes_the_long_timeout_away)
{
	fits("01", TOKEN RESENDS(20) LINK(0, PATIENT), SLOW, TOKEN RESENDS(20));
	fits("01", TOKEN RESENDS(20) LINK(1, "knet_pong_count: 1\n"), SLOW, TOKEN RESENDS(20));
	fits("01", "token: 9000\n" RESENDS(20) LINK(0, PATIENT), SOUND,
	     "token: 9000\n" RESENDS(20));
}

Test(corosync_timers, a_short_token_gets_what_corosync_accepts)
{
	fits("0", "token: 300\n", FRAGILE, "token: 300\n" RESENDS(6) LINK(0, PATIENT));
	fits("0", "token: 200\n", FRAGILE, "token: 200\n" LINK(0, PATIENT));
	fits("01", "token: 300\ntoken_coefficient: 0\n" LINK(0, PATIENT), SLOW,
	     "token: 300\ntoken_coefficient: 0\n" RESENDS(6) LINK(0, PINGS(500))
		 LINK(1, PINGS(500)));
}

Test(corosync_timers, own_values_stay_where_they_do_as_well)
{
	fits("0", TOKEN RESENDS(25) LINK(0, PINGS(5000)), SOUND, NULL);
	fits("01", TOKEN RESENDS(20) LINK(0, PINGS(600)), SOUND, NULL);
	fits("01", RESENDS(10) TOKEN, FRAGILE, TOKEN RESENDS(20));
}

Test(corosync_timers, other_keys_of_a_link_stay)
{
	fits("0", RESENDS(20) LINK(0, PINGS(500) "mcastport: 6000\n"), FRAGILE,
	     RESENDS(20) LINK(0, "mcastport: 6000\n" PATIENT));
	fits("01", TOKEN RESENDS(20) "interface {\n" PATIENT "# spare\nringnumber: 1\n}\n", SLOW,
	     TOKEN RESENDS(20) "interface {\n# spare\nringnumber: 1\n}\n");
	fits("01", TOKEN RESENDS(20) LINK(99, PATIENT), SOUND, NULL);
}

Test(corosync_timers, resends_that_corosync_refuses_are_lowered)
{
	fits("01", TOKEN RESENDS(33), SOUND, NULL);
	fits("01", TOKEN RESENDS(34), SOUND, TOKEN RESENDS(20));
	fits("01", "token: 600\ntoken_coefficient: 0\n" RESENDS(20), SOUND,
	     "token: 600\ntoken_coefficient: 0\n" RESENDS(12));
}
