/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/query/query.h"

#include "base/frame_io.h"
#include "hypervisor/guest/text.h"

#include <poll.h>
#include <string.h>

#define ENVELOPE_BYTES 4096

enum hv_rc query_fail(struct query *q, enum hv_rc rc, const char *hint, const char *fmt, ...)
{
	_cleanup_free_ char *worded = NULL, *raw = NULL, *flat = NULL, *clean = NULL;
	_cleanup_free_ char *plain_hint = wording_plain(hint ? hint : "");
	va_list ap;

	va_start(ap, fmt);
	worded = wording_vformat(fmt, ap);
	va_end(ap);
	raw = wording_plain(worded);
	flat = hv_xstrdup(raw);
	hv_text_flatten(flat);
	clean = guest_text(flat, HV_TEXT_MAX); /* libvirt's errors quote the guest's agent */
	message_set(&q->reply->text, clean);
	message_set(&q->reply->hint, plain_hint);
	wording_drop(&q->reply->wording);
	q->reply->wording = wording_new(strcmp(raw, clean) == 0 ? worded : NULL, hint);
	return rc;
}

virConnectPtr query_libvirt(struct query *q)
{
	if (!q->lease.v)
		conn_lease(q->conn, &q->lease);
	return q->lease.v;
}

void query_leave_libvirt(struct query *q)
{
	conn_domain_freep(&q->domain);
	q->domain = NULL;
	conn_lease_end(&q->lease);
}

bool query_abandoned(const struct query *q)
{
	return poll(&(struct pollfd){.fd = q->fd, .events = POLLRDHUP}, 1, 0) > 0;
}

bool query_reply(struct query *q, enum hv_rc rc, const ProtobufCMessage *body)
{
	if (q->replied)
		return false;
	q->replied = true;
	if (rc == HV_OK &&
	    protobuf_c_message_get_packed_size(body) > HV_HV_FRAME_MAX - ENVELOPE_BYTES)
		rc = query_fail(q, HV_TOO_LARGE, NULL, "the answer is larger than %u MiB",
				HV_HV_FRAME_MAX >> 20);
	q->reply->rc = rc;
	if (rc == HV_OK)
		q->reply->body = message_pack(body);
	return frame_send(q->fd, &q->reply->base, FRAME_SEND_MS);
}
