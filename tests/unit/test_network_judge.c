/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which networks a host may make, by its interfaces as `ip -details -json address` prints them. */
#include "hypervisor/network/network_judge.h"

#include "base/uplink.h"
#include "hypervisor/network/guest_ports.h"
#include "proto/message.h"
#include "proto/network_name.h"

#include <criterion/criterion.h>
#include <jansson.h>

/* clang-format off */
#define LINK(name, more) "{'ifname':'" name "','flags':['BROADCAST','UP'],'link_type':'ether'" more "}"
#define MASTER(name) ",'master':'" name "'"
#define ADDRESS(ip) ",'addr_info':[{'local':'fe80::1','scope':'link'},{'local':'" ip "'}]"
#define KIND(kind, data) ",'linkinfo':{'info_kind':'" kind "','info_data':{" data "}}"
#define BRIDGE KIND("bridge", "'vlan_filtering':0")
#define VLAN(parent, id) ",'link':'" parent "'" KIND("vlan", "'protocol':'802.1Q','id':" #id)
#define OWN ",'group':'" OWN_LINK_GROUP "'"

static const char host[] = "["
	"{'ifname':'lo','flags':['UP'],'link_type':'loopback'},"
	LINK("eno1", MASTER("br0") ",'altnames':['enp0s31f6'],'ifalias':'B\xfcro'") ","
	LINK("br0", BRIDGE ADDRESS("10.0.0.1")) ","
	LINK("br0.30", VLAN("br0", 30) ADDRESS("10.0.30.1")) ","
	LINK("eno1.40", VLAN("eno1", 40) MASTER("br40")) ","
	LINK("br40", BRIDGE ADDRESS("2001:db8::1")) ","
	LINK("eno2", ADDRESS("10.0.2.1")) ","
	LINK("eno3", MASTER("bond0")) ","
	LINK("bond0", KIND("bond", "")) ","
	LINK("eno4", MASTER("aware")) ","
	LINK("aware", KIND("bridge", "'vlan_filtering':1")) ","
	LINK("aware.9", VLAN("aware", 9) ADDRESS("10.0.9.1")) ","
	LINK("tap100i0", KIND("tun", "") MASTER("aware")) ","
	"{'ifname':'eno5','flags':['BROADCAST'],'link_type':'ether'},"
	LINK("hv-taken", BRIDGE) ","
	LINK("hv.moved", VLAN("eno2", 50) MASTER("br40") OWN) ","
	LINK("hv.below", VLAN("eno2", 60) OWN) ","
	LINK("above", ",'link':'hv.below'" KIND("macvlan", "") ADDRESS("10.0.60.1")) ","
	LINK("hv-dmz", BRIDGE OWN) ","
	LINK("hv.dmz", VLAN("eno1", 20) MASTER("hv-dmz") OWN) "]";

static const struct {
	const char *name, *interface;
	uint32_t vlan;
	bool conflict;
	const char *problem;
} cases[] = {
	{"lan", "br0", 0, false, ""},
	{"br0", "br0", 0, false, ""},
	{"lan", "br1", 0, false, "bridge br1 does not exist"},
	{"lan", "eno1", 0, true, "eno1 is no bridge, but a port of br0"},
	{"lan", "eno2", 0, true, "has the host's address 10.0.2.1"},
	{"br40", "br0", 0, true, "br40 is the name of another bridge"},
	{"dmz", "eno1", 20, false, ""},
	{"dmz", "enp0s31f6", 20, false, ""},
	{"new", "eno2", 30, false, ""},
	{"new", "bond0", 30, false, ""},
	{"new", "br0", 21, false, ""},
	{"new", "eno1", 20, true, "VLAN 20 is in use by hv.dmz"},
	{"new", "eno1", 30, true, "in use by br0.30, with the host's address 10.0.30.1 on br0.30"},
	{"new", "eno1", 40, true, "address 2001:db8::1 on br40; '--bridge br40'"},
	{"new", "br0", 40, true, "in use by eno1.40"},
	{"new", "eno3", 5, true, "uplink eno3 is a member of bond0"},
	{"new", "eno4", 5, true, "belong to the VLAN-aware bridge aware"},
	{"new", "aware", 100, false, ""},
	{"new", "aware", 1, true, "VLAN 1 is the host's own"},
	{"new", "aware", 9, true, "in use by aware.9, with the host's address"},
	{"new", "aware", 101, false, "no port of the VLAN-aware bridge aware carries VLAN 101"},
	{"new", "lo", 5, true, "lo cannot carry a VLAN"},
	{"new", "hv-dmz", 5, true, "hv-dmz cannot carry a VLAN"},
	{"new", "eno5", 5, false, "uplink eno5 is down"},
	{"new", "eno9", 5, false, "uplink eno9 does not exist"},
	{"taken", "eno2", 5, true, "the host has an interface hv-taken of its own"},
	{"moved", "eno2", 50, true, "hv.moved has been put into br40"},
};
/* clang-format on */

static void read_host(const char *text, struct host_links *ret)
{
	_cleanup_free_ char *json = hv_xstrdup(text);

	for (char *p = json; (p = strchr(p, '\''));)
		*p = '"';
	cr_assert(host_links_parse(json, ret));
}

Test(network_judge, nothing_is_taken_from_the_host)
{
	_cleanup_links_ struct host_links links = {0};

	read_host(host, &links);
	links.vlans =
	    json_pack("[{ss s[{si s[s]}]} {ss s[{si si}]} {ss s[{si}]}]", "ifname", "aware",
		      "vlans", "vlan", 1, "flags", "PVID", "ifname", "eno4", "vlans", "vlan", 2,
		      "vlanEnd", 100, "ifname", "tap100i0", "vlans", "vlan", 101);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Hv__NetworkAdd net = HV__NETWORK_ADD__INIT;
		_cleanup_message_ Hv__NetworkSight *s = NULL;

		net.name = (char *)cases[i].name;
		net.vlan = cases[i].vlan;
		*(net.vlan ? &net.uplink : &net.bridge) = (char *)cases[i].interface;
		s = network_judge_planned(&links, &net, "host1");
		cr_expect(*cases[i].problem ? !!strstr(s->problem, cases[i].problem) : !*s->problem,
			  "case %zu: %s", i, s->problem);
		cr_expect_eq(!!s->conflict, cases[i].conflict, "case %zu", i);
	}
}

Test(network_judge, an_interface_of_ours_may_have_become_the_hosts)
{
	_cleanup_links_ struct host_links links = {0};

	read_host(host, &links);
	cr_expect(network_link_is_hosts(&links, "hv.moved"));
	cr_expect(network_link_is_hosts(&links, "hv.below"));
	cr_expect_not(network_link_is_hosts(&links, "hv.dmz"));
	cr_expect_not(network_link_is_hosts(&links, "hv-dmz"));
}

/* clang-format off */
#define TAP(name, more) LINK(name, ",'mtu':1500" KIND("tun", "") more)
#define UNPLUGGED(name, more) "{'ifname':'" name "','flags':['NO-CARRIER','UP'],'link_type':'ether'" more "}"
#define NIC(bridge, tap, more) "<interface><source bridge='" bridge "'/><target dev='" tap "'/>" more "</interface>"

static const char busy_host[] = "["
	LINK("br0", BRIDGE ",'mtu':9000") "," UNPLUGGED("eno1", MASTER("br0")) "," TAP("vnet0", MASTER("br0")) ","
	LINK("br1", BRIDGE ",'mtu':1400") "," UNPLUGGED("eno2", MASTER("br1")) "," LINK("eno3", MASTER("br1")) ","
	UNPLUGGED("inner", BRIDGE) "," LINK("ovs", KIND("openvswitch", "")) "," TAP("vnet1", "") "]";

static const struct {
	const char *nic, *obstacle; /* NULL: it is not lost */
	uint32_t mtu;
	bool isolated;
} ports[] = {
	{NIC("br0", "vnet0", ""), NULL, 0, false},
	{NIC("br1", "vnet0", ""), NULL, 0, false}, /* libvirt moves it */
	{NIC("br0", "vnet2", ""), NULL, 0, false},
	{"<interface type='ethernet'><target dev='vnet1'/></interface>", NULL, 0, false},
	{NIC("br0", "vnet1", ""), "", 9000, false},
	{NIC("br0", "vnet1", "<mtu size='1500'/>"), "", 0, false},
	{NIC("br1", "vnet1", "<port isolated='yes'/>"), "", 0, true},
	{NIC("br9", "vnet1", ""), "bridge br9 does not exist", 0, false},
	{NIC("br0", "vnet1", "<vlan><tag id='7'/></vlan>"), "has lost the VM's port", 0, false},
	{NIC("ovs", "vnet1", ""), "has lost the VM's port", 0, false},
};
/* clang-format on */

Test(network_judge, a_loose_tap_goes_back_as_libvirt_had_it)
{
	_cleanup_links_ struct host_links links = {0};

	read_host(busy_host, &links);
	cr_expect(guest_ports_any_amiss(&links));
	for (size_t i = 0; i < ARRAY_SIZE(ports); i++) {
		_cleanup_free_ char *xml = hv_xasprintf("<domain>%s</domain>", ports[i].nic);
		_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
		const char *obstacle = ports[i].obstacle;
		struct guest_port port = {0};

		cr_assert(doc);
		cr_expect_eq(guest_port_is_lost(&links, tree_section(doc, "interface"), &port),
			     obstacle != NULL, "case %zu", i);
		cr_expect(obstacle && *obstacle ? !!strstr(port.obstacle, obstacle)
						: !*port.obstacle,
			  "case %zu: %s", i, port.obstacle);
		cr_expect(port.mtu == ports[i].mtu && port.isolated == ports[i].isolated,
			  "case %zu", i);
	}
}

Test(network_judge, a_network_needs_one_port_with_a_link_unless_it_has_none)
{
	static const struct {
		const char *interface;
		uint32_t vlan;
		const char *fault;
	} networks[] = {
	    {"br0", 0, "port eno1 of bridge br0 has no link"},
	    {"br0", 7, "port eno1 of bridge br0 has no link"},
	    {"eno2", 7, "uplink eno2 has no link"},
	    {"eno3", 7, ""},
	    {"br1", 0, ""},
	    {"inner", 0, ""},
	};
	_cleanup_links_ struct host_links links = {0};

	read_host(busy_host, &links);
	for (size_t i = 0; i < ARRAY_SIZE(networks); i++) {
		Hv__NetworkAdd net = HV__NETWORK_ADD__INIT;
		_cleanup_free_ char *fault = NULL;

		net.vlan = networks[i].vlan;
		*(net.vlan ? &net.uplink : &net.bridge) = (char *)networks[i].interface;
		fault = network_link_fault(&links, &net, "host1");
		cr_expect_str_eq(fault ? fault : "", networks[i].fault, "case %zu", i);
	}
}

/* clang-format off */
static const char unplugged_host[] = "["
	LINK("br0", BRIDGE) "," UNPLUGGED("eno1", MASTER("br0")) "," TAP("vnet0", MASTER("br0")) ","
	LINK("hv-dmz", BRIDGE OWN) "," LINK("hv.dmz", VLAN("br0", 20) MASTER("hv-dmz") OWN) ","
	LINK("hv-lan", BRIDGE OWN) "," LINK("hv.lan", VLAN("eno2", 30) MASTER("hv-lan") OWN) "," LINK("eno2", "") ","
	LINK("hv-gone", BRIDGE OWN) "," LINK("inner", BRIDGE) ",{'ifname':'off','flags':[]" BRIDGE "}]";
/* clang-format on */

Test(network_judge, a_guest_is_cut_off_if_its_bridge_leads_nowhere)
{
	static const char *const nics[][2] = {
	    {NIC("br0", "vnet0", ""), "port eno1 of bridge br0 has no link"},
	    {NIC("br0", "vnet0", "<link state='down'/>"), ""},
	    {NIC("hv-dmz", "vnet0", ""), "port eno1 of bridge br0 has no link"},
	    {NIC("hv-lan", "vnet0", ""), ""},
	    {NIC("hv-gone", "vnet0", ""), "bridge hv-gone has lost its uplink"},
	    {NIC("inner", "vnet0", ""), ""},
	    {NIC("off", "vnet0", ""), "bridge off is down"},
	    {"<interface type='user'/>", ""},
	};
	_cleanup_links_ struct host_links links = {0};

	read_host(unplugged_host, &links);
	cr_expect(guest_ports_any_amiss(&links));
	for (size_t i = 0; i < ARRAY_SIZE(nics); i++) {
		_cleanup_free_ char *xml = hv_xasprintf("<domain>%s</domain>", nics[i][0]);
		_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
		_cleanup_free_ char *fault =
		    guest_port_link_fault(&links, tree_section(doc, "interface"));

		cr_expect_str_eq(fault ? fault : "", nics[i][1], "case %zu", i);
	}
}

/* clang-format off */
#define VETH KIND("veth", "")
#define PEER(name) ",'link':'" name "'" VETH
#define STANDBY ",'linkinfo':{'info_slave_data':{'state':'BACKUP'}}"
static const char stacked_host[] = "["
	LINK("br0", BRIDGE) "," LINK("ct", VETH MASTER("br0")) "," UNPLUGGED("eno1", MASTER("br0")) ","
	LINK("br20", BRIDGE) "," LINK("br0.20", VLAN("br0", 20) MASTER("br20")) ","
	LINK("patched", BRIDGE) "," LINK("p0", PEER("p1") MASTER("patched")) "," LINK("p1", PEER("p0") MASTER("br0")) ","
	LINK("br1", BRIDGE) "," LINK("blind", KIND("bond", "'miimon':0") MASTER("br1")) ","
	UNPLUGGED("eno2", MASTER("blind")) "," LINK("eno3", MASTER("blind") STANDBY) ","
	LINK("bond0", KIND("bond", "'miimon':100")) "," UNPLUGGED("eno4", MASTER("bond0")) "," LINK("eno5", MASTER("bond0") STANDBY) ","
	LINK("docker0", BRIDGE) "," UNPLUGGED("veth1a", VETH MASTER("docker0")) ","
	LINK("nested", BRIDGE) "," UNPLUGGED("eth0", VETH MASTER("nested")) "," LINK("veth2b", VETH MASTER("nested")) "]";
/* clang-format on */

Test(network_judge, ports_and_parents_are_followed_down_to_the_adapters)
{
	static const char *const faults[][2] = {
	    {"br0", "port eno1 of bridge br0 has no link"},
	    {"br0.20", "port eno1 of bridge br0 has no link"},
	    {"br20", "port eno1 of bridge br0 has no link"},
	    {"patched", "port eno1 of bridge br0 has no link"},
	    {"br1", "port eno2 of bond blind has no link"},
	    {"nested", "port eth0 of bridge nested has no link"},
	    {"bond0", ""},
	    {"docker0", ""},
	    {"missing", ""},
	};
	_cleanup_links_ struct host_links links = {0};

	read_host(stacked_host, &links);
	for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
		_cleanup_free_ char *fault = uplink_fault(&links, faults[i][0]);

		cr_expect_str_eq(fault ? fault : "", faults[i][1], "%s", faults[i][0]);
	}
}

Test(network_judge, other_output_is_no_list_of_interfaces)
{
	static const char *const texts[] = {"", "{}", "[{\"ifname\":", "1: lo: <LOOPBACK>"};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		_cleanup_links_ struct host_links links = {0};

		cr_expect_not(host_links_parse(texts[i], &links), "%s", texts[i]);
	}
}

/* Stored definitions have these names. */
Test(network_judge, the_names_of_own_bridges_never_change)
{
	_cleanup_free_ char *fits = network_own_bridge("twelve-chars");
	_cleanup_free_ char *cut = network_own_bridge("production-east");

	cr_expect_str_eq(fits, "hv-twelve-chars");
	cr_expect_str_eq(cut, "hv-product-ef04");
}

/* clang-format off */
static const char tunnels[] = "["
	"{'ifname':'eno1','flags':['UP','NO-CARRIER'],'mtu':1500" ADDRESS("10.0.0.1") "},"
	LINK("eno2", ",'mtu':9000" ADDRESS("fd00::1")) ","
	LINK("hvp000000000001", BRIDGE OWN) ","
	LINK("hvx000000000001", KIND("vxlan", "'id':1,'local':'10.0.0.1'") MASTER("hvp000000000001") OWN) ","
	LINK("hvp000000000002", BRIDGE OWN) ","
	LINK("hvx000000000002", KIND("vxlan", "'id':2,'local6':'fd00::1'") MASTER("hvp000000000002") OWN) "]";
/* clang-format on */

Test(network_judge, a_private_network_has_the_link_and_the_room_of_its_underlay)
{
	_cleanup_links_ struct host_links links = {0};
	_cleanup_free_ char *unplugged = NULL;
	Hv__Underlay u = HV__UNDERLAY__INIT;

	read_host(tunnels, &links);
	unplugged = bridge_guest_fault(&links, "hvp000000000001");
	cr_expect_str_eq(unplugged, "uplink eno1 has no link");
	cr_expect_null(bridge_guest_fault(&links, "hvp000000000002"));
	cr_expect_eq(underlay_room(&links, &u), 0);
	u.address = "10.0.0.1";
	cr_expect_eq(underlay_room(&links, &u), 1450);
	u.address = "fd00::1";
	cr_expect_eq(underlay_room(&links, &u), 8930);
}
