/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Loss, round-trip time and MTU by ICMP echo. The peer's kernel answers, however busy the peer is. */
#include "setup/check/probe.h"

#include "base/clock.h"

#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define SMALL_PINGS 50
#define LARGE_PINGS 5
#define GAP_MS 10 /* until the next ping, if there is no answer */
#define LINGER_MS 1000
#define BUFFER_BYTES (4 << 20) /* a raw socket also receives the peer's own pings */

struct echo {
	uint8_t type, code;
	uint16_t checksum, id, sequence;
	uint64_t sent_us;
};

struct pinger {
	int fd;
	bool v6;
	uint64_t waiting; /* a bit for each sequence number without an answer */
	Hv__PingFacts *facts;
};

/* RFC 1071. The padding is zero and adds nothing. The kernel replaces the sum for ICMPv6. */
static uint16_t checksum(const struct echo *e)
{
	uint16_t words[sizeof(*e) / 2];
	uint32_t sum = 0;

	memcpy(words, e, sizeof(words));
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		sum += words[i];
	while (sum > UINT16_MAX)
		sum = (sum & UINT16_MAX) + (sum >> 16);
	return (uint16_t)~sum;
}

static void send_echo(struct pinger *p, uint16_t sequence, size_t len)
{
	static uint8_t packet[IP_MAXPACKET];
	struct echo e = {.type = p->v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO,
			 .id = (uint16_t)getpid(),
			 .sequence = sequence,
			 .sent_us = mono_us()};

	e.checksum = checksum(&e);
	memcpy(packet, &e, sizeof(e));
	if (send(p->fd, packet, len, MSG_DONTWAIT) >= 0)
		p->waiting |= 1ULL << sequence;
}

static void receive_echo(struct pinger *p)
{
	uint8_t packet[128] = {0};
	ssize_t len = recv(p->fd, packet, sizeof(packet), MSG_DONTWAIT);
	size_t header = p->v6 ? 0 : (size_t)(packet[0] & 0xf) * 4;
	uint64_t rtt_us;
	struct echo e;

	memcpy(&e, packet + header, sizeof(e));
	if (len < (ssize_t)(header + sizeof(e)) ||
	    e.type != (p->v6 ? ICMP6_ECHO_REPLY : ICMP_ECHOREPLY) || e.id != (uint16_t)getpid() ||
	    e.sequence >= SMALL_PINGS + LARGE_PINGS || !(p->waiting & 1ULL << e.sequence))
		return;
	p->waiting &= ~(1ULL << e.sequence);
	if (e.sequence < SMALL_PINGS)
		p->facts->received++;
	else
		p->facts->large_received++;
	rtt_us = mono_us() - e.sent_us;
	if (!p->facts->rtt_us || rtt_us < p->facts->rtt_us)
		p->facts->rtt_us = rtt_us;
}

static void await_echoes(struct pinger *p, unsigned ms)
{
	struct pollfd fd = {.fd = p->fd, .events = POLLIN};
	uint64_t end_ms = mono_ms() + ms;

	while (p->waiting) {
		if (poll(&fd, 1, GAP_MS) > 0)
			receive_echo(p);
		else if (mono_ms() >= end_ms)
			return;
	}
}

/* Connects, forbids fragments, and reads the route's MTU. */
static bool prepare(struct pinger *p, const struct addrinfo *a)
{
	int level = p->v6 ? IPPROTO_IPV6 : IPPROTO_IP, whole = IP_PMTUDISC_DO,
	    buffer = BUFFER_BYTES, mtu = 0;
	socklen_t len = sizeof(mtu);

	setsockopt(p->fd, SOL_SOCKET, SO_RCVBUFFORCE, &buffer, sizeof(buffer));
	setsockopt(p->fd, level, p->v6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER, &whole,
		   sizeof(whole));
	if (connect(p->fd, a->ai_addr, a->ai_addrlen) != 0 ||
	    getsockopt(p->fd, level, p->v6 ? IPV6_MTU : IP_MTU, &mtu, &len) != 0)
		return false;
	p->facts->mtu = mtu < IP_MAXPACKET ? (uint32_t)mtu : IP_MAXPACKET;
	return true;
}

void probe_ping(void *ping_facts, const void *unused _unused_)
{
	struct pinger p = {.facts = ping_facts};
	struct addrinfo *a = NULL;

	p.facts->sent = SMALL_PINGS; /* pings that cannot be sent count as lost */
	if (getaddrinfo(p.facts->address, NULL, NULL, &a) != 0)
		return;
	p.v6 = a->ai_family == AF_INET6;
	p.fd = socket(a->ai_family, SOCK_RAW | SOCK_CLOEXEC, p.v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
	if (p.fd >= 0 && prepare(&p, a)) {
		size_t large =
		    p.facts->mtu - (p.v6 ? sizeof(struct ip6_hdr) : sizeof(struct iphdr));

		for (uint16_t i = 0; i < SMALL_PINGS + LARGE_PINGS; i++) {
			send_echo(&p, i, i < SMALL_PINGS ? sizeof(struct echo) : large);
			await_echoes(&p, GAP_MS);
		}
		await_echoes(&p, LINGER_MS);
	}
	if (p.fd >= 0)
		close(p.fd);
	freeaddrinfo(a);
}
