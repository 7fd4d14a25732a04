/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rules and guards as people write them. */
#include "proto/firewall_rule.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <string.h>

Test(firewall_rule, usual_spellings_are_read)
{
	_cleanup_free_ char *peer = NULL;
	struct firewall_rule r;

	cr_assert_null(firewall_rule_read("TCP/80, 8000:8100, from=tag:App,comment=a, to=b", &r));
	cr_assert(r.protocol == IPPROTO_TCP && !r.outgoing && r.n_ports == 2);
	cr_assert(r.ports[0].last == 80 && r.ports[1].first == 8000 && r.ports[1].last == 8100);
	peer = firewall_peer_name("team:db", &r);
	cr_assert_str_eq(peer, "team/tag:app");
	cr_assert_null(firewall_rule_read("any,to=10.0.0.0/255.0.0.0", &r));
	cr_assert(r.outgoing && r.peer == PEER_ADDRESSES && r.last.bytes[1] == 255);
	cr_assert_null(firewall_rule_read("ping,from=::/0", &r));
	cr_assert(r.first.family == AF_INET6 && r.last.bytes[0] == 255);
}

Test(firewall_rule, a_fault_quotes_its_part)
{
	static const char *const rows[][2] = {
	    {"", "'' is no protocol"},
	    {"22/tcp", "'22' is no protocol"},
	    {"tcp/", "'' is no port"},
	    {"tcp/0", "'0' is no port"},
	    {"tcp/80,70000", "'70000' is no port"},
	    {"udp/9-7", "'9-7' is no port"},
	    {"tcp/1,2,3,4,5,6,7,8,9", "another at '9'"},
	    {"icmp/8", "only tcp and udp"},
	    {"tcp,22", "'22' is not from="},
	    {"tcp/22,from=", "'' is none of"},
	    {"tcp/22,from=db1", "'db1' is none of"},
	    {"tcp/22,from=10.0.5.256", "'10.0.5.256' is no IPv4"},
	    {"tcp/22,from=10.0.5.0/33", "from 0 to 32"},
	    {"tcp/22,from=10.0.5.7/24", "write 10.0.5.7,"},
	    {"tcp/22,from=tag:a;b", "'a;b' is no tag"},
	    {"tcp/22,from=any,to=any", "'to=any' needs a rule of its own"},
	    {"tcp/22,comment=office,from=10.0.5.1", "'from=10.0.5.1' must stand before"},
	    {"tcp/22, comment=a, b to=any", "'to=any' must stand before"},
	    {"tcp/22,comment=a\nb", "one line"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct firewall_rule r;
		_cleanup_free_ char *fault = firewall_rule_read(rows[i][0], &r);

		cr_expect(fault && strstr(fault, rows[i][1]), "%s: %s", rows[i][0],
			  fault ? fault : "read");
	}
}

Test(firewall_rule, no_slip_turns_guards_off)
{
	uint32_t guards;

	cr_assert(firewall_guards_read("on,-dhcp", &guards) &&
		  guards == (GUARDS_ALL & ~GUARD_DHCP));
	cr_assert(firewall_guards_read("off", &guards) && !guards);
	cr_assert(!firewall_guards_read("", &guards) && !firewall_guards_read("-dhcp", &guards));
}
