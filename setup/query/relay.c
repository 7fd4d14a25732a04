/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * query-relay - carries one host query (proto/query_kind.h) to its hosts, and their replies back.
 *
 * clusterd starts it with a packed QueryPlan as standard input, and the client's socket as
 * descriptor 3. The client never gets the host's key, and cannot change the query: its bytes are
 * read only as the input of a stream that hypervisord has accepted.
 */
#include "base/frame_io.h"
#include "base/pump.h"
#include "base/thread.h"
#include "proto/ids.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "setup/query/granted_reply.h"
#include "setup/query/kept_file.h"
#include "setup/query/tunnel.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#define CLIENT_FD 3
#define LINGER_MS 2000

static Hv__QueryPlan *plan;
static const struct query_kind *kind;
static pthread_mutex_t client_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_size_t finished;

static enum hv_rc connect_target(const Hv__QueryTarget *t, int *ret_fd, char **ret_why)
{
	if (t->self)
		return tunnel_open_local("", ret_fd, ret_why);
	if (!*t->down)
		return tunnel_open(t->node, t->address, ret_fd, ret_why);
	*ret_why = hv_xasprintf("the host is %s", t->down);
	return HV_NODE_LOST;
}

static Hv__QueryReply *ask(const Hv__QueryTarget *t, int *ret_fd)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = connect_target(t, ret_fd, &why);
	Hv__QueryReply *reply;

	if (rc == HV_OK) {
		/* A hypervisord at its limit replies without reading, so sending may fail. */
		frame_send(*ret_fd, &plan->query->base, kind->timeout_ms);
		rc = frame_receive(*ret_fd, &hv__query_reply__descriptor, kind->timeout_ms, &reply);
		if (rc == HV_OK)
			return reply;
	}
	reply = MESSAGE_NEW(query_reply);
	reply->rc = why || rc == HV_TIMEOUT ? rc : HV_UNCERTAIN;
	if (why)
		reply->text = hv_xasprintf("%s cannot be asked: %s", t->node, why);
	else if (rc == HV_TIMEOUT)
		reply->text = hv_xasprintf("%s has not answered in time", t->node);
	else
		reply->text = hv_xasprintf("the connection to %s ended before its answer", t->node);
	reply->hint = hv_xstrdup(rc == HV_PROTOCOL ? "hvcluster upgrade"
						   : "hvcluster status; hvcluster check");
	return reply;
}

static void copy_stream(int host_fd)
{
	unsigned send_ms = kind->timeout_ms > FRAME_SEND_MS ? kind->timeout_ms : FRAME_SEND_MS;
	const struct pump pump = {
	    .a = {.fd = host_fd}, .b = {.fd = CLIENT_FD}, .stall_ms = send_ms};

	if (pump_run(&pump) != PUMP_B_ENDED)
		return;
	/* The host ends the stream when it has all the input. */
	shutdown(host_fd, SHUT_WR);
	poll(&(struct pollfd){.fd = host_fd}, 1, LINGER_MS);
}

static void *serve_target(void *arg)
{
	const Hv__QueryTarget *t = arg;
	int fd = -1;
	_cleanup_message_ Hv__QueryReply *reply = ask(t, &fd);

	granted_reply(plan, reply);
	message_set(&reply->node, t->node);
	pthread_mutex_lock(&client_lock);
	if (!frame_send(CLIENT_FD, &reply->base, FRAME_SEND_MS))
		_exit(1);
	pthread_mutex_unlock(&client_lock);
	if (reply->rc == HV_OK && (kind->flags & QUERY_STREAM)) {
		alarm(0);
		copy_stream(fd);
	}
	if (atomic_fetch_add(&finished, 1) + 1 == plan->n_targets)
		_exit(0);
	return NULL;
}

int main(void)
{
	static uint8_t packed[HV_HV_FRAME_MAX]; /* a query may name the files of all VMs */
	ssize_t len = pread(STDIN_FILENO, packed, sizeof(packed), 0);

	signal(SIGPIPE, SIG_IGN);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	plan = len > 0 ? hv__query_plan__unpack(NULL, (size_t)len, packed) : NULL;
	kind = plan && plan->query ? query_kind_find(plan->query->kind) : NULL;
	if (!kind || !plan->n_targets || !kept_file_apply(plan)) {
		fputs("query-relay: no usable query; only clusterd starts this program\n", stderr);
		return 2;
	}
	alarm(kind->timeout_ms / 1000 + QUERY_CONNECT_S);
	for (size_t i = 0; i < plan->n_targets; i++)
		if (!thread_start(serve_target, plan->targets[i]))
			_exit(1);
	poll(&(struct pollfd){.fd = CLIENT_FD}, 1, -1); /* until the client hangs up */
	_exit(0);
}
