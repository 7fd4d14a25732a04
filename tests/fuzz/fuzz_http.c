/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes from a client of hvcluster-api: a request's head, and a WebSocket's frames behind it. */
#include "api/daemon/request.h"
#include "api/daemon/websocket.h"
#include "proto/api.h"
#include "tests/fuzz/fuzz.h"

static void check_request(const struct request *r)
{
	char *token = NULL;

	hv_assert(*r->method && r->n_path && r->body_bytes <= INT64_MAX);
	hv_assert(!r->websocket || (r->websocket_key && !r->body_bytes));
	for (size_t i = 0; i < r->n_query; i++)
		hv_assert(strlen(r->query[i].name) + strlen(r->query[i].value) < URL_BYTES_MAX);
	/* These go back into the answer's head. */
	hv_assert(!r->other_protocol || !strpbrk(r->other_protocol, "\r\n "));
	hv_assert(!r->bearer_protocol || !strpbrk(r->bearer_protocol, "\r\n "));
	if (request_token(r, &token))
		return;
	hv_assert(strlen(token) == API_TOKEN_LEN && fuzz_text_clean(token, API_TOKEN_LEN, ""));
	hv_assert(token != r->password || request_is_redfish(r));
	if ((token == r->cookie || (token == r->password && r->origin)) &&
	    (r->websocket || request_is(r, "POST")) && !request_check_origin(r))
		hv_assert(strlen(r->origin) == strlen("https://") + strlen(r->host));
}

/* Decodes frames that come `step` bytes at a time. */
static void read_frames(const uint8_t *data, size_t size, size_t step, struct buffer *said)
{
	_cleanup_free_ uint8_t *bytes = hv_xmemdup(data, size);
	struct websocket_reader reader = {0};

	for (size_t at = 0, come = 0; at < size;) {
		struct websocket_part part;
		ptrdiff_t used =
		    websocket_read(&reader, bytes + at, come - at, API_PIECE_MAX, &part);

		if (used < 0 || (!used && come == size))
			return;
		if (!used) {
			come = size - come > step ? come + step : size;
			continue;
		}
		at += (size_t)used;
		hv_assert(at <= come && part.len <= API_PIECE_MAX &&
			  part.opcode != WEBSOCKET_CONTINUATION);
		buffer_add(said, part.data, part.len);
		if (!part.more)
			buffer_printf(said, "<%u>", part.opcode);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	size_t len = request_head_len((const char *)data, size, 0);
	_cleanup_buffer_ struct buffer whole = {0}, dripped = {0};

	if (len) {
		enum refusal refusal;
		struct request *r = request_read((const char *)data, len, &refusal);

		hv_assert(request_head_len((const char *)data, size, len - 1) == len);
		if (!refusal)
			check_request(r);
		request_free(r);
	}
	if (len == size)
		return 0;
	read_frames(data + len, size - len, size, &whole);
	read_frames(data + len, size - len, 1, &dripped);
	hv_assert(whole.len == dripped.len &&
		  (!whole.len || memcmp(whole.data, dripped.data, whole.len) == 0));
	return 0;
}
