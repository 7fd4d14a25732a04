/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/site/dial.h"

#include "base/clock.h"
#include "base/utf8.h"
#include "proto/message.h"
#include "setup/address.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define TRIED_MAX (3 * HV_MAX_NODES)
#define STAGGER_MS 100
#define CONNECT_MS 5000
#define HANDSHAKE_MS 8000

struct dial {
	const Hv__ReplicaPeer *peer;
	Hv__SiteRequest *request;
	const char *address[TRIED_MAX];
	struct pollfd connecting[TRIED_MAX]; /* fd -1: not any more */
	char *why[TRIED_MAX];		     /* of a failure */
	size_t count, begun, open;
	struct join_wire *wire;
	Hv__SiteResponse *answer; /* that ends the search */
};

Hv__SiteResponse *site_failure(enum hv_rc rc, const char *fmt, ...)
{
	Hv__SiteResponse *r = MESSAGE_NEW(site_response);
	va_list args;

	va_start(args, fmt);
	r->text = hv_xvasprintf(fmt, args);
	va_end(args);
	r->rc = rc;
	return r;
}

Hv__SiteResponse *site_call(struct join_wire *w, Hv__SiteRequest *request)
{
	_cleanup_message_ ProtobufCMessage *message = NULL;
	_cleanup_free_ char *why = NULL;
	Hv__SiteResponse *r;

	request->version = SITE_VERSION;
	if (join_wire_send(w, &request->base, &why) != HV_OK ||
	    join_wire_receive(w, &hv__site_response__descriptor, SITE_ANSWER_MS, &message, &why) !=
		HV_OK)
		return site_failure(HV_TRY_AGAIN, "%s", why);
	r = (Hv__SiteResponse *)message;
	if (r->rc == HV_OK)
		return (Hv__SiteResponse *)steal_ptr(message);
	why = utf8_line(*r->text ? r->text : hv_rc_text(r->rc), HV_TEXT_MAX / 2);
	return site_failure(r->rc <= HV_OBSTACLE ? (enum hv_rc)r->rc : HV_FAILED, "%s", why);
}

/* ---- addresses */

static void add_address(struct dial *d, const char *address)
{
	for (size_t i = 0; i < d->count; i++)
		if (strcmp(d->address[i], address) == 0)
			return;
	if (d->count < TRIED_MAX)
		d->address[d->count++] = address;
}

/* ---- connecting */

static void begin_next(struct dial *d)
{
	size_t i = d->begun++;
	const char *port;
	_cleanup_free_ char *host = site_address_split(d->address[i], &port);
	_cleanup_free_ char *service = port ? hv_xstrdup(port) : hv_xasprintf("%d", SITE_PORT);
	struct addrinfo *a = NULL;
	int fd,
	    error = getaddrinfo(host, service, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &a);

	d->connecting[i] = (struct pollfd){.fd = -1, .events = POLLOUT};
	if (error) {
		d->why[i] = hv_xstrdup(gai_strerror(error));
		return;
	}
	fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd >= 0 && (connect(fd, a->ai_addr, a->ai_addrlen) == 0 || errno == EINPROGRESS)) {
		d->connecting[i].fd = fd;
		d->open++;
	} else {
		d->why[i] = hv_xstrdup(strerror(errno));
		if (fd >= 0)
			close(fd);
	}
	freeaddrinfo(a);
}

static bool is_peer(const Hv__ReplicaPeer *peer, struct join_wire *w, char **ret_why)
{
	char name[HV_NAME_MAX + 1];

	if (join_wire_peer(w, peer->ca.data, name, ret_why) != HV_OK)
		return false;
	for (size_t i = 0; i < peer->n_hosts; i++)
		if (strcmp(peer->hosts[i]->name, name) == 0)
			return true;
	if (peer->n_hosts)
		*ret_why = hv_xasprintf("%s is not known as a host of that site", name);
	return !peer->n_hosts;
}

static void ask(struct dial *d, size_t i)
{
	_cleanup_message_ Hv__SiteResponse *answer = NULL;
	int fd = d->connecting[i].fd, error = 0;
	struct join_wire *w;

	d->connecting[i].fd = -1;
	d->open--;
	getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof(error)});
	if (error) {
		d->why[i] = hv_xstrdup(strerror(error));
		close(fd);
		return;
	}
	fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) & ~O_NONBLOCK);
	if (join_wire_open(fd, true, "", HANDSHAKE_MS, &w, &d->why[i]) != HV_OK)
		return;
	if (is_peer(d->peer, w, &d->why[i]))
		answer = site_call(w, d->request);
	if (answer && answer->rc == HV_OK)
		d->wire = w;
	else
		join_wire_close(w);
	if (answer && answer->rc == HV_TRY_AGAIN)
		d->why[i] = hv_xstrdup(answer->text);
	else
		d->answer = steal_ptr(answer);
}

static void search(struct dial *d)
{
	uint64_t end_ms = 0;

	while (!d->answer && (d->open || d->begun < d->count)) {
		uint64_t now_ms;
		int wait_ms = STAGGER_MS;

		if (d->begun < d->count) {
			begin_next(d);
			end_ms = mono_ms() + CONNECT_MS;
		}
		now_ms = mono_ms();
		if (d->begun == d->count)
			wait_ms = end_ms > now_ms ? (int)(end_ms - now_ms) : 0;
		if (d->open && poll(d->connecting, d->begun, wait_ms) <= 0 && d->begun == d->count)
			return;
		for (size_t i = 0; i < d->begun && !d->answer; i++)
			if (d->connecting[i].fd >= 0 && d->connecting[i].revents)
				ask(d, i);
	}
}

/* In the order of the addresses, so that the same faults always give the same text. */
static Hv__SiteResponse *nobody_answers(const struct dial *d)
{
	char text[HV_TEXT_MAX - 64] = "";
	size_t len = 0;

	if (!d->count)
		return site_failure(HV_TRY_AGAIN, "no address of it is known");
	for (size_t i = 0; i < d->count && len < sizeof(text); i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s: %s", i ? "; " : "",
					d->address[i], d->why[i] ? d->why[i] : "no answer");
	return site_failure(HV_TRY_AGAIN, "%s", text);
}

Hv__SiteResponse *site_dial(const Hv__ReplicaPeer *peer, Hv__SiteRequest *request,
			    struct join_wire **ret_wire)
{
	struct dial d = {.peer = peer, .request = request};

	if (peer->ca.len != PKI_ID_LEN)
		return site_failure(HV_BAD_INPUT, "the key of its CA is not known");
	for (size_t i = 0; i < peer->n_addresses; i++)
		add_address(&d, peer->addresses[i]);
	for (size_t link = 0; link < 2; link++)
		for (size_t i = 0; i < peer->n_hosts; i++)
			if (link < peer->hosts[i]->n_addresses)
				add_address(&d, peer->hosts[i]->addresses[link]);
	search(&d);
	if (!d.answer)
		d.answer = nobody_answers(&d);
	for (size_t i = 0; i < d.begun; i++) {
		if (d.connecting[i].fd >= 0)
			close(d.connecting[i].fd);
		free(d.why[i]);
	}
	*ret_wire = d.wire;
	return d.answer;
}
