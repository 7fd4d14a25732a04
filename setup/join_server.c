/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join-server - answers hosts that join the cluster, or come back to it (setup/join_answer.h).
 *
 * clusterd starts one on each host. It listens on the host's own addresses in corosync.conf and in
 * the migration network. Each connection has a process, which ends by itself after a time unless it
 * carries a host query. With --queries-only it answers only those, and renewals of certificates.
 */
#include "proto/ipc.h"
#include "proto/host_copy.h"
#include "proto/query_kind.h"
#include "setup/corosync_conf.h"
#include "setup/join_answer.h"

#include "pki/files.h"
#include "pki/nodes.h"
#include "setup/server.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define LIST_MS 120000
#define CALL_S 240 /* of one process: longer than all that it waits for */
/* At a time: all hosts in a check, and queries. All may come at once, as strangers. */
#define CALLS_MAX (48 + 2 * QUERY_MAX_CALLS + HOST_COPIES_MAX)
#define RETRY_S 2 /* an address may come later than the service, or change */
#define BACKLOG CALLS_MAX

static struct {
	struct pollfd listening[RING_LINKS + 1];
	nfds_t n_listening;
	char address[RING_LINKS][NI_MAXHOST]; /* listened on, by link; "": none */
	char migration[NI_MAXHOST];	      /* listened on by the last socket; "": none */
	bool queries_only, complained;
	struct timespec conf_changed; /* of the corosync.conf that the addresses are from */
} server;

/* ---------------------------------------------------------------- listening */

static int listen_on(const char *address)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
	struct addrinfo *a = NULL;
	char port[16];
	int fd = -1, one = 1;

	snprintf(port, sizeof(port), "%d", JOIN_PORT);
	if (getaddrinfo(address, port, &hints, &a) != 0)
		return -1;
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd >= 0)
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	if (fd >= 0 && (bind(fd, a->ai_addr, a->ai_addrlen) != 0 || listen(fd, BACKLOG) != 0)) {
		close(fd);
		fd = -1;
	}
	freeaddrinfo(a);
	return fd;
}

/* The node that has an address of this host; else, since pcs writes host names there, its name. */
static const struct ring_node *find_self(const struct ring_conf *conf)
{
	char name[HV_NAME_MAX + 1];

	for (size_t i = 0; i < conf->n_nodes; i++)
		for (size_t k = 0; k < RING_LINKS; k++)
			if (conf->nodes[i].address[k] &&
			    pki_address_is_own(conf->nodes[i].address[k]))
				return &conf->nodes[i];
	pki_self_name("", name);
	for (size_t i = 0; i < conf->n_nodes; i++)
		if (conf->nodes[i].name && strcmp(conf->nodes[i].name, name) == 0)
			return &conf->nodes[i];
	return NULL;
}

static void stop_listening(void)
{
	while (server.n_listening)
		close(server.listening[--server.n_listening].fd);
	memset(server.address, 0, sizeof(server.address));
	server.migration[0] = '\0';
}

static bool listens_as(const struct ring_node *self)
{
	for (size_t i = 0; i < RING_LINKS; i++)
		if (strcmp(server.address[i], self->address[i] ? self->address[i] : "") != 0)
			return false;
	return true;
}

/* With a damaged file the former addresses stay, so that `hvcluster check` can learn of it. */
static void listen_to_links(void)
{
	_cleanup_datum_ gnutls_datum_t text = {0};
	_cleanup_free_ char *why = NULL;
	struct ring_conf conf = {0};
	const struct ring_node *self;

	if (pki_file_read(COROSYNC_CONF, &text, &why) != HV_OK ||
	    ring_conf_read((const char *)text.data, &conf, &why) != HV_OK) {
		if (!server.complained)
			fprintf(stderr, "join-server: " COROSYNC_CONF ": %s\n", why);
		server.complained = true;
		return;
	}
	server.complained = false;
	self = find_self(&conf);
	/* Binding again would fail while a child that was just forked still has the socket. */
	if (self && listens_as(self)) {
		ring_conf_done(&conf);
		return;
	}
	stop_listening();
	for (size_t i = 0; self && i < RING_LINKS; i++) {
		int fd = self->address[i] ? listen_on(self->address[i]) : -1;

		if (fd < 0)
			continue;
		snprintf(server.address[i], sizeof(server.address[i]), "%s", self->address[i]);
		server.listening[server.n_listening++] =
		    (struct pollfd){.fd = fd, .events = POLLIN};
	}
	ring_conf_done(&conf);
}

/* Binding fails, and is not needed, if the address is also a link's. */
static void listen_to_migration_network(void)
{
	char address[NI_MAXHOST] = "";
	int fd;

	if (readlink(MIGRATION_ADDRESS_FILE, address, sizeof(address) - 1) < 0 && errno != ENOENT)
		return;
	if (!server.n_listening || strcmp(address, server.migration) == 0)
		return;
	if (*server.migration)
		close(server.listening[--server.n_listening].fd);
	fd = *address ? listen_on(address) : -1;
	snprintf(server.migration, sizeof(server.migration), "%s", fd < 0 ? "" : address);
	if (fd >= 0)
		server.listening[server.n_listening++] =
		    (struct pollfd){.fd = fd, .events = POLLIN};
}

static bool conf_has_changed(void)
{
	const struct timespec before = server.conf_changed;
	struct stat st;

	if (stat(COROSYNC_CONF, &st) != 0)
		return false;
	server.conf_changed = st.st_ctim;
	return st.st_ctim.tv_sec != before.tv_sec || st.st_ctim.tv_nsec != before.tv_nsec;
}

/* ---------------------------------------------------------------- connections */

static void answer(struct join_wire *wire, const char *from)
{
	const struct join_place place = {.root = "",
					 .service = HV_IPC_NAME,
					 .list_ms = LIST_MS,
					 .queries_only = server.queries_only};

	join_answer(wire, &place);
}

static bool has_certificate(void)
{
	struct pki_uses uses;

	pki_uses_find("", &uses);
	return access(uses.at[PKI_LIBVIRT_SERVER].cert, R_OK) == 0;
}

int main(int argc, char **argv)
{
	server_init(&(struct server_spec){2 * (size_t)CALLS_MAX, CALLS_MAX, CALL_S, answer});
	server.queries_only = argc > 1 && strcmp(argv[1], "--queries-only") == 0;
	while (server.queries_only && !has_certificate())
		sleep(RETRY_S);
	for (;;) {
		/* Closing a socket would reset the connections that wait on it. */
		if ((poll(server.listening, server.n_listening, 0) == 0 && conf_has_changed()) ||
		    !server.n_listening)
			listen_to_links();
		listen_to_migration_network();
		server_turn(server.listening, server.n_listening, RETRY_S * 1000);
	}
}
