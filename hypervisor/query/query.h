/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * query.h - the handlers of host queries (proto/query_kind.h), and their tools.
 *
 * Each query has a thread of its own, so a handler may block. A handler does not log, and needs a
 * lock for data of the main loop. The request comes from a user with the kind's role: validate it.
 * The reply is initialised; fill it from the heap (proto/message.h), up to HV_HV_FRAME_MAX.
 */
#ifndef HV_HYPERVISOR_QUERY_QUERY_H
#define HV_HYPERVISOR_QUERY_QUERY_H

#include "hypervisor/conn.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "proto/rc.h"
#include "proto/wording.h"

struct query {
	const Hv__Query *head; /* actor; name, UUID and definition of the VM */
	struct conn *conn;
	virDomainPtr domain;   /* of a QUERY_GUEST kind: active on this host */
	int fd;		       /* to the client; a QUERY_STREAM handler may dup() it */
	Hv__QueryReply *reply; /* has the text of the latest query_fail() */
	/* private */
	struct conn_lease lease;
	bool replied;
};

#define X(number, NAME, name, Request, request_type, Reply, ...)                                   \
	enum hv_rc query_##name(struct query *q, const Hv__##Request *request, Hv__##Reply *reply);
QUERY_KINDS(X)
#undef X

/* Sets the cause and the next step (may be NULL), and returns `rc`. The cause is cleaned. */
enum hv_rc query_fail(struct query *q, enum hv_rc rc, const char *hint, const char *fmt, ...)
    _printf_(4, 5);
/* A connection that is valid until the handler returns. NULL: return HV_HYPERVISOR_DOWN. */
virConnectPtr query_libvirt(struct query *q);
/* For a long stream that needs libvirt no more: gives up the connection and `domain`. */
void query_leave_libvirt(struct query *q);
/* For handlers that wait long: has the client left? */
bool query_abandoned(const struct query *q);
/* Sends the reply, once. Only a handler that goes on after its reply calls this itself. */
bool query_reply(struct query *q, enum hv_rc rc, const ProtobufCMessage *body);

#endif
