/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/join_ask.h"

#include "base/clock.h"
#include "pki/nodes.h"
#include "setup/corosync_conf.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONNECT_MS 4000
#define HANDSHAKE_MS 10000
#define LOOK_NS 50000000L

/* ---------------------------------------------------------------- connecting */

/* A host that is off does not refuse: connect(2) alone would wait for minutes. */
static int connect_for(int fd, const struct addrinfo *a, int ms)
{
	struct pollfd p = {.fd = fd, .events = POLLOUT};
	int err = 0, flags = fcntl(fd, F_GETFL);
	socklen_t len = sizeof(err);

	fcntl(fd, F_SETFL, flags | O_NONBLOCK);
	if (connect(fd, a->ai_addr, a->ai_addrlen) != 0) {
		if (errno != EINPROGRESS)
			return errno;
		if (poll(&p, 1, ms) <= 0)
			return ETIMEDOUT;
		getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &len);
	}
	fcntl(fd, F_SETFL, flags);
	return err;
}

int tcp_connect(const char *address, unsigned port, int ms, char **ret_why)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *a = NULL;
	char service[16];
	int fd, err;

	snprintf(service, sizeof(service), "%u", port);
	err = getaddrinfo(address, service, &hints, &a);
	if (err != 0) {
		*ret_why = hv_xstrdup(gai_strerror(err));
		return -1;
	}
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	err = fd >= 0 ? connect_for(fd, a, ms) : errno;
	freeaddrinfo(a);
	if (err == 0)
		return fd;
	*ret_why = hv_xstrdup(strerror(err));
	if (fd >= 0)
		close(fd);
	return -1;
}

int join_connect(const char *address, unsigned port, char **ret_why)
{
	return tcp_connect(address, port, CONNECT_MS, ret_why);
}

bool tcp_reachable(const char *address, unsigned port, char **ret_why)
{
	int fd = join_connect(address, port, ret_why);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

static void own_address(int fd, char ret[HV_NAME_MAX + 1])
{
	struct sockaddr_storage sa;
	socklen_t len = sizeof(sa);

	if (getsockname(fd, (struct sockaddr *)&sa, &len) != 0 ||
	    getnameinfo((struct sockaddr *)&sa, len, ret, HV_NAME_MAX + 1, NULL, 0,
			NI_NUMERICHOST) != 0)
		*ret = '\0';
}

/* ---------------------------------------------------------------- asking */

size_t join_other_addresses(const struct ring_conf *conf, const char *list[HV_MAX_NODES])
{
	size_t n = 0;

	for (size_t i = 0; i < conf->n_nodes; i++)
		for (size_t k = 0; k < RING_LINKS; k++) {
			const char *address = conf->nodes[i].address[k];

			if (address && n < HV_MAX_NODES && !pki_address_is_own(address))
				list[n++] = address;
		}
	return n;
}

static enum hv_rc ask_one(const struct join_members *m, const char *address,
			  const Hv__JoinRequest *request, unsigned timeout_ms,
			  Hv__JoinResponse **ret, struct join_answered *ret_who, char **ret_why)
{
	int fd = join_connect(address, m->port ? m->port : JOIN_PORT, ret_why);
	struct join_wire *wire = NULL;
	ProtobufCMessage *answer = NULL;
	char name[HV_NAME_MAX + 1];
	enum hv_rc rc;

	if (fd < 0)
		return HV_IO;
	own_address(fd, ret_who->own);
	snprintf(ret_who->address, sizeof(ret_who->address), "%s", address);
	rc = join_wire_open(fd, true, m->root, HANDSHAKE_MS, &wire, ret_why);
	if (rc == HV_OK && !m->unverified) /* before anything is said */
		rc = join_wire_peer(wire, m->ca, name, ret_why);
	if (rc == HV_OK)
		rc = join_wire_send(wire, &request->base, ret_why);
	if (rc == HV_OK)
		rc = join_wire_receive(wire, &hv__join_response__descriptor, timeout_ms, &answer,
				       ret_why);
	join_wire_close(wire);
	if (rc == HV_OK)
		*ret = (Hv__JoinResponse *)answer;
	return rc;
}

static bool takes_only_queries(const char *address)
{
	_cleanup_answer_ Hv__JoinResponse *answer = NULL;
	Hv__JoinRequest empty = HV__JOIN_REQUEST__INIT;
	_cleanup_free_ char *why = NULL;
	struct join_answered who;

	empty.version = JOIN_VERSION;
	ask_one(&(struct join_members){.unverified = true}, address, &empty, CONNECT_MS, &answer,
		&who, &why);
	return answer && answer->queries_only;
}

bool join_listens(const char *address, unsigned ms)
{
	uint64_t end = mono_ms() + ms;

	do {
		_cleanup_free_ char *why = NULL;

		if (tcp_reachable(address, JOIN_PORT, &why) && !takes_only_queries(address))
			return true;
		nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
	} while (mono_ms() < end);
	return false;
}

static bool asked_before(const struct join_members *m, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (strcmp(m->list[k], m->list[i]) == 0)
			return true;
	return false;
}

/* Another member may be able to. */
static bool cannot_now(const Hv__JoinResponse *r)
{
	return r->rc == HV_NO_DAEMON || r->rc == HV_NO_QUORUM || r->rc == HV_IO ||
	       r->rc == HV_COROSYNC_DOWN;
}

enum hv_rc join_ask(const struct join_members *m, const Hv__JoinRequest *request,
		    unsigned timeout_ms, Hv__JoinResponse **ret, struct join_answered *ret_who,
		    char **ret_why)
{
	char *all = hv_xstrdup("");
	enum hv_rc worst = HV_IO;

	for (size_t i = 0; i < m->n_list; i++) {
		_cleanup_free_ char *why = NULL;
		Hv__JoinResponse *answer = NULL;
		char *longer;
		enum hv_rc rc;

		if (asked_before(m, i))
			continue;
		rc = ask_one(m, m->list[i], request, timeout_ms, &answer, ret_who, &why);
		if (rc == HV_OK && !cannot_now(answer)) {
			free(all);
			*ret = answer;
			return HV_OK;
		}
		longer = hv_xasprintf("%s%s%s: %s", all, *all ? "; " : "", m->list[i],
				      answer ? answer->text : why);
		if (answer)
			hv__join_response__free_unpacked(answer, NULL);
		free(all);
		all = longer;
		worst = rc == HV_REFUSED ? rc : worst;
	}
	*ret_why = all;
	return worst;
}
