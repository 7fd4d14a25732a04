/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keys of a VM: those of `vm create` and `vm clone` from this table, and all of `vm set`. */
#include "cli/apply/firewall.h"
#include "cli/apply/vm.h"
#include "cli/parse/keys.h"
#include "cli/vm/change.h"
#include "resource/controller/vm/vm_attribute.h"

#define KEYS_MAX 64

/* clang-format off */
const struct config_field disk_fields[] = {
	{"size", .flags = FIELD_NO_DEFAULT, .form = "SIZE", .help = "as the guest sees it; a disk never shrinks"},
	{"storage", .flags = FIELD_NO_DEFAULT, .form = "STORAGE", .names = "storages", .help = "the storage that has the disk; another one moves it"},
	{"file", .flags = FIELD_NO_DEFAULT, .form = "IMAGE|PATH", .help = "an existing image or device; counts only when the disk is added"},
	{"format", .flags = FIELD_FIXED, .form = "qcow2|raw", .help = "of that image, if its name does not tell"},
	{"readonly", .flags = FIELD_FIXED, .help = "the guest cannot write to that image"},
	{"bus", .flags = FIELD_FIXED, .form = "virtio|sata|scsi|ide|usb", .help = "virtio for vda, vdb and so on; else sata by default"},
	{"iops", .form = "N|unlimited", .preset = "unlimited", .help = "the most requests a second"},
	{"throughput", .form = "RATE|unlimited", .preset = "unlimited", .help = "the most bytes a second"},
	{0},
};

const struct config_field nic_fields[] = {
	{"network", .flags = FIELD_NO_DEFAULT, .form = "NETWORK|BRIDGE", .names = "networks", .help = "a named network, a bridge, or libvirt's network:NAME"},
	{"mac", .flags = FIELD_NO_DEFAULT | FIELD_LOWER_CASE, .form = "MAC", .help = "without it the entry is the next interface that no other entry names"},
	{"model", .flags = FIELD_NO_DEFAULT | FIELD_LOWER_CASE, .form = "NAME", .help = "virtio, e1000e, e1000, rtl8139 or vmxnet3"},
	{"link", .form = "up|down", .preset = "up", .help = "whether the cable is plugged in"},
	{"inbound", .form = "RATE|unlimited", .preset = "unlimited", .help = "the most bytes a second to the guest"},
	{"outbound", .form = "RATE|unlimited", .preset = "unlimited", .help = "the most bytes a second from the guest"},
	{"guard", .form = "GUARDS", .preset = "vm", .read = nic_guard_read, .help = "its own guards, or vm for those of the VM"},
	{"addresses", .shape = SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET, .form = "TEXT", .none = "none", .read = nic_address_read,
	 .help = "the IP addresses and networks that the guest may use on it"},
	{"ip", .shape = SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET | FIELD_NO_DEFAULT, .form = "TEXT", .none = "none",
	 .help = "its addresses in the network's subnets, or auto, or gateway"},
	{"serves", .shape = SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET, .form = "dhcp|router", .none = "none",
	 .help = "what the guest may serve on this network"},
	{0},
};

/* A key of `vm set` has a row here only if it needs more than keys.h knows. */
static const struct config_field rows[] = {
	{"memory", OPT_MEMORY_SIZE, .flags = FIELD_ALWAYS | FIELD_MIB},
	{"max_memory", OPT_MAX_MEMORY, .flags = FIELD_MIB},
	{"vcpus", OPT_VCPUS, .flags = FIELD_ALWAYS},
	{"max_vcpus", .option = OPT_MAX_VCPUS},
	{"cpu_weight", .preset = "default"},
	{"cpu_limit", .preset = "unlimited"},
	{"io_weight", .preset = "default"},
	{"hugepages", .preset = "off"},
	{"os", .preset = "linux"},
	{"cpu_model", .preset = "cluster"},
	{"firmware", .preset = "bios"},
	{"boot", .shape = SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_LOWER_CASE, .preset = "disk,cdrom,network"},
	{"drives", .preset = "1"},
	{"memory_floor", .flags = FIELD_MIB},
	{"memory_ceiling", .flags = FIELD_MIB},
	{"tags", OPT_NEW_TAGS, SHAPE_LIST, FIELD_ALWAYS | FIELD_COMMAS | FIELD_SET | FIELD_LOWER_CASE, .none = "none"},
	{"firewall", .shape = SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET, .none = "none", .names = "firewall_groups"},
	{"guard", .read = guards_read},
	{"notes", .option = OPT_NOTES},

	{"state", .flags = FIELD_ALWAYS, .form = "running|stopped", .help = "the VM's desired state; a new one runs by default"},
	{"project", OPT_NEW_PROJECT, .none = "none", .names = "projects", .help = "the VM's project, or none"},
	{"is_template", .help = "the VM is a template for thin clones"},
	{"disks", .shape = SHAPE_PART_MAP, .flags = FIELD_ALWAYS, .members = disk_fields, .help = "by their names in the VM, such as vda"},
	{"nics", .shape = SHAPE_PART_LIST, .flags = FIELD_ALWAYS, .members = nic_fields, .help = "its network interfaces"},
	{"cdroms", .shape = SHAPE_LIST, .form = "IMAGE|PATH", .help = "the ISO in each CD drive, as a path or STORAGE:NAME; \"\" for none"},
	{"uuid", .flags = FIELD_NO_DEFAULT | FIELD_LOWER_CASE, .form = "TEXT", .help = "finds the VM under a former name, and keeps another VM of this name safe"},
	{"xml", .shape = SHAPE_CONTENT, .flags = FIELD_NO_DEFAULT, .form = "FILE.xml", .help = "libvirt's definition, for a VM on disks that exist; counts only when the VM is added"},

	{"template", .flags = FIELD_ORIGIN, .form = "VM", .names = "vms", .help = "the template or VM that it is a clone of"},
	{"full", OPT_CLONE_FULL, .flags = FIELD_ORIGIN},
	{"live", OPT_CLONE_LIVE, .flags = FIELD_ORIGIN},
	{"snapshot", OPT_CLONE_SNAPSHOT, .flags = FIELD_ORIGIN},
	{"image", OPT_IMAGE, .flags = FIELD_ORIGIN},
	{"storage", OPT_NEW_STORAGE, .flags = FIELD_ORIGIN, .names = "storages"},
	{"folder", OPT_FOLDER, .flags = FIELD_ORIGIN},
	{"host", OPT_NEW_HOST, .flags = FIELD_ORIGIN, .names = "hosts", .help = "the host that makes the VM, as for local storage"},
	{"user", OPT_USER, .flags = FIELD_ORIGIN},
	{"ssh_keys", OPT_SSH_KEYS, SHAPE_CONTENTS, FIELD_ORIGIN, .help = "public keys for that user"},
	{"password", OPT_USER_PASSWORD, SHAPE_SECRET, FIELD_ORIGIN, .help = "that user's password"},
	{"cloud_init", OPT_CLOUD_INIT, SHAPE_CONTENT, .flags = FIELD_ORIGIN},
	{"network_config", OPT_NETWORK_CONFIG, SHAPE_CONTENT, .flags = FIELD_ORIGIN},
	{"ips", OPT_IPS, SHAPE_LIST, FIELD_ORIGIN, .help = "for cloud-init: each interface's addresses, or dhcp, dhcp6, slaac, between commas"},
	{"gateways", OPT_GATEWAYS, SHAPE_LIST, FIELD_ORIGIN, .help = "with ips: the default gateway for IPv4, and that for IPv6"},
	{"dns", OPT_DNS, SHAPE_LIST, FIELD_ORIGIN, .help = "with ips: name servers"},
	{"dns_search", OPT_DNS_SEARCH, SHAPE_LIST, FIELD_ORIGIN, .help = "with ips: domains for short names"},
};
/* clang-format on */

static void describe_attribute(struct config_field *f)
{
	struct vm *fresh = vm_new();

	f->flags |= FIELD_ATTRIBUTE;
	f->check = vm_attribute_check;
	for (size_t i = 0; f->option == NO_OPTION && !f->none && i < vm_attribute_count(); i++)
		if (strcmp(vm_attribute_at(i)->key, f->name) == 0)
			f->preset = vm_attribute_text(fresh, i); /* lives as long as the table */
	vm_free(fresh);
}

const struct config_field *vm_fields(void)
{
	static struct config_field fields[ARRAY_SIZE(rows) + KEYS_MAX + 1];
	static struct key keys[KEYS_MAX + 1];
	size_t count = ARRAY_SIZE(rows);

	if (fields[0].name)
		return fields;
	memcpy(fields, rows, sizeof(rows));
	for (size_t i = 0; key_at(VM_KEYS, i, &keys[i]); i++) {
		struct config_field *f = (struct config_field *)field_find(fields, keys[i].name);
		_cleanup_free_ char *word = hv_xasprintf("%s=", keys[i].name);

		hv_assert(i < KEYS_MAX);
		if (strcmp(keys[i].name, "nic_guards") == 0) /* the entries of `nics` have these */
			continue;
		if (strcmp(keys[i].name, "nic_addresses") == 0) /* the log gives these */
			continue;
		f = f ? f : &fields[count++];
		f->name = keys[i].name;
		f->form = keys[i].form;
		f->help = keys[i].help;
		if (change_is_resource(word))
			f->flags |= FIELD_RESOURCE;
		else
			describe_attribute(f);
	}
	return fields;
}
