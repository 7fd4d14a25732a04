/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/probe_port.h"

#include "base/file.h"
#include "proto/ipc.h"

#include <linux/pkt_sched.h>
#include <netinet/in.h>
#include <string.h>

/* Datagrams for a dead host wait for ARP at the socket's expense, and must not hold up the others. */
#define SEND_BYTES (16 << 20)
#define RECEIVE_BYTES (2 << 20)

static const int families[] = {AF_INET, AF_INET6};

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static union address address_of(const struct ip_address *ip)
{
	union address a = {
	    .v6 = {.sin6_family = (sa_family_t)ip->family, .sin6_port = htons(PROBE_PORT)}};

	if (ip->family == AF_INET)
		memcpy(&a.v4.sin_addr, ip->bytes, sizeof(a.v4.sin_addr));
	else
		memcpy(&a.v6.sin6_addr, ip->bytes, sizeof(a.v6.sin6_addr));
	return a;
}

static bool set(int fd, int level, int option, int value)
{
	return setsockopt(fd, level, option, &value, sizeof(value)) == 0;
}

static int open_family(int family)
{
	int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	union address any = address_of(&(struct ip_address){.family = family});

	if (fd < 0)
		return -1;
	if (family == AF_INET6)
		set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
	if (!set(fd, SOL_SOCKET, SO_SNDBUFFORCE, SEND_BYTES))
		set(fd, SOL_SOCKET, SO_SNDBUF, SEND_BYTES);
	if (!set(fd, SOL_SOCKET, SO_RCVBUFFORCE, RECEIVE_BYTES))
		set(fd, SOL_SOCKET, SO_RCVBUF, RECEIVE_BYTES);
	set(fd, SOL_SOCKET, SO_PRIORITY, TC_PRIO_INTERACTIVE);
	if (bind(fd, &any.any, sizeof(any)) == 0)
		return fd;
	closep(&fd);
	return -1;
}

int probe_port_open(struct probe_port *p)
{
	int error = 0;

	for (size_t i = 0; i < ARRAY_SIZE(families); i++)
		if (p->fds[i] < 0 && (p->fds[i] = open_family(families[i])) < 0 &&
		    errno != EAFNOSUPPORT)
			error = errno;
	return error;
}

void probe_port_close(struct probe_port *p)
{
	for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
		closep(&p->fds[i]);
		p->fds[i] = -1;
	}
}

void probe_port_send(const struct probe_port *p, const struct ip_address *to, bool answers,
		     const void *data, size_t len)
{
	union address a = address_of(to);

	sendto(p->fds[to->family == AF_INET6], data, len, answers ? MSG_CONFIRM : 0, &a.any,
	       sizeof(a));
}

uint32_t probe_port_mtu(const struct ip_address *to)
{
	_cleanup_close_ int fd = socket(to->family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool v6 = to->family == AF_INET6;
	union address a = address_of(to);
	int mtu = 0;

	if (fd >= 0 && connect(fd, &a.any, sizeof(a)) == 0)
		getsockopt(fd, v6 ? IPPROTO_IPV6 : IPPROTO_IP, v6 ? IPV6_MTU : IP_MTU, &mtu,
			   &(socklen_t){sizeof(mtu)});
	return (uint32_t)mtu;
}

ssize_t probe_port_receive(const struct probe_port *p, void *data, size_t size)
{
	ssize_t len = recv(p->fds[0], data, size, 0);

	return len >= 0 ? len : recv(p->fds[1], data, size, 0);
}
