/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/server.h"

#include "setup/site/callers.h"

#include <arpa/inet.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define HANDSHAKE_MS 10000

static struct server_spec server;
static struct site_callers *callers; /* shared with the connections' processes */
static struct site_caller *self;     /* in one of those */

void server_init(const struct server_spec *spec)
{
	signal(SIGPIPE, SIG_IGN);
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	server = *spec;
	callers =
	    mmap(NULL, sizeof(*callers), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	hv_assert(callers != MAP_FAILED && spec->callers_max <= SITE_CALLERS_MAX);
	callers->max = spec->callers_max;
	callers->strangers_max = spec->strangers_max;
}

void server_knows_caller(void)
{
	if (self)
		self->known = true;
}

static struct in6_addr as_ipv6(const union server_address *a)
{
	struct in6_addr mapped = {.s6_addr = {[10] = 0xff, 0xff}};

	if (a->any.sa_family == AF_INET6)
		return a->v6.sin6_addr;
	memcpy(&mapped.s6_addr[12], &a->v4.sin_addr, sizeof(a->v4.sin_addr));
	return mapped;
}

static _noreturn_ void serve(int fd)
{
	char from[INET6_ADDRSTRLEN] = "";
	_cleanup_free_ char *why = NULL;
	struct join_wire *wire;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	alarm(server.call_s);
	if (IN6_IS_ADDR_V4MAPPED(&self->from))
		inet_ntop(AF_INET, &self->from.s6_addr[12], from, sizeof(from));
	else
		inet_ntop(AF_INET6, &self->from, from, sizeof(from));
	if (join_wire_open(fd, false, "", HANDSHAKE_MS, &wire, &why) == HV_OK) {
		server.answer(wire, from);
		join_wire_close(wire);
	}
	_exit(0);
}

/* Without base/child.h, which would cost descriptors for each of thousands of callers. */
static void take_call(int ready, const struct pollfd *listening, nfds_t count)
{
	union server_address a = {0};
	int fd = accept4(ready, &a.any, &(socklen_t){sizeof(a)}, SOCK_CLOEXEC);
	struct in6_addr from = as_ipv6(&a);
	pid_t evicted, pid;

	if (fd < 0)
		return;
	self = site_callers_admit(callers, &from, &evicted);
	if (evicted)
		kill(evicted, SIGKILL);
	pid = self ? fork() : -1;
	if (pid == 0) {
		for (nfds_t i = 0; i < count; i++)
			close(listening[i].fd);
		serve(fd);
	}
	if (pid > 0)
		self->pid = pid;
	close(fd);
}

void server_turn(struct pollfd *listening, nfds_t count, int ms)
{
	int ready = poll(listening, count, ms);
	pid_t pid;

	while ((pid = waitpid(-1, NULL, WNOHANG)) > 0)
		site_callers_ended(callers, pid);
	for (nfds_t i = 0; ready > 0 && i < count; i++)
		if (listening[i].revents)
			take_call(listening[i].fd, listening, count);
}
