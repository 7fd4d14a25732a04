/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/query/server.h"

#include "base/frame_io.h"
#include "base/thread.h"
#include "base/unix_listen.h"
#include "hypervisor/query/query.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define REQUEST_MS 10000

static struct {
	int fd;
	struct mailbox *mailbox;
	struct conn *conn;
	atomic_uint calls;
} server;

struct call {
	struct query query;
	void *request, *reply;
	enum hv_rc rc;
	sem_t handled;
};

static void run_handler(void *arg)
{
	struct call *c = arg;

	switch ((enum query_number)c->query.head->kind) {
#define X(number, NAME, name, ...)                                                                 \
	case HV_QUERY_##NAME:                                                                      \
		c->rc = query_##name(&c->query, c->request, c->reply);                             \
		break;
		QUERY_KINDS(X)
#undef X
	}
	sem_post(&c->handled);
}

static enum hv_rc find_domain(struct query *q)
{
	virConnectPtr libvirt = query_libvirt(q);

	if (!libvirt)
		return HV_HYPERVISOR_DOWN;
	q->domain = virDomainLookupByUUIDString(libvirt, q->head->uuid);
	if (q->domain && virDomainIsActive(q->domain) == 1)
		return HV_OK;
	return query_fail(q, HV_TRY_AGAIN, SAME_COMMAND " again",
			  "VM " SUBJECT " is starting, stopping or changing hosts", q->head->vm);
}

static enum hv_rc handle(struct call *c)
{
	struct query *q = &c->query;
	const struct query_kind *kind = query_kind_find(q->head->kind);
	enum hv_rc rc;

	if (!kind)
		return query_fail(q, HV_PROTOCOL, "hvcluster upgrade",
				  "the host runs hvcluster " HV_VERSION ", which lacks this query");
	c->request = message_unpack(kind->request, q->head->body);
	if (!c->request)
		return query_fail(q, HV_BAD_INPUT, NULL, "the query is malformed");
	rc = (kind->flags & QUERY_GUEST) ? find_domain(q) : HV_OK;
	if (rc != HV_OK)
		return rc;
	c->reply = message_new(kind->reply);
	sem_init(&c->handled, 0, 0);
	if (kind->flags & QUERY_MAIN_LOOP)
		mailbox_post(server.mailbox, run_handler, c);
	else
		run_handler(c);
	while (sem_wait(&c->handled) != 0)
		;
	sem_destroy(&c->handled);
	return c->rc;
}

static struct call *call_new(int fd)
{
	struct call *c = hv_xcalloc(1, sizeof(*c));

	c->query = (struct query){.conn = server.conn, .fd = fd, .reply = MESSAGE_NEW(query_reply)};
	atomic_fetch_add(&server.calls, 1);
	return c;
}

static void call_free(struct call *c)
{
	close(c->query.fd);
	conn_domain_freep(&c->query.domain);
	conn_lease_end(&c->query.lease);
	message_freep(&c->query.reply);
	message_freep(&c->request);
	message_freep(&c->reply);
	free(c);
	atomic_fetch_sub(&server.calls, 1);
}

static void *serve(void *arg)
{
	_cleanup_message_ Hv__Query *head = NULL;
	struct call *c = arg;

	if (frame_receive(c->query.fd, &hv__query__descriptor, REQUEST_MS, &head) == HV_OK) {
		c->query.head = head;
		c->rc = handle(c);
		query_reply(&c->query, c->rc, c->reply);
	}
	call_free(c);
	return NULL;
}

void query_server_answer(int fd)
{
	serve(call_new(fd));
}

static void start_call(int fd)
{
	struct call *c = call_new(fd);

	if (atomic_load(&server.calls) <= QUERY_MAX_CALLS && thread_start(serve, c))
		return;
	query_fail(&c->query, HV_LIMIT, SAME_COMMAND " later",
		   "the host is busy with too many queries");
	query_reply(&c->query, HV_LIMIT, NULL);
	call_free(c);
}

static void *accept_calls(void *arg _unused_)
{
	for (;;) {
		int fd = accept4(server.fd, NULL, NULL, SOCK_CLOEXEC);

		if (fd >= 0)
			start_call(fd);
		else
			sleep(1); /* out of descriptors */
	}
	return NULL;
}

bool query_server_start(const char *run_dir, struct mailbox *mailbox, struct conn *conn)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/" QUERY_SOCKET, run_dir);

	server.mailbox = mailbox;
	server.conn = conn;
	server.fd = unix_listen(path, 0);
	return server.fd >= 0 && thread_start(accept_calls, NULL);
}
