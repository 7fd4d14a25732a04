/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The items of an OVF's VirtualHardwareSection: processors, memory and devices. */
#include "hypervisor/foreign/ovf_xml.h"

#include "base/size.h"
#include "base/text.h"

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
	char boot_key[32]; /* empty: the device cannot boot */
};

struct hardware {
	const struct ovf *ovf;
	xmlNodePtr system;
	const char *boot_disk; /* the key of the one that oVirt marks, or "" */
	Hv__ForeignVm *vm;
	struct item items[ITEMS_MAX];
	size_t n_items;
	unsigned serial_ports;
};

static const char *peek(const struct item *item, const char *name)
{
	return item ? ovf_peek_text(ovf_child(item->of_profile, name)
					?: ovf_child(item->common, name))
		    : "";
}

static const char *field(const struct item *item, const char *name)
{
	if (item) {
		ovf_mark(ovf_child(item->common, name), OVF_TEXT_USED);
		ovf_mark(ovf_child(item->of_profile, name), OVF_TEXT_USED);
	}
	return peek(item, name);
}

/* 0: it is missing, or is no number and stays unused. */
static int64_t number(const struct item *item, const char *name)
{
	int64_t value;

	if (!hv_parse_number(peek(item, name), 0, INT32_MAX, &value))
		return 0;
	field(item, name);
	return value;
}

static void use_all(const struct item *item)
{
	ovf_mark(item->common, OVF_ALL_USED);
	ovf_mark(item->of_profile, OVF_ALL_USED);
}

static const char *title(const struct item *item)
{
	static const char *const names[] = {"ElementName", "Caption", "Description",
					    "ResourceSubType", "Device"};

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
	    foreign_has_word("min max", " ", ovf_attribute(n, "bound"))) {
		if (!*profiles)
			foreign_drop(h->vm, "the ranges within which the hardware may be changed");
		ovf_mark(n, OVF_ALL_USED);
		return;
	}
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

/* oVirt has no controllers, and names the bus at the <Disk>. */
static char *bus_of(const struct item *controller, xmlNodePtr disk)
{
	static const char *const interfaces[][2] = {{"VirtIO_SCSI", "scsi:virtio-scsi"},
						    {"VirtIO", "virtio"},
						    {"IDE", "ide"},
						    {"SATA", "sata"}};
	const char *model = field(controller, "ResourceSubType");

	for (size_t i = 0; i < ARRAY_SIZE(interfaces); i++)
		if (strcasecmp(ovf_peek_attribute(disk, "disk-interface"), interfaces[i][0]) == 0) {
			ovf_attribute(disk, "disk-interface");
			return hv_xstrdup(interfaces[i][1]);
		}
	if (strcasestr(model, "nvme"))
		return hv_xstrdup("nvme");
	if (number(controller, "ResourceType") == SCSI || strcasestr(model, "scsi"))
		return hv_xasprintf("scsi:%s", model);
	if (number(controller, "ResourceType") == IDE)
		return hv_xstrdup("ide");
	return hv_xstrdup(strcasestr(model, "ahci") || strcasestr(model, "sata") ? "sata"
										 : "unknown");
}

/* A reference is "${KEY}" or "${CLASS.KEY.INSTANCE}". */
static xmlNodePtr find_property(xmlNodePtr product, const char *reference)
{
	const char *prefix = ovf_attribute(product, "class"),
		   *suffix = ovf_attribute(product, "instance");

	OVF_EACH(n, product, "Property")
	{
		const char *key = ovf_attribute(n, "key");
		_cleanup_free_ char *forms =
		    hv_xasprintf("${%.200s} ${%.200s%s%.200s%s%.200s}", key, prefix,
				 *prefix ? "." : "", key, *suffix ? "." : "", suffix);

		if (foreign_has_word(forms, " ", reference))
			return n;
	}
	return NULL;
}

static const char *default_of(const struct hardware *h, xmlNodePtr property)
{
	OVF_EACH(n, property, "Value")
	{
		if (foreign_has_word(ovf_attribute(n, "configuration"), " ", h->ovf->profile))
			return ovf_attribute(n, "value");
	}
	return ovf_attribute(property, "value");
}

/* The capacity may be a property of the VM, whose value may be one of its collection. */
static const char *capacity_of(const struct hardware *h, xmlNodePtr disk)
{
	const char *text = ovf_attribute(disk, "capacity");

	for (xmlNodePtr n = h->system; *text == '$' && n != h->ovf->envelope; n = n->parent) {
		OVF_EACH(product, n, "ProductSection")
		{
			xmlNodePtr property = find_property(product, text);

			if (property)
				text = default_of(h, property);
		}
	}
	return text;
}

static void read_disk(struct hardware *h, struct item *item)
{
	const char *id = resource_id(item, "disk/"), *file = resource_id(item, "file/");
	xmlNodePtr section = ovf_child(h->ovf->envelope, "DiskSection");
	xmlNodePtr n = ovf_find(section, "Disk", "diskId", id ? id : field(item, "HostResource"));
	Hv__ForeignDisk *disk = foreign_add_disk(h->vm);
	_cleanup_free_ char *bus = bus_of(item_with_id(h, field(item, "Parent")), n);

	disk->key = hv_xasprintf("disk%zu", h->vm->n_disks);
	snprintf(item->boot_key, sizeof(item->boot_key), "%s", disk->key);
	if (!*h->boot_disk && ovf_is_true(ovf_peek_attribute(n, "boot")) &&
	    *ovf_attribute(n, "boot"))
		h->boot_disk = disk->key;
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
	if (!ovf_bytes(capacity_of(h, n), ovf_attribute(n, "capacityAllocationUnits"),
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

static void read_disks(struct hardware *h)
{
	struct item *disks[FOREIGN_DEVICES_MAX + 1];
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
	for (size_t i = 0; i < n; i++)
		read_disk(h, disks[i]);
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

/* VMware has CoresPerSocket, where 0 leaves the choice to the host. The other names are oVirt's. */
static void read_cpu(struct hardware *h, const struct item *item)
{
	const char *cores =
	    field(item, *peek(item, "cpu_per_socket") ? "cpu_per_socket" : "CoresPerSocket");
	const char *threads = *cores ? field(item, "threads_per_cpu") : "";

	h->vm->vcpus = (uint32_t)number(item, "VirtualQuantity");
	field(item, "AllocationUnits"); /* of the reservation */
	if (*cores && strcmp(cores, "0") != 0)
		foreign_set_topology(h->vm, cores, *threads ? threads : "1");
	if (h->vm->sockets && number(item, "num_of_sockets") &&
	    number(item, "num_of_sockets") != h->vm->sockets)
		foreign_drop(h->vm, "num_of_sockets: the VM gets %u sockets", h->vm->sockets);
}

/* oVirt numbers the models, and has the PCI address in Address. */
static void read_nic(struct hardware *h, struct item *item)
{
	static const char *const numbered[] = {"virtio", "rtl8139", "e1000", "virtio"};
	const char *model = field(item, "ResourceSubType"), *address = field(item, "Address");
	Hv__ForeignNic *nic = foreign_add_nic(h->vm);
	int64_t index;

	snprintf(item->boot_key, sizeof(item->boot_key), FOREIGN_BOOT_NIC, h->vm->n_nics);
	foreign_set(&nic->model, hv_parse_number(model, 0, ARRAY_SIZE(numbered) - 1, &index)
				     ? numbered[index]
				     : model);
	for (char *c = nic->model; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	foreign_set(&nic->network, field(item, "Connection"));
	foreign_set_mac(h->vm, nic,
			*peek(item, "MACAddress") || *address == '{' ? field(item, "MACAddress")
								     : address);
}

/* The first item with the lowest number in `name`, of those that are `wanted`. It is wanted no longer. */
static struct item *take_lowest(struct hardware *h, bool *wanted, const char *name)
{
	struct item *lowest = NULL;

	for (size_t i = 0; i < h->n_items; i++)
		if (wanted[i] && (!lowest || number(&h->items[i], name) < number(lowest, name)))
			lowest = &h->items[i];
	if (lowest)
		wanted[lowest - h->items] = false;
	return lowest;
}

static void read_nics(struct hardware *h)
{
	bool wanted[ITEMS_MAX] = {0};
	size_t count = 0, placed = 0;
	bool reordered = false;
	int64_t place;

	for (size_t i = 0; i < h->n_items; i++) {
		wanted[i] = number(&h->items[i], "ResourceType") == NIC;
		count += wanted[i];
		placed += wanted[i] && hv_parse_number(peek(&h->items[i], "AddressOnParent"), 0,
						       INT32_MAX, &place);
	}
	if (placed && placed < count)
		foreign_drop(h->vm, "the order of the NICs, of which only some have an "
				    "AddressOnParent: they are in the descriptor's order");
	for (struct item *item, *last = h->items;
	     placed == count && (item = take_lowest(h, wanted, "AddressOnParent")); last = item) {
		reordered |= item < last;
		read_nic(h, item);
	}
	if (reordered)
		foreign_drop(
		    h->vm,
		    "the descriptor's order of the NICs: they, and --net, go by AddressOnParent");
	for (size_t i = 0; i < h->n_items; i++)
		if (wanted[i])
			read_nic(h, &h->items[i]);
}

static void read_drive(struct hardware *h, struct item *item)
{
	const char *medium = resource_id(item, "file/");

	h->vm->cdroms++;
	snprintf(item->boot_key, sizeof(item->boot_key), FOREIGN_BOOT_CDROM);
	if (*field(item, "HostResource"))
		foreign_drop(h->vm, "the medium %s",
			     medium ? file_name(h->ovf, medium) : field(item, "HostResource"));
	/* The subtype and the allocation are about the medium. */
	field(item, "ResourceSubType");
	field(item, "AutomaticAllocation");
}

static void drop_unplugged(struct hardware *h, const struct item *item)
{
	static const char *const names[] = {"AutomaticAllocation", "Linked", "IsPlugged"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (foreign_has_word("false 0", " ", peek(item, names[i])) &&
		    *field(item, names[i]))
			foreign_drop(h->vm, "the unplugged cable of '%s': it will be connected",
				     title(item));
}

/* Type and Device are oVirt's. */
static void read_item(struct hardware *h, struct item *item)
{
	int64_t type = number(item, "ResourceType");

	if ((type == CPU || type == MEMORY) && number(item, "Reservation") + number(item, "Limit"))
		foreign_drop(h->vm, "the reservation or limit of %s",
			     type == CPU ? "CPU" : "memory");
	if ((type == CPU && h->vm->vcpus) || (type == MEMORY && h->vm->memory_mib))
		foreign_drop(h->vm, "all but the last item of %s", type == CPU ? "CPU" : "memory");
	number(item, "AddressOnParent"); /* only the order is kept */
	if (strcasestr(peek(item, "ResourceSubType"), "vtpm") ||
	    strcmp(peek(item, "Type"), "tpm") == 0) {
		h->vm->tpm = true;
		use_all(item);
	} else if (type == CPU) {
		read_cpu(h, item);
	} else if (type == MEMORY) {
		read_memory(h, item);
	} else if (type == NIC || type == DISK || type == LOGICAL_DISK) {
		drop_unplugged(h, item);
	} else if (type == CD || type == DVD) {
		read_drive(h, item);
	} else if (type == IDE || type == SCSI || type == OTHER_CONTROLLER) {
		/* `vm import` tells of each disk that changes its bus. */
		field(item, "ResourceSubType");
		number(item, "Address");
		number(item, "BusNumber");
	} else if (type == USB || type == VIDEO || (type == SERIAL && !h->serial_ports++) ||
		   foreign_has_word("controller video graphics balloon rng channel", " ",
				    peek(item, "Type"))) {
		foreign_drop_in(h->vm, "devices that are replaced by those of 'vm create'",
				title(item));
		use_all(item);
	} else {
		foreign_drop(h->vm, "the device '%s'", title(item));
		use_all(item);
	}
}

/* ---- the boot order */

/* VMware has a section for each place in the order. */
static void read_boot_section(struct hardware *h, xmlNodePtr section)
{
	const char *type = ovf_attribute(section, "type"),
		   *id = ovf_attribute(section, "instanceId");
	const struct item *item = item_with_id(h, id);

	if (item && *item->boot_key)
		foreign_boot_add(h->vm, item->boot_key);
	else if (strcasecmp(type, "cdrom") == 0)
		foreign_boot_add(h->vm, FOREIGN_BOOT_CDROM);
	else if (!*id && foreign_has_word("disk net ethernet", " ", type))
		foreign_boot_add_kinds(h->vm, strcasecmp(type, "disk") == 0 ? "c" : "n", "");
	else
		foreign_drop_in(h->vm, "the boot from devices that the VM lacks", type);
}

/* oVirt numbers the devices, or else the usual orders. */
static void read_boot_order(struct hardware *h)
{
	static const char *const sequences[] = {"c",   "dc", "n", "cdn", "cnd", "dcn", "dnc", "ncd",
						"ndc", "cd", "d", "cn",	 "dn",	"nc",  "nd"};
	const char *sequence = ovf_text(h->system, "default_boot_sequence");
	bool wanted[ITEMS_MAX] = {0};
	size_t sections = 0;
	int64_t index;

	OVF_EACH(section, h->system, "BootOrderSection")
	{
		if (++sections > ITEMS_MAX)
			fail(HV_LIMIT, "%s has more than %d entries in a VM's boot order",
			     h->ovf->name, ITEMS_MAX);
		read_boot_section(h, section);
	}
	for (size_t i = 0; i < h->n_items; i++)
		wanted[i] = *h->items[i].boot_key && number(&h->items[i], "BootOrder");
	for (const struct item *item; (item = take_lowest(h, wanted, "BootOrder"));)
		foreign_boot_add(h->vm, item->boot_key);
	if (h->vm->n_boot_order)
		return;
	if (hv_parse_number(sequence, 0, ARRAY_SIZE(sequences) - 1, &index)) {
		foreign_boot_add_kinds(h->vm, sequences[index], h->boot_disk);
		return;
	}
	if (*sequence)
		foreign_drop_unknown(h->vm, "the boot order", sequence, "disk, cdrom, network");
	if (*h->boot_disk)
		foreign_boot_add_kinds(h->vm, "cdn", h->boot_disk);
}

void ovf_read_hardware(const struct ovf *ovf, xmlNodePtr system, Hv__ForeignVm *vm)
{
	xmlNodePtr section = ovf_child(system, "VirtualHardwareSection");
	_cleanup_free_ struct hardware *h = hv_xcalloc(1, sizeof(*h));

	if (!section)
		fail(HV_BAD_INPUT, "%s has a VM without a <VirtualHardwareSection>", ovf->name);
	h->ovf = ovf;
	h->vm = vm;
	h->system = system;
	h->boot_disk = "";
	ovf_mark(section, OVF_ENTERED);
	TREE_EACH (n, section) {
		if (ovf_is(n, "Item") || ovf_is(n, "StorageItem") || ovf_is(n, "EthernetPortItem"))
			collect(h, n);
	}
	for (size_t i = 0; i < h->n_items; i++)
		read_item(h, &h->items[i]);
	read_nics(h);
	read_disks(h);
	read_boot_order(h);
}
