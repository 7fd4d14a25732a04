/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/storage/pool_place.h"
#include "proto/storage_kind.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define U "01234567-89ab-cdef-0123-456789abcdef"
#define OPEN "<domain type=\"kvm\"><name>web1</name>"
#define MEM "<memory>1024</memory>"

static enum hv_rc parse(const char *xml, struct domain_info *info, char **why)
{
	*why = NULL;
	return domain_xml_parse(xml, strlen(xml), info, why);
}

Test(domain_xml, an_ordinary_domain_is_read)
{
	struct domain_info info;
	char *why;
	const char *xml =
	    "<?xml version='1.0'?><domain type='kvm' id='3'><name>web1</name>"
	    "<uuid>" U "</uuid><title>Web &amp; co</title>"
	    "<memory unit='GiB'>2</memory><currentMemory unit='MiB'>512</currentMemory>"
	    "<vcpu placement='static' current='2'>4</vcpu></domain>";

	cr_assert_eq(parse(xml, &info, &why), HV_OK, "%s", why);
	cr_assert_str_eq(info.name, "web1");
	cr_assert_str_eq(info.uuid, U);
	cr_assert_str_eq(info.type, "kvm");
	cr_assert_eq(info.mem_mib, 2048);
	cr_assert_eq(info.current_mem_mib, 512);
	cr_assert_eq(info.vcpus, 4);
}

Test(domain_xml, what_is_missing_has_libvirts_defaults)
{
	struct domain_info info;
	char *why;

	cr_assert_eq(parse(OPEN MEM "</domain>", &info, &why), HV_OK, "%s", why);
	cr_assert_str_eq(info.uuid, "");
	cr_assert_eq(info.mem_mib, 1, "KiB is the unit");
	cr_assert_eq(info.current_mem_mib, 1);
	cr_assert_eq(info.vcpus, 1);
}

static const struct {
	const char *unit, *number;
	uint64_t mib;
} sizes[] = {
    {"b", "1048576", 1},     {"bytes", "1048577", 2}, {"k", "2048", 2},	       {"KiB", "2049", 3},
    {"kb", "1048576", 1000}, {"M", "7", 7},	      {"MB", "1000", 954},     {"gib", "3", 3072},
    {"GB", "1", 954},	     {"T", "1", 1048576},     {"TiB", "16", 16777216},
};

Test(domain_xml, every_unit_of_libvirt_is_understood_and_rounded_up)
{
	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
		struct domain_info info = {0};
		char xml[256], *why;

		snprintf(xml, sizeof(xml), OPEN "<memory unit='%s'>%s</memory></domain>",
			 sizes[i].unit, sizes[i].number);
		cr_assert_eq(parse(xml, &info, &why), HV_OK, "%s: %s", sizes[i].unit, why);
		cr_assert_eq(info.mem_mib, sizes[i].mib, "%s", sizes[i].unit);
	}
}

Test(domain_xml, numa_cells_and_memory_modules_count_instead_of_memory)
{
	struct domain_info info;
	char *why;
	const char *xml = OPEN "<memory unit='MiB'>1</memory><cpu><numa>"
			       "<cell id='0' cpus='0' memory='512' unit='MiB'/>"
			       "<cell id='1' cpus='1' memory='262144'/></numa></cpu><devices>"
			       "<memory model='dimm'><target><size unit='MiB'>128</size></target>"
			       "</memory></devices></domain>";

	cr_assert_eq(parse(xml, &info, &why), HV_OK, "%s", why);
	cr_assert_eq(info.mem_mib, 512 + 256 + 128);
}

Test(domain_xml, memory_of_huge_pages_is_noticed)
{
	struct domain_info info;
	char *why;

	cr_assert_eq(
	    parse(OPEN MEM "<memoryBacking><hugepages/></memoryBacking></domain>", &info, &why),
	    HV_OK, "%s", why);
	cr_assert(info.huge_pages);
	cr_assert_eq(
	    parse(OPEN MEM "<memoryBacking><nosharepages/></memoryBacking></domain>", &info, &why),
	    HV_OK, "%s", why);
	cr_assert_not(info.huge_pages);
}

Test(domain_xml, uuids_get_one_form)
{
	struct domain_info info;
	char *why;

	cr_assert_eq(parse(OPEN "<uuid>0123456789ABCDEF0123456789abcdef</uuid>" MEM "</domain>",
			   &info, &why),
		     HV_OK, "%s", why);
	cr_assert_str_eq(info.uuid, U);
}

static const struct {
	const char *xml, *cause; /* the cause must be named */
} malformed[] = {
    {"", "empty"},
    {"hello", "line 1"},
    {OPEN MEM, "line 1"},
    {OPEN MEM "</domain></domain>", "line 1"},
    {"<domain type='kvm'><name>a</name>\n<memory>1</memory\n</domain>", "line 3"},
    {"<!DOCTYPE domain>" OPEN MEM "</domain>", "document type"},
    {"<!DOCTYPE d [<!ENTITY a 'b'>]>" OPEN MEM "<title>&a;</title></domain>", "document type"},
    {"<!DOCTYPE d SYSTEM 'file:///etc/passwd'>" OPEN MEM "</domain>", "document type"},
    {OPEN MEM "<title>&unknown;</title></domain>", "unknown"},
    {"<network><name>a</name></network>", "<network>"},
    {"<x:domain xmlns:x='y' type='kvm'/>", "outermost"},
    {"<domain><name>a</name>" MEM "</domain>", "no type"},
    {"<domain type='xen'><name>a</name>" MEM "</domain>", "'xen'"},
    {"<domain type='kvm'>" MEM "</domain>", "<name>"},
    {"<domain type='kvm'><name/>" MEM "</domain>", "name"},
    {"<domain type='kvm'><name>a/b</name>" MEM "</domain>", "'a/b'"},
    {"<domain type='kvm'><name>a b</name>" MEM "</domain>", "'a b'"},
    {"<domain type='kvm'><name>-a</name>" MEM "</domain>", "'-a'"},
    {"<domain type='kvm'><name>a\nb</name>" MEM "</domain>", "'a b'"},
    {"<domain type='kvm'><name>a<b/></name>" MEM "</domain>", "name"},
    {"<domain type='kvm'><name>1234567890123456789012345678901234567890123456789012345678901234"
     "</name>" MEM "</domain>",
     "name"},
    {OPEN "<name>b</name>" MEM "</domain>", "more than once"},
    {OPEN MEM MEM "</domain>", "more than once"},
    {OPEN MEM "<vcpu>1</vcpu><vcpu>2</vcpu></domain>", "more than once"},
    {OPEN MEM "<uuid>" U "</uuid><uuid>" U "</uuid></domain>", "more than once"},
    {OPEN MEM "<uuid>123</uuid></domain>", "'123'"},
    {OPEN MEM "<uuid>" U "0</uuid></domain>", "UUID"},
    {OPEN MEM "<uuid>x1234567-89ab-cdef-0123-456789abcdef</uuid></domain>", "UUID"},
    {OPEN MEM "<uuid>00000000-0000-0000-0000-000000000000</uuid></domain>", "UUID"},
    {OPEN MEM "<uuid></uuid></domain>", "UUID"},
    {OPEN "</domain>", "<memory>"},
    {OPEN "<memory>0</memory></domain>", "<memory>"},
    {OPEN "<memory>-1</memory></domain>", "<memory>"},
    {OPEN "<memory>1e3</memory></domain>", "<memory>"},
    {OPEN "<memory>12 34</memory></domain>", "<memory>"},
    {OPEN "<memory unit='XiB'>1</memory></domain>", "'XiB'"},
    {OPEN "<memory unit='KiBi'>1</memory></domain>", "'KiBi'"},
    {OPEN "<memory unit='TiB'>17</memory></domain>", "larger"},
    {OPEN "<memory unit='EiB'>18446744073709551615</memory></domain>", "<memory>"},
    {OPEN "<memory unit='EiB'>16</memory></domain>", "larger"},
    {OPEN "<memory>99999999999999999999999</memory></domain>", "<memory>"},
    {OPEN MEM "<currentMemory>x</currentMemory></domain>", "<currentMemory>"},
    {OPEN "<cpu><numa><cell memory='x'/></numa></cpu></domain>", "NUMA"},
    {OPEN MEM "<vcpu>0</vcpu></domain>", "<vcpu>"},
    {OPEN MEM "<vcpu>4097</vcpu></domain>", "<vcpu>"},
    {OPEN MEM "<vcpu>4294967297</vcpu></domain>", "<vcpu>"},
    {OPEN MEM "<vcpu>two</vcpu></domain>", "<vcpu>"},
    {OPEN MEM "<vcpu/></domain>", "<vcpu>"},
    {OPEN MEM "<devices><disk><driver type='auto'/></disk></devices></domain>", "auto"},
    {"\xff\xfe<\0d\0", "line 1"},
    {OPEN MEM "<title>\xc3\x28</title></domain>", "line 1"},
    {OPEN MEM "<title>\x1b[2J</title></domain>", "line 1"},
};

Test(domain_xml, malformed_input_is_refused_with_its_cause)
{
	for (size_t i = 0; i < ARRAY_SIZE(malformed); i++) {
		struct domain_info info = {.vcpus = 77};
		char *why;

		cr_expect_eq(parse(malformed[i].xml, &info, &why), HV_BAD_XML, "case %zu: %s", i,
			     malformed[i].xml);
		cr_assert_not_null(why, "case %zu", i);
		cr_expect(strstr(why, malformed[i].cause), "case %zu: '%s' does not name '%s'", i,
			  why, malformed[i].cause);
		cr_expect_eq(info.vcpus, 77, "case %zu: output untouched on failure", i);
		free(why);
	}
}

Test(domain_xml, a_zero_byte_is_refused)
{
	struct domain_info info;
	char *why = NULL;
	const char xml[] = OPEN MEM "</domain>\0";

	cr_assert_eq(domain_xml_parse(xml, sizeof(xml) - 1, &info, &why), HV_BAD_XML);
	cr_assert(strstr(why, "zero byte"));
	free(why);
}

Test(domain_xml, another_encoding_declared_does_not_change_how_it_is_read)
{
	struct domain_info info;
	char *why;

	cr_assert_eq(parse("<?xml version='1.0' encoding='UTF-7'?>" OPEN MEM
			   "<title>+ADw-name+AD4-b</title></domain>",
			   &info, &why),
		     HV_OK, "%s", why);
	cr_assert_str_eq(info.name, "web1");
}

static char *nested(unsigned levels, size_t *ret_len)
{
	char *xml = hv_xcalloc(1, 256 + levels * 7), *p = xml;

	p += sprintf(p, OPEN MEM);
	for (unsigned i = 0; i < levels; i++)
		p += sprintf(p, "<a>");
	for (unsigned i = 0; i < levels; i++)
		p += sprintf(p, "</a>");
	p += sprintf(p, "</domain>");
	*ret_len = (size_t)(p - xml);
	return xml;
}

Test(domain_xml, values_are_read_as_libvirt_reads_them)
{
	static const char *const same[] = {
	    "<memory unit='byte'>2097152</memory>",
	    "<memory unit=''>\n +2048</memory>",
	    "<memory>2048</memory><currentMemory>4096</currentMemory>",
	};

	for (size_t i = 0; i < ARRAY_SIZE(same); i++) {
		_cleanup_free_ char *why = NULL;
		_cleanup_free_ char *xml =
		    hv_xasprintf(OPEN "%s<uuid>\n  " U "\n</uuid></domain>", same[i]);
		struct domain_info info;

		cr_assert_eq(parse(xml, &info, &why), HV_OK, "%s", why);
		cr_expect(info.mem_mib == 2 && info.current_mem_mib == 2, "%s", same[i]);
		cr_expect_str_eq(info.uuid, U);
	}
}

Test(domain_xml, depth_is_limited)
{
	static const struct {
		unsigned levels;
		enum hv_rc rc;
	} cases[] = {{DOMAIN_XML_DEPTH_MAX - 1, HV_OK},
		     {DOMAIN_XML_DEPTH_MAX, HV_BAD_XML},
		     {5000, HV_BAD_XML}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct domain_info info;
		size_t len;
		_cleanup_free_ char *xml = nested(cases[i].levels, &len), *why = NULL;

		cr_assert_eq(domain_xml_parse(xml, len, &info, &why), cases[i].rc, "%u levels",
			     cases[i].levels);
	}
}

Test(domain_xml, size_is_limited)
{
	struct domain_info info;
	_cleanup_free_ char *xml = hv_xcalloc(1, HV_XML_MAX + 2), *why = NULL;
	size_t len = (size_t)sprintf(xml, OPEN MEM "</domain>");

	memset(xml + len, ' ', HV_XML_MAX - len);
	cr_assert_eq(domain_xml_parse(xml, HV_XML_MAX, &info, NULL), HV_OK);
	xml[HV_XML_MAX] = ' ';
	cr_assert_eq(domain_xml_parse(xml, HV_XML_MAX + 1, &info, &why), HV_TOO_LARGE);
	cr_assert(strstr(why, "65536"));
}

Test(domain_xml, a_uuid_is_inserted_or_replaced)
{
	static const char *const xmls[] = {
	    OPEN MEM "</domain>",
	    OPEN "<uuid>ffffffff-89ab-cdef-0123-456789abcdef</uuid>" MEM "</domain>",
	};

	for (size_t i = 0; i < ARRAY_SIZE(xmls); i++) {
		struct domain_info info;
		_cleanup_free_ char *out = NULL, *why = NULL;
		size_t len = 0;

		cr_assert_eq(domain_xml_set_uuid(xmls[i], strlen(xmls[i]), U, &out, &len, &why),
			     HV_OK, "%s", why);
		cr_assert_eq(strlen(out), len);
		cr_assert_str_eq(out, OPEN "<uuid>" U "</uuid>" MEM "</domain>");
		cr_assert_eq(domain_xml_parse(out, len, &info, NULL), HV_OK);
		cr_assert_str_eq(info.uuid, U);
	}
}

Test(domain_xml, no_uuid_is_put_into_garbage_and_no_garbage_as_a_uuid)
{
	_cleanup_free_ char *out = NULL, *why = NULL, *why2 = NULL;
	const char *xml = OPEN MEM "</domain>";
	size_t len = 0;

	cr_assert_eq(domain_xml_set_uuid("<x/>", 4, U, &out, &len, &why), HV_BAD_XML);
	cr_assert_eq(domain_xml_set_uuid(xml, strlen(xml), "1'/>", &out, &len, &why2), HV_BAD_XML);
	cr_assert_null(out);
}

Test(domain_xml, a_name_takes_the_place_of_the_one_it_had)
{
	struct domain_info info;
	_cleanup_free_ char *out = NULL, *why = NULL;
	const char *xml = OPEN MEM "</domain>";
	size_t len = 0;

	cr_assert_eq(domain_xml_set_name(xml, strlen(xml), "other-1", &out, &len, &why), HV_OK,
		     "%s", why);
	cr_assert_eq(strlen(out), len);
	cr_assert_eq(domain_xml_parse(out, len, &info, NULL), HV_OK);
	cr_assert_str_eq(info.name, "other-1");
}

Test(domain_xml, a_name_that_no_vm_can_have_or_none_is_replaced_too)
{
	static const char *const xmls[] = {"<domain type='kvm'><name>Windows Server 2022</name>" MEM
					   "</domain>",
					   "<domain type='kvm'>" MEM "</domain>"};

	for (size_t i = 0; i < ARRAY_SIZE(xmls); i++) {
		struct domain_info info;
		_cleanup_free_ char *out = NULL, *why = NULL;
		size_t len = 0;

		cr_assert_eq(domain_xml_parse(xmls[i], strlen(xmls[i]), &info, NULL), HV_BAD_XML);
		cr_assert_eq(
		    domain_xml_set_name(xmls[i], strlen(xmls[i]), "win2022", &out, &len, &why),
		    HV_OK, "%s", why);
		cr_assert_eq(domain_xml_parse(out, len, &info, NULL), HV_OK);
		cr_assert_str_eq(info.name, "win2022");
	}
}

Test(domain_xml, without_a_uuid_the_mainboards_is_the_vms)
{
	struct domain_info info;
	char *why = NULL;
	const char *board = OPEN MEM "<sysinfo type='smbios'><system><entry name='serial'>7</entry>"
				     "<entry name='uuid'>" U "</entry></system></sysinfo></domain>";

	cr_assert_eq(parse(board, &info, &why), HV_OK, "%s", why);
	cr_assert_str_eq(info.uuid, U);
}

static char *prepared(const char *xml, bool kvm, char **ret_note)
{
	char *out = NULL, *why = NULL;

	*ret_note = NULL;
	cr_assert_eq(domain_xml_prepare(xml, strlen(xml), kvm, &out, ret_note, &why), HV_OK, "%s",
		     why);
	return out;
}

Test(domain_xml, with_kvm_only_the_trace_of_another_host_goes)
{
	_cleanup_free_ char *note = NULL;
	_cleanup_free_ char *out = prepared("<domain type='kvm' id='3'><name>web1</name>" MEM
					    "<cpu mode='host-passthrough'/></domain>",
					    true, &note);

	cr_assert_null(note);
	cr_assert_not(strstr(out, "id="));
	cr_assert(strstr(out, "type=\"kvm\""));
	cr_assert(strstr(out, "host-passthrough"));
}

Test(domain_xml, without_kvm_it_is_emulated_and_says_so)
{
	_cleanup_free_ char *note = NULL;
	_cleanup_free_ char *out = prepared(
	    OPEN MEM "<cpu mode='host-passthrough' check='none' migratable='on'/></domain>", false,
	    &note);

	cr_assert(strstr(out, "type=\"qemu\""));
	cr_assert(strstr(out, "<cpu mode=\"maximum\"/>"));
	cr_assert(note && strstr(note, "/dev/kvm"));
}

Test(domain_xml, a_domain_that_asks_for_emulation_is_left_alone)
{
	_cleanup_free_ char *note = NULL;
	_cleanup_free_ char *out =
	    prepared("<domain type='qemu'><name>a</name>" MEM "</domain>", false, &note);

	cr_assert(strstr(out, "type=\"qemu\""));
	cr_assert_null(note);
}

Test(domain_xml, image_formats_are_never_left_to_guessing)
{
	_cleanup_free_ char *note = NULL;
	_cleanup_free_ char *out =
	    prepared(OPEN MEM "<devices><disk type='file'><source file='/a'/></disk>"
			      "<disk type='file'><driver name='qemu'/><source file='/b'/></disk>"
			      "<disk type='file'><driver type='qcow2'/><source file='/c'/></disk>"
			      "</devices></domain>",
		     true, &note);
	unsigned raw = 0, qcow2 = 0;

	for (const char *p = out; (p = strstr(p, "type=\"raw\"")); p++)
		raw++;
	for (const char *p = out; (p = strstr(p, "type=\"qcow2\"")); p++)
		qcow2++;
	cr_assert_eq(raw, 2);
	cr_assert_eq(qcow2, 1);
}

Test(domain_xml, an_emulated_tpm_keeps_its_state_when_the_domain_ends)
{
	_cleanup_free_ char *note = NULL;
	_cleanup_free_ char *out = prepared(
	    OPEN MEM "<devices><tpm model='tpm-crb'><backend type='emulator' version='2.0' "
		     "persistent_state='no'/></tpm>"
		     "<tpm><backend type='passthrough'><device path='/dev/tpm0'/></backend></tpm>"
		     "</devices></domain>",
	    true, &note);
	const char *first = strstr(out, "persistent_state=\"yes\"");

	cr_assert_not_null(first, "%s", out);
	cr_assert_null(strstr(first + 1, "persistent_state"), "a real one has none: %s", out);
	cr_assert_null(note);
	cr_assert_not(domain_xml_forgets(out, strlen(out)));
}

Test(domain_xml, a_medium_that_is_optional_ties_the_vm_to_no_storage)
{
	struct domain_info info;
	char *why;
	const char *xml = OPEN MEM "<devices><disk type='file'><source file='/vms/a'/></disk>"
				   "<disk type='file' device='cdrom'><source file='/iso/x' "
				   "startupPolicy='optional'/></disk>"
				   "<disk type='file' device='cdrom'><source file='/seeds/a' "
				   "startupPolicy='mandatory'/></disk></devices></domain>";

	cr_assert_eq(parse(xml, &info, &why), HV_OK, "%s", why);
	cr_assert_eq(info.n_storage, 2);
	cr_assert_str_eq(info.storage[0], "/seeds");
	cr_assert_str_eq(info.storage[1], "/vms");
}

Test(domain_xml, a_text_in_another_encoding_is_to_be_saved_as_utf8)
{
	struct domain_info info;
	char *why;

	cr_assert_eq(parse("<?xml version='1.0' encoding='ISO-8859-1'?>\n" OPEN MEM
			   "<title>M\xfcnchen</title></domain>",
			   &info, &why),
		     HV_BAD_XML);
	cr_assert(strstr(why, "line 2") && strstr(why, "save it as UTF-8"), "%s", why);
	free(why);
}

/* ---- what keeps it where it is */

static const struct {
	const char *devices;
	bool fixed;
} fixed[] = {
    {"", false},
    {"<shmem name='frames'><model type='ivshmem-plain'/></shmem>", true},
    {"<shmem name='frames' role='master'/>", false},
    {"<hostdev mode='subsystem' type='pci'/>", true},
    {"<hostdev mode='subsystem' type='mdev'/>", true},
    {"<hostdev mode='subsystem' type='usb'/>", false},
    {"<hostdev mode='subsystem' type='pci'><teaming type='transient'/></hostdev>", false},
    {"<interface type='bridge'/><interface type='hostdev'/>", true},
    {"<interface type='hostdev'><teaming type='transient' persistent='ua-b'/></interface>", false},
    {"<filesystem type='mount'><driver type='virtiofs'/></filesystem>", true},
    {"<disk type='file'><source file='/a'/><transient/></disk>", true},
};

Test(domain_xml, devices_of_the_host_keep_a_vm_from_live_migration)
{
	for (size_t i = 0; i < ARRAY_SIZE(fixed); i++) {
		_cleanup_free_ char *xml =
		    hv_xasprintf(OPEN MEM "<devices>%s</devices></domain>", fixed[i].devices);
		struct domain_info info;
		char *why;

		cr_assert_eq(parse(xml, &info, &why), HV_OK, "%s", why);
		cr_assert_eq(*info.fixed != '\0', fixed[i].fixed, "%s: '%s'", fixed[i].devices,
			     info.fixed);
	}
}

#define INVTSC "<cpu><feature policy='require' name='invtsc'/></cpu>"

Test(domain_xml, a_clock_that_is_this_hosts_keeps_it_too)
{
	struct domain_info info;
	char *why;

	cr_assert_eq(parse(OPEN MEM INVTSC "</domain>", &info, &why), HV_OK);
	cr_assert(*info.fixed);
	cr_assert_eq(parse(OPEN MEM INVTSC "<clock offset='utc'><timer name='tsc' "
					   "frequency='2500000000'/></clock></domain>",
			   &info, &why),
		     HV_OK);
	cr_assert(!*info.fixed);
}

/* ---- disks in pools */

Test(domain_xml, nvram_bases_and_media_have_places_too)
{
	struct domain_info info;
	char *why;
	const char *xml =
	    OPEN MEM "<os><kernel>/boot/k</kernel><nvram>/vars/a.fd</nvram></os><devices>"
		     "<disk type='file' device='cdrom'><source file='/iso/x'/></disk>"
		     "<disk type='file' device='cdrom'><source file='/vms/x'/></disk>"
		     "<disk type='file'><source file='/vms//./a-1.hvm/a'/>"
		     "<backingStore type='file'><source "
		     "file='/bases/b'/></backingStore></disk></devices></domain>";

	cr_assert_eq(parse(xml, &info, &why), HV_OK, "%s", why);
	cr_assert_eq(info.n_storage, 4);
	cr_assert_str_eq(info.storage[0], "/bases");
	cr_assert_str_eq(info.storage[1], "/iso");
	cr_assert_str_eq(info.storage[2], "/vars");
	cr_assert_str_eq(info.storage[3], "/vms");
	cr_assert_eq(info.media_places, MEDIA_PLACES_KNOWN | 1U << 1);
	cr_assert_str_empty(info.unwatched);
}

Test(domain_xml, a_place_beyond_the_limit_is_named)
{
	char xml[4096] = OPEN MEM "<devices>", *why;
	struct domain_info info;

	for (unsigned i = 0; i <= HV_MAX_VM_STORAGE; i++)
		snprintf(xml + strlen(xml), sizeof(xml) - strlen(xml),
			 "<disk><source file='/s%u/d'/></disk>%s", i,
			 i == HV_MAX_VM_STORAGE ? "</devices></domain>" : "");
	cr_assert_eq(parse(xml, &info, &why), HV_OK, "%s", why);
	cr_assert_eq(info.n_storage, HV_MAX_VM_STORAGE);
	cr_assert_not_null(strstr(info.unwatched, "/s16 is not watched"));
}

Test(domain_xml, a_pool_is_storage)
{
	struct domain_info info;
	char *why;

	cr_assert_eq(parse(OPEN MEM "<devices><disk type='volume'><source pool='images' "
				    "volume='web1.qcow2'/></disk></devices></domain>",
			   &info, &why),
		     HV_OK);
	cr_assert_eq(info.n_storage, 1);
	cr_assert_str_eq(info.storage[0], "pool:images");
}

static char dir[] = "/tmp/hv-pool-XXXXXX";

static void pool(const char *name, const char *xml)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s.xml", dir, name);
	FILE *f = fopen(path, "w");

	cr_assert(f);
	fputs(xml, f);
	fclose(f);
}

static void lies_in(const char *name, bool active, const char *expected)
{
	_cleanup_free_ char *found = NULL;

	cr_assert_eq(pool_place(dir, name, &found), active, "%s", name);
	if (expected)
		cr_assert(found && strstr(found, expected), "%s: %s", name, found);
	else
		cr_assert_null(found);
}

Test(domain_xml, libvirt_says_where_its_active_pools_are)
{
	cr_assert(mkdtemp(dir));
	pool("images", "<poolstate><pool type='dir'><name>images</name><target><path>/srv/i</path>"
		       "</target></pool></poolstate>");
	pool("vg0", "<pool type='logical'><target><path>/dev/vg0</path></target></pool>");
	pool("odd", "no XML");
	lies_in("images", true, "/srv/i");
	lies_in("vg0", true, NULL);
	lies_in("odd", true, NULL);
	lies_in("other", false, "virsh pool-start other");
	lies_in("../images", false, "not active");
	for (size_t i = 0; i < 3; i++) {
		static const char *const names[] = {"images", "vg0", "odd"};
		_cleanup_free_ char *path = hv_xasprintf("%s/%s.xml", dir, names[i]);

		unlink(path);
	}
	rmdir(dir);
}
