/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A network's subnets as commands change them, and what dnsmasq and cloud-init are told. */
#include "base/text.h"
#include "hypervisor/network/dhcp_files.h"
#include "hypervisor/vm_files/seed_network.h"
#include "proto/message.h"
#include "proto/wording.h"
#include "resource/state/nic_addresses.h"

#include <criterion/criterion.h>
#include <jansson.h>

static struct subnets now;

/* "subnet=10.0.0.0/24 gateway=none". Returns the refusal, or "". */
static const char *change(const char *line)
{
	static char refusal[512];
	_cleanup_message_ Hv__Subnets *cmd = MESSAGE_NEW(subnets);
	_cleanup_free_ char *copy = hv_xstrdup(line), *fault = NULL, *plain = NULL;
	struct subnets next;

	for (char *rest = copy, *value; (value = strsep(&rest, " "));) {
		const char *key = strsep(&value, "=");

#define X(list)                                                                                    \
	if (text_starts(#list, key) && strcmp(key, "dhcp") != 0)                                   \
	MESSAGE_APPEND(cmd, list, hv_xstrdup(value))
		X(subnets);
		X(gateways);
		X(ranges);
		X(dhcp_addresses);
		X(dns);
#undef X
		if (strcmp(key, "domain") == 0 || strcmp(key, "dhcp") == 0)
			message_set(key[1] == 'o' ? &cmd->domain : &cmd->dhcp, value);
	}
	fault = subnets_plan(&now, cmd, true, &next);
	subnets_done(fault ? &next : &now);
	if (!fault)
		now = next;
	plain = fault ? wording_plain(fault) : NULL;
	snprintf(refusal, sizeof(refusal), "%s", plain ? plain : "");
	return refusal;
}

Test(subnets, what_a_command_does_not_name_stays)
{
	cr_assert_str_empty(change("subnet=10.0.7.0/24 gateway=10.0.7.254 domain=Shop.Example."));
	cr_expect(now.dhcp && strcmp(now.of[0].server, "10.0.7.253") == 0);
	cr_assert_str_empty(change("subnet=FD00:7:0::/64"));
	cr_expect_str_eq(now.of[0].gateway, "10.0.7.254");
	cr_expect_str_eq(now.of[1].server, "fd00:7::fffe");
	cr_expect_str_eq(now.domain, "shop.example");
	cr_assert_str_empty(change("subnet=none subnet=fd00:7::/64 dhcp=off"));
	cr_expect(now.n_of == 1 && !now.of[0].server);
	cr_assert_str_empty(change("subnet=none"));
	cr_expect(!now.n_of && !now.domain);
}

Test(subnets, a_bad_value_is_named_and_changes_nothing)
{
	static const char *const rows[][2] = {
	    {"subnet=10.0.7.4/24", "is an address"},
	    {"subnet=10.0.7.0/24 subnet=10.0.7.0/25", "second one"},
	    {"subnet=10.0.7.0/31", "needs a prefix"},
	    {"subnet=224.0.0.0/24", "is no subnet"},
	    {"subnet=10.0.8.0/24", "would be outside"},
	    {"gateway=10.0.7.255", "outside the subnet"},
	    {"gateway=10.0.7.254", "DHCP server's address"},
	    {"gateway=fd00::1", "needs a --subnet"},
	    {"range=10.0.7.9-10.0.7.8", "is no range"},
	    {"dns=127.0.0.1", "not the address of a machine"},
	    {"domain=a,b", "is no domain"},
	    {"domain=a..b", "is no domain"},
	    {"domain=a\nserver", "is no domain"},
	    {"dhcp=yes", "neither on nor off"},
	};

	cr_assert_str_empty(change("subnet=10.0.7.0/24 gateway=10.0.7.1"));
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		cr_expect(strstr(change(rows[i][0]), rows[i][1]), "%s: %s", rows[i][0],
			  change(rows[i][0]));
	cr_expect_str_eq(now.of[0].gateway, "10.0.7.1");
	subnets_done(&now);
}

Test(subnets, any_name_of_a_vm_becomes_a_label_or_none)
{
	static const char *const rows[][2] = {
	    {"Web_1", "web-1"}, {"a.b", "a-b"}, {"_x-", "x"}, {"._-", NULL}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_free_ char *label = host_label_of(rows[i][0]);

		cr_expect_str_eq(label ? label : "?", rows[i][1] ? rows[i][1] : "?");
	}
}

Test(subnets, the_attribute_is_read_back_as_it_was_written)
{
	const char *text = "52:54:00:00:00:01 on=back ip=10.0.7.4,fd00:7::4; "
			   "52:54:00:00:00:02 on=team.lan serves=dhcp,router";
	_cleanup_free_ char *again = NULL;
	struct nic_addresses all;

	cr_assert(nic_addresses_read(text, &all));
	again = nic_addresses_text(&all);
	cr_expect_str_eq(again, text);
	cr_expect_not(nic_addresses_read("52:54:00:00:00:01 ip=10.0.7.4", &all));
	cr_expect_not(nic_addresses_read("52:54:00:00:00:01 on=a ip=10.0.7.4,10.0.7.5", &all));
	cr_expect_not(nic_addresses_read("52:54:00:00:00:01 on=a serves=mac", &all));
}

Test(dnsmasq, no_text_becomes_syntax)
{
	Hv__DhcpLease lease = HV__DHCP_LEASE__INIT, *leases = &lease;
	Hv__DhcpNetwork net = HV__DHCP_NETWORK__INIT;
	_cleanup_(dhcp_files_done) struct dhcp_files f = {0};

	lease.mac = "52:54:00:00:00:01";
	lease.addresses = (char *[]){"10.0.7.4", "evil\n"};
	lease.n_addresses = 2;
	lease.host_name = "a\nevil";
	net.domain = "x\nevil";
	net.leases = &leases;
	net.n_leases = 1;
	f = dhcp_files_of(&net, "/run/x");
	cr_expect_str_eq(f.leases, "52:54:00:00:00:01,10.0.7.4\n");
	cr_expect(!*f.names && !strstr(f.config, "evil"));
	cr_expect(dhcp_only_adds("a\nc\n", "a\nb\nc\nd\n") && dhcp_only_adds("", "a\n"));
	cr_expect(!dhcp_only_adds("a\nc\n", "a\ncc\n") && !dhcp_only_adds("a\n", ""));
}

static char *subnets_in(const char *config, Hv__NicSetup *setup)
{
	_cleanup_free_ char *text = seed_network_complete(config, &setup, 1);
	json_auto_t *all = json_loads(text, 0, NULL);

	return json_dumps(
	    json_object_get(json_array_get(json_object_get(all, "config"), 0), "subnets"),
	    JSON_COMPACT);
}

#define GIVEN(subnet)                                                                              \
	"{\"config\":[{\"mac_address\":\"52:54:00:00:00:01\",\"subnets\":[" subnet "]}]}"
#define STATIC "{\"type\":\"static\",\"address\":\"10.0.7.4/24\",\"gateway\":\"10.0.7.%s\"}"

Test(cloud_init, gets_what_its_options_lack)
{
	Hv__NicSetup setup = HV__NIC_SETUP__INIT, *setups = &setup;
	_cleanup_free_ char *usual = hv_xasprintf("[" STATIC "]", "1"),
			    *own = hv_xasprintf("[" STATIC "]", "9");
	_cleanup_free_ char *with_own = hv_xasprintf(GIVEN(STATIC), "9"), *file = NULL;
	const char *const rows[][2] = {{"", usual},
				       {GIVEN("{\"type\":\"auto\"}"), usual},
				       {with_own, own},
				       {GIVEN("{\"type\":\"dhcp\"}"), "[{\"type\":\"dhcp\"}]"}};

	setup.mac = "52:54:00:00:00:01";
	setup.number = 1;
	setup.addresses = (char *[]){"10.0.7.4/24"};
	setup.gateways = (char *[]){"10.0.7.1"};
	setup.n_addresses = setup.n_gateways = 1;
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_free_ char *got = subnets_in(rows[i][0], &setup);

		cr_expect_str_eq(got, rows[i][1]);
	}
	file = seed_network_complete("version: 2\n", &setups, 1);
	cr_expect_str_eq(file, "version: 2\n");
}
