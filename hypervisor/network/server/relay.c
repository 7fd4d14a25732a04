/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/network/server/relay.h"

#include "base/child.h"
#include "base/file.h"
#include "base/text.h"
#include "base/thread.h"
#include "hypervisor/network/dhcp_files.h"

#include <grp.h>
#include <netinet/in.h>
#include <poll.h>
#include <resolv.h>
#include <sched.h>
#include <signal.h>
#include <sys/pidfd.h>

#define UDP_THREADS 32 /* each waits for one answer */
#define TCP_THREADS 4
#define HOST_FD 3 /* its network namespace */
#define IDLE_S 10
#define MESSAGE_MAX 65535

static int udp, tcp;

/* libc reads resolv.conf again when it has changed, and tries each server. Returns the answer's length, or 0. */
static size_t ask(const uint8_t *question, size_t len, uint8_t *answer)
{
	const int got = len >= NS_HFIXEDSZ ? res_send(question, (int)len, answer, MESSAGE_MAX) : -1;

	if (got > 0 && got <= MESSAGE_MAX)
		return (size_t)got;
	if (len < NS_HFIXEDSZ)
		return 0;
	memcpy(answer, question, len);
	((HEADER *)answer)->qr = 1;
	((HEADER *)answer)->rcode = ns_r_servfail;
	return len;
}

static void *serve_udp(void *unused _unused_)
{
	uint8_t *question = hv_xcalloc(2, MESSAGE_MAX + 1), *answer = question + MESSAGE_MAX + 1;

	res_init();
	_res.options |= RES_IGNTC; /* the guest asks again by TCP itself */
	for (;;) {
		struct sockaddr_in from;
		socklen_t from_len = sizeof(from);
		const ssize_t len =
		    recvfrom(udp, question, MESSAGE_MAX, 0, (struct sockaddr *)&from, &from_len);
		const size_t answered = len > 0 ? ask(question, (size_t)len, answer) : 0;

		if (answered)
			sendto(udp, answer, answered, 0, (struct sockaddr *)&from, from_len);
	}
	return NULL;
}

static bool answer_one(int line, uint8_t *question, uint8_t *answer)
{
	uint16_t head;
	size_t len;

	if (recv(line, &head, sizeof(head), MSG_WAITALL) != sizeof(head) ||
	    recv(line, question, ntohs(head), MSG_WAITALL) != ntohs(head))
		return false;
	len = ask(question, ntohs(head), answer);
	head = htons((uint16_t)len);
	return len && send(line, &head, sizeof(head), MSG_MORE | MSG_NOSIGNAL) > 0 &&
	       send(line, answer, len, MSG_NOSIGNAL) == (ssize_t)len;
}

static void *serve_tcp(void *unused _unused_)
{
	uint8_t *question = hv_xcalloc(2, MESSAGE_MAX + 1);

	for (;;) {
		_cleanup_close_ int line = accept4(tcp, NULL, NULL, SOCK_CLOEXEC);

		setsockopt(line, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = IDLE_S},
			   sizeof(struct timeval));
		while (line >= 0 && answer_one(line, question, question + MESSAGE_MAX + 1))
			continue;
	}
	return NULL;
}

static bool open_sockets(void)
{
	const struct sockaddr_in own = {AF_INET, htons(DHCP_RELAY_PORT),
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};

	udp = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	tcp = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	return udp >= 0 && tcp >= 0 && bind(udp, (const struct sockaddr *)&own, sizeof(own)) == 0 &&
	       bind(tcp, (const struct sockaddr *)&own, sizeof(own)) == 0 &&
	       listen(tcp, SOMAXCONN) == 0;
}

struct start {
	const struct passwd *user;
	pid_t server;
};

static int run(void *data)
{
	const struct start *s = data;
	const int server = pidfd_open(s->server, 0);

	if (server < 0 || !open_sockets() || setns(HOST_FD, CLONE_NEWNET) != 0 ||
	    setgroups(0, NULL) != 0 || setgid(s->user->pw_gid) != 0 ||
	    setuid(s->user->pw_uid) != 0) {
		perror("dhcp-server: cannot forward names");
		kill(s->server, SIGKILL);
		return 1;
	}
	close(HOST_FD);
	for (int i = 0; i < UDP_THREADS + TCP_THREADS; i++)
		thread_start(i < UDP_THREADS ? serve_udp : serve_tcp, NULL);
	while (poll(&(struct pollfd){.fd = server, .events = POLLIN}, 1, -1) < 0)
		continue;
	return 0;
}

bool relay_start(int host, const struct passwd *user)
{
	struct start start = {user, getpid()};
	struct child *c =
	    child_start(&(struct child_spec){.function = run, .user = &start, .fd3 = host});
	const int error = child_start_error(c);

	(error ? child_free : child_detach)(c);
	errno = error;
	return !error;
}
