/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/call.h"

#include "base/file.h"
#include "base/sha256.h"
#include "base/text.h"
#include "base/text_decode.h"
#include "base/frame_io.h"
#include "api/worker/pieces.h"
#include "api/worker/redfish.h"
#include "cli/output/document.h"
#include "proto/message.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdarg.h>

#define LOGIN_MS 10000
#define VERSION_BYTES 12

json_t *call_log_in(struct call *call)
{
	Hv__AccessSelfRequest body = HV__ACCESS_SELF_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	client_use_token(call->request->token);
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_ACCESS_SELF;
	request.access_self = &body;
	if (client_ask(&call->login, call->service, &request, LOGIN_MS, &r) != CLIENT_ANSWERED)
		return document_of_error(HV_NO_DAEMON, "clusterd does not answer on this host",
					 "another host, or later");
	if (r->rc != HV_OK || r->body_case != HV__CONTROL_RESPONSE__BODY_ACCESS_SELF)
		return document_of_error(r->rc ? (enum hv_rc)r->rc : HV_PROTOCOL, r->text, r->hint);
	call->rights.role = role_named(r->access_self->role);
	call->rights.granted = role_named(r->access_self->granted);
	call->rights.guest_admin = r->access_self->guest_admin;
	response_freep(&call->self);
	call->self = steal_ptr(r);
	return NULL;
}

void call_done(struct call *call)
{
	client_use_token(NULL);
	client_done(&call->login);
	response_freep(&call->self);
	message_freep(&call->request);
	message_freep(&call->head);
}

/* ---- the request */

const char *call_header(const struct call *call, const char *name)
{
	for (size_t i = 0; i < call->request->n_headers; i++)
		if (strcasecmp(call->request->headers[i]->name, name) == 0)
			return call->request->headers[i]->value;
	return NULL;
}

bool call_accepts(const struct call *call, const char *type)
{
	const char *accept = call_header(call, "accept");

	return accept && text_starts(accept, type);
}

const char *call_method(const struct call *call)
{
	return strcmp(call->request->method, "HEAD") == 0 ? "GET" : call->request->method;
}

size_t call_file_max(const struct call *call)
{
	return call->rights.role == ADMIN ? CALL_FILE_MAX : CALL_JSON_MAX;
}

char *call_body(struct call *call, size_t max, size_t *ret_len)
{
	uint64_t stated = call->request->websocket ? 0 : call->request->body_bytes;
	_cleanup_fclose_ FILE *body = pieces_open(call->fd);
	_cleanup_buffer_ struct buffer data = {0};
	char part[BUFSIZ];
	size_t len;

	if (stated > max) {
		call_refuse(call, 0, HV_TOO_LARGE, NULL,
			    "the body has %" PRIu64 " bytes, and may have %zu here", stated, max);
		return NULL;
	}
	while ((stated || call->request->chunked) && data.len <= max &&
	       (len = fread(part, 1, sizeof(part), body)))
		buffer_add(&data, part, len);
	if (data.len > max) {
		call_refuse(call, 0, HV_TOO_LARGE, NULL, "the body may have %zu bytes here", max);
		return NULL;
	}
	if (ferror(body) || data.len < stated) {
		call_refuse(call, 0, HV_BAD_INPUT, "the same request again",
			    "the body is incomplete");
		return NULL;
	}
	*ret_len = data.len;
	return buffer_take(&data);
}

json_t *call_body_object(struct call *call)
{
	size_t len = 0;
	_cleanup_free_ char *text = call_body(call, CALL_JSON_MAX, &len);
	json_error_t error = {0};
	json_t *object;

	if (!text)
		return NULL;
	text_decode(&text, &len);
	object = len ? json_loadb(text, len, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, &error)
		     : json_object();
	if (json_is_object(object))
		return object;
	/* jansson's sentence ends with a piece of the text, which may be a secret. */
	if (!object && strstr(error.text, " near "))
		*strstr(error.text, " near ") = '\0';
	if (object)
		call_refuse(call, 0, HV_BAD_INPUT, "{\"NAME\": VALUE}",
			    "the body is no JSON object");
	else
		call_refuse(call, 0, HV_BAD_INPUT, "{\"NAME\": VALUE}",
			    "the body is not JSON: line %d, column %d: %s", error.line,
			    error.column, error.text);
	json_decref(object);
	return NULL;
}

json_t *call_query(struct call *call)
{
	json_auto_t *query = json_object();

	for (size_t i = 0; i < call->request->n_query; i++) {
		const Hv__ApiPair *pair = call->request->query[i];
		json_t *former = json_object_get(query, pair->name),
		       *value = json_string(pair->value);

		if (json_is_string(former) && value)
			value = json_pack("[Oo]", former, value);
		if (json_is_array(former) ? json_array_append_new(former, value)
					  : json_object_set_new(query, pair->name, value)) {
			call_refuse(call, 0, HV_BAD_INPUT, NULL, "the query is not in UTF-8");
			return NULL;
		}
	}
	return json_incref(query);
}

/* ---- the answer */

void call_add_header(struct call *call, const char *name, const char *fmt, ...)
{
	Hv__ApiPair *pair = MESSAGE_NEW(api_pair);
	va_list ap;

	va_start(ap, fmt);
	pair->value = hv_xvasprintf(fmt, ap);
	va_end(ap);
	hv_text_flatten(pair->value);
	pair->name = hv_xstrdup(name);
	if (!call->head)
		call->head = MESSAGE_NEW(api_piece);
	MESSAGE_APPEND(call->head, headers, pair);
}

void call_add_log_line(struct call *call, const char *line)
{
	if (!call->head)
		call->head = MESSAGE_NEW(api_piece);
	message_set(&call->head->log_line, line);
}

bool call_begin(struct call *call, unsigned status, const char *type)
{
	if (type)
		call_add_header(call, "content-type", "%s", type);
	call_add_header(call, "cache-control", "no-store");
	call->head->status = status;
	call->answered = true;
	return frame_send(call->fd, &call->head->base, PIECE_WAIT_MS);
}

char *version_of(const char *data, size_t len)
{
	uint8_t digest[SHA256_DIGEST_SIZE];

	sha256_of(data, len, digest);
	return hex_of(digest, VERSION_BYTES);
}

/* Adds the ETag. True: the client has this answer already. */
static bool is_known(struct call *call, const char *version, const char *data, size_t len)
{
	const char *known = call_header(call, "if-none-match");
	_cleanup_free_ char *digest = version_of(data, len);
	_cleanup_free_ char *tag = hv_xasprintf("\"%s%s%s\"", version, *version ? "-" : "", digest);

	call_add_header(call, "etag", "%s", tag);
	return known && strstr(known, tag);
}

void call_answer(struct call *call, unsigned status, const char *type, const char *version,
		 const char *data, size_t len)
{
	bool reads = strcmp(call_method(call), "GET") == 0;

	if (status < 300 && (reads || *version) && is_known(call, version, data, len) && reads) {
		status = 304;
		len = 0;
	}
	call_add_header(call, "content-length", "%zu", len);
	if (call_begin(call, status, type) &&
	    (call->request->websocket ? pieces_send_message(call->fd, data, len, true)
				      : pieces_send(call->fd, data, len)))
		pieces_end(call->fd);
}

void call_answer_json(struct call *call, unsigned status, const char *version,
		      const json_t *document)
{
	_cleanup_free_ char *text = document_text(document, JSON_INDENT(2));
	_cleanup_free_ char *line = hv_xasprintf("%s\n", text);

	call_answer(call, status, JSON_TYPE, version, line, strlen(line));
}

static unsigned status_of(const json_t *error)
{
	static const struct {
		enum hv_rc rc;
		unsigned status;
	} own[] = {{HV_BAD_TOKEN, 401},	 {HV_TOO_LARGE, 413}, {HV_CANCELLED, 409},
		   {HV_SUPERSEDED, 409}, {HV_OBSTACLE, 409},  {HV_BAD_CONFIG, 409}};
	static const unsigned by_exit_status[] = {500, 500, 400, 404, 409, 503, 504, 400, 403, 409};
	const char *code = json_string_value(json_object_get(error, "code"));
	size_t exit_status = (size_t)json_integer_value(json_object_get(error, "status"));

	for (size_t i = 0; code && i < ARRAY_SIZE(own); i++)
		if (strcmp(code, hv_rc_name(own[i].rc)) == 0)
			return own[i].status;
	return exit_status < ARRAY_SIZE(by_exit_status) ? by_exit_status[exit_status] : 500;
}

void call_answer_error(struct call *call, unsigned status, json_t *document)
{
	if (!status)
		status = status_of(json_object_get(document, "error"));
	if (!json_object_get(document, "notices"))
		json_object_set_new(document, "notices", json_array());
	if (call_is_redfish(call)) /* hvcluster-api adds the challenge */
		document = redfish_error(document);
	else if (status == 401)
		call_add_header(call, "www-authenticate", "Bearer realm=\"hvcluster\"");
	if (status == 429 || status == 503)
		call_add_header(call, "retry-after", "5");
	call_answer_json(call, status, "", document);
	json_decref(document);
}

void call_refuse(struct call *call, unsigned status, enum hv_rc rc, const char *hint,
		 const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	call_answer_error(call, status, document_of_error(rc, text, hint ? hint : ""));
}
