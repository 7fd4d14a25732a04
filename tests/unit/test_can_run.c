/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Obstacles that depend on the host's libvirt, which here is the library with its test driver. */
#include "base/child_lines.h"
#include "hypervisor/compat/can_run.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define VM(devices) "<domain type='test'><devices>" devices "</devices></domain>"
#define WATCHDOG(model) "<watchdog model='" model "' action='none'/>"

/* Stands in for storage-probe on a host that has nothing below /gone. */
void child_ask_lines(const char *const argv[], uint32_t ms _unused_, char *out, size_t size)
{
	for (size_t i = 3, len = 0; argv[i - 1]; i += 2)
		len += (size_t)snprintf(out + len, size - len, "%s\n",
					strncmp(argv[i], "/gone", 5) == 0 ? "does not exist" : "");
}

static bool has_obstacle(const char *xml, const char *words)
{
	virConnectPtr v = virConnectOpen("test:///default");
	Hv__CanRunQuery query = HV__CAN_RUN_QUERY__INIT;
	Hv__CanRunAnswer answer;
	char *made = "/gone/new";
	bool found = false;

	cr_assert_not_null(v);
	query.xml = (char *)xml;
	query.running = true;
	query.new_files = &made;
	query.n_new_files = 1;
	can_run(v, &query, &answer);
	for (size_t i = 0; i < answer.n_obstacles; i++)
		found |= strstr(answer.obstacles[i]->text, words) != NULL;
	can_run_done(&answer);
	virConnectClose(v);
	return found;
}

static bool watchdogs_are_an_obstacle(const char *xml)
{
	return has_obstacle(xml, "two watchdog devices");
}

Test(can_run, a_second_watchdog_needs_libvirt_9_1)
{
	cr_assert_not(watchdogs_are_an_obstacle(VM(WATCHDOG("i6300esb"))));
	cr_assert_eq(watchdogs_are_an_obstacle(VM(WATCHDOG("i6300esb") WATCHDOG("itco"))),
		     !LIBVIR_CHECK_VERSION(9, 1, 0));
}

#define NVRAM(path) "<domain type='test'><os><nvram>" path "</nvram></os></domain>"
#define DISK(device, source, more)                                                                 \
	"<disk device='" device "'><source " source "/><target dev='sda'/>" more "</disk>"
#define BASE "<backingStore><source file='/gone/base'/></backingStore>"

Test(can_run, shared_nvram_needs_its_folder)
{
	cr_assert(has_obstacle(NVRAM("/gone/vars/db.fd"), "folder /gone/vars does not"));
	cr_assert_not(has_obstacle(NVRAM("/gone/new/db.fd"), "/gone/new"));
}

Test(can_run, a_missing_medium_of_a_running_vm_can_be_ejected)
{
	cr_assert(has_obstacle("<domain><name>db</name><devices>" DISK("cdrom", "file='/gone/a'",
								       "") "</devices></domain>",
			       "media eject db"));
	cr_assert_not(has_obstacle("<domain><name>db</name><devices>" DISK(
				       "disk", "file='/gone/a'", "") "</devices></domain>",
				   "media eject"));
}

Test(can_run, a_spare_medium_of_a_new_vm_is_an_obstacle_of_its_own_kind)
{
	virConnectPtr v = virConnectOpen("test:///default");
	Hv__CanRunQuery query = HV__CAN_RUN_QUERY__INIT;
	Hv__CanRunAnswer answer;

	query.xml = "<domain type='qemu'><name>db</name><memory>1024</memory><devices>"
		    "<disk><source file='/new/a'/><target dev='vda'/></disk>" DISK(
			"cdrom", "file='/gone/a'", "") "</devices></domain>";
	query.new_files = (char *[]){"/new"};
	query.n_new_files = 1;
	can_run(v, &query, &answer);
	cr_assert_eq(answer.n_obstacles, 1);
	cr_assert_str_eq(answer.obstacles[0]->kind, "medium", "%s", answer.obstacles[0]->text);
	can_run_done(&answer);
	virConnectClose(v);
}

Test(can_run, disks_media_and_logs_are_needed_unless_libvirt_drops_them)
{
	cr_assert(has_obstacle(VM(DISK("disk", "dev='/gone/a'", "")), "file /gone/a"));
	cr_assert(has_obstacle(VM(DISK("disk", "file='/a'", BASE)), "file /gone/base"));
	cr_assert(has_obstacle(VM(DISK("disk", "pool='none' volume='a'", "")), "pool none"));
	cr_assert(has_obstacle(VM(DISK("cdrom", "file='/gone/a'", "")), "file /gone/a"));
	cr_assert(has_obstacle(VM("<serial><log file='/gone/a/log'/></serial>"), "folder /gone/a"));
	cr_assert_not(has_obstacle(
	    VM(DISK("cdrom", "file='/gone/a' startupPolicy='requisite'", "")), "/gone/a"));
}

#define HOSTDEV(type, source) "<hostdev mode='subsystem' type='" type "'>" source "</hostdev>"
#define USB_ID "<vendor id='0xfff0'/><product id='0x1'/></source>"
#define NO_CARD "domain='0xfff0' bus='0x3' slot='0' function='0x1'/></source>"

Test(can_run, devices_of_the_host_must_be_there)
{
	cr_assert(has_obstacle(VM(HOSTDEV("pci", "<source><address " NO_CARD)),
			       "PCI device fff0:03:00.1 does not exist"));
	cr_assert(has_obstacle(
	    VM("<interface type='hostdev'><source><address type='pci' " NO_CARD "</interface>"),
	    "PCI device fff0:03:00.1"));
	cr_assert(
	    has_obstacle(VM(HOSTDEV("usb", "<source>" USB_ID)), "USB device fff0:0001 is not"));
	cr_assert_not(
	    has_obstacle(VM(HOSTDEV("usb", "<source startupPolicy='optional'>" USB_ID)), "USB"));
	cr_assert(has_obstacle(VM("<serial type='dev'><source path='/gone/tty'/></serial>"),
			       "device /gone/tty does not exist"));
}

Test(can_run, a_display_listens_on_an_address_of_the_host)
{
	cr_assert(has_obstacle(VM("<graphics type='vnc' listen='203.0.113.77'/>"), "203.0.113.77"));
	cr_assert_not(has_obstacle(VM("<graphics type='vnc' listen='0.0.0.0'/>"), "address"));
	cr_assert_not(has_obstacle(VM("<graphics type='vnc' listen='127.0.0.1'/>"), "address"));
}
