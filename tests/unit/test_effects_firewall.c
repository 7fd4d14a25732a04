/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ports that a command opens or closes, and the guards that go. */
#include "clusterd/firewall/message.h"
#include "clusterd/firewall/prepare.h"
#include "proto/firewall_judge.h"
#include "tests/unit/firewall_world.h"
#include "tests/unit/trial_world.h"

#include <arpa/inet.h>

#define ALL_IN "becomes OPEN: all traffic from everybody\n"

static void begin(void)
{
	with_projects();
	add_vm("app1", "red", NIC("01", "br0"));
	add_vm("db1", "red", NIC("02", "br0"));
	add_vm("db2", "blue", NIC("03", "br0"));
	put("app1", "tags", "app");
	put("db1", "tags", "db");
	put("db2", "tags", "db");
}

static void end(void)
{
	message_freep(&tried);
	kept_cache_done(kept_cache_main());
	free_world();
}

TestSuite(ports, .init = begin, .fini = end, .timeout = 120);

#define expect_line(lines, line) cr_expect(strstr(lines, line), "'%s' lacks '%s'", lines, line)

static const char *try_group(const char *line)
{
	_cleanup_message_ Hv__FirewallSet *set = group_command(line);

	return TRIED(FIREWALL_SET, set);
}

static const char *try_put(char *name, char *key, char *value)
{
	Hv__KeyValue pair = HV__KEY_VALUE__INIT, *list = &pair;
	Hv__VmSet set = HV__VM_SET__INIT;

	pair.key = key;
	pair.value = value;
	set.name = name;
	set.attributes = &list;
	set.n_attributes = 1;
	return TRIED(VM_SET, &set);
}

Test(ports, a_first_group_closes_and_the_last_one_opens)
{
	cr_expect_str_eq(try_group("add db tag=db allow=tcp/5432"),
			 "VMs db1, db2 become closed: all traffic but tcp/5432 from everybody\n");
	cr_expect_str_eq(try_group("add db vm=db1"),
			 "! VM db1 becomes closed: all traffic from everybody\n");
	must(firewall("add db tag=db allow=tcp/5432"));
	cr_expect_str_eq(try_put("db1", "tags", "app"),
			 "! VM db1 " ALL_IN "! VM db1 leaves firewall group db\n");
}

Test(ports, a_rule_for_all_ports_is_more_than_was_asked)
{
	must(firewall("add db tag=db allow=tcp/5432"));

	expect_line(try_group("add no-mail project=red allow=any deny=tcp/25,to=any"),
		    "! VM db1 " ALL_IN);
	cr_expect(!strstr(try_group("add no-mail project=red deny=tcp/25,to=any"), "OPEN"));
	expect_line(try_group("add no-mail tag=db allow=tcp/1-24,26-65535"),
		    "! VMs db1, db2 become OPEN: tcp/1-24,26-65535 from everybody\n");
	expect_line(try_group("set db allow=udp,from=::/0"), "! VMs db1, db2 become OPEN: ");
	cr_expect_str_eq(try_group("add lan vm=db1 allow=any,from=10.0.0.0/8"),
			 "! VM db1 becomes OPEN: all traffic from 10.0.0.0/8\n");
	cr_expect_str_eq(try_group("set db allow=tcp/22 allow=ping"),
			 "VMs db1, db2 become OPEN: tcp/22, ping from everybody\n");
	must(firewall("set db allow=any deny=any"));
	cr_expect_str_eq(try_group("set db -deny=any"),
			 "! VMs db1, db2 become OPEN: all traffic from everybody\n"
			 "! VMs db1, db2 become OPEN: all traffic to everybody\n");
}

Test(ports, a_change_without_effect_is_none)
{
	must(firewall("add db tag=db allow=tcp/5432"));
	must(firewall("add also tag=db allow=tcp/5000-6000"));

	cr_expect_str_empty(try_group("set db -allow=tcp/5432"));
	cr_expect_str_empty(try_group("set db allow=tcp/5433,from=10.0.0.0/8"));
	cr_expect_str_empty(try_group("add red:all vm=db1 allow=any")); /* it can only narrow */
}

Test(ports, a_new_tag_opens_other_vms_to_its_vm)
{
	must(firewall("add db tag=db allow=tcp/5432,from=tag:web"));

	cr_expect_str_eq(try_put("app1", "tags", "web"),
			 "! VMs db1, db2 become OPEN: tcp/5432 from VM app1\n");
}

Test(ports, a_narrow_group_that_another_one_voids_is_told)
{
	must(firewall("add no-mail project=red allow=any deny=tcp/25,to=any"));
	expect_line(try_group("add db tag=db allow=tcp/5432"), "! VM db1 stays OPEN to everybody");
	must(firewall("add db tag=db allow=tcp/5432"));
	expect_line(try_put("app1", "tags", "db"), "! VM app1 stays OPEN to everybody");
	cr_expect(!strstr(try_group("set db allow=ping"), "stay"));
	must(firewall("set db project=red"));
	expect_line(TRIED(VM_ADD, described("new", "red", NIC("04", "br0"))),
		    "! VM new stays OPEN to everybody");
}

Test(ports, the_last_outgoing_rule_takes_all_limits_with_it)
{
	must(firewall("add db vm=db1 allow=tcp/5432"));
	expect_line(try_group("set db allow=udp/53,to=10.0.0.2"),
		    "! VM db1 becomes closed: all traffic to all whom no rule names\n");
	must(firewall("set db allow=udp/53,to=10.0.0.2"));
	cr_expect_str_eq(try_group("set db -allow=udp/53,to=10.0.0.2"),
			 "! VM db1 becomes OPEN: all traffic to everybody\n");
}

Test(ports, a_ban_is_told_where_it_meets_an_allow_for_other_peers)
{
	must(firewall("add db vm=db1 allow=tcp/22,from=tag:app deny=tcp/1-1023,from=10.0.0.0/8"));
	cr_expect_str_eq(try_group("set db -deny=tcp/1-1023,from=10.0.0.0/8"),
			 "VM db1 becomes OPEN: tcp/22 from tag:app within 10.0.0.0/8\n");
	cr_expect_str_eq(try_group("set db block=any,from=tag:bad"),
			 "VM db1 becomes closed: tcp/22 from tag:app that is also tag:bad\n");
}

Test(ports, no_vm_is_in_two_projects)
{
	must(firewall("add db vm=db1 allow=tcp/22,from=project:blue allow=tcp/80,from=tag:app"));
	must(firewall("add red:db vm=db1"));
	cr_expect_str_eq(try_group("set red:db allow=tcp,from=project:red"),
			 "VM db1 becomes OPEN: tcp/80 from project:red that is also tag:app\n");
}

Test(ports, a_named_vm_is_judged_with_all_that_it_is)
{
	must(firewall("add db vm=db1 allow=tcp/22,from=tag:app"));
	cr_expect_str_eq(try_group("set db allow=tcp/22,80,from=vm:app1"),
			 "VM db1 becomes OPEN: tcp/80 from VM app1\n");
	add_vm("far", "red", NIC("04", "br1"));
	cr_expect_str_empty(try_group("set db allow=tcp/80,from=vm:far"),
			    "no router brings a MAC address");
	cr_expect_str_empty(try_put("db1", "tags", "app"), "it is not its own peer");
}

Test(ports, a_vm_that_may_route_loses_what_its_mac_address_was_allowed)
{
	must(firewall("add db vm=db1 allow=tcp/22,from=tag:app"));
	expect_line(try_put("app1", "guard", "on,-router"),
		    "! VM db1 becomes closed: tcp/22 from VM app1\n");
}

Test(ports, only_networks_with_a_nic_of_the_vm_are_named)
{
	Hv__NetworkAdd net = HV__NETWORK_ADD__INIT;

	net.name = "back";
	net.bridge = "br1";
	must(SENT(NETWORK_ADD, &net));
	add_vm("both", "red", NIC("04", "br0") NIC("05", "br1"));
	add_vm("inner", "red", NIC("06", "br1"));
	cr_expect_str_eq(
	    try_group("add back project=red network=back allow=tcp/22"),
	    "VM inner becomes closed: all traffic but tcp/22 from everybody\n"
	    "VM both becomes closed: all traffic but tcp/22 from everybody, on back\n");
}

Test(ports, guards_that_go_are_named)
{
	cr_expect_str_eq(try_put("db1", "guard", "on,-dhcp"), "VM db1 loses a guard: dhcp\n");
	cr_expect_str_eq(try_put("db1", "guard", "off"), "VM db1 loses a guard: all of them\n");
}

/* ---- the law: firewall_judge(), on the hosts' message, finds no change that the effects lack */

static const uint16_t ports[] = {22, 80, 81, 5432};
static const char *const strangers[] = {"10.1.2.3", "10.9.0.1", "192.0.2.1"};

/* A bit for each stranger and each port at which he reaches db1. */
static unsigned judged(void)
{
	_cleanup_message_ Hv__HvFirewall *told = NULL;
	_cleanup_message_ Hv__FilterPort *port = NULL;
	const Hv__FilterVm *filter = NULL;
	unsigned reached = 0;

	cr_assert(kept_cache_fill(kept_cache_main(), w->c));
	told = firewall_message(w->c, kept_cache_main());
	for (size_t i = 0; i < told->n_vms; i++)
		if (strcmp(told->vms[i]->uuid, vm(w, "db1")->uuid) == 0)
			filter = told->vms[i];
	port = firewall_port_of(told->policy, filter, MAC("02"), "br0");
	for (size_t i = 0; i < ARRAY_SIZE(strangers) * ARRAY_SIZE(ports); i++) {
		struct firewall_question q = {.server = {.port = port, .mac = MAC("02")},
					      .family = AF_INET,
					      .protocol = IPPROTO_TCP,
					      .port = ports[i % ARRAY_SIZE(ports)]};

		ip_read(strangers[i / ARRAY_SIZE(ports)], &q.client.address);
		reached |= (unsigned)firewall_judge(told->policy, &q).reaches << i;
	}
	return reached;
}

static char *random_line(unsigned *seed)
{
	static const char *const groups[] = {"a", "b", "red:c"};
	static const char *const verbs[] = {"allow", "allow", "-allow", "deny", "-deny"};
	static const char *const services[] = {"tcp/22", "tcp/80-81", "tcp/5432", "tcp", "any"};
	static const char *const peers[] = {"", ",from=10.0.0.0/8", ",from=10.1.0.0/16"};
#define ANY_OF(list) (list)[(unsigned)rand_r(seed) % ARRAY_SIZE(list)]
	const char *group = ANY_OF(groups), *verb = ANY_OF(verbs), *service = ANY_OF(services);

	if (rand_r(seed) % 4 == 0)
		return hv_xasprintf("%s %s %svm=db1", rand_r(seed) % 4 ? "set" : "replace", group,
				    rand_r(seed) % 3 ? "" : "-");
	return hv_xasprintf("set %s %s=%s%s", group, verb, service, ANY_OF(peers));
}

Test(ports, each_change_that_the_judge_finds_is_an_effect_and_no_other)
{
	unsigned seed = 1, opened = 0, closed = 0;

	put("db1", "guard", "off");
	must(firewall("add a"));
	must(firewall("add b"));
	must(firewall("add red:c"));
	for (int i = 0; i < 300; i++) {
		_cleanup_free_ char *line = random_line(&seed);
		const unsigned before = judged();
		const char *lines = try_group(line);
		const bool opens = strstr(lines, "becomes OPEN"), closes = strstr(lines, "closed");
		unsigned after;

		firewall(line);
		after = judged();
		cr_assert(opens || !(after & ~before), "%d: %s opens unsaid: %s", i, line, lines);
		cr_assert(closes || !(before & ~after), "%d: %s closes unsaid: %s", i, line, lines);
		/* Only a rule for ports that the judge is not asked about can change more. */
		if (strchr(line, '/') && strchr(line, '/')[-1] == 'p')
			cr_assert(opens == !!(after & ~before) && closes == !!(before & ~after),
				  "%d: %s: %s", i, line, lines);
		opened += opens;
		closed += closes;
	}
	cr_expect(opened > 10 && closed > 10, "%u, %u", opened, closed);
}
