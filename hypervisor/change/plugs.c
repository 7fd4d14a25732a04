/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Whether new devices have room in a running VM. A guest loses its mounts with a disk that is
 * unplugged, so all that can be plugged in comes first, and the rest must be sure of its port.
 */
#include "hypervisor/change/apply.h"

#include <string.h>

bool device_arrives(const struct apply *a, xmlNodePtr n)
{
	return *device_key(n) && !device_find(a->old, device_key(n));
}

bool device_leaves(const struct apply *a, xmlNodePtr n)
{
	return device_find(a->old, device_key(n)) && !device_find(a->new, device_key(n));
}

static bool is_port(xmlNodePtr n)
{
	return (tree_is(n, NULL, "model", "pcie-root-port") ||
		tree_is(n, NULL, "model", "pcie-switch-downstream-port")) &&
	       !tree_is(n, "target", "hotplug", "off");
}

static unsigned long address_part(xmlNodePtr n, const char *part)
{
	return strtoul(tree_get(n, "address", part), NULL, 0);
}

static bool sits_in(xmlNodePtr n, xmlNodePtr port)
{
	return tree_is(n, "address", "type", "pci") &&
	       address_part(n, "bus") == strtoul(tree_get(port, NULL, "index"), NULL, 10);
}

/* libvirt puts other models on a conventional bus, and chooses a missing bus by the target. */
static bool is_express(xmlNodePtr n)
{
	if (tree_is_element(n, "interface"))
		return tree_is(n, "model", "type", "virtio") ||
		       tree_is(n, "model", "type", "virtio-non-transitional") ||
		       tree_is(n, "model", "type", "e1000e");
	if (tree_is(n, NULL, "model", "virtio-transitional"))
		return false;
	return *tree_get(n, "target", "bus") ? tree_is(n, "target", "bus", "virtio")
					     : strncmp(device_key(n), "vd", 2) == 0;
}

static bool needs_port(const struct apply *a, xmlNodePtr n)
{
	bool placed = *tree_get(n, "address", "bus");

	TREE_NAMED (bus, tree_section(a->live, "devices"), "controller") {
		if (placed ? is_port(bus) && sits_in(n, bus)
			   : tree_is(bus, NULL, "model", "pcie-root") && is_express(n))
			return true;
	}
	return false;
}

static size_t free_ports(const struct apply *a, bool after_unplugging)
{
	xmlNodePtr devices = tree_section(a->live, "devices");
	size_t count = 0;

	TREE_NAMED (port, devices, "controller") {
		bool taken = false;

		TREE_EACH (n, devices) {
			taken |= sits_in(n, port) && !(after_unplugging && device_leaves(a, n));
		}
		count += is_port(port) && !taken;
	}
	return count;
}

size_t plugs_missing_ports(const struct apply *a)
{
	size_t needed = 0, ports = free_ports(a, true);

	TREE_EACH (n, tree_section(a->new, "devices")) {
		needed += device_arrives(a, n) && !device_find(a->live, device_key(n)) &&
			  needs_port(a, n);
	}
	return needed > ports ? needed - ports : 0;
}

static bool both_have(xmlNodePtr n, xmlNodePtr other, const char *child, const char *attribute)
{
	const char *value = tree_get(n, child, attribute);

	return *value && tree_is(other, child, attribute, value);
}

static bool have_same_address(xmlNodePtr n, xmlNodePtr other)
{
	static const char *const parts[] = {"controller", "bus", "slot", "target", "unit", "port"};
	bool same = both_have(n, other, "address", "type");

	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		same &= address_part(n, parts[i]) == address_part(other, parts[i]);
	return same;
}

static bool takes_over(xmlNodePtr n, xmlNodePtr other)
{
	bool same_image = tree_is_element(n, "disk") && *device_source(n) &&
			  strcmp(device_source(n), device_source(other)) == 0;

	return same_image || have_same_address(n, other) || both_have(n, other, "boot", "order") ||
	       both_have(n, other, "alias", "name") || both_have(n, other, "target", "dev");
}

bool plug_must_wait(const struct apply *a, xmlNodePtr n)
{
	TREE_EACH (other, tree_section(a->live, "devices")) {
		if (device_leaves(a, other) && takes_over(n, other))
			return true;
	}
	return needs_port(a, n) && !free_ports(a, false);
}
