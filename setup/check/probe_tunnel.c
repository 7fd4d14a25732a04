/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Does VXLAN pass between the hosts? In the first round each host sends a small and a full-sized frame
 * to every host's TUNNEL_PROBE_PORT. The kernel there learns their source addresses, which the second
 * round reads. So the frames take the guests' way through all firewalls, and no program has to listen.
 */
#include "setup/check/probe.h"

#include "base/child.h"
#include "proto/firewall_rule.h"
#include "proto/network_name.h"

#include <errno.h>
#include <net/ethernet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

#define TRIES 3
#define PAUSE_MS 50
#define READING_MS 10000
#define TABLE_BYTES (1 << 20)

struct tunnel_frame {
	uint8_t flags[4];
	uint32_t vni;
	struct ether_header ethernet;
	uint8_t payload[PRIVATE_MTU_MAX];
};

static void source_of(const Hv__CheckPlan *plan, size_t node, bool large, uint8_t ret[ETH_ALEN])
{
	ret[0] = 0x02; /* locally administered */
	for (unsigned i = 1; i < ETH_ALEN - 1; i++)
		ret[i] = (uint8_t)(plan->run >> 8 * i);
	ret[ETH_ALEN - 1] = (uint8_t)(node << 1 | large);
}

/* Returns the length, or 0. */
static socklen_t endpoint(const char *address, unsigned port, struct sockaddr_storage *ret)
{
	const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	_cleanup_free_ char *service = hv_xasprintf("%u", port);
	struct addrinfo *found;
	socklen_t len;

	if (getaddrinfo(address, service, &hints, &found) != 0)
		return 0;
	len = found->ai_addrlen;
	memcpy(ret, found->ai_addr, len);
	freeaddrinfo(found);
	return len;
}

static void send_to_all(int fd, const Hv__CheckPlan *plan, bool large)
{
	struct tunnel_frame frame = {.flags = {0x08},
				     .vni = htonl((uint32_t)TUNNEL_PROBE_VNI << 8)}; /* RFC 7348 */
	size_t size =
	    offsetof(struct tunnel_frame, payload) + (large ? plan->tunnel_mtu : ETH_ZLEN);

	source_of(plan, plan->self, large, frame.ethernet.ether_shost);
	frame.ethernet.ether_type = htons(ETH_P_802_EX1);
	for (size_t i = 0; i < plan->n_nodes; i++) {
		struct sockaddr_storage to;
		socklen_t len = endpoint(plan->nodes[i]->tunnel_address, TUNNEL_PORT, &to);

		if (len && i != plan->self)
			sendto(fd, &frame, size, 0, (struct sockaddr *)&to, len);
	}
}

static char *send_frames(const Hv__CheckPlan *plan)
{
	struct sockaddr_storage own = {0};
	socklen_t len = endpoint(plan->nodes[plan->self]->tunnel_address, 0, &own);
	int fd = socket(own.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	const int whole = IP_PMTUDISC_PROBE;
	bool v4 = own.ss_family == AF_INET;
	char *failure = NULL;

	if (fd < 0 || bind(fd, (struct sockaddr *)&own, len) != 0 ||
	    setsockopt(fd, v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_MTU_DISCOVER : IPV6_MTU_DISCOVER,
		       &whole, sizeof(whole)) != 0)
		failure = hv_xstrdup(strerror(errno));
	for (int i = 0; !failure && i < TRIES; i++) {
		send_to_all(fd, plan, false);
		send_to_all(fd, plan, true);
		poll(NULL, 0, PAUSE_MS);
	}
	if (fd >= 0)
		close(fd);
	return failure;
}

static uint32_t senders(const Hv__CheckPlan *plan, const char *learnt, bool large)
{
	uint32_t seen = 0;

	for (size_t i = 0; i < plan->n_nodes; i++) {
		_cleanup_free_ char *text = NULL;
		uint8_t m[ETH_ALEN];

		source_of(plan, i, large, m);
		text = hv_xasprintf("%02x:%02x:%02x:%02x:%02x:%02x", m[0], m[1], m[2], m[3], m[4],
				    m[5]);
		if (strstr(learnt, text))
			seen |= 1U << i;
	}
	return seen;
}

static char *find_frames(const Hv__CheckPlan *plan, Hv__TunnelFacts *f)
{
	static const char *const argv[] = {"bridge", "fdb", "show", "dev", TUNNEL_PROBE_PORT, NULL};
	_cleanup_free_ char *learnt = hv_xcalloc(TABLE_BYTES, 1);

	if (child_ask(argv, READING_MS, learnt, TABLE_BYTES) != 0)
		return hv_xstrdup("'bridge fdb show dev " TUNNEL_PROBE_PORT "' has failed");
	f->small_seen = senders(plan, learnt, false);
	f->large_seen = senders(plan, learnt, true);
	return NULL;
}

void probe_tunnel(void *tunnel_facts, const void *check_plan)
{
	const Hv__CheckPlan *plan = check_plan;
	Hv__TunnelFacts *f = tunnel_facts;
	_cleanup_free_ char *failure = plan->round == HV__CHECK_ROUND__CHECK_ROUND_OWN
					   ? send_frames(plan)
					   : find_frames(plan, f);

	message_set(&f->error, failure ? failure : "");
}
