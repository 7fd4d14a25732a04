/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/private_nic.h"

#include "base/host_links.h"
#include "hypervisor/network/network_judge.h"
#include "hypervisor/network/networks.h"
#include "hypervisor/xml/xpath.h"
#include "proto/network_name.h"

#include <net/if.h>
#include <netinet/ether.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <unistd.h>

#define ANNOUNCEMENTS 3 /* one may be lost */

static const char *bridge_of(xmlNodePtr device)
{
	return tree_get(device, "source", "bridge");
}

static bool is_private(xmlNodePtr device)
{
	return network_bridge_is_private(bridge_of(device));
}

/* NULL: it has no private network. */
static xmlDocPtr read_if_private(const char *xml)
{
	return xml && strstr(xml, PRIVATE_BRIDGE_PREFIX) ? tree_read(xml) : NULL;
}

/* ---- the MTU */

/* "": the guest is told none. Only virtio can tell it one. */
static char *mtu_for(xmlNodePtr nic)
{
	uint32_t mtu;

	if (!is_private(nic))
		return hv_xstrdup(tree_get(nic, "mtu", "size"));
	mtu = networks_private_mtu(bridge_of(nic));
	return mtu && mtu != ETHERNET_MTU && text_starts(tree_get(nic, "model", "type"), "virtio")
		   ? hv_xasprintf("%u", mtu)
		   : hv_xstrdup("");
}

void private_nic_set_mtu(xmlNodePtr device)
{
	_cleanup_free_ char *mtu = is_private(device) ? mtu_for(device) : NULL;

	if (mtu && *mtu)
		tree_set(device, "mtu", "size", mtu);
	else if (mtu)
		tree_drop_all(device, "mtu");
}

void private_nics_set_mtu(char **xml)
{
	_cleanup_doc_ xmlDocPtr doc = read_if_private(*xml);

	if (!doc)
		return;
	TREE_NAMED (nic, tree_section(doc, "devices"), "interface")
		private_nic_set_mtu(nic);
	free(*xml);
	*xml = xpath_xml(doc, "/domain");
}

char *private_nic_move_obstacle(xmlNodePtr live, xmlNodePtr wanted)
{
	_cleanup_free_ char *mtu = NULL;

	if ((!is_private(live) && !is_private(wanted)) ||
	    strcmp(bridge_of(live), bridge_of(wanted)) == 0)
		return NULL;
	mtu = mtu_for(wanted);
	if (tree_is(live, "mtu", "size", mtu))
		return NULL;
	return hv_xasprintf(NEEDS_OTHER_MTU ": " OTHER_MTU_WAYS, device_key(live));
}

/* ---- announcements */

/* The frame is a RARP request in the guest's name, like QEMU's after a migration. */
static void broadcast_from(const struct ether_addr *mac, const char *port)
{
	const struct sockaddr_ll out = {.sll_family = AF_PACKET,
					.sll_protocol = htons(ETHERTYPE_REVARP),
					.sll_ifindex = (int)if_nametoindex(port)};
	struct {
		struct ether_header ethernet;
		struct ether_arp rarp;
	} frame = {.ethernet.ether_type = out.sll_protocol,
		   .rarp.ea_hdr = {htons(ARPHRD_ETHER), htons(ETHERTYPE_IP), ETH_ALEN,
				   sizeof(struct in_addr), htons(ARPOP_RREQUEST)}};
	int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return;
	memset(frame.ethernet.ether_dhost, 0xff, ETH_ALEN);
	memcpy(frame.ethernet.ether_shost, mac, ETH_ALEN);
	memcpy(frame.rarp.arp_sha, mac, ETH_ALEN);
	memcpy(frame.rarp.arp_tha, mac, ETH_ALEN);
	for (int i = 0; i < ANNOUNCEMENTS; i++)
		sendto(fd, &frame, sizeof(frame), 0, (const struct sockaddr *)&out, sizeof(out));
	close(fd);
}

/* This host does not hear its own frame, so its bridge and its port are made to forget the guest. */
void private_nic_announce(xmlNodePtr device)
{
	_cleanup_free_ char *port = NULL, *lines = NULL;
	char text[sizeof("52:54:00:00:00:00")];
	struct ether_addr mac;

	if (!is_private(device) || !ether_aton_r(device_key(device), &mac))
		return;
	port = network_port_of(bridge_of(device));
	ether_ntoa_r(&mac, text);
	lines = hv_xasprintf("fdb delete %s dev %s master\nfdb delete %s dev %s self\n", text, port,
			     text, port);
	free(host_links_batch("bridge", lines));
	broadcast_from(&mac, port);
}

void private_nics_announce(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = read_if_private(xml);

	TREE_NAMED (nic, doc ? tree_section(doc, "devices") : NULL, "interface")
		private_nic_announce(nic);
}
