/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/answer.h"

#include "base/clock.h"
#include "proto/rc.h"
#include "proto/redfish.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#define WEBSOCKET_GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11" /* RFC 6455 1.3 */

static const struct {
	unsigned status;
	enum hv_rc rc;
	const char *text, *hint;
} refusals[] = {
#define X(name, status, rc, text, hint) [REFUSAL_##name] = {status, HV_##rc, text, hint},
    REFUSAL_LIST(X)
#undef X
};

/* Clients ignore the phrase, but their messages quote it. */
static const char *phrase(unsigned status)
{
	static const struct {
		unsigned status;
		const char *text;
	} rows[] = {{200, "OK"},
		    {201, "Created"},
		    {202, "Accepted"},
		    {204, "No Content"},
		    {304, "Not Modified"},
		    {400, "Bad Request"},
		    {401, "Unauthorized"},
		    {403, "Forbidden"},
		    {404, "Not Found"},
		    {405, "Method Not Allowed"},
		    {409, "Conflict"},
		    {412, "Precondition Failed"},
		    {429, "Too Many Requests"},
		    {503, "Service Unavailable"}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (rows[i].status == status)
			return rows[i].text;
	return status < 400 ? "OK" : status < 500 ? "Client Error" : "Server Error";
}

static void open_websocket(struct connection *c)
{
	const struct request *r = c->x.request;
	_cleanup_free_ char *key = hv_xasprintf("%s" WEBSOCKET_GUID, r->websocket_key);
	/* A browser gives up unless one of its subprotocols is chosen. */
	const char *protocol = r->other_protocol ? r->other_protocol : r->bearer_protocol;
	uint8_t hash[SHA_DIGEST_LENGTH], accept[2 * SHA_DIGEST_LENGTH];

	EVP_EncodeBlock(accept, SHA1((const uint8_t *)key, strlen(key), hash), sizeof(hash));
	buffer_printf(&c->out,
		      "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
		      "Connection: Upgrade\r\nSec-WebSocket-Accept: %s\r\n",
		      (const char *)accept);
	if (protocol)
		buffer_printf(&c->out, "Sec-WebSocket-Protocol: %s\r\n", protocol);
	buffer_printf(&c->out, "\r\n");
	c->x.framing = FRAMING_MESSAGES;
	c->x.closes = true;
}

static void put_date(struct buffer *out)
{
	const time_t now = (time_t)(wall_ms() / 1000);
	char line[64];
	struct tm tm;
	size_t len =
	    strftime(line, sizeof(line), "Date: %a, %d %b %Y %T GMT\r\n", gmtime_r(&now, &tm));

	buffer_add(out, line, len);
}

void answer_begin(struct connection *c, unsigned status, int64_t length, const char *headers)
{
	struct exchange *x = &c->x;

	hv_assert(!x->status);
	x->status = status;
	if (x->token && x->request->websocket) {
		open_websocket(c);
		return;
	}
	buffer_printf(&c->out, "HTTP/1.1 %u %s\r\n%sX-Content-Type-Options: nosniff\r\n", status,
		      phrase(status), headers);
	put_date(&c->out);
	if (status == 401 && !strcasestr(headers, "www-authenticate:"))
		buffer_printf(&c->out, "WWW-Authenticate: %s realm=\"hvcluster\"\r\n",
			      request_is_redfish(x->request) ? "Basic" : "Bearer");
	if (request_is_redfish(x->request))
		buffer_printf(&c->out, "OData-Version: 4.0\r\n");
	if (status == 204 || status == 304)
		x->framing = FRAMING_NO_BODY;
	else if (length != LENGTH_UNKNOWN) {
		x->framing = FRAMING_LENGTH;
		x->answer_left = (uint64_t)length;
		buffer_printf(&c->out, "Content-Length: %" PRId64 "\r\n", length);
	} else if (x->request->old_version)
		x->framing = FRAMING_UNTIL_CLOSE;
	else {
		x->framing = FRAMING_CHUNKS;
		buffer_printf(&c->out, "Transfer-Encoding: chunked\r\n");
	}
	if (request_is(x->request, "HEAD"))
		x->framing = FRAMING_NO_BODY;
	/* The rest of the body may never come, and could not be told from the next request. */
	x->closes |= x->body_left > c->in.len;
	buffer_printf(&c->out, "%s\r\n", x->closes ? "Connection: close\r\n" : "");
}

static void add_to_message(struct connection *c, const void *data, size_t len, bool text, bool more)
{
	websocket_put(&c->out,
		      c->x.in_message ? WEBSOCKET_CONTINUATION
		      : text	      ? WEBSOCKET_TEXT
				      : WEBSOCKET_BINARY,
		      !more, data, len);
	c->x.in_message = more;
}

bool answer_add(struct connection *c, const void *data, size_t len, bool text, bool more)
{
	struct exchange *x = &c->x;

	if (x->framing == FRAMING_MESSAGES) {
		add_to_message(c, data, len, text || x->status != 101, more || x->status != 101);
		return true;
	}
	if (!len || x->framing == FRAMING_NO_BODY)
		return true;
	if (x->framing == FRAMING_LENGTH) {
		if (len > x->answer_left)
			return false;
		x->answer_left -= len;
	}
	if (x->framing == FRAMING_CHUNKS)
		buffer_printf(&c->out, "%zx\r\n", len);
	buffer_add(&c->out, data, len);
	if (x->framing == FRAMING_CHUNKS)
		buffer_printf(&c->out, "\r\n");
	return true;
}

void answer_end(struct connection *c)
{
	struct exchange *x = &c->x;

	if (x->framing == FRAMING_MESSAGES) {
		if (x->status != 101)
			add_to_message(c, NULL, 0, true, false);
		websocket_put_close(&c->out, x->status == 101 ? WEBSOCKET_DONE
							      : WEBSOCKET_REFUSED + x->status);
	} else if (x->framing == FRAMING_CHUNKS)
		buffer_printf(&c->out, "0\r\n\r\n");
	else if (x->framing == FRAMING_LENGTH && x->answer_left)
		x->closes = true;
	connection_end_exchange(c);
}

static void break_off(struct connection *c)
{
	if (c->x.framing == FRAMING_MESSAGES)
		websocket_put_close(&c->out, WEBSOCKET_FAILED);
	c->x.closes = true;
	connection_end_exchange(c);
}

static void put_redfish_error(struct buffer *body, enum refusal refusal)
{
	buffer_printf(body,
		      "{\"error\":{\"code\":\"" REDFISH_ERROR "\",\"message\":\"%s\","
		      "\"@Message.ExtendedInfo\":[{\"MessageId\":\"" REDFISH_ERROR "\","
		      "\"Message\":\"%s\",\"Resolution\":\"%s\"}]}}\n",
		      refusals[refusal].text, refusals[refusal].text,
		      refusals[refusal].status == 401
			  ? "send a token of 'hvcluster access token add' as the password"
			  : refusals[refusal].hint);
}

void answer_refuse(struct connection *c, enum refusal refusal)
{
	const unsigned status = refusals[refusal].status;
	const enum hv_rc rc = refusals[refusal].rc;
	_cleanup_buffer_ struct buffer headers = {0}, body = {0};

	hv_assert(status);
	if (c->x.status) {
		break_off(c);
		return;
	}
	if (request_is_redfish(c->x.request))
		put_redfish_error(&body, refusal);
	else
		buffer_printf(
		    &body,
		    "{\"error\":{\"code\":\"%s\",\"status\":%d,\"text\":\"%s\",\"hint\":\"%s\","
		    "\"advice\":null},\"notices\":[]}\n",
		    hv_rc_name(rc), hv_rc_exit_status(rc), refusals[refusal].text,
		    refusals[refusal].hint);
	buffer_printf(&headers,
		      "Content-Type: application/json\r\nCache-Control: no-store\r\n" DATA_POLICY);
	if (status == 429 || status == 503)
		buffer_printf(&headers, "Retry-After: %u\r\n",
			      status == 429 ? peer_wait_s(c->peer) : RETRY_AFTER_S);
	if (status == 405)
		buffer_printf(&headers, "Allow: GET, HEAD\r\n");
	answer_begin(c, status, (int64_t)body.len, headers.data);
	answer_add(c, body.data, body.len, true, false);
	answer_end(c);
}
