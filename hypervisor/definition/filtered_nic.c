/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/filtered_nic.h"

#include "base/text.h"
#include "hypervisor/xml/libvirt_doc.h"
#include "proto/firewall_rule.h"

static const char *bypass_of(xmlNodePtr nic)
{
	if (tree_is(nic, NULL, "type", "direct"))
		return "uses macvtap";
	if (tree_is(nic, NULL, "type", "hostdev") || tree_is(nic, NULL, "type", "vdpa"))
		return "is passed through";
	if (!tree_is(nic, NULL, "type", "bridge") && !tree_is(nic, NULL, "type", "network"))
		return "is on no bridge";
	return tree_child(nic, "virtualport") ? "is on Open vSwitch or another virtual switch"
					      : NULL;
}

char *nic_filter_obstacle_of(xmlNodePtr nic)
{
	const char *bypass = bypass_of(nic), *mac = device_key(nic);

	if (!bypass)
		return NULL;
	return hv_xasprintf(
	    "%s%.17s cannot be filtered: it %s, and the firewall needs a Linux bridge",
	    *mac ? "NIC " : "a NIC", mac, bypass);
}

char *nic_filter_obstacle(xmlDocPtr doc)
{
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface") {
		if (bypass_of(nic))
			return nic_filter_obstacle_of(nic);
	}
	return NULL;
}

bool nic_is_filter_tap(const char *name)
{
	const char *digits = text_after(name, FIREWALL_TAP_PREFIX);

	return digits && strspn(digits, "0123456789abcdef") == FILTER_TAP_DIGITS &&
	       !digits[FILTER_TAP_DIGITS];
}

bool nic_drop_filter_tap(xmlNodePtr device)
{
	if (!tree_is_element(device, "interface") ||
	    !nic_is_filter_tap(tree_get(device, "target", "dev")))
		return false;
	tree_drop_all(device, "target");
	return true;
}

bool nic_drop_filter_taps(char **xml)
{
	_cleanup_doc_ xmlDocPtr doc =
	    *xml && strstr(*xml, FIREWALL_TAP_PREFIX) ? libvirt_doc_read(*xml) : NULL;
	bool any = false;

	TREE_EACH (n, tree_section(doc, "devices"))
		any |= nic_drop_filter_tap(n);
	if (any) {
		free(*xml);
		*xml = tree_text(xmlDocGetRootElement(doc));
	}
	return any;
}
