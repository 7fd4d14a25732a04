/* SPDX-License-Identifier: GPL-2.0-or-later */
/* From a request to the new definition, and the words for its difference. */
#include "hypervisor/change/apply.h"
#include "proto/message.h"

#include <criterion/criterion.h>

#define DOMAIN(more, devices)                                                                      \
	"<domain type='kvm'><name>web</name><uuid>11111111-1111-4111-8111-111111111111</uuid>"     \
	"<memory unit='GiB'>2</memory><vcpu>2</vcpu><os><type>hvm</type></os>" more                \
	"<devices>" devices "</devices></domain>"
#define DISK(file, more)                                                                           \
	"<disk type='file'><source file='" file "'/><target dev='vda'/>" more "</disk>"
#define WEB DOMAIN("", DISK("/srv/a.qcow2", "") "<interface type='user'/>")

struct request {
	const char *xml, *verb, *word, *key, *value, *edited;
	bool stopped, delete_file, yes;
};

/* The new XML or the refusal must contain `expected`. */
static void check(enum hv_rc rc, const char *expected, struct request r)
{
	_cleanup_message_ Hv__VmChange *change = MESSAGE_NEW(vm_change);
	_cleanup_free_ char *why = NULL;
	enum hv_rc got;

	message_set(&change->verb, r.verb);
	message_set(&change->source, r.word ? r.word : "");
	message_set(&change->device, r.word && *r.word != '/' ? r.word : "");
	message_set(&change->xml, r.edited ? r.edited : "");
	change->delete_file = r.delete_file;
	change->accepts_loss = r.yes;
	if (r.key) {
		MESSAGE_APPEND(change, settings, MESSAGE_NEW(key_value));
		message_set(&change->settings[0]->key, r.key);
		message_set(&change->settings[0]->value, r.value);
	}
	got = change_plan(change, r.xml ? r.xml : WEB, !r.stopped, &why, NULL);
	cr_expect(got == rc && strstr(why ? why : change->xml, expected), "%s: no '%s' in: %s",
		  hv_rc_name(got), expected, why ? why : change->xml);
	cr_expect(!change->accepts_loss);
}
#define CHECK(rc, expected, ...) check(HV_##rc, expected, (struct request){.verb = __VA_ARGS__})

Test(change_plan, resources)
{
	CHECK(OK, "1024</memory>", "vm set", NULL, "memory", "1G");
	CHECK(OK, "2048</memory>", "vm set", NULL, "memory", "512M",
	      .xml = DOMAIN("<currentMemory unit='GiB'>1</currentMemory>", ""));
	CHECK(OK, "current=\"2\">8<", "vm set", NULL, "max_vcpus", "8");
	CHECK(OK, "cores=\"3\"", "vm set", NULL, "vcpus", "6",
	      .xml = DOMAIN("<cpu><topology sockets='2' cores='1' threads='1'/></cpu>", ""));
	CHECK(OK, "current=\"5\">6<", "vm set", NULL, "vcpus", "5",
	      .xml = DOMAIN("<cpu><topology sockets='2' cores='1' threads='1'/></cpu>", ""));
	CHECK(OK, "<global_quota>150000<", "vm set", NULL, "cpu_limit", "150");
	CHECK(BAD_INPUT, "unit", "vm set", NULL, "memory", "4096");
	CHECK(BAD_INPUT, "set both", "vm set", NULL, "max_memory", "1G");
	CHECK(BAD_INPUT, "from 1 to", "vm set", NULL, "vcpus", "0");
}

Test(change_plan, disks)
{
	CHECK(OK, "/srv/web-vdb-", "disk add", "1G");
	CHECK(OK, "/srv/a&amp;&lt;b.raw", "disk attach", "/srv/a&<b.raw");
	CHECK(OK, "<source dev=", "disk attach", "/dev/vg/data");
	CHECK(BAD_INPUT, "qemu-img convert", "disk attach", "/srv/b.VHDX");
	CHECK(BAD_INPUT, "format=", "disk attach", "/srv/b-flat.vmdk");
	CHECK(BAD_INPUT, "format=", "disk attach", "/srv/b.img");
	CHECK(BAD_INPUT, "absolute", "disk add", "1G", "file", "b.qcow2");
	CHECK(BAD_INPUT, "not UTF-8", "disk add", "1G", "file", "/b\xfcro.qcow2");
	CHECK(BAD_INPUT, "no setting", "disk set", "vda", "speed", "1");
	CHECK(REFUSED, "another disk", "disk attach", "/srv//a.qcow2");
	CHECK(NOT_FOUND, "no disk", "disk remove", "vdb");
	CHECK(REFUSED, "--delete", "disk remove", "vda", .delete_file = true,
	      .xml = DOMAIN("", DISK("/a", "<shareable/>")));
}

#define AT(file, target) "<disk type='file'><source file='" file "'/><target " target "/></disk>"
#define TEMPLATE "<disk><source file='/templates/t'/><target dev='vda'/><readonly/></disk>"
#define ONE(target) DOMAIN("", AT("/srv/a.qcow2", target))

Test(change_plan, a_new_disk_is_not_put_beside_a_read_only_one)
{
	CHECK(OK, "/srv/web-vdc-", "disk add", "1G",
	      .xml = DOMAIN("", TEMPLATE AT("/srv/b", "dev='vdb'")));
	CHECK(BAD_INPUT, "file=PATH", "disk add", "1G", .xml = DOMAIN("", TEMPLATE));
}

Test(change_plan, an_edit_takes_no_disk_from_a_guest_that_it_cannot_give_back)
{
	CHECK(REFUSED, "vda cannot become sdb", "vm edit", .xml = ONE("dev='vda'"),
	      .edited = ONE("dev='sdb' bus='sata'"));
	CHECK(REFUSED, "vda cannot become vdb", "vm edit", .xml = ONE("dev='vda'"),
	      .edited = ONE("dev='vdb'"));
	CHECK(OK, "sata", "vm edit", .xml = ONE("dev='vda'"), .edited = ONE("dev='sdb' bus='sata'"),
	      .stopped = true);
	CHECK(REFUSED, "sdb is none", "vm edit", .xml = ONE("dev='vda'"),
	      .edited = DOMAIN("", AT("/srv/b", "dev='sdb' bus='sata'")));
	CHECK(REFUSED, "hda is none", "vm edit", .xml = ONE("dev='hda'"), .edited = DOMAIN("", ""));
	CHECK(OK, "/srv/b", "vm edit", .xml = ONE("dev='vda'"),
	      .edited = DOMAIN("", AT("/srv/b", "dev='sdb' bus='scsi'")));
}

Test(change_plan, media_and_interfaces)
{
	CHECK(REFUSED, "no CD drive", "media insert", "/a.iso");
	CHECK(OK, "sata", "media insert", "/a.iso", .stopped = true);
	CHECK(REFUSED, "takes no media", "media eject", "vda");
	CHECK(OK, "network=\"lan\"", "nic add", "network:lan");
	CHECK(OK, "<inbound average=\"1024\"", "nic add", "br0", "inbound", "1M");
	CHECK(BAD_INPUT, "unicast", "nic add", "br0", "mac", "01:00:00:00:00:01");
	CHECK(REFUSED, "without a MAC", "nic remove", "1");
	CHECK(OK, "down", "nic set", "1", "link", "down", .stopped = true);
}

Test(change_plan, edits)
{
	const char *old = DOMAIN("", DISK("/a", "")), *moved = DOMAIN("<!-- x -->", DISK("/b", ""));

	CHECK(REFUSED, "stop the VM", "vm edit", .xml = old, .edited = moved);
	CHECK(OK, moved, "vm edit", .xml = old, .edited = moved, .stopped = true);
	CHECK(BAD_XML, "line 1", "vm edit", .edited = "<domain><name></domain>");
	CHECK(EXISTS, "vda twice", "vm edit", .xml = old,
	      .edited = DOMAIN("", DISK("/a", "") DISK("/b", "")));
}

Test(change_plan, the_rest_waits_for_the_next_start)
{
	_cleanup_doc_ xmlDocPtr old = tree_read(DOMAIN("", DISK("/a", "") "<rng/>"));
	_cleanup_doc_ xmlDocPtr new = tree_read(DOMAIN(
	    "<clock/><cputune><shares>5</shares></cputune>", DISK("/a", "<serial>1</serial>")));
	struct apply a = {.old = old, .new = new};

	apply_say_rest(&a);
	cr_assert_str_eq(a.later, "<clock>, <disk> vda, <rng>");
}

#define BUS(index, model) "<controller type='pci' index='" index "' model='" model "'/>"
#define Q35 BUS("0", "pcie-root") BUS("9", "pcie-root-port") BUS("10", "pcie-root-port")
#define VD(letter, more)                                                                           \
	"<disk><source file='/" letter "'/><target dev='vd" letter "'/>" more "</disk>"
#define ON(bus) "<address type='pci' bus='" bus "'/>"
#define FIRST "<boot order='1'/>"
#define NIC(model)                                                                                 \
	"<interface><mac address='02:00:00:00:00:01'/><model type='" model "'/></interface>"

/* The VM runs as `running` says. `waits`: vdb is plugged in only after the unplugging. */
static void check_plugs(const char *running, const char *devices, size_t missing, bool waits)
{
	_cleanup_free_ char *before = hv_xasprintf(DOMAIN("", "%s"), running);
	_cleanup_free_ char *after = hv_xasprintf(DOMAIN("", "%s"), devices);
	_cleanup_doc_ xmlDocPtr old = tree_read(before), new = tree_read(after);
	struct apply a = {.old = old, .new = new, .live = old};

	cr_expect_eq(plugs_missing_ports(&a), missing, "%s", devices);
	cr_expect_eq(plug_must_wait(&a, device_find(new, "vdb")), waits, "%s", devices);
}

Test(change_plan, ports_are_counted_with_those_that_become_free)
{
	check_plugs(Q35 VD("a", ON("0x0a")), VD("b", "") VD("c", ""), 0, false);
	check_plugs(Q35 VD("a", ON("0x0a")), VD("b", "") VD("c", "") NIC("virtio"), 1, false);
	check_plugs(Q35 VD("a", ON("0x0a")), VD("b", "") VD("c", "") NIC("e1000"), 0, false);
	check_plugs(Q35 VD("a", ON("0x0a")), VD("a", "") VD("b", "") VD("c", ""), 1, false);
	check_plugs(BUS("0", "pci-root") VD("a", ON("0")), VD("b", "") VD("c", ""), 0, false);
}

Test(change_plan, a_device_waits_only_for_what_a_leaving_one_has)
{
	check_plugs(Q35 VD("a", ON("0x0a")) "<rng>" ON("0x09") "</rng>", VD("b", ""), 0, true);
	check_plugs(Q35 VD("a", ON("0x0a")), VD("b", ON("10")), 0, true);
	check_plugs(Q35 VD("a", ON("0x0a")), VD("b", ON("9")), 0, false);
	check_plugs(Q35 VD("a", ON("0x0a") FIRST), VD("b", FIRST), 0, true);
}

#define MACHINE(os, more, devices)                                                                 \
	"<domain type='kvm'><name>web</name><uuid>11111111-1111-4111-8111-111111111111</uuid>"     \
	"<memory unit='GiB'>2</memory><vcpu>4</vcpu><os><type machine='q35'>hvm</type>" os         \
	"</os>" more "<devices>" devices "</devices></domain>"
#define SYSTEM DISK("/srv/a.qcow2", "")
#define UEFI(nvram) MACHINE("<loader type='pflash'>/c</loader><nvram>" nvram "</nvram>", "", SYSTEM)
#define SET(rc, expected, key, value, ...)                                                         \
	CHECK(rc, expected, "vm set", NULL, key, value, .stopped = true, __VA_ARGS__)

Test(change_plan, firmware_and_tpm)
{
	SET(OK, ">/srv/web-nvram-", "firmware", "uefi");
	SET(OK, "<nvram>/srv/n.fd<", "firmware", "uefi", .xml = UEFI("/srv/n.fd"));
	SET(OK, "OVMF_VARS_4M.ms.fd\">/srv/web-nvram-", "secure_boot", "on", .xml = UEFI("/srv/n"));
	SET(OK, "<smm state=\"on\"", "secure_boot", "on", .xml = UEFI("/srv/n.fd"));
	SET(OK, "</type>\n  </os>", "firmware", "bios", .xml = UEFI("/srv/n.fd"));
	SET(OK, "tpm-crb", "tpm", "on");
	SET(BAD_INPUT, "needs firmware=uefi", "secure_boot", "on");
	SET(BAD_INPUT, "only: on off", "tpm", "2");
	SET(REFUSED, "no disk file", "firmware", "uefi", .xml = DOMAIN("", ""));
	CHECK(REFUSED, "stop the VM", "vm set", NULL, "firmware", "uefi");
	CHECK(REFUSED, "stop the VM", "vm set", NULL, "tpm", "on");
	CHECK(OK, "<devices>", "vm set", NULL, "tpm", "off");
	SET(REFUSED, "no x86-64", "firmware", "uefi",
	    .xml = "<domain type='qemu'><name>arm</name><memory>9999</memory><os><type "
		   "arch='aarch64'>hvm</type></os><devices>" SYSTEM "</devices></domain>");
}

#define TPM(backend) MACHINE("", "", SYSTEM "<tpm><backend " backend "/></tpm>")
#define TPM2 TPM("type='emulator' version='2.0'")
#define PLAIN MACHINE("", "", SYSTEM)
#define LOCAL(name) UEFI("/var/lib/libvirt/qemu/nvram/" name)

Test(change_plan, an_edit_drops_nvram_or_tpm_only_with_yes_and_of_a_stopped_vm)
{
	static const char *const losses[][3] = {
	    {TPM2, PLAIN, "lose its TPM"},
	    {TPM2, TPM("type='emulator' version='1.2'"), "lose its TPM"},
	    {TPM2, TPM("type='passthrough'"), "lose its TPM"},
	    {UEFI("/srv/n.fd"), PLAIN, "keys (/srv/n.fd)"},
	    {UEFI("/srv/n.fd"), UEFI("/srv/m.fd"), "keys (/srv/n.fd)"},
	    {UEFI("/srv/n.fd"), UEFI(""), "keys (/srv/n.fd)"},
	    {UEFI(""), UEFI("/srv/n.fd"), "web_VARS.fd"},
	};
	static const char *const harmless[][2] = {
	    {PLAIN, TPM2},
	    {PLAIN, UEFI("/srv/n.fd")},
	    {UEFI("/srv/n.fd"), UEFI("/srv/./n.fd")},
	    {UEFI(""), LOCAL("web_VARS.fd")},
	};

	for (size_t i = 0; i < ARRAY_SIZE(losses); i++) {
		struct request r = {losses[i][0], "vm edit", .edited = losses[i][1]};

		r.yes = true;
		check(HV_REFUSED, "stop the VM", r);
		r.stopped = true;
		check(HV_OK, losses[i][1], r);
		r.yes = false;
		check(HV_REFUSED, losses[i][2], r);
	}
	for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
		CHECK(OK, harmless[i][1], "vm edit", .xml = harmless[i][0],
		      .edited = harmless[i][1]);
	CHECK(OK, "b.fd", "vm edit", .xml = LOCAL("a.fd"), .edited = LOCAL("b.fd"),
	      .stopped = true);
}

Test(change_plan, an_edit_of_secure_boot_warns_that_the_nvram_stays)
{
#define SECURE(nvram)                                                                              \
	MACHINE("<loader type='pflash' secure='yes'/><nvram>" nvram "</nvram>", "", SYSTEM)
	_cleanup_free_ char *warning = change_firmware_warning(UEFI("/srv/n"), SECURE("/srv/n"));

	cr_assert(warning && strstr(warning, "secure_boot="));
	cr_assert_null(change_firmware_warning(UEFI("/srv/n"), SECURE("/srv/m")));
	cr_assert_null(change_firmware_warning(SECURE("/srv/n"), SECURE("/srv/n")));
}

#define DRIVE(source)                                                                              \
	"<disk type='file' device='cdrom'>" source "<target dev='sda' bus='sata'/></disk>"

Test(change_plan, boot_order_and_drives)
{
	SET(OK, "<boot dev=\"cdrom\"/>\n    <boot dev=\"hd\"/>\n  </os>", "boot", "CDROM, hd");
	SET(OK, "\"vda\"/>\n      <boot order=\"2\"/>", "boot", "cdrom,vda",
	    .xml = MACHINE("<boot dev='hd'/>", "", SYSTEM DRIVE("")));
	SET(OK, "\"vda\"/>\n    </disk>", "boot", "disk",
	    .xml = MACHINE("", "", DISK("/srv/a.qcow2", "<boot order='1'/>")));
	SET(BAD_INPUT, "no 'vdq'", "boot", "vdq");
	SET(BAD_INPUT, "twice", "boot", "disk,hd");
	SET(BAD_INPUT, "twice", "boot", "disk,vda");
	SET(BAD_INPUT, "empty", "boot", ",");
	SET(OK, "dev=\"sdb\"", "drives", "2");
	SET(OK, "<devices/>", "drives", "0", .xml = MACHINE("", "", DRIVE("")));
	SET(REFUSED, "media eject", "drives", "0",
	    .xml = MACHINE("", "", DRIVE("<source file='/i'/>")));
}

Test(change_plan, cpu_model_keeps_the_topology)
{
	SET(OK, "<cpu mode=\"host-model\">\n    <topology", "cpu_model", "host-model",
	    .xml = MACHINE("",
			   "<cpu mode='custom' match='exact'><model>EPYC</model><topology "
			   "sockets='1' cores='1' threads='1'/></cpu>",
			   ""));
	SET(REFUSED, "no common CPU model", "cpu_model", "cluster");
	SET(BAD_INPUT, "host-passthrough", "cpu_model", "best");
}

Test(change_plan, huge_pages)
{
	SET(OK, "<page size=\"2\" unit=\"MiB\"/>", "hugepages", "2M");
	SET(BAD_INPUT, "no whole number of huge pages", "max_memory", "9000M",
	    .xml = DOMAIN("<memoryBacking><hugepages><page size='1' unit='G'/></hugepages>"
			  "</memoryBacking>",
			  ""));
	SET(BAD_INPUT, "2M 1G", "hugepages", "3M");
}

#define WINDOWS(devices)                                                                           \
	MACHINE("", "<metadata><g:guest xmlns:g='urn:hvcluster:guest' os='windows'/></metadata>",  \
		devices)
#define ON_SATA WINDOWS(AT("/srv/a.qcow2", "dev='sda' bus='sata'"))

Test(change_plan, the_system_chooses_new_devices)
{
	SET(OK, "sockets=\"1\" cores=\"4\"", "os", "windows", .xml = MACHINE("", "", ""));
	SET(OK, "</genid>", "os", "windows", .xml = MACHINE("", "", ""));
	SET(OK, "offset=\"utc\"", "os", "linux", .xml = ON_SATA);
	CHECK(OK, "dev=\"sdb\" bus=\"sata\"", "disk add", "1G", .xml = ON_SATA, .stopped = true);
	CHECK(REFUSED, "bus=virtio", "disk add", "1G", .xml = ON_SATA);
	CHECK(OK, "bus=\"virtio\"", "disk add", "1G", "bus", "virtio", .xml = ON_SATA);
	CHECK(OK, "dev=\"vdb\"", "disk add", "1G",
	      .xml = WINDOWS(AT("/srv/a.qcow2", "dev='vda' bus='virtio'")));
	CHECK(OK, "e1000e", "nic add", "br0", .xml = ON_SATA);
	CHECK(OK, "dev=\"vda\" bus=\"virtio\"", "disk set", "sda", "bus", "virtio", .xml = ON_SATA,
	      .stopped = true);
	CHECK(OK, "virtio-scsi", "disk set", "sda", "bus", "scsi", .xml = ON_SATA, .stopped = true);
	CHECK(REFUSED, "stop the VM", "disk set", "sda", "bus", "virtio", .xml = ON_SATA);
	CHECK(OK, "\"vmxnet3\"", "nic set", "1", "model", "vmxnet3", .stopped = true);
	SET(OK, "bus=\"sata\"", "drives", "1", .xml = WINDOWS("<controller type='scsi'/>"));
	SET(OK, "vendor_id", "os", "windows",
	    .xml = MACHINE("", "<features><hyperv><vendor_id/></hyperv></features>", ""));
}

#define BOOTS(devices) MACHINE("<boot dev='hd'/><boot dev='cdrom'/>", "", devices)
#define ON_BUS(file, dev, bus) AT(file, "dev='" dev "' bus='" bus "'")
#define CHANGE_BUS(expected, disk, bus, devices)                                                   \
	CHECK(OK, expected, "disk set", disk, "bus", bus, .xml = BOOTS(devices), .stopped = true)

Test(change_plan, a_vm_boots_from_the_same_disk_after_a_change_of_bus)
{
	CHANGE_BUS("\"vdb\" bus=\"virtio\"/>\n      <boot order=\"1\"/>", "sdb", "virtio",
		   ON_BUS("/system", "sdb", "sata") ON_BUS("/data", "vda", "virtio") DRIVE(""));
	CHANGE_BUS("\"sdc\" bus=\"sata\"/>\n      <boot order=\"1\"/>", "vda", "sata",
		   ON_BUS("/system", "sdc", "sata") ON_BUS("/data", "vda", "virtio"));
	CHANGE_BUS("<boot dev=\"hd\"/>", "sdb", "virtio",
		   ON_BUS("/system", "sdb", "sata") ON_BUS("/data", "sdc", "sata") DRIVE(""));
}
