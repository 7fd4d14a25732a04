/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site-server - answers other sites (setup/site/answer.h).
 *
 * clusterd runs one on each host while the cluster has a site or a token for one. It listens on all
 * addresses, and has a process for each connection (setup/site/callers.h).
 */
#include "setup/server.h"
#include "setup/site/answer.h"
#include "setup/site/callers.h"
#include "setup/site/dial.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define STRANGER_S 20
#define REAP_MS 2000
#define BACKLOG 256

/* One socket for IPv6 and IPv4, unless the kernel has only IPv4. */
static int listen_on_all(void)
{
	const int type = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
	union server_address a = {.v6 = {.sin6_family = AF_INET6, .sin6_port = htons(SITE_PORT)}};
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

static void on_known(void)
{
	server_knows_caller();
	alarm(0);
}

static void answer(struct join_wire *wire, const char *from)
{
	site_answer(wire, &(struct site_place){"", HV_IPC_NAME, from, on_known});
}

int main(void)
{
	int listening = listen_on_all();

	if (listening < 0) {
		fprintf(stderr, "site-server: cannot listen on TCP port %d: %s\n", SITE_PORT,
			strerror(errno));
		return 1;
	}
	server_init(
	    &(struct server_spec){SITE_CALLERS_MAX, SITE_STRANGERS_MAX, STRANGER_S, answer});
	for (;;)
		server_turn(&(struct pollfd){.fd = listening, .events = POLLIN}, 1, REAP_MS);
}
