/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site-server - answers other sites (setup/site/answer.h).
 *
 * clusterd runs one on each host while the cluster has a site or a token for one. It listens on all
 * addresses, and has a process for each connection (setup/site/callers.h).
 */
#include "setup/site/answer.h"
#include "setup/site/callers.h"
#include "setup/site/dial.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define HANDSHAKE_MS 10000
#define STRANGER_S 20
#define REAP_MS 2000
#define BACKLOG 256

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

static struct site_callers *callers; /* shared with the connections' processes */
static struct site_caller *self;     /* in one of those */

/* One socket for IPv6 and IPv4, unless the kernel has only IPv4. */
static int listen_on_all(void)
{
	const int type = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
	union address a = {.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(SITE_PORT)}};
	int fd = socket(AF_INET6, type, 0);

	if (fd >= 0) {
		setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
	} else {
		fd = socket(AF_INET, type, 0);
		a.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(SITE_PORT)};
	}
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
	return fd >= 0 && bind(fd, &a.any, sizeof(a)) == 0 && listen(fd, BACKLOG) == 0 ? fd : -1;
}

static struct in6_addr as_ipv6(const union address *a)
{
	struct in6_addr mapped = {.s6_addr = {[10] = 0xff, 0xff}};

	if (a->any.sa_family == AF_INET6)
		return a->v6.sin6_addr;
	memcpy(&mapped.s6_addr[12], &a->v4.sin_addr, sizeof(a->v4.sin_addr));
	return mapped;
}

static void on_known(void)
{
	self->known = true;
	alarm(0);
}

static _noreturn_ void serve(int fd)
{
	char from[INET6_ADDRSTRLEN] = "";
	const struct site_place place = {"", HV_IPC_NAME, from, on_known};
	_cleanup_free_ char *why = NULL;
	struct join_wire *wire;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	alarm(STRANGER_S);
	if (IN6_IS_ADDR_V4MAPPED(&self->from))
		inet_ntop(AF_INET, &self->from.s6_addr[12], from, sizeof(from));
	else
		inet_ntop(AF_INET6, &self->from, from, sizeof(from));
	if (join_wire_open(fd, false, "", HANDSHAKE_MS, &wire, &why) == HV_OK) {
		site_answer(wire, &place);
		join_wire_close(wire);
	}
	_exit(0);
}

static void take_call(int listening)
{
	union address a = {0};
	int fd = accept4(listening, &a.any, &(socklen_t){sizeof(a)}, SOCK_CLOEXEC);
	struct in6_addr from = as_ipv6(&a);
	pid_t evicted, pid;

	if (fd < 0)
		return;
	self = site_callers_admit(callers, &from, &evicted);
	if (evicted)
		kill(evicted, SIGKILL);
	pid = self ? fork() : -1;
	if (pid == 0) {
		close(listening);
		serve(fd);
	}
	if (pid > 0)
		self->pid = pid;
	close(fd);
}

int main(void)
{
	int listening = listen_on_all();

	signal(SIGPIPE, SIG_IGN);
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (listening < 0) {
		fprintf(stderr, "site-server: cannot listen on TCP port %d: %s\n", SITE_PORT,
			strerror(errno));
		return 1;
	}
	callers =
	    mmap(NULL, sizeof(*callers), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	hv_assert(callers != MAP_FAILED);
	for (;;) {
		int ready = poll(&(struct pollfd){.fd = listening, .events = POLLIN}, 1, REAP_MS);
		pid_t pid;

		while ((pid = waitpid(-1, NULL, WNOHANG)) > 0)
			site_callers_ended(callers, pid);
		if (ready > 0)
			take_call(listening);
	}
}
