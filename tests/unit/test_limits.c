/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A project's limits, and an administrator's own ones, in a definition. */
#include "hypervisor/definition/limits.h"

#include <criterion/criterion.h>

/* clang-format off */
#define VM(devices, more) "<domain><devices>" devices "</devices>" more "</domain>"
#define DISK(target, more) "<disk device='disk'><target dev='" target "'/>" more "</disk>"
#define IOPS(n) "<iotune><total_iops_sec>" #n "</total_iops_sec></iotune>"
#define NIC(mac, more) "<interface type='bridge'><mac address='" mac "'/>" more "</interface>"
#define IN(kib) "<bandwidth><inbound average='" #kib "'/></bandwidth>"
#define CPU(tuning) "<cputune>" tuning "</cputune>"
/* Every later release must read this note. */
#define NOTE(values) "<metadata><hvcluster:limits xmlns:hvcluster='urn:hvcluster:limits' " values "/></metadata>"
#define PROJECT(...) (&(Hv__ProjectLimits){__VA_ARGS__})
#define NO_LIMITS PROJECT(.iops = 0)

static void expect_equal(xmlDocPtr doc, const char *xml)
{
	_cleanup_doc_ xmlDocPtr wanted = tree_read(xml);
	_cleanup_free_ char *text = tree_text(xmlDocGetRootElement(doc));

	cr_expect(tree_equal(xmlDocGetRootElement(doc), xmlDocGetRootElement(wanted)), "%s is not %s", text, xml);
}

static void caps(const Hv__ProjectLimits *project, const char *present, const char *xml, const char *wanted)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml), now = tree_read(present);

	limits_cap(doc, now, project);
	expect_equal(doc, wanted);
	cr_expect_not(limits_cap(doc, NULL, project));
	expect_equal(doc, wanted);
}

Test(limits, the_lower_limit_counts)
{
	caps(PROJECT(.iops = 500), NULL, VM(DISK("vda", "") DISK("vdb", IOPS(900)) DISK("vdc", IOPS(50)), ""),
	     VM(DISK("vda", IOPS(500)) DISK("vdb", IOPS(500)) DISK("vdc", IOPS(50)), NOTE("iops='500'")));
	caps(PROJECT(.inbound = 1025), NULL, VM(NIC("a", ""), ""), VM(NIC("a", IN(2)), NOTE("inbound='2'")));
	caps(PROJECT(.cpu_limit = 150), NULL, VM("", CPU("<global_period>1000</global_period><global_quota>2000</global_quota>")),
	     VM("", CPU("<global_quota>150000</global_quota>") NOTE("cpu_limit='150000'")));
}

Test(limits, a_projects_limit_follows_it_upwards)
{
	const char *xml = VM(DISK("vda", IOPS(500)) DISK("vdb", IOPS(50)), NOTE("iops='500'"));

	caps(PROJECT(.iops = 900), NULL, xml, VM(DISK("vda", IOPS(900)) DISK("vdb", IOPS(50)), NOTE("iops='900'")));
	caps(NO_LIMITS, NULL, xml, VM(DISK("vda", "") DISK("vdb", IOPS(50)), ""));
}

Test(limits, an_earlier_definition_gets_the_present_limits)
{
	const char *now = VM(DISK("vda", IOPS(50)) DISK("vdb", ""), "");

	caps(NO_LIMITS, now, VM(DISK("vda", "") DISK("vdb", IOPS(7)), CPU("<shares>9000</shares>")), now);
}

Test(limits, removing_and_adding_sheds_nothing)
{
	const char *first = VM(NIC("a", IN(8)) NIC("b", ""), ""), *without = VM(NIC("b", ""), NOTE("removed_inbound='8'"));

	caps(NO_LIMITS, first, VM(NIC("b", ""), ""), without);
	caps(NO_LIMITS, without, VM(NIC("b", "") NIC("c", ""), NOTE("removed_inbound='8'")), VM(NIC("b", "") NIC("c", IN(8)), ""));
	caps(NO_LIMITS, without, VM(NIC("a", "") NIC("b", ""), ""), first);
	caps(NO_LIMITS, VM(NIC("a", IN(8)), ""), VM(NIC("a", IN(8)) NIC("c", ""), ""), VM(NIC("a", IN(8)) NIC("c", IN(8)), ""));
}

Test(limits, a_renamed_device_is_known_by_its_place)
{
	const char *copy = VM(NIC("c", IN(8)) NIC("d", ""), "");

	caps(NO_LIMITS, VM(NIC("a", IN(8)) NIC("b", ""), ""), copy, copy);
}

Test(limits, the_result_is_one_that_libvirt_takes)
{
	caps(PROJECT(.iops = 500), NULL, VM(DISK("vda", "<iotune><read_iops_sec>50</read_iops_sec></iotune>"), ""),
	     VM(DISK("vda", "<iotune><read_iops_sec>50</read_iops_sec><write_iops_sec>500</write_iops_sec></iotune>"), NOTE("iops='500'")));
	caps(PROJECT(.iops = 5, .inbound = 1024), NULL, VM("<disk device='cdrom'/><interface type='hostdev'/>", ""),
	     VM("<disk device='cdrom'/><interface type='hostdev'/>", NOTE("iops='5' inbound='1'")));
}

Test(limits, saved_memory_gets_the_definitions_limits)
{
	const char *xml = VM(DISK("vda", IOPS(50)) NIC("a", IN(8)), CPU("<shares>50</shares>"));
	_cleanup_doc_ xmlDocPtr saved = tree_read(VM(DISK("vda", "") NIC("a", IN(99)), "")), defined = tree_read(xml);

	limits_copy(saved, defined);
	expect_equal(saved, xml);
}
/* clang-format on */
