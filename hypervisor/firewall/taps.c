/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/taps.h"

#include "base/host_links.h"
#include "base/sha256.h"
#include "base/text.h"
#include "hypervisor/change/plan.h"
#include "hypervisor/conn.h"
#include "hypervisor/definition/filtered_nic.h"
#include "hypervisor/firewall/record.h"
#include "hypervisor/xml/xpath.h"
#include "proto/firewall_rule.h"
#include "proto/message.h"

#include <errno.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/ether.h>

#define MAC_SIZE sizeof("52:54:00:00:00:00")

/* As live XML has it: libvirt also takes capitals and single digits. "": it is malformed. */
static const char *mac_of(xmlNodePtr nic, char ret[MAC_SIZE])
{
	struct ether_addr mac;
	const uint8_t *b = mac.ether_addr_octet;

	*ret = '\0';
	if (ether_aton_r(device_key(nic), &mac))
		snprintf(ret, MAC_SIZE, "%02x:%02x:%02x:%02x:%02x:%02x", b[0], b[1], b[2], b[3],
			 b[4], b[5]);
	return ret;
}

void tap_name(xmlNodePtr nic, const char *uuid)
{
	_cleanup_free_ char *key = NULL, *digits = NULL, *name = NULL;
	char mac[MAC_SIZE], other[MAC_SIZE];
	uint8_t hash[SHA256_DIGEST_SIZE];
	unsigned twins = 0; /* NICs on different bridges may share an address */

	if (!*device_key(nic))
		plan_give_mac(nic);
	mac_of(nic, mac);
	for (xmlNodePtr n = xmlPreviousElementSibling(nic); n; n = xmlPreviousElementSibling(n))
		twins += strcmp(mac_of(n, other), mac) == 0;
	key = hv_xasprintf("%s %s %u", uuid, mac, twins);
	sha256_of(key, strlen(key), hash);
	digits = hex_of(hash, FILTER_TAP_DIGITS / 2);
	name = hv_xasprintf(FIREWALL_TAP_PREFIX "%s", digits);
	tree_drop_all(nic, "target");
	tree_set(nic, "target", "dev", name);
}

uint32_t tap_index(const char *name)
{
	const uint32_t index = if_nametoindex(name);

	return index || errno == ENODEV ? index : TAP_INDEX_UNKNOWN;
}

static char *bridge_of_network(virConnectPtr v, const char *name, char **ret_why)
{
	virNetworkPtr network = virNetworkLookupByName(v, name);
	_cleanup_free_ char *xml = network ? virNetworkGetXMLDesc(network, 0) : NULL;
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	char *bridge = xpath_first(doc, "/network[not(.//virtualport)]/bridge/@name");

	if (!doc)
		*ret_why =
		    hv_xasprintf("libvirt's network %s cannot be read: %s", name, conn_error());
	else if (!bridge)
		*ret_why = hv_xasprintf(
		    "libvirt's network %s is no Linux bridge, which the firewall needs", name);
	if (network)
		virNetworkFree(network);
	return bridge;
}

char *tap_bridge(virConnectPtr v, const char *network, const char *bridge, char **ret_why)
{
	_cleanup_free_ char *name =
	    *network ? bridge_of_network(v, network, ret_why) : hv_xstrdup(bridge);
	_cleanup_free_ char *driver = name ? host_link_driver(name) : NULL;

	if (!driver || strcmp(driver, "bridge") == 0) /* libvirt reports a missing one */
		return steal_ptr(name);
	*ret_why = hv_xasprintf("%s is no Linux bridge, which the firewall needs", name);
	return NULL;
}

Hv__FilterTap *tap_of(virConnectPtr v, xmlNodePtr nic, const char *uuid, char **ret_why)
{
	const char *name = tree_get(nic, "target", "dev");
	_cleanup_free_ char *bridge = NULL;
	Hv__FilterTap *tap;
	char mac[MAC_SIZE];

	*ret_why = nic_filter_obstacle_of(nic);
	if (*ret_why || !*name)
		return NULL;
	/* The keeper would refuse the whole plan for one such port. */
	if (!mac_is_unicast(mac_of(nic, mac)))
		*ret_why = hv_xasprintf(MAC_FAULT, device_key(nic));
	else if (!hv_name_valid(name) || strlen(name) >= IFNAMSIZ)
		*ret_why = hv_xasprintf("the tap of NIC %s has a name that no rule can have", mac);
	else
		bridge = tap_bridge(v, v ? tree_get(nic, "source", "network") : "",
				    tree_get(nic, "source", "bridge"), ret_why);
	if (!bridge)
		return NULL;
	tap = MESSAGE_NEW(filter_tap);
	message_set(&tap->name, name);
	message_set(&tap->uuid, uuid);
	message_set(&tap->mac, mac);
	message_set(&tap->bridge, bridge);
	return tap;
}
