/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passed-through devices, on a sysfs of plain files and with the guests of libvirt's test driver. */
#include "base/child.h"
#include "base/condition.h"
#include "hypervisor/compat/address_window.h"
#include "hypervisor/compat/host_devices.h"
#include "hypervisor/compat/named_devices.h"
#include "hypervisor/compat/unit_failures.h"
#include "hypervisor/definition/huge_pages.h"
#include "hypervisor/host/apparmor.h"
#include "hypervisor/host/stock_watch.h"
#include "hypervisor/running/permit.h"
#include "proto/message.h"

#include <criterion/criterion.h>

#define CARD "pci/0000:65:00.0=10de:20b5:030200"
#define AT(function)                                                                               \
	"<source><address type='pci' bus='0x65' slot='0' function='" function "'/></source>"
#define HOSTDEV(function) "<hostdev type='pci' managed='yes'>" AT(function) "</hostdev>"
#define VM(n, devices)                                                                             \
	"<domain type='test'><name>vm" n "</name><uuid>00000000-0000-4000-8000-00000000000" n      \
	"</uuid><memory>1024</memory><os><type>hvm</type></os><devices>" devices                   \
	"</devices></domain>"
#define RENDER VM("1", HOSTDEV("0"))

static char root[] = "/tmp/hv-devices-XXXXXX";
static virConnectPtr v;
static Hv__DeviceTerms terms = HV__DEVICE_TERMS__INIT;
static char learned[256];

/* `card FUNCTION DRIVER` plugs one in; $c is the folder of function 0. */
static void sh(const char *script)
{
	_cleanup_free_ char *all =
	    hv_xasprintf("cd %s; c=sys/bus/pci/devices/0000:65:00.0; card() { f=${c%%0}$1;"
			 "mkdir -p $f $2 dev group/devices/${f##*/}; ln -sfn $PWD/$2 $f/driver;"
			 "ln -sfn $PWD/group $f/iommu_group; echo 0x10de >$f/vendor;"
			 "echo 0x20b5 >$f/device; echo 0x030200 >$f/class; }; %s",
			 root, script);
	char out[64];

	cr_assert_eq(
	    child_ask((const char *const[]){"/bin/sh", "-ec", all, NULL}, 60000, out, sizeof(out)),
	    0);
}

static void setup(void)
{
	device_root = mkdtemp(root);
	v = virConnectOpen("test:///default");
	cr_assert(device_root && v);
	terms.models = CARD;
	sh("card 0 vfio-pci");
}

static void teardown(void)
{
	sh("rm -r $PWD");
	virConnectClose(v);
}

TestSuite(host_devices, .init = setup, .fini = teardown);

/* `words` NULL: there is no obstacle. */
static void expect(const char *xml, const char *words)
{
	_cleanup_(device_users_done) struct device_users users = {.v = v, .links_read = true};
	_cleanup_needs_ struct need_list needs = {0};
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_free_ char *found = NULL;

	cr_assert(host_links_parse(
	    "[{\"ifname\":\"idle\"},{\"ifname\":\"port\",\"master\":\"br0\"},"
	    "{\"ifname\":\"trunk\"},{\"ifname\":\"vlan\",\"link\":\"trunk\"},"
	    "{\"ifname\":\"own\",\"addr_info\":[{\"local\":\"192.0.2.1\",\"scope\":\"global\"}]}]",
	    &users.links));
	cr_assert(host_devices_need(doc, &terms, &needs));
	found = host_devices_lack(&users, needs.at);
	snprintf(learned, sizeof(learned), "%s", needs.at->models);
	cr_assert(words ? found && strstr(found, words) : !found, "wanted %s, got %s",
		  words ? words : "none", found ? found : "none");
}

static bool may_start(const char *xml)
{
	_cleanup_free_ char *obstacle = host_devices_forbid_start(v, xml, &terms, NULL);

	return !obstacle;
}

static void run_guest(const char *xml)
{
	_cleanup_domain_ virDomainPtr d = virDomainCreateXML(v, xml, 0);

	cr_assert(d);
}

Test(host_devices, the_first_start_tells_the_model_before_any_verdict)
{
	_cleanup_free_ char *models = NULL;

	terms.models = "";
	terms.unknown = HV__DEVICE_TERMS__UNKNOWN__TAKE;
	cr_assert_null(host_devices_forbid_start(v, RENDER, &terms, &models));
	cr_assert_str_eq(models, CARD);
	terms.models = models;
	sh("echo 0x010400 >$c/class");
	cr_assert(!may_start(RENDER), "a disk controller has got the address");
}

Test(host_devices, the_model_must_match_however_the_card_is_named)
{
	expect(RENDER, NULL);
	cr_assert(may_start(RENDER));
	sh("echo 0x020000 >$c/class");
	terms.unknown = HV__DEVICE_TERMS__UNKNOWN__TAKE;
	expect(RENDER, "0000:65:00.0 is the model 10de:20b5:020000");
	expect(VM("1", "<interface type='hostdev'>" AT("0") "</interface>"), "is the model");
	expect(VM("1", "<disk type='nvme'>" AT("0") "</disk>"), "is the model");
	cr_assert_not(may_start(RENDER));
	cr_assert_str_eq(learned, CARD);
}

Test(host_devices, a_model_is_learned_only_from_the_running_guest)
{
	terms.models = "pci/0000:01:00.0=of:another:definition";
	expect(RENDER, "not known to be the VM's");
	terms.unknown = HV__DEVICE_TERMS__UNKNOWN__IF_SET_ASIDE;
	expect(RENDER, NULL);
	cr_assert_str_empty(learned);
	sh("card 0 i40e");
	expect(RENDER, "not known");
	run_guest(RENDER);
	expect(RENDER, NULL);
	cr_assert_str_eq(learned, CARD);
}

Test(host_devices, the_host_keeps_its_network)
{
	sh("mkdir -p $c/net/idle");
	expect(RENDER, NULL);
	sh("cd $c/net; mv idle port");
	expect(RENDER, "in use by the host, for interface port");
	sh("cd $c/net; mv port trunk");
	expect(RENDER, "interface trunk");
	sh("rm -r $c/net; mkdir -p $c/usb1/1-1/net/own");
	expect(RENDER, "interface own");
	sh("rm -r $c/usb1; echo 4 >$c/sriov_numvfs");
	expect(RENDER, "virtual functions");
}

Test(host_devices, the_host_keeps_a_disk_that_cannot_be_claimed)
{
	sh("mkdir -p $c/host0/0:0:0:0/block/sda/sda1");
	expect(RENDER, "for disk sda");
	sh("touch dev/sda; mkdir -p $c/nvme/nvme1/nvme0c1n2");
	expect(RENDER, "for disk nvme0n2");
	sh("touch dev/nvme0n2");
	expect(RENDER, NULL);
}

Test(host_devices, the_whole_iommu_group_counts)
{
	sh("card 1 snd");
	expect(RENDER, "0000:65:00.1, which is in use by a driver");
	cr_assert(may_start(RENDER), "a hook may unbind it");
	sh("mkdir -p ${c%0}1/block/sda");
	cr_assert_not(may_start(RENDER));
	sh("echo 0x060400 >${c%0}1/class; card 2 vfio-pci");
	expect(RENDER, NULL);
	run_guest(VM("2", HOSTDEV("2")));
	expect(RENDER, "0000:65:00.2, which is in use by another VM");
	run_guest(VM("3", HOSTDEV("0")));
	expect(RENDER, "0000:65:00.0 is in use by another VM");
}

Test(host_devices, usb_and_scsi_addresses_count_too)
{
	static const char xml[] =
	    VM("1", "<hostdev type='usb'><source startupPolicy='optional'><address bus='1' "
		    "device='4'/></source></hostdev><hostdev type='scsi'><source><adapter "
		    "name='scsi_host2'/><address bus='0' target='1' unit='0'/></source></hostdev>");
	_cleanup_message_ Hv__DeviceTerms *here = NULL;

	expect(xml, NULL);
	sh("cd sys/bus; mkdir -p usb/devices/1-2 scsi/devices/2:0:1:0; cd usb/devices/1-2; echo 1 "
	   ">busnum; echo 4 >devnum; echo 046d >idVendor");
	here = host_devices_as_here(xml);
	terms.models = here->models;
	expect(xml, NULL);
	sh("echo naa.5 >sys/bus/scsi/devices/2:0:1:0/wwid");
	expect(xml, "SCSI device 2:0:1:0 is the model");
	sh("echo 0bda >sys/bus/usb/devices/1-2/idVendor");
	expect(xml, "USB device 1:4 is the model 0bda");
}

/* ---- named devices */

static void name_units(const char *model, const char *addresses)
{
	_cleanup_message_ Hv__HvNamedDevices *all = MESSAGE_NEW(hv_named_devices);
	Hv__DeviceAdd *d = MESSAGE_NEW(device_add);

	MESSAGE_APPEND(all, devices, d);
	MESSAGE_APPEND(d, places, MESSAGE_NEW(device_place));
	message_set(&d->name, "gpu");
	message_set(&d->model, model);
	message_set(&d->places[0]->addresses, addresses);
	named_devices_set(all);
}

/* `words` are in the obstacle, or else in the XML. */
static void expect_pick(const char *wishes, const char *words)
{
	_cleanup_(unit_claim_end) struct unit_claim claim = {0};
	_cleanup_free_ char *xml = hv_xstrdup(VM("9", ""));
	_cleanup_free_ char *obstacle = named_devices_pick(v, wishes, &xml, &claim);

	cr_assert(strstr(obstacle ? obstacle : xml, words), "%s", obstacle ? obstacle : xml);
}

Test(host_devices, a_unit_has_its_model_and_its_whole_group)
{
	name_units("10de:20b5", "0000:65:00.0");
	sh("card 1 snd_hda_intel");
	expect_pick("gpu", "give the whole card, as 0000:65:00");
	name_units("10de:20b5", "0000:65:00");
	expect_pick("gpu", "function=\"0x1\"");
	sh("mkdir -p ${c%0}1/host0/block/sda");
	expect_pick("gpu", "the host, for disk sda");
	sh("rm $c/iommu_group");
	expect_pick("gpu", "no IOMMU group");
	sh("echo 0x8086 >$c/vendor");
	expect_pick("gpu", "is the model 8086:20b5");
	sh("rm -r sys");
	expect_pick("gpu", "0000:65:00 does not exist");
}

Test(host_devices, a_gpu_is_in_use_while_a_process_has_it_open)
{
	name_units("10de:20b5", "0000:65:00.0");
	sh("card 0 amdgpu; mkdir -p $c/drm/renderD128 proc/77/fd;"
	   "ln -s /dev/dri/renderD129 proc/77/fd/3; ln -s /dev/nvidia10 proc/77/fd/4");
	expect_pick("gpu", "function=\"0x0\"");
	sh("ln -s /dev/dri/renderD128 proc/77/fd/5");
	expect_pick("gpu", "process 77 has /dev/dri/renderD128 open");
	sh("rm -r $c/drm; n=proc/driver/nvidia/gpus/${c##*/}; mkdir -p $n;"
	   "printf 'Model: \\t A100\\nDevice Minor: \\t 1\\n' >$n/information");
	expect_pick("gpu", "function=\"0x0\"");
	sh("ln -s /dev/nvidia1 proc/77/fd/6");
	expect_pick("gpu", "process 77 has /dev/nvidia1 open");
}

/* `words` are in the warning, or else in the XML of a VM with so many cards. */
static void expect_window(const char *cpu, unsigned cards, unsigned host_bits, const char *words)
{
	_cleanup_buffer_ struct buffer text = {0};
	_cleanup_free_ char *xml = NULL, *warning = NULL;

	buffer_printf(&text, "<domain>%s<devices>", cpu);
	for (unsigned i = 0; i < cards; i++)
		buffer_printf(&text, HOSTDEV("%u"), i);
	xml = hv_xasprintf("%s</devices></domain>", text.data);
	warning = address_window_fit(&xml, host_bits);
	cr_expect(strstr(warning ? warning : xml, words), "%s", warning ? warning : xml);
}

#define WITH_42_BITS "<cpu><maxphysaddr mode='emulate' bits='42'/></cpu>"

Test(host_devices, a_guest_gets_the_address_bits_that_its_cards_need)
{
	sh("for n in 0 1 2 3; do card $n vfio-pci; printf '0x%x 0x%x 0x%x\\n' "
	   "0xe0000000 0xe0ffffff 0x40200 0x2000000000 0x3fffffffff 0x14220c >$f/resource; done");
	expect_window(WITH_42_BITS, 3, 46, "bits='42'");
	expect_window(WITH_42_BITS, 4, 46, "bits=\"43\"");
	expect_window("", 1, 46, "bits=\"41\"");
	expect_window("<cpu mode='host-passthrough'/>", 4, 46, "passthrough'/><devices>");
	expect_window(WITH_42_BITS, 4, 42, "need 512 GiB");
	expect_window("<cpu mode='host-passthrough'/>", 1, 39, "give UEFI 64 GiB");
	/* A small second BAR makes the next card's bridge begin 128 GiB later. */
	sh("for f in ${c%0}?; do echo 0x4000000000 0x4001ffffff 0x14220c >>$f/resource; done");
	expect_window(WITH_42_BITS, 4, 52, "bits=\"44\"");
}

Test(host_devices, a_claim_and_then_the_guest_keep_a_virtual_function)
{
	_cleanup_free_ char *xml = hv_xstrdup(VM("1", ""));
	struct unit_claim claim = {0};

	sh("echo 2 >$c/sriov_numvfs; for n in 1 2; do card $n iavf; ln -s $PWD/$f $c/virtfn$n;"
	   "rm $f/iommu_group; mkdir -p $f/iommu_group/devices/${f##*/}; done");
	name_units("10de:20b5", "0000:65:00.0");
	expect_pick("gpu", "for its virtual functions");
	name_units("10de:20b5", "vf:0000:65:00.0");
	cr_assert_null(named_devices_pick(v, "gpu", &xml, &claim));
	expect_pick("gpu", "function=\"0x2\"");
	run_guest(xml);
	unit_claim_end(&claim);
	expect_pick("gpu", "function=\"0x2\"");
	expect_pick("gpu:2", "not enough free units");
	run_guest(VM("2", HOSTDEV("2")));
	expect_pick("gpu", "is in use by VM vm2");
	named_devices_strip(&xml);
	cr_assert_null(strstr(xml, "hostdev"));
}

Test(host_devices, the_stock_has_usb_devices_and_pages_on_demand)
{
	_cleanup_message_ Hv__HvNamedDevices *named = NULL;
	_cleanup_message_ Hv__HostStock *stock = NULL;

	sh("for n in 1 12; do u=sys/bus/usb/devices/1-$n; mkdir -p $u; echo 0529 >$u/idVendor;"
	   "echo 0001 >$u/idProduct; echo 1 >$u/busnum; echo $n >$u/devnum; echo A-$n >$u/serial; "
	   "done;"
	   "p=sys/kernel/mm/hugepages/hugepages-; mkdir -p ${p}2048kB ${p}1048576kB; cd ${p}2048kB;"
	   "echo 12 >free_hugepages;"
	   "echo 12 >nr_hugepages; echo 2 >surplus_hugepages; echo 5 >nr_overcommit_hugepages");
	name_units("0529:0001", "usb:0529:0001:A12");
	expect_pick("gpu", "device=\"12\"");
	name_units("0529:0001", "usb:0529:0001");
	named = named_devices_get();
	stock = stock_watch_count(&(struct stock_count){.v = v, .state_dir = root}, named);
	cr_assert_eq(stock->n_items, 2);
	cr_assert(stock->items[0]->page_kib == 2048 && stock->items[0]->amount == 30);
	cr_assert_eq(stock->items[1]->amount, 2);
}

Test(host_devices, an_address_takes_a_named_unit_only_on_the_vms_own_host)
{
	name_units("10de:20b5", "0000:66:00,0000:65:00.1,vf:0000:3b:00.0");
	expect(RENDER, NULL);
	sh("mkdir 0000:3b:00.0; ln -s $PWD/0000:3b:00.0 $c/physfn");
	expect(RENDER, "belongs to device gpu");
	name_units("10de:20b5", "0000:65:00");
	cr_assert_not(may_start(RENDER));
	terms.unknown = HV__DEVICE_TERMS__UNKNOWN__TAKE;
	cr_assert(may_start(RENDER));
}

/* `words` are in the only condition; NULL: there is none. */
static void expect_stock(uint32_t amount, const char *words)
{
	_cleanup_message_ Hv__HvNamedDevices *named = named_devices_get();
	_cleanup_message_ Hv__HostStock *stock =
	    stock_watch_count(&(struct stock_count){.v = v, .state_dir = root}, named);
	_cleanup_message_ Hv__Conditions *raised = conditions_raised();

	cr_assert_eq(stock->items[0]->amount, amount);
	cr_assert_eq(raised->n_items, words ? 1 : 0);
	if (words)
		cr_assert(strstr(raised->items[0]->text, words), "%s", raised->items[0]->text);
}

static void start_ends(const char *parts, const char *error)
{
	_cleanup_(unit_claim_end) struct unit_claim claim = {0};
	_cleanup_free_ char *xml = hv_xstrdup(VM("9", ""));

	cr_assert_null(named_devices_pick(v, "gpu", &xml, &claim));
	cr_assert_str_eq(claim.parts, parts);
	unit_claim_result(&claim, error);
}

#define FIRST "pci/0000:65:00.0"
#define SECOND "pci/0000:65:00.1"
#define BUSY "qemu: vfio 0000:65:00.0: failed to open /dev/vfio/65: Device or resource busy"

Test(host_devices, only_a_unit_that_the_error_blames_stops_counting)
{
	sh("for n in 0 1; do card $n vfio-pci; rm $f/iommu_group;"
	   "mkdir -p $f/iommu_group/devices/${f##*/}; done");
	name_units("10de:20b5", "0000:65:00.0,0000:65:00.1");
	start_ends(FIRST, "qemu: warning: vfio 0000:65:00.0: no ROM\nqemu: no such disk");
	start_ends(SECOND, "vfio 0000:65:00.1: failed to setup container: Cannot allocate memory");
	expect_stock(2, NULL);
	start_ends(FIRST, BUSY);
	start_ends(SECOND, "no such disk");
	start_ends(SECOND, NULL);
	expect_stock(1, "0000:65:00.0 made a start fail (vfio 0000:65:00.0: failed to open");
	name_units("10de:20b5", "0000:65:00.0");
	expect_stock(1, NULL);
	start_ends(FIRST, BUSY);
	expect_stock(0, "1 min");
	start_ends(FIRST, NULL);
	expect_stock(1, NULL);
}

Test(host_devices, the_pause_of_a_blamed_unit_ends_and_doubles)
{
	struct host_unit u = {.device = "dongle", .parts = "usb/1:1"};

	unit_failures_note(&u, "failed to open host usb device 1:12", false, 0);
	cr_assert(!unit_failures_judge(&u, 0) && !u.problem);
	unit_failures_note(&u, "failed to open host usb device 1:1", false, 0);
	cr_assert(unit_failures_judge(&u, 60000));
	unit_failures_note(&u, "failed to open /dev/bus/usb/001/001: No such device", false, 60000);
	cr_assert(unit_failures_judge(&u, 180000));
	cr_assert(!unit_failures_judge(&u, 179999) && u.problem);
	free(u.problem);
}

static void name_dongles(void)
{
	sh("for n in 1 2; do u=sys/bus/usb/devices/1-$n; mkdir -p $u; echo 0529 >$u/idVendor;"
	   "echo 0001 >$u/idProduct; echo 1 >$u/busnum; echo $n >$u/devnum; echo A$n >$u/serial; "
	   "done");
	name_units("0529:0001", "usb:0529:0001");
}

static virDomainPtr run_with_unit(const char *definition)
{
	_cleanup_(unit_claim_end) struct unit_claim claim = {0};
	_cleanup_free_ char *xml = hv_xstrdup(definition);

	cr_assert_null(named_devices_pick(v, "gpu", &xml, &claim));
	return virDomainCreateXML(v, xml, 0);
}

Test(host_devices, a_replugged_unit_is_lost_to_its_guest_and_kept_from_others)
{
	_cleanup_domain_ virDomainPtr d = NULL;

	name_dongles();
	d = run_with_unit(VM("1", ""));
	expect_stock(2, NULL);
	sh("echo 7 >sys/bus/usb/devices/1-1/devnum");
	expect_stock(2, "vm1: its unit of gpu was unplugged");
	expect_pick("gpu", "device=\"2\"");
	expect_pick("gpu:2", "not enough");
	sh("cd sys/bus/usb/devices; rm -r 1-1; echo 1 >1-2/devnum");
	expect_stock(1, "vm1");
	virDomainDestroy(d);
	expect_stock(1, NULL);
}

Test(host_devices, the_alias_of_a_running_guest_is_read)
{
	_cleanup_domain_ virDomainPtr d = virDomainCreateXML(
	    v,
	    VM("1", "<hostdev type='usb'><source><address bus='1' device='9'/></source>"
		    "<alias name='ua-hvcluster-unit-0-05290001A1-gpu'/></hostdev>"),
	    0);

	cr_assert(d);
	name_dongles();
	expect_stock(2, "vm1: its unit of gpu was unplugged");
	expect_pick("gpu", "device=\"2\"");
}

static bool lacks_mount(const char *word)
{
	_cleanup_doc_ xmlDocPtr doc =
	    tree_read("<domain><memoryBacking><source type='memfd'/></memoryBacking></domain>");
	_cleanup_needs_ struct need_list all = {0}, mounts = {0};

	huge_pages_set(doc, word);
	needs_read_next(doc, &(struct kept_list){0}, &all);
	for (size_t i = 0; i < all.count; i++)
		if (all.at[i].kind == NEED_HUGETLBFS)
			needs_add(&mounts, NEED_HUGETLBFS, all.at[i].value);
	needs_probe(v, &mounts);
	return mounts.count && mounts.at[0].obstacle;
}

Test(host_devices, huge_pages_need_a_mount_of_their_size)
{
	sh("mkdir -p proc; echo none /run tmpfs rw 0 0 >proc/mounts");
	cr_assert(lacks_mount("on") && lacks_mount("2M") && !lacks_mount("off"));
	sh("echo none /dev/hugepages hugetlbfs rw,pagesize=2M 0 0 >>proc/mounts");
	cr_assert(!lacks_mount("on") && !lacks_mount("2M") && lacks_mount("1G"));
	sh("echo none /giant hugetlbfs rw,pagesize=1024M 0 0 >>proc/mounts");
	cr_assert_not(lacks_mount("1G"));
}

static bool needs_memfd(const char *label)
{
	_cleanup_free_ char *xml = hv_xasprintf("<domain><memoryBacking><hugepages/><source "
						"type='memfd'/></memoryBacking>%s</domain>",
						label);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	_cleanup_needs_ struct need_list all = {0};

	needs_read_next(doc, &(struct kept_list){0}, &all);
	for (size_t i = 0; i < all.count; i++)
		if (all.at[i].kind == NEED_HUGE_MEMFD)
			return true;
	return false;
}

Test(host_devices, huge_pages_in_a_memfd_need_a_rule_of_apparmor)
{
	cr_assert(needs_memfd("") && needs_memfd("<seclabel type='none' model='dac'/>"));
	cr_assert_not(needs_memfd("<seclabel type='none' model='apparmor'/>"));
	sh("mkdir -p etc/apparmor.d/abstractions etc/apparmor.d/local/abstractions;"
	   "echo '  / r, # harmless' >etc/apparmor.d/abstractions/libvirt-qemu");
	cr_assert_not(apparmor_allows_huge_memfd(device_root));
	sh("echo '/ rw,' >etc/apparmor.d/local/abstractions/libvirt-qemu");
	cr_assert(apparmor_allows_huge_memfd(device_root));
}

Test(host_devices, a_usb_unit_brings_its_controller)
{
	_cleanup_domain_ virDomainPtr d = NULL;
	_cleanup_free_ char *xml = NULL;

	name_dongles();
	d = run_with_unit(VM("1", "<controller type='usb' model='none'/>"));
	xml = virDomainGetXMLDesc(d, 0);
	cr_assert(xml && strstr(xml, "qemu-xhci"));
	named_devices_strip(&xml);
	cr_assert(strstr(xml, "model=\"none\"") && !strstr(xml, PICKED_ALIAS), "%s", xml);
}

static uint32_t huge_mib(struct stock_count *count)
{
	_cleanup_message_ Hv__HostStock *stock =
	    stock_watch_count(count, &(Hv__HvNamedDevices){.n_devices = 0});

	return stock ? stock->items[0]->amount : 0;
}

Test(host_devices, pages_that_others_use_are_no_stock)
{
	char *uuid = "00000000-0000-4000-8000-000000000001";
	_cleanup_free_ char *xml =
	    hv_xasprintf("<domain type='test'><name>db</name><uuid>%s</uuid><memory>20480</memory>"
			 "<memoryBacking><hugepages><page size='2048'/></hugepages></memoryBacking>"
			 "<os><type>hvm</type></os></domain>",
			 uuid);
	struct stock_count count = {.state_dir = root};

	sh("p=sys/kernel/mm/hugepages/hugepages-2048kB; mkdir -p $p; cd $p;"
	   "echo 50 >nr_hugepages; echo 38 >free_hugepages; echo 3 >resv_hugepages");
	run_guest(xml);
	cr_assert_eq(huge_mib(&count), 0, "no count without libvirt");
	count.v = v;
	cr_assert_eq(huge_mib(&count), 70);
	cr_assert(permit_write_managed(root, &uuid, 1));
	cr_assert_eq(huge_mib(&count), 70);
	cr_assert_eq(huge_mib(&count), 90, "the brain subtracts the cluster's own guest");
}
