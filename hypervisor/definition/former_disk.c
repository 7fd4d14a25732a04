/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/former_disk.h"

#include "base/text.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/definition/disk_volume.h"

/* A device with a key is found by that. Any other counts by its place among those of its kind. */
static xmlNodePtr counterpart(xmlDocPtr doc, xmlNodePtr device)
{
	xmlNodePtr same = tree_child(tree_section(doc, "devices"), (const char *)device->name);

	if (*device_key(device))
		return device_find(doc, device_key(device));
	for (xmlNodePtr n = device; same && (n = xmlPreviousElementSibling(n));)
		if (tree_is_element(n, (const char *)device->name))
			same = tree_next(same->next, (const char *)device->name);
	return same;
}

static void put_at_former_position(xmlDocPtr doc, xmlNodePtr disk, xmlNodePtr former)
{
	xmlNodePtr devices = tree_ensure(xmlDocGetRootElement(doc), "devices");

	for (xmlNodePtr n = former; (n = xmlPreviousElementSibling(n));) {
		if (counterpart(doc, n)) {
			xmlAddNextSibling(counterpart(doc, n), disk);
			return;
		}
	}
	if (xmlFirstElementChild(devices))
		xmlAddPrevSibling(xmlFirstElementChild(devices), disk);
	else
		xmlAddChild(devices, disk);
}

static bool is_taken(xmlDocPtr doc, xmlNodePtr disk, const char *child)
{
	bool by_bus = strcmp(child, "address") == 0 && tree_is(disk, child, "type", "drive");

	if (strcmp(child, "boot") == 0 && tree_child(tree_section(doc, "os"), "boot"))
		return true; /* libvirt takes only one way to give the order */
	TREE_EACH (n, tree_section(doc, "devices"))
		if (tree_child(n, child) && tree_child_equal(n, disk, child) &&
		    (!by_bus || tree_is(n, "target", "bus", tree_get(disk, "target", "bus"))))
			return true;
	return false;
}

static void give_up_taken(xmlDocPtr doc, xmlNodePtr disk, struct buffer *lost)
{
	static const struct {
		const char *child, *words;
	} unique[] = {
	    {"boot", "place in the boot order"}, {"address", "address"}, {"alias", "alias"}};

	for (size_t i = 0; i < ARRAY_SIZE(unique); i++) {
		if (!tree_child(disk, unique[i].child) || !is_taken(doc, disk, unique[i].child))
			continue;
		tree_drop_all(disk, unique[i].child);
		buffer_join(lost, ", ", "its %s", unique[i].words);
	}
}

static void follow_plain(xmlDocPtr doc, xmlNodePtr disk, xmlNodePtr plain, struct buffer *lost)
{
	if (strcmp(device_source(disk), device_source(plain)) != 0 ||
	    !tree_is(disk, NULL, "type", tree_get(plain, NULL, "type")))
		device_take_source(disk, plain);
	if (!device_find(doc, device_key(disk)))
		return;
	buffer_printf(lost, "its name %s, which backup_skip and the guest may go by",
		      device_key(disk));
	tree_set(disk, "target", "dev", device_key(plain));
	tree_set(disk, "target", "bus", tree_get(plain, "target", "bus"));
	tree_drop_all(disk, "address");
}

char *former_disk_insert(xmlDocPtr doc, xmlNodePtr former, xmlNodePtr plain)
{
	xmlNodePtr disk = xmlDocCopyNode(former, doc, 1);
	_cleanup_buffer_ struct buffer lost = {0};

	if (plain) {
		xmlUnlinkNode(plain);
		follow_plain(doc, disk, plain, &lost);
		xmlFreeNode(plain);
	}
	give_up_taken(doc, disk, &lost);
	put_at_former_position(doc, disk, former);
	bases_copy(disk, former);
	return lost.len ? hv_xasprintf("other devices have taken %s", lost.data) : NULL;
}
