/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/keeper/shared_address.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"
#include "base/subnet.h"
#include "base/text.h"
#include "base/uplink.h"
#include "pki/nodes.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>

/* Orders come once a second, and api-keeper's other work may delay one by three more. */
#define LIFETIME_S 6
#define HOLDER_LOOK_MS 1500 /* a host with a thousand VMs has a thousand interfaces */
#define OTHER_LOOK_MS 5000
#define FAILURE_MS 60000 /* after the kernel's refusal another host gets its turn */
#define ANNOUNCEMENTS 3	 /* one with each order, because a frame may be lost */

struct link {
	unsigned index; /* 0: none */
	uint8_t mac[ETH_ALEN];
	bool has_mac;
};

static struct {
	char *address;
	struct ip_address ip;
	unsigned prefix;
	struct link link;
	uint64_t looked_ms, failed_ms;
	unsigned held_on; /* the interface's index; 0: this host does not have it */
	unsigned announced;
} shared;

/* ---- the kernel (rtnetlink(7)) */

/* Returns 0 or an errno. */
static int change(uint16_t type, const struct ip_address *ip, unsigned index)
{
	size_t len = ip_bits(ip) / 8;
	struct {
		struct nlmsghdr head;
		struct ifaddrmsg body;
		struct rtattr times_head;
		struct ifa_cacheinfo times;
		uint8_t addresses[2 * RTA_LENGTH(sizeof(ip->bytes))];
	} m = {
	    .head = {.nlmsg_len = (uint32_t)(sizeof(m) - sizeof(m.addresses) + 2 * RTA_LENGTH(len)),
		     .nlmsg_type = type,
		     .nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK |
				    (type == RTM_NEWADDR ? NLM_F_CREATE | NLM_F_REPLACE : 0)},
	    .body = {.ifa_family = (uint8_t)ip->family,
		     .ifa_prefixlen = (uint8_t)ip_bits(ip),
		     .ifa_flags = ip->family == AF_INET6 ? IFA_F_NODAD : 0,
		     .ifa_index = index},
	    .times_head = {RTA_LENGTH(sizeof(m.times)), IFA_CACHEINFO},
	    .times = {.ifa_valid = LIFETIME_S}};
	struct {
		struct nlmsghdr head;
		struct nlmsgerr body;
	} answer = {0};
	_cleanup_close_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);

	/* Without IFA_ADDRESS the kernel ignores the prefix, and might delete a host's own address. */
	for (size_t i = 0; i < 2; i++) {
		const struct rtattr head = {(unsigned short)RTA_LENGTH(len),
					    i ? IFA_ADDRESS : IFA_LOCAL};

		memcpy(mempcpy(m.addresses + i * head.rta_len, &head, sizeof(head)), ip->bytes,
		       len);
	}
	if (fd < 0 || send(fd, &m, m.head.nlmsg_len, 0) < 0 ||
	    recv(fd, &answer, sizeof(answer), MSG_DONTWAIT) < 0)
		return errno;
	return -answer.body.error;
}

static bool read_socket_address(const struct sockaddr *from, struct ip_address *ret)
{
	const void *any = from;

	*ret = (struct ip_address){.family = from ? from->sa_family : AF_UNSPEC};
	if (ret->family == AF_INET)
		memcpy(ret->bytes, &((const struct sockaddr_in *)any)->sin_addr, 4);
	if (ret->family == AF_INET6)
		memcpy(ret->bytes, &((const struct sockaddr_in6 *)any)->sin6_addr, 16);
	return ret->family == AF_INET || ret->family == AF_INET6;
}

static bool is_ip(const struct ifaddrs *a, const struct ip_address *ip, unsigned prefix)
{
	struct ip_address one;

	return read_socket_address(a->ifa_addr, &one) && ip_same_prefix(&one, ip, prefix);
}

static void read_link(const struct ifaddrs *all, const char *name, struct link *ret)
{
	*ret = (struct link){.index = if_nametoindex(name)};
	for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
		const struct sockaddr_ll *ll = (const void *)a->ifa_addr;

		if (ll && ll->sll_family == AF_PACKET && (unsigned)ll->sll_ifindex == ret->index &&
		    ll->sll_halen == ETH_ALEN) {
			memcpy(ret->mac, ll->sll_addr, ETH_ALEN);
			ret->has_mac = true;
		}
	}
}

/* Reading them starts a program, so they are kept until the kernel reports a change. */
static const struct host_links *current_links(void)
{
	static struct host_links links;
	static int watch = -1;

	if (watch < 0)
		watch = host_links_watch();
	else if (!host_links_watch_clear(watch) && links.count)
		return &links;
	host_links_done(&links);
	free(host_links_read(&links)); /* without them only the interface's own carrier counts */
	return &links;
}

/* Returns why no link can have the address, or NULL. The caller frees. */
static char *find_link(const struct ifaddrs *all, struct link *ret)
{
	_cleanup_free_ char *fault = NULL;
	const struct ifaddrs *found = NULL;

	for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
		bool same = is_ip(a, &shared.ip, ip_bits(&shared.ip));

		if (same && !shared.held_on)
			return hv_xasprintf("%s has it as its own address", a->ifa_name);
		if (!same && is_ip(a, &shared.ip, shared.prefix) && (!found || fault)) {
			found = a;
			free(fault);
			fault = uplink_address_fault(current_links(), a);
		}
	}
	if (!found)
		return hv_xasprintf("no interface is in the subnet of %s", shared.address);
	if (!fault)
		read_link(all, found->ifa_name, ret);
	return steal_ptr(fault);
}

static void look(void)
{
	_cleanup_free_ char *why = NULL;
	struct ifaddrs *all;

	if (getifaddrs(&all) != 0)
		return;
	shared.link.index = 0;
	why = find_link(all, &shared.link);
	freeifaddrs(all);
	condition_set(CONDITION_API_ADDRESS, "", why);
}

/* ---- neighbours, which still have the former holder's MAC address */

/* An ARP announcement (RFC 5227, 2.3). */
static void announce_ipv4(void)
{
	struct sockaddr_ll to = {.sll_family = AF_PACKET,
				 .sll_protocol = htons(ETH_P_ARP),
				 .sll_ifindex = (int)shared.link.index,
				 .sll_halen = ETH_ALEN};
	struct ether_arp arp = {
	    .ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)}};
	_cleanup_close_ int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	memset(to.sll_addr, 0xff, ETH_ALEN);
	memcpy(arp.arp_sha, shared.link.mac, ETH_ALEN);
	memcpy(arp.arp_spa, shared.ip.bytes, 4);
	memcpy(arp.arp_tpa, shared.ip.bytes, 4);
	if (fd >= 0)
		sendto(fd, &arp, sizeof(arp), MSG_DONTWAIT, (const void *)&to, sizeof(to));
}

/* An unsolicited neighbour advertisement to all nodes (RFC 4861, 7.2.6). */
static void announce_ipv6(void)
{
	const struct sockaddr_in6 to = {.sin6_family = AF_INET6,
					.sin6_addr = {.s6_addr = {0xff, 0x02, [15] = 1}},
					.sin6_scope_id = shared.link.index};
	struct {
		struct nd_neighbor_advert advert;
		struct nd_opt_hdr option;
		uint8_t mac[ETH_ALEN];
	} m = {.option = {ND_OPT_TARGET_LINKADDR, 1}};
	_cleanup_close_ int fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);

	m.advert.nd_na_type = ND_NEIGHBOR_ADVERT;
	m.advert.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
	memcpy(&m.advert.nd_na_target, shared.ip.bytes, sizeof(shared.ip.bytes));
	memcpy(m.mac, shared.link.mac, ETH_ALEN);
	if (fd >= 0 &&
	    setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &(int){255}, sizeof(int)) == 0)
		sendto(fd, &m, sizeof(m), MSG_DONTWAIT, (const void *)&to, sizeof(to));
}

/* ---- holding it */

static void drop(void)
{
	if (!shared.held_on)
		return;
	change(RTM_DELADDR, &shared.ip, shared.held_on);
	unlink(PKI_SHARED_ADDRESS_FILE);
	shared.held_on = shared.announced = 0;
}

/* The file comes first, so that the host never reports the address as its own. */
static int take(void)
{
	_cleanup_free_ char *ip = hv_xstrndup(shared.address, strcspn(shared.address, "/"));

	if (!shared.held_on) {
		unlink(PKI_SHARED_ADDRESS_FILE);
		if (symlink(ip, PKI_SHARED_ADDRESS_FILE) != 0)
			return errno;
	}
	shared.held_on = shared.link.index;
	return change(RTM_NEWADDR, &shared.ip, shared.held_on);
}

static void hold(void)
{
	int error = take();

	if (error) {
		drop();
		shared.link.index = 0;
		shared.failed_ms = mono_ms();
		condition_raise(CONDITION_API_ADDRESS, "", "it cannot be added: %s",
				strerror(error));
	} else if (shared.announced < ANNOUNCEMENTS && shared.link.has_mac) {
		shared.announced++;
		if (shared.ip.family == AF_INET)
			announce_ipv4();
		else
			announce_ipv6();
	}
}

void shared_address_keep(const char *address, bool holds)
{
	uint64_t now_ms = mono_ms();

	if (!shared.address || strcmp(address, shared.address) != 0) {
		drop();
		text_set(&shared.address, address);
		shared.prefix = subnet_read(address, &shared.ip);
		shared.looked_ms = shared.failed_ms = 0;
		condition_clear(CONDITION_API_ADDRESS, NULL);
	}
	if (!shared.prefix || (shared.failed_ms && now_ms < shared.failed_ms + FAILURE_MS))
		return;
	if (!shared.looked_ms || (holds && !shared.held_on) ||
	    now_ms >= shared.looked_ms + (holds ? HOLDER_LOOK_MS : OTHER_LOOK_MS)) {
		shared.looked_ms = now_ms;
		look();
	}
	if (!holds || shared.held_on != shared.link.index)
		drop();
	if (holds && shared.link.index)
		hold();
}

void shared_address_init(void)
{
	char text[INET6_ADDRSTRLEN] = "";
	struct ip_address ip;
	struct ifaddrs *all;

	if (readlink(PKI_SHARED_ADDRESS_FILE, text, sizeof(text) - 1) <= 0 || !ip_read(text, &ip) ||
	    getifaddrs(&all) != 0)
		return;
	for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
		struct ip_address mask;

		if (is_ip(a, &ip, ip_bits(&ip)) && read_socket_address(a->ifa_netmask, &mask) &&
		    ip_host_bits_are(&mask, 0, true))
			change(RTM_DELADDR, &ip, if_nametoindex(a->ifa_name));
	}
	freeifaddrs(all);
	unlink(PKI_SHARED_ADDRESS_FILE);
}
