/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings that VMware, VirtualBox and oVirt add to a VM in an OVF descriptor. */
#include "hypervisor/foreign/ovf_xml.h"

#include "base/text.h"

#define VIRTUALBOX_BOOT_PLACES 4

static void set_firmware(Hv__ForeignVm *vm, const char *name)
{
	vm->uefi = strcasestr(name, "efi") != NULL;
	if (strcasecmp(name, "EFI32") == 0)
		foreign_drop(vm, "the 32-bit UEFI: the VM gets one of 64 bits");
	else if (!foreign_has_word("bios efi uefi efi64 efidual", " ", name))
		foreign_drop_unknown(vm, "the firmware", name, vm->uefi ? "UEFI" : "a BIOS");
}

/* ---- VMware */

bool vmware_read_setting(Hv__ForeignVm *vm, const char *key, const char *value)
{
	if (strcasecmp(key, "firmware") == 0) {
		set_firmware(vm, value);
	} else if (foreign_has_word("bootOptions.efiSecureBootEnabled uefi.secureBoot.enabled", " ",
				    key)) {
		vm->secure_boot = ovf_is_true(value);
		if (!vm->secure_boot && !foreign_has_word("false 0", " ", value))
			foreign_drop_unknown(vm, key, value, "no Secure Boot");
	} else if (strcasecmp(key, "cpuid.coresPerSocket") == 0 && !vm->sockets) {
		foreign_set_topology(vm, value, "1");
	} else if (strcasecmp(key, "rtc.diffFromUTC") == 0 && strcmp(value, "0") == 0) {
		message_set(&vm->clock, "utc");
	} else if (strcasecmp(key, "serialNumber") == 0) {
		foreign_set_smbios(vm, "serial", value);
	} else {
		return false;
	}
	return true;
}

/* An export has the UUID only on request. `type` is "vmx-19". */
static void read_vmware_identity(xmlNodePtr section, const char *type, Hv__ForeignVm *vm)
{
	struct vmware_identity identity = {.uuid = "", .version = text_after(type, "vmx-") ?: ""};

	TREE_EACH (n, section) {
		if (!foreign_has_word("uuid uuid.bios", " ", ovf_peek_attribute(n, "key")))
			continue;
		identity.uuid = ovf_peek_attribute(n, "value");
		ovf_mark(n, OVF_ALL_USED);
	}
	vmware_set_identity(vm, &identity);
}

/* ---- VirtualBox */

/* The items have one NIC for each adapter that is enabled, but not its address. */
static void read_adapters(xmlNodePtr hardware, Hv__ForeignVm *vm)
{
	size_t n = 0;

	OVF_EACH(adapter, ovf_mark(ovf_child(hardware, "Network"), OVF_ENTERED), "Adapter")
	{
		if (!ovf_is_true(ovf_peek_attribute(adapter, "enabled")))
			ovf_mark(adapter, OVF_ALL_USED);
		if (n == vm->n_nics || !ovf_is_true(ovf_attribute(adapter, "enabled")))
			continue;
		if (strcasecmp(ovf_attribute(adapter, "type"), "virtio") == 0)
			message_set(&vm->nics[n]->model, "virtio");
		if (ovf_child(ovf_child(adapter, "NAT"), "Forwarding"))
			foreign_drop(vm, "the port forwardings of VirtualBox's NAT");
		foreign_set_mac(vm, vm->nics[n++], ovf_attribute(adapter, "MACAddress"));
	}
}

/* The default order has a floppy. Where there is such a drive, its item is listed. */
static void read_boot(xmlNodePtr boot, Hv__ForeignVm *vm)
{
	static const char *const kinds[][2] = {
	    {"HardDisk", "c"}, {"DVD", "d"}, {"Network", "n"}, {"Floppy", ""}, {"None", ""}};

	for (int place = 1; place <= VIRTUALBOX_BOOT_PLACES; place++) {
		const char position[] = {(char)('0' + place), '\0'};
		xmlNodePtr n = ovf_find(boot, "Order", "position", position);
		const char *device = ovf_attribute(ovf_mark(n, OVF_ALL_USED), "device");
		size_t i = 0;

		while (i < ARRAY_SIZE(kinds) && strcasecmp(device, kinds[i][0]) != 0)
			i++;
		if (i < ARRAY_SIZE(kinds))
			foreign_boot_add_kinds(vm, kinds[i][1], "");
		else if (n)
			foreign_drop_in(vm, "the boot from devices that the VM lacks", device);
	}
}

static void read_extra_data(xmlNodePtr item, Hv__ForeignVm *vm)
{
	static const char *const keys[][2] = {
	    {"Vendor", "manufacturer"}, {"Product", "product"}, {"Version", "version"},
	    {"Serial", "serial"},	{"SKU", "sku"},		{"Family", "family"}};
	const char *name = ovf_peek_attribute(item, "name"),
		   *value = ovf_peek_attribute(item, "value");
	const char *key =
	    text_after(name, vm->uefi ? "VBoxInternal/Devices/efi/0/Config/DmiSystem"
				      : "VBoxInternal/Devices/pcbios/0/Config/DmiSystem");

	if (text_starts(name, "GUI/")) /* the state of VirtualBox's window */
		ovf_mark(item, OVF_ALL_USED);
	for (size_t i = 0; key && i < ARRAY_SIZE(keys); i++)
		if (strcmp(key, keys[i][0]) == 0 && strcmp(value, "<EMPTY>") != 0) {
			foreign_set_smbios(vm, keys[i][1], text_after(value, "string:") ?: value);
			ovf_mark(item, OVF_ALL_USED);
		}
}

/* VirtualBox omits defaults, such as a clock in local time. Since 7.1 the clock may be in <Platform>. */
static void read_virtualbox(xmlNodePtr machine, Hv__ForeignVm *vm)
{
	xmlNodePtr hardware = ovf_mark(ovf_child(machine, "Hardware"), OVF_ENTERED);
	xmlNodePtr platform = ovf_child(machine, "Platform") ?: ovf_child(hardware, "Platform");
	const char *firmware = ovf_attribute(ovf_child(hardware, "Firmware"), "type");
	const char *tpm = ovf_attribute(ovf_child(hardware, "TrustedPlatformModule"), "type");
	const char *rtc =
	    ovf_attribute(ovf_child(hardware, "RTC") ?: ovf_child(platform, "RTC"), "localOrUTC");

	if (*firmware)
		set_firmware(vm, firmware);
	vm->tpm |= *tpm && strcasecmp(tpm, "None") != 0;
	if (!*rtc || foreign_has_word("local UTC", " ", rtc))
		message_set(&vm->clock, strcasecmp(rtc, "UTC") == 0 ? "utc" : "localtime");
	else
		foreign_drop_unknown(vm, "the clock", rtc, FOREIGN_USUAL_CLOCK);
	if (!vm->sockets && vm->vcpus) {
		vm->sockets = vm->threads = 1;
		vm->cores = vm->vcpus;
	}
	read_adapters(hardware, vm);
	read_boot(ovf_child(hardware, "Boot"), vm);
	OVF_EACH(item, ovf_mark(ovf_child(machine, "ExtraData"), OVF_ENTERED), "ExtraDataItem")
	{
		read_extra_data(item, vm);
	}
	if (ovf_child(ovf_mark(ovf_child(hardware, "SharedFolders"), OVF_ALL_USED), "SharedFolder"))
		foreign_drop(vm, "the shared folders");
}

/* ---- oVirt */

static void read_ovirt(xmlNodePtr system, Hv__ForeignVm *vm)
{
	/* The numbers in a descriptor are those of oVirt 4.3, also from later versions. */
	enum { I440FX_BIOS, Q35_BIOS, Q35_UEFI, Q35_SECURE_BOOT };
	const char *bios = ovf_text(system, "BiosType"), *zone = ovf_text(system, "TimeZone");
	xmlNodePtr policy = ovf_child(system, "SerialNumberPolicy");
	int64_t type;

	if (hv_parse_number(bios, I440FX_BIOS, Q35_SECURE_BOOT, &type)) {
		vm->uefi = type >= Q35_UEFI;
		vm->secure_boot = type == Q35_SECURE_BOOT;
	} else if (*bios) {
		fail(HV_BAD_INPUT,
		     "oVirt's <BiosType> '%.20s' is not understood: write 1 there for a BIOS, 2 "
		     "for UEFI, or 3 for Secure Boot",
		     bios);
	}
	if (foreign_has_word("Etc/GMT Etc/UTC GMT UTC", " ", zone))
		message_set(&vm->clock, "utc");
	else if (*zone)
		foreign_drop(vm, "the time zone '%.60s': the VM gets " FOREIGN_USUAL_CLOCK, zone);
	/* The other policies take the id of the host or of the VM. */
	if (!policy || strcmp(ovf_peek_text(policy), "2") == 0) {
		ovf_mark(policy, OVF_TEXT_USED);
		foreign_set_smbios(vm, "serial", ovf_text(system, "CustomSerialNumber"));
	}
}

bool ovf_tells_firmware(xmlNodePtr system)
{
	TREE_EACH (n, ovf_child(system, "VirtualHardwareSection")) {
		if (strcasecmp(ovf_peek_attribute(n, "key"), "firmware") == 0)
			return true;
	}
	return ovf_child(ovf_child(system, "Machine"), "Hardware") || *ovf_text(system, "BiosType");
}

void ovf_read_vendors(xmlNodePtr system, Hv__ForeignVm *vm)
{
	xmlNodePtr section = ovf_child(system, "VirtualHardwareSection");
	const char *type = ovf_text(ovf_child(section, "System"), "VirtualSystemType");

	TREE_EACH (n, section) {
		if (vmware_read_setting(vm, ovf_peek_attribute(n, "key"),
					ovf_peek_attribute(n, "value")))
			ovf_mark(n, OVF_ALL_USED);
	}
	read_vmware_identity(section, type, vm);
	if (ovf_child(ovf_child(system, "Machine"), "Hardware"))
		read_virtualbox(ovf_child(system, "Machine"), vm);
	read_ovirt(system, vm);
	if (*type && !strcasestr(type, "vmx") && !ovf_tells_firmware(system))
		foreign_drop_unknown(vm, "the system type", type, "a BIOS as its firmware");
}
