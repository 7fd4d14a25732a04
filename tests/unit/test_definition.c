/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks and interfaces that a VM got while it ran, and its next start. */
#include "hypervisor/definition/changes.h"

#include <criterion/criterion.h>
#include <string.h>

#define DISK(dev, file)                                                                            \
	"<disk type='file' device='disk'><driver name='qemu' type='qcow2'/><source file='" file    \
	"'/><target dev='" dev "' bus='virtio'/></disk>"
#define CDROM(source)                                                                              \
	"<disk type='file' device='cdrom'>" source "<target dev='hdc' bus='ide'/></disk>"
#define NIC(mac, bridge) "<interface type='bridge'>" mac "<source bridge='" bridge "'/></interface>"
#define MAC(last) "<mac address='52:54:00:00:00:" last "'/>"
#define VM(devices)                                                                                \
	"<domain type='kvm'><name>db</name><memory>1024</memory><devices>\n  <emulator>/q"         \
	"</emulator>\n  " devices "\n</devices></domain>"

/* The XML of the next start of a VM that was given one XML and has another now. */
struct outcome {
	char *changes, *next, *why;
};

static void outcome_done(struct outcome *o)
{
	free(o->changes);
	free(o->next);
	free(o->why);
}
#define _cleanup_outcome_ _cleanup_(outcome_done)

static struct outcome after(const char *given, const char *now)
{
	_cleanup_free_ char *devices = definition_devices(now), *again = NULL, *seen = NULL;
	struct outcome o = {0};
	size_t len;

	cr_assert(devices);
	cr_assert_eq(definition_changes(given, strlen(given), devices, &o.changes, &o.why), HV_OK,
		     "%s", o.why);
	if (!o.changes)
		return o;
	cr_assert_eq(definition_join(given, strlen(given), o.changes, strlen(o.changes), &o.next,
				     &len, &o.why),
		     HV_OK);
	cr_assert_eq(len, strlen(o.next));
	/* Started so, and looked at: it has what it had. */
	seen = definition_devices(o.next);
	cr_assert_eq(definition_changes(o.next, len, devices, &again, &o.why), HV_OK);
	cr_assert_null(again, "%s\nis not what was seen: %s", o.next, again);
	return o;
}

static bool has(const char *text, const char *part)
{
	return text && strstr(text, part);
}

Test(definition, what_libvirt_adds_is_no_change)
{
	_cleanup_outcome_ struct outcome o = after(
	    VM("<disk type='file'><source file='/srv/a'/><target dev='vda'/></disk>" NIC("",
											 "br0")),
	    VM("<disk type='file' device='disk'><driver name='qemu' type='raw'/>"
	       "<source file='/srv/a' index='1'/><backingStore/><target dev='vda' bus='virtio'/>"
	       "<alias name='virtio-disk0'/><address type='pci' bus='0x04'/></disk>" NIC(
		   MAC("01"), "br0") "<controller type='usb'/>"));

	cr_assert_null(o.changes, "%s", o.changes);
}

Test(definition, a_snapshot_is_what_the_next_start_uses)
{
	_cleanup_outcome_ struct outcome o = after(
	    VM("<disk type='file'><driver type='raw' cache='none'/><source file='/srv/a'/>"
	       "<backingStore/><target dev='vda'/><address type='pci' bus='0x07'/></disk>" DISK(
		   "vdb", "/srv/b")),
	    VM("<disk type='file'><driver type='qcow2' cache='none'/><source file='/srv/a.snap'/>"
	       "<target dev='vda'/><address type='pci' bus='0x07'/></disk>" DISK("vdb", "/srv/b")));

	cr_assert(has(o.next, "/srv/a.snap") && !has(o.next, "'/srv/a'") && has(o.next, "/srv/b"));
	cr_assert(has(o.next, "cache=\"none\"") && !has(o.next, "backingStore"));
	cr_assert(has(o.next, "bus=\"0x07\""), "%s", o.next);
	cr_assert(!has(o.changes, "vdb"), "only what differs is kept: %s", o.changes);
}

Test(definition, disks_come_and_go)
{
	_cleanup_outcome_ struct outcome o = after(VM(DISK("vda", "/srv/a") DISK("vdb", "/srv/b")),
						   VM(DISK("vda", "/srv/a") DISK("vdc", "/srv/c")));

	cr_assert(has(o.next, "/srv/a") && !has(o.next, "/srv/b") && has(o.next, "/srv/c"));
	cr_assert(has(o.next, "<emulator>"));
}

Test(definition, a_medium_is_ejected_and_changed)
{
	_cleanup_outcome_ struct outcome ejected =
	    after(VM(CDROM("<source file='/iso/a'/>")), VM(CDROM("")));
	_cleanup_outcome_ struct outcome changed =
	    after(VM(CDROM("<source file='/iso/a'/>")), VM(CDROM("<source file='/iso/b'/>")));
	_cleanup_outcome_ struct outcome empty = after(
	    VM("<disk type='block' device='cdrom'><target dev='hdc'/></disk>"), VM(CDROM("")));

	cr_assert(has(ejected.next, "cdrom") && !has(ejected.next, "/iso"));
	cr_assert(has(changed.next, "/iso/b") && !has(changed.next, "/iso/a"));
	cr_assert_null(empty.changes);
}

Test(definition, interfaces_are_known_by_their_address_or_place)
{
	_cleanup_outcome_ struct outcome added =
	    after(VM(NIC("", "br0")), VM(NIC(MAC("01"), "br0") NIC(MAC("02"), "br1")));
	_cleanup_outcome_ struct outcome moved =
	    after(VM(NIC(MAC("AA"), "br0")), VM(NIC(MAC("aa"), "br1")));
	_cleanup_outcome_ struct outcome gone =
	    after(VM(NIC("", "br0") NIC("", "br1")), VM(NIC(MAC("01"), "br0")));

	cr_assert(has(added.next, "br0") && has(added.next, "br1") && !has(added.changes, "br0"));
	cr_assert(has(moved.next, "br1") && !has(moved.next, "br0"));
	cr_assert(has(gone.next, "br0") && !has(gone.next, "br1"));
}

Test(definition, a_transient_disk_stays_as_it_was_given)
{
	_cleanup_outcome_ struct outcome o = after(
	    VM("<disk type='file'><source file='/srv/a'/><target dev='vda'/><transient/></disk>"),
	    VM("<disk type='file'><source file='/srv/a.TRANSIENT-db'/><target dev='vda'/>"
	       "<transient/></disk>"));

	cr_assert_null(o.changes);
}

Test(definition, an_xml_without_devices_gets_them)
{
	_cleanup_outcome_ struct outcome o =
	    after("<domain><name>db</name></domain>", VM(DISK("vda", "/srv/a")));

	cr_assert(has(o.next, "/srv/a"));
}

Test(definition, it_is_said_in_words)
{
	static const char changes[] = "<changes>" DISK("vda", "/srv/a.snap") CDROM("")
	    NIC(MAC("01"), "br1") "<gone disk='vdb'/><gone interface='1'/></changes>";
	static const char *const words[] = {"disk vda is on /srv/a.snap", "disk hdc is empty",
					    "interface 52:54:00:00:00:01 is on br1",
					    "disk vdb is detached", "interface 1 is detached"};
	char **lines;
	size_t n = definition_words(changes, strlen(changes), true, &lines);

	cr_assert_eq(n, ARRAY_SIZE(words));
	for (size_t i = 0; i < n; i++) {
		cr_assert_str_eq(lines[i], words[i]);
		free(lines[i]);
	}
	free(lines);
}

Test(definition, an_overlay_is_put_on_its_disk)
{
	static const char given[] =
	    VM("<disk type='block'><source dev='/dev/a'/><backingStore/><target dev='vda'/></disk>"
	       "<disk type='file' device='disk'><source file='/srv/b'/><target "
	       "dev='vdb'/><readonly/></disk>" CDROM("<source file='/iso/a'/>"));
	_cleanup_free_ char *xml = NULL, *why = NULL;
	char **disks;
	size_t len, n = definition_disks(given, strlen(given), &disks);

	cr_assert(n == 1 && strcmp(disks[0], "/dev/a") == 0, "what is only read has no overlay");
	free(disks[0]);
	free(disks);
	cr_assert_eq(definition_put_on(given, strlen(given), "/dev/a", "/srv/a.snap", false, &xml,
				       &len, &why),
		     HV_OK);
	cr_assert(has(xml, "file=\"/srv/a.snap\"") && has(xml, "type=\"qcow2\""), "%s", xml);
	cr_assert(!has(xml, "/dev/a") && !has(xml, "backingStore") && !has(xml, "block"));
	cr_assert_eq(
	    definition_put_on(given, strlen(given), "/srv/b", "/srv/x", false, &xml, &len, &why),
	    HV_BAD_XML);
}

Test(definition, garbage_is_refused)
{
	_cleanup_free_ char *why = NULL, *none = definition_devices("<domain>");
	char *out = NULL;
	size_t len;

	cr_assert_null(none);
	cr_assert_eq(definition_changes("<a>", 3, "<devices/>", &out, &why), HV_BAD_XML);
	cr_assert(why && !out);
	cr_assert_eq(definition_join("<a/>", 4, "<b", 2, &out, &len, NULL), HV_BAD_XML);
	cr_assert_eq(definition_words("<b", 2, true, &(char **){NULL}), 0);
}

Test(definition, a_recorded_machine_type_can_be_left_out_of_the_words)
{
	static const char changes[] = "<changes><machine type='pc-q35-7.2'/></changes>";

	cr_assert_eq(definition_words(changes, strlen(changes), false, &(char **){NULL}), 0);
}

#define CACHE "<metadata_cache><max_size unit='bytes'>142606336</max_size></metadata_cache>"
#define TUNED(file, cache)                                                                         \
	"<devices><disk type='file'><driver type='qcow2' io='io_uring'>" cache                     \
	"</driver><source file='" file "'/><target dev='vda'/></disk></devices>"

Test(definition, only_an_administrators_metadata_cache_follows_a_changed_disk)
{
	static const char *const domains[] = {"<domain>" TUNED("/srv/a", "") "</domain>",
					      "<domain>" TUNED("/srv/a", CACHE) "</domain>"};

	for (size_t own = 0; own < ARRAY_SIZE(domains); own++) {
		_cleanup_free_ char *found = NULL, *why = NULL;

		cr_assert_eq(definition_changes(domains[own], strlen(domains[own]),
						TUNED("/srv/b", CACHE), &found, &why),
			     HV_OK);
		cr_assert(strstr(found, "io_uring"), "%s", found);
		cr_assert_eq(strstr(found, "metadata_cache") != NULL, own == 1, "%s", found);
	}
}
