/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A VM's definition in VMware ESXi, Workstation and Fusion. VMware has no specification of it. */
#include "hypervisor/foreign/vmx_file.h"

#include "base/text.h"
#include "hypervisor/vm_files/util.h"
#include "proto/ids.h"

#define CONTROLLERS_MAX 4
#define UNITS_MAX 65
#define NICS_MAX 10

static uint32_t take_number(struct vmx *x, const char *key, uint32_t most, uint32_t otherwise)
{
	const char *text = vmx_take(x, NULL, key);
	int64_t number = otherwise;

	if (*text && !hv_parse_number(text, 1, most, &number))
		fail(HV_BAD_INPUT, "%s: '%s' must be a number from 1 to %u, not '%.40s'", x->name,
		     key, most, text);
	return (uint32_t)number;
}

static bool is_off(const char *text)
{
	return foreign_has_word("false no off 0", " ", text);
}

/* ---- drives */

static void read_disk(struct vmx *x, const char *key, const char *file, const char *bus)
{
	Hv__ForeignDisk *disk = foreign_add_disk(x->vm);

	foreign_set(&disk->key, key);
	foreign_set(&disk->source, file);
	foreign_set(&disk->bus, bus);
	if (strcasestr(vmx_take(x, key, "mode"), "nonpersistent"))
		foreign_drop(x->vm, "%s: the mode nonpersistent; the disk now keeps its changes",
			     key);
	if (strcasecmp(vmx_take(x, key, "sharing"), "multi-writer") == 0)
		foreign_drop(x->vm, "%s: the sharing with other VMs; the VM gets a disk of its own",
			     key);
}

static void read_drive(struct vmx *x, const char *key, const char *bus)
{
	const char *type = vmx_take(x, key, "deviceType"), *file = vmx_take(x, key, "fileName");

	if (strcasestr(type, "cdrom") || (!*type && path_has_suffix(file, ".iso"))) {
		x->vm->cdroms++;
		if (path_has_suffix(file, ".iso"))
			foreign_drop(x->vm, "%s: the medium %s", key, basename(file));
	} else if (strcasestr(type, "passthru")) {
		foreign_drop(x->vm, "%s: a SCSI device of the host", key);
	} else if (*file) {
		read_disk(x, key, file, bus);
	} else {
		fail(HV_BAD_INPUT, "%s: the disk %s has no fileName", x->name, key);
	}
}

/* IDE's controllers are always there. */
static void read_controller(struct vmx *x, const char *kind, unsigned number)
{
	_cleanup_free_ char *name = hv_xasprintf("%s%u", kind, number);
	const char *model = vmx_take(x, name, "virtualDev"),
		   *shared = vmx_take(x, name, "sharedBus");
	_cleanup_free_ char *bus = strcmp(kind, "scsi") == 0
				       ? hv_xasprintf("scsi:%s", *model ? model : "buslogic")
				       : hv_xstrdup(kind);

	if (is_off(vmx_take(x, name, "present")))
		return;
	if (*shared && strcasecmp(shared, "none") != 0)
		foreign_drop(x->vm, "%s: the sharing with other VMs; the VM gets disks of its own",
			     name);
	for (unsigned unit = 0; unit < UNITS_MAX; unit++) {
		char key[sizeof("scsi4294967295:4294967295")];

		snprintf(key, sizeof(key), "%.4s%u:%u", kind, number, unit);
		if (vmx_take_flag(x, key, "present"))
			read_drive(x, key, bus);
	}
}

static void read_drives(struct vmx *x)
{
	static const char *const kinds[] = {"scsi", "sata", "ide", "nvme"};

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		for (unsigned number = 0; number < CONTROLLERS_MAX; number++)
			read_controller(x, kinds[i], number);
}

/* ---- NICs */

/* A distributed port group has only its id here. Workstation names a kind of connection. */
static const char *network_of(struct vmx *x, const char *device)
{
	static const char *const keys[] = {"networkName", "dvs.portgroupId", "opaqueNetwork.id"};
	const char *type = vmx_take(x, device, "connectionType");

	if (strcasecmp(type, "custom") == 0 && *vmx_take(x, device, "vnet") &&
	    !*vmx_take(x, device, "networkName"))
		return vmx_take(x, device, "vnet");
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		if (*vmx_take(x, device, keys[i]))
			return vmx_take(x, device, keys[i]);
	return *type ? type : "bridged";
}

static void read_nic(struct vmx *x, const char *device)
{
	Hv__ForeignNic *nic = foreign_add_nic(x->vm);
	const char *model = vmx_take(x, device, "virtualDev"),
		   *mac = vmx_take(x, device, "address");
	const char *generated = vmx_take(x, device, "generatedAddress");
	bool is_static = strcasecmp(vmx_take(x, device, "addressType"), "static") == 0;

	foreign_set(&nic->model, !*model || strcasecmp(model, "vlance") == 0 ? "pcnet" : model);
	foreign_set(&nic->network, network_of(x, device));
	foreign_set_mac(x->vm, nic, (is_static && *mac) || !*generated ? mac : generated);
	if (is_off(vmx_take(x, device, "startConnected")))
		foreign_drop(x->vm, "%s: it was disconnected, and NIC %zu is connected", device,
			     x->vm->n_nics);
}

/* ret_places: of each ethernetN among the NICs, from 1; 0: it is not there. */
static void read_nics(struct vmx *x, size_t ret_places[NICS_MAX])
{
	for (unsigned i = 0; i < NICS_MAX; i++) {
		_cleanup_free_ char *device = hv_xasprintf("ethernet%u", i);

		if (vmx_take_flag(x, device, "present")) {
			read_nic(x, device);
			ret_places[i] = x->vm->n_nics;
		}
		vmx_take_device(x, device);
	}
}

/* ---- the machine */

static void boot_from_disks(struct vmx *x)
{
	_cleanup_free_ char *order = hv_xstrdup(vmx_take(x, NULL, "bios.hddOrder"));

	for (char *rest = order, *key; (key = strsep(&rest, ", "));)
		if (foreign_disk_index(x->vm, key) < x->vm->n_disks)
			foreign_boot_add(x->vm, x->vm->disks[foreign_disk_index(x->vm, key)]->key);
	foreign_boot_add_kinds(x->vm, "c", "");
}

static void read_boot_order(struct vmx *x, const size_t nic_places[NICS_MAX])
{
	const char *given = vmx_take(x, NULL, "bios.bootOrder");
	_cleanup_free_ char *order = hv_xstrdup(given);
	const size_t stem = strlen("ethernet");
	int64_t number;

	for (char *rest = order, *word; (word = strsep(&rest, ", "));) {
		if (strcasecmp(word, "hdd") == 0)
			boot_from_disks(x);
		else if (strcasecmp(word, "cdrom") == 0)
			foreign_boot_add_kinds(x->vm, "d", "");
		else if (strncasecmp(word, "ethernet", stem) == 0 &&
			 hv_parse_number(word + stem, 0, NICS_MAX - 1, &number) &&
			 nic_places[number])
			foreign_boot_add_nic(x->vm, nic_places[number] - 1);
		else if (*word)
			foreign_drop_in(x->vm, "the boot from devices that the VM lacks", word);
	}
	/* VMware goes on with the devices that the order does not name. */
	if (*given || *vmx_take(x, NULL, "bios.hddOrder"))
		boot_from_disks(x);
}

static void read_identity(struct vmx *x)
{
	static const char *const other_serials[] = {
	    "SMBIOS.reflectHost", "serialNumber.reflectHost", "SMBIOS.use12CharSerialNumber",
	    "SMBIOS.useShortSerialNumber"};
	struct vmware_identity identity = {.uuid = vmx_take(x, NULL, "uuid.bios"),
					   .version = vmx_take(x, NULL, "virtualHW.version"),
					   .has_old_smbios =
					       is_off(vmx_take(x, NULL, "acpi.smbiosVersion2.7"))};

	for (size_t i = 0; *identity.uuid && i < ARRAY_SIZE(other_serials); i++)
		identity.has_other_serial |= vmx_take_flag(x, NULL, other_serials[i]);
	vmware_set_identity(x->vm, &identity);
	if (vmx_take_flag(x, "disk", "EnableUUID"))
		foreign_drop(x->vm, "the disks' ids (disk.EnableUUID): the guest's names below "
				    "/dev/disk/by-id change");
	if (path_has_suffix(x->name, FOREIGN_VMX_TEMPLATE))
		foreign_drop(x->vm, "that it is a template: see 'hvcluster vm template'");
}

static const char *system_of(const char *guest)
{
	static const char *const linuxes[] = {"linux",	"rhel",	 "redhat",  "centos", "debian",
					      "ubuntu", "sles",	 "suse",    "fedora", "photon",
					      "coreos", "mandr", "asianux", "flatcar"};

	if (strncasecmp(guest, "win", 3) == 0 || strncasecmp(guest, "longhorn", 8) == 0)
		return "windows";
	for (size_t i = 0; i < ARRAY_SIZE(linuxes); i++)
		if (strcasestr(guest, linuxes[i]))
			return "linux";
	return "other";
}

static void refuse_unusable(struct vmx *x)
{
	if (*vmx_take(x, NULL, "encryption.data") && !*vmx_take(x, NULL, "memsize"))
		fail(HV_BAD_INPUT, "%s is encrypted: decrypt the VM in VMware first", x->name);
	if (!*vmx_take(x, NULL, "memsize") && !*vmx_take(x, NULL, "guestOS"))
		fail(HV_BAD_INPUT,
		     "%s has neither memsize nor guestOS: it is incomplete, or no .vmx", x->name);
	if (strncasecmp(vmx_take(x, NULL, "guestOS"), "arm-", 4) == 0)
		fail(HV_BAD_INPUT, "%s defines a VM for ARM, not for x86-64", x->name);
}

static void read_machine(struct vmx *x)
{
	Hv__ForeignVm *vm = x->vm;

	foreign_set(&vm->name, vmx_take(x, NULL, "displayName"));
	foreign_set_notes(vm, vmx_take(x, NULL, "annotation"));
	message_set(&vm->os, system_of(vmx_take(x, NULL, "guestOS")));
	vm->memory_mib = take_number(x, "memsize", INT32_MAX, 0);
	vm->vcpus = take_number(x, "numvcpus", 8192, 1);
	vm->tpm = vmx_take_flag(x, "vtpm", "present");
	vmx_take_device(x, "vtpm");
	vmx_take_device(x, "encryption");
	for (struct vmx_line *line = x->lines; line < x->lines + x->n_lines; line++)
		line->used |= *line->value && vmware_read_setting(vm, line->key, line->value);
	if (*vmx_take(x, NULL, "checkpoint.vmState"))
		foreign_set(&vm->in_use, "it is suspended: resume it in VMware, and shut it down");
}

void vmx_read(const char *text, const char *name, Hv__VmPlan *ret)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);
	_cleanup_free_ struct vmx *x = hv_xcalloc(1, sizeof(*x));
	size_t nic_places[NICS_MAX] = {0};

	x->name = name;
	x->vm = foreign_add_vm(ret);
	vmx_split_lines(x, copy);
	refuse_unusable(x);
	read_machine(x);
	read_identity(x);
	read_drives(x);
	read_nics(x, nic_places);
	read_boot_order(x, nic_places);
	vmx_drop_rest(x);
	foreign_finish(x->vm);
}
