/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The items of an OVF's VirtualHardwareSection: processors, memory and devices. */
#include "hypervisor/foreign/ovf_xml.h"

#include "base/size.h"

#include <ctype.h>
#include <string.h>

#define ITEMS_MAX 512

/* ResourceType of CIM_ResourceAllocationSettingData */
enum {
	CPU = 3,
	MEMORY = 4,
	IDE = 5,
	SCSI = 6,
	NIC = 10,
	CD = 15,
	DVD = 16,
	DISK = 17,
	OTHER_CONTROLLER = 20,
	SERIAL = 21,
	USB = 23,
	VIDEO = 24,
	LOGICAL_DISK = 31,
};

/* A profile's item may give only the elements in which it differs from the common one. */
struct item {
	xmlNodePtr common, of_profile;
};

struct hardware {
	const struct ovf *ovf;
	Hv__ForeignVm *vm;
	struct item items[ITEMS_MAX];
	size_t n_items;
	unsigned serial_ports;
};

static const char *field(const struct item *item, const char *name)
{
	if (!item)
		return "";
	return ovf_text(ovf_child(item->of_profile, name) ? item->of_profile : item->common, name);
}

/* 0: it is missing, or no number. */
static int64_t number(const struct item *item, const char *name)
{
	int64_t value;

	return hv_parse_number(field(item, name), 0, INT32_MAX, &value) ? value : 0;
}

static const char *title(const struct item *item)
{
	static const char *const names[] = {"ElementName", "Caption", "Description",
					    "ResourceSubType"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (*field(item, names[i]))
			return field(item, names[i]);
	return "without a name";
}

static struct item *item_with_id(struct hardware *h, const char *id)
{
	for (size_t i = 0; *id && i < h->n_items; i++)
		if (strcmp(field(&h->items[i], "InstanceID"), id) == 0)
			return &h->items[i];
	return NULL;
}

static void collect(struct hardware *h, xmlNodePtr n)
{
	const char *profiles = ovf_attribute(n, "configuration");
	struct item *item = item_with_id(h, ovf_text(n, "InstanceID"));

	if ((*profiles && !foreign_has_word(profiles, " ", h->ovf->profile)) ||
	    foreign_has_word("min max", " ", ovf_attribute(n, "bound")))
		return;
	/* Descriptors that were edited by hand use an id twice. */
	if (!item || (*profiles ? item->of_profile : item->common)) {
		if (h->n_items == ITEMS_MAX)
			fail(HV_LIMIT, "%s has more than %d items of hardware", h->ovf->name,
			     ITEMS_MAX);
		item = &h->items[h->n_items++];
	}
	*(*profiles ? &item->of_profile : &item->common) = n;
}

/* ---- disks */

/* The id in "ovf:/disk/ID", "/disk/ID" or "ovf:disk/ID"; NULL if the resource is of another kind. */
static const char *resource_id(const struct item *item, const char *kind)
{
	const char *found = strcasestr(field(item, "HostResource"), kind);

	return found ? found + strlen(kind) : NULL;
}

static const char *file_name(const struct ovf *ovf, const char *id)
{
	xmlNodePtr file = ovf_find(ovf_child(ovf->envelope, "References"), "File", "id", id);

	if (!*ovf_attribute(file, "href"))
		fail(HV_BAD_INPUT, "%s uses the file '%.60s', which its <References> lack",
		     ovf->name, id);
	return ovf_attribute(file, "href");
}

static char *bus_of(const struct item *controller)
{
	const char *model = field(controller, "ResourceSubType");

	if (strcasestr(model, "nvme"))
		return hv_xstrdup("nvme");
	if (number(controller, "ResourceType") == SCSI || strcasestr(model, "scsi"))
		return hv_xasprintf("scsi:%s", model);
	return hv_xstrdup(number(controller, "ResourceType") == IDE ? "ide" : "sata");
}

static void read_disk(struct hardware *h, const struct item *item)
{
	const char *id = resource_id(item, "disk/"), *file = resource_id(item, "file/");
	xmlNodePtr section = ovf_child(h->ovf->envelope, "DiskSection");
	xmlNodePtr n = ovf_find(section, "Disk", "diskId", id ? id : field(item, "HostResource"));
	Hv__ForeignDisk *disk = foreign_add_disk(h->vm);
	_cleanup_free_ char *bus = bus_of(item_with_id(h, field(item, "Parent")));

	disk->key = hv_xasprintf("disk%zu", h->vm->n_disks);
	foreign_set(&disk->bus, bus);
	if (!n && !file)
		fail(HV_BAD_INPUT, "%s uses the disk '%.60s', which its <DiskSection> lacks",
		     h->ovf->name, field(item, "HostResource"));
	if (*ovf_attribute(n, "parentRef"))
		fail(HV_BAD_INPUT,
		     "%s has a disk that holds only the changes to another: export a full clone of "
		     "the VM",
		     h->ovf->name);
	if (!file && *ovf_attribute(n, "fileRef"))
		file = ovf_attribute(n, "fileRef");
	if (file)
		foreign_set(&disk->source, file_name(h->ovf, file));
	/* With a file, the image tells the size. */
	if (!ovf_bytes(ovf_attribute(n, "capacity"), ovf_attribute(n, "capacityAllocationUnits"),
		       &disk->bytes) &&
	    !file)
		fail(HV_BAD_INPUT,
		     "%s has a blank disk of the capacity '%.60s': write a number there",
		     h->ovf->name, ovf_attribute(n, "capacity"));
}

/* Firmware tries the controllers of one kind by their address, and then their ports. */
static bool comes_before(struct hardware *h, const struct item *a, const struct item *b)
{
	const struct item *x = item_with_id(h, field(a, "Parent"));
	const struct item *y = item_with_id(h, field(b, "Parent"));

	if (x == y)
		return number(a, "AddressOnParent") < number(b, "AddressOnParent");
	return number(x, "ResourceType") == number(y, "ResourceType") &&
	       number(x, "Address") < number(y, "Address");
}

static void read_disks(struct hardware *h, xmlNodePtr system)
{
	const char *boot =
	    ovf_attribute(ovf_find(system, "BootOrderSection", "type", "disk"), "instanceId");
	const struct item *disks[FOREIGN_DEVICES_MAX + 1];
	size_t n = 0;

	for (size_t i = 0; i < h->n_items && n < ARRAY_SIZE(disks); i++) {
		int64_t type = number(&h->items[i], "ResourceType");
		size_t at = 0;

		if (type != DISK && type != LOGICAL_DISK)
			continue;
		while (at < n && !comes_before(h, &h->items[i], disks[at]))
			at++;
		memmove((void *)(disks + at + 1), (void *)(disks + at),
			(n++ - at) * sizeof(void *));
		disks[at] = &h->items[i];
	}
	for (size_t i = 0; i < n; i++) {
		read_disk(h, disks[i]);
		if (*boot && strcmp(field(disks[i], "InstanceID"), boot) == 0)
			foreign_boot_from(h->vm, i);
	}
}

/* ---- the other items */

/* Some descriptors name no unit. No VM has less than a MiB, or a million of them. */
static void read_memory(struct hardware *h, const struct item *item)
{
	const char *quantity = field(item, "VirtualQuantity");
	const char *units = field(item, "AllocationUnits");
	uint64_t bytes;

	if (!ovf_bytes(quantity, units, &bytes))
		fail(HV_BAD_INPUT, "%s: the memory '%.40s' in the unit '%.40s' is not understood",
		     h->ovf->name, quantity, units);
	h->vm->memory_mib = !*units && bytes < HV_MIB ? bytes : (bytes + HV_MIB - 1) / HV_MIB;
}

static void read_nic(struct hardware *h, const struct item *item)
{
	Hv__ForeignNic *nic = foreign_add_nic(h->vm);

	foreign_set(&nic->model, field(item, "ResourceSubType"));
	for (char *c = nic->model; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	foreign_set(&nic->network, field(item, "Connection"));
	foreign_set_mac(h->vm, nic, field(item, "Address"));
	if (strcasecmp(field(item, "AutomaticAllocation"), "false") == 0)
		foreign_drop(h->vm, "the unplugged cable of '%s': it will be connected",
			     title(item));
}

static void read_item(struct hardware *h, const struct item *item)
{
	int64_t type = number(item, "ResourceType");
	const char *medium = resource_id(item, "file/");

	if ((type == CPU || type == MEMORY) &&
	    (number(item, "Reservation") || number(item, "Limit")))
		foreign_drop(h->vm, "the reservation or limit of %s",
			     type == CPU ? "CPU" : "memory");
	if (strcasestr(field(item, "ResourceSubType"), "vtpm")) {
		h->vm->tpm = true;
	} else if (type == CPU) {
		h->vm->vcpus = (uint32_t)number(item, "VirtualQuantity");
	} else if (type == MEMORY) {
		read_memory(h, item);
	} else if (type == NIC) {
		read_nic(h, item);
	} else if (type == CD || type == DVD) {
		h->vm->cdroms++;
		if (medium)
			foreign_drop(h->vm, "the medium %s", file_name(h->ovf, medium));
	} else if (type == SERIAL
		       ? h->serial_ports++ > 0
		       : type != IDE && type != SCSI && type != OTHER_CONTROLLER && type != DISK &&
			     type != LOGICAL_DISK && type != USB && type != VIDEO) {
		foreign_drop(h->vm, "the device '%s'", title(item));
	}
}

void ovf_read_hardware(const struct ovf *ovf, xmlNodePtr system, Hv__ForeignVm *vm)
{
	xmlNodePtr section = ovf_child(system, "VirtualHardwareSection");
	_cleanup_free_ struct hardware *h = hv_xcalloc(1, sizeof(*h));

	if (!section)
		fail(HV_BAD_INPUT, "%s has a VM without a <VirtualHardwareSection>", ovf->name);
	h->ovf = ovf;
	h->vm = vm;
	TREE_EACH (n, section) {
		if (ovf_is(n, "Item") || ovf_is(n, "StorageItem") || ovf_is(n, "EthernetPortItem"))
			collect(h, n);
	}
	for (size_t i = 0; i < h->n_items; i++)
		read_item(h, &h->items[i]);
	read_disks(h, system);
}
