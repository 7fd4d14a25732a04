/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What hypervisord remembers of the firewall, and the names that it gives to taps. */
#include "base/file.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/filtered_nic.h"
#include "hypervisor/firewall/record.h"
#include "hypervisor/firewall/saved_ruleset.h"
#include "hypervisor/firewall/taps.h"
#include "hypervisor/xml/xpath.h"
#include "proto/message.h"

#include <criterion/criterion.h>
#include <string.h>

#define TAP "hvt0123456789ab"
#define DOMAIN(nics) "<domain><devices>" nics "</devices></domain>"
#define NIC(inner) "<interface type='bridge'><source bridge='no-such'/>" inner "</interface>"

static Hv__FilterRecord *r;
static uint32_t kernel_index;

static void setup(void)
{
	r = filter_record_new();
}

static void teardown(void)
{
	message_freep(&r);
}

TestSuite(filter_record, .init = setup, .fini = teardown);

static uint32_t index_of(const char *name _unused_)
{
	return kernel_index;
}

static void want_closed(const char *uuid)
{
	_cleanup_message_ Hv__HvFirewall *w = MESSAGE_NEW(hv_firewall);

	if (uuid) {
		MESSAGE_APPEND(w, vms, MESSAGE_NEW(filter_vm));
		message_set(&w->vms[0]->uuid, uuid);
		w->vms[0]->closed = true;
	}
	filter_record_want(r, w);
}

static bool put(const char *name, const char *uuid, uint32_t index, uint64_t until_us)
{
	Hv__FilterTap tap = HV__FILTER_TAP__INIT;

	tap.name = (char *)name;
	tap.uuid = (char *)uuid;
	tap.index = index;
	tap.expected_until_us = until_us;
	return filter_record_put(r, &tap, 1);
}

/* What the plan has for the only tap, if the kernel has this index for it. */
static const char *port_at(uint64_t now_us, uint32_t index)
{
	_cleanup_message_ Hv__FilterPlan *plan = NULL;

	kernel_index = index;
	filter_record_prune(r, index_of, now_us);
	plan = filter_record_plan(r);
	return !plan->n_ports ? "none" : plan->ports[0]->closed ? "closed" : "open";
}

Test(filter_record, a_port_lasts_while_its_tap_is_expected_or_exists)
{
	want_closed("a");
	cr_assert(put(TAP, "a", 0, 100));
	cr_assert_not(put(TAP, "a", 7, 0), "the sight of an expected tap costs no transaction");
	cr_assert_not(put(TAP, "stranger", 8, 0));
	cr_assert_str_eq(port_at(99, 0), "closed");
	cr_assert_str_eq(port_at(200, 9), "closed");
	cr_assert_str_eq(port_at(200, 0), "none");
}

Test(filter_record, another_guest_does_not_inherit_the_rules_of_a_vnet)
{
	want_closed("a");
	cr_assert_not(put("vnet1", "b", 6, 0));
	cr_assert(put("vnet0", "a", 7, 0));
	cr_assert_str_eq(port_at(2, 7), "closed");
	cr_assert_str_eq(port_at(2, TAP_INDEX_UNKNOWN), "closed");
	cr_assert_str_eq(port_at(2, 8), "none");
}

Test(filter_record, a_named_tap_passes_when_the_firewall_comes_back_for_others)
{
	want_closed("a");
	put(TAP, "a", 7, 0);
	want_closed(NULL);
	cr_assert_str_eq(port_at(2, 7), "none");
	want_closed("b");
	cr_assert_str_eq(port_at(2, 7), "open");
}

static const Hv__FilterPolicy *want_peer(const char *name, const char *mac, bool pending)
{
	_cleanup_message_ Hv__HvFirewall *w = MESSAGE_NEW(hv_firewall);
	Hv__FilterPeer *peer = MESSAGE_NEW(filter_peer);

	message_set(&peer->name, name);
	MESSAGE_APPEND(peer, macs, hv_xstrdup(mac));
	w->policy = MESSAGE_NEW(filter_policy);
	MESSAGE_APPEND(w->policy, peers, peer);
	w->peers_pending = pending;
	filter_record_want(r, w);
	return r->wanted->policy;
}

Test(filter_record, pending_peers_take_none_away)
{
	const Hv__FilterPolicy *p;

	want_peer("tag:a", "1", true);
	cr_assert(r->wanted->peers_pending, "a start must wait for the first whole policy");
	want_peer("tag:a", "1", false);
	want_peer("tag:a", "2", true);
	want_peer("tag:a", "2", true);
	p = want_peer("tag:b", "3", true);
	cr_assert(p->n_peers == 2 && p->peers[0]->n_macs == 2 && !r->wanted->peers_pending);
	cr_assert_eq(want_peer("tag:b", "3", false)->n_peers, 1);
}

Test(filter_record, a_record_of_level_19_is_read)
{
	static uint8_t sample[] = "\012\011\012\000\022\005\012\001a\030\001"
				  "\022\014\012\005vnet0\022\001a\050\007"
				  "\032\003::1\040\001";

	message_freep(&r);
	r = message_unpack(&hv__filter_record__descriptor,
			   (ProtobufCBinaryData){sizeof(sample) - 1, sample});
	cr_assert(r && r->loaded && r->n_tunnel_hosts == 1);
	cr_assert_str_eq(port_at(2, 7), "closed");
}

Test(filter_record, each_nic_gets_a_name_that_no_definition_keeps)
{
	_cleanup_doc_ xmlDocPtr doc =
	    tree_read(DOMAIN(NIC("<mac address='52:54:0:A:0:1'/><target dev='mine'/>")
				 NIC("<mac address='52:54:00:0a:00:01'/>") NIC("")));
	_cleanup_values_ struct xpath_values names = {0};
	_cleanup_free_ char *xml = NULL, *devices = NULL;

	TREE_EACH (nic, tree_section(doc, "devices")) {
		_cleanup_message_ Hv__FilterTap *tap = NULL;
		_cleanup_free_ char *why = NULL;

		tap_name(nic, "a");
		tap = tap_of(NULL, nic, "a", &why);
		cr_assert(tap && nic_is_filter_tap(tap->name) && strlen(tap->mac) == 17);
	}
	names = xpath_all(doc, "//target/@dev");
	cr_assert_str_eq(names.at[0], "hvt0a6811e86d36", "hosts of all releases must agree");
	cr_assert_str_neq(names.at[0], names.at[1]);
	xml = tree_text(xmlDocGetRootElement(doc));
	devices = definition_devices(xml);
	cr_assert(nic_drop_filter_taps(&xml) && !strstr(xml, "hvt") && !strstr(devices, "hvt"));
}

Test(filter_record, a_nic_that_no_rule_can_hold_gets_no_port)
{
	static const char *const cases[][2] = {
	    {"<interface type='direct'/>", "macvtap"},
	    {"<interface type='hostdev'/>", "passed through"},
	    {"<interface type='user'/>", "no bridge"},
	    {NIC("<virtualport type='openvswitch'/>"), "Open vSwitch"},
	    {NIC("<mac address='52:54'/><target dev='vnet0'/>"), "52:54"},
	    {NIC("<mac address='52:54:00:00:00:01'/><target dev='a*'/>"), "has a name"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_doc_ xmlDocPtr doc = tree_read(cases[i][0]);
		_cleanup_free_ char *why = NULL;

		cr_assert_null(tap_of(NULL, xmlDocGetRootElement(doc), "a", &why));
		cr_assert(strstr(why, cases[i][1]), "%s", why);
	}
}

Test(filter_record, only_the_clusters_tables_count_in_a_saved_rule_set)
{
	static const char text[] = "# table bridge hvcluster\ntable inet hvcluster_ports {\n}\n"
				   "table bridge hvcluster_owned { # progname firewall-keeper\n";
	_cleanup_close_ int fd = file_in_memory("rules", text, strlen(text));
	_cleanup_free_ char *path = hv_xasprintf("/proc/self/fd/%d", fd);
	_cleanup_free_ char *fault = saved_ruleset_fault(path);

	cr_assert(fault && strstr(fault, "line 4"));
}
