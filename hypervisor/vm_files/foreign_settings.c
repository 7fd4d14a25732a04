/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/identity.h"
#include "hypervisor/vm_files/foreign_settings.h"

#include "base/fail.h"
#include "hypervisor/definition/hardware.h"

static void set_number(xmlNodePtr n, const char *child, const char *attribute, size_t number)
{
	_cleanup_free_ char *text = hv_xasprintf("%zu", number);

	tree_set(n, child, attribute, text);
}

/*
 * A topology counts the spare vCPUs too, and QEMU fills one socket after the other. So they are
 * more cores of a single socket, and otherwise more sockets.
 */
static void set_topology(xmlNodePtr root, const Hv__ForeignVm *vm, size_t max_vcpus)
{
	size_t cores = vm->sockets == 1 ? max_vcpus / vm->threads : vm->cores;
	xmlNodePtr cpu;

	/* libvirt's default is a socket for each vCPU, and fits any later number of them. */
	if (vm->sockets > 1 && vm->cores == 1 && vm->threads == 1 &&
	    !tree_child(tree_child(root, "cpu"), "topology"))
		return;
	if (!cores || max_vcpus % (cores * vm->threads))
		fail(HV_BAD_INPUT, "%zu vCPUs do not fit the VM's topology", max_vcpus);
	cpu = tree_ensure(root, "cpu");
	set_number(cpu, "topology", "sockets", max_vcpus / (cores * vm->threads));
	set_number(cpu, "topology", "cores", cores);
	set_number(cpu, "topology", "threads", vm->threads);
}

/* The table has no UUID, so the guest sees that of the VM, also in a clone. */
static void add_smbios(xmlNodePtr root, const char *entry)
{
	_cleanup_free_ char *key = hv_xstrdup(entry);
	xmlNodePtr table = tree_ensure(tree_ensure(root, "sysinfo"), "system");
	char *value = key;

	strsep(&value, "=");
	tree_set(root, "sysinfo", "type", "smbios");
	tree_set(tree_child(root, "os"), "smbios", "mode", "sysinfo");
	tree_set(xmlNewTextChild(table, NULL, BAD_CAST "entry", BAD_CAST value), NULL, "name", key);
}

/* Firmware sees only the disks in the boot order, and a guest's loader may lie on any, or span them. */
static void boot_from_all_disks(xmlDocPtr doc)
{
	char order[HV_TEXT_MAX] = "";
	struct verdict v = {.rc = HV_OK};
	size_t count = 0, len = 0;

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		if (strcmp(tree_get(disk, NULL, "device"), "disk") != 0)
			continue;
		len += (size_t)snprintf(order + len, sizeof(order) - len, "%s,",
					tree_get(disk, "target", "dev"));
		count++;
	}
	snprintf(order + len, sizeof(order) - len, "cdrom,network");
	if (count > 1 && !hardware_set_boot(doc, order, &v))
		fail(v.rc, "%s", v.why);
}

static xmlNodePtr nth_device(xmlDocPtr doc, const char *element, const char *device, size_t index)
{
	TREE_NAMED (n, tree_section(doc, "devices"), element) {
		if (strcmp(tree_get(n, NULL, "device"), device) == 0 && index-- == 0)
			return n;
	}
	return NULL;
}

static xmlNodePtr boot_device(xmlDocPtr doc, const Hv__ForeignVm *vm, const char *key)
{
	if (strcmp(key, FOREIGN_BOOT_CDROM) == 0)
		return nth_device(doc, "disk", "cdrom", 0);
	if (foreign_nic_index(vm, key) < vm->n_nics)
		return nth_device(doc, "interface", "", foreign_nic_index(vm, key));
	return nth_device(doc, "disk", "disk", foreign_disk_index(vm, key));
}

static void set_boot_order(xmlDocPtr doc, const Hv__ForeignVm *vm)
{
	size_t count = 0;

	for (size_t i = 0; i < vm->n_boot_order; i++) {
		xmlNodePtr device = boot_device(doc, vm, vm->boot_order[i]);

		if (device)
			set_number(device, "boot", "order", ++count);
	}
	if (!count) {
		boot_from_all_disks(doc);
		return;
	}
	tree_drop_all(tree_section(doc, "os"), "boot");
	/* The other disks come last, because the firmware would not see them otherwise. */
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		if (strcmp(tree_get(disk, NULL, "device"), "disk") == 0 &&
		    !tree_child(disk, "boot"))
			set_number(disk, "boot", "order", ++count);
	}
}

void foreign_settings_apply(xmlDocPtr doc, const Hv__VmSpec *spec)
{
	xmlNodePtr root = xmlDocGetRootElement(doc);
	const Hv__ForeignVm *vm = spec->foreign;

	if (vm->sockets && vm->threads)
		set_topology(root, vm, spec->max_vcpus);
	if (*vm->clock)
		tree_set(root, "clock", "offset", vm->clock);
	for (size_t i = 0; i < vm->n_smbios; i++)
		add_smbios(root, vm->smbios[i]);
	if (*vm->source)
		identity_set_source(doc, vm->source);
	set_boot_order(doc, vm);
}
