/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/request.h"

#include "base/text.h"
#include "base/utf8.h"
#include "proto/api.h"
#include "proto/redfish.h"

#include <ctype.h>
#include <nettle/base64.h>
#include <strings.h>

#define BEARER_PROTOCOL "bearer."
#define DECIMAL "0123456789"
#define WEBSOCKET_KEY_LEN 24

size_t request_head_len(const char *data, size_t len, size_t seen)
{
	/* Lines that end with a bare LF end the head too, so that they are refused at once. */
	for (size_t i = seen ? seen : 1; i < len; i++)
		if (data[i] == '\n' &&
		    (data[i - 1] == '\n' || (i > 1 && data[i - 1] == '\r' && data[i - 2] == '\n')))
			return i + 1;
	return 0;
}

/* A "token" of RFC 9110 5.6.2. */
static bool is_name(const char *text)
{
	for (const char *p = text; *p; p++)
		if (!isalnum((uint8_t)*p) && !strchr("!#$%&'*+-.^_`|~", *p))
			return false;
	return *text;
}

static char *trim(char *text)
{
	size_t len;

	text += strspn(text, " \t");
	for (len = strlen(text); len && strchr(" \t", text[len - 1]); len--)
		text[len - 1] = '\0';
	return text;
}

static bool is_utf8(const char *text)
{
	uint32_t c;

	for (size_t n; *text; text += n) {
		n = utf8_decode((const uint8_t *)text, &c);
		if (!n)
			return false;
	}
	return true;
}

static int hex_value(char digit)
{
	return isdigit((uint8_t)digit) ? digit - '0' : tolower((uint8_t)digit) - 'a' + 10;
}

/* In place. `plus` is what a '+' stands for. */
static bool decode(char *text, char plus)
{
	char *to = text;

	for (const char *p = text; *p; p++, to++) {
		if (*p != '%') {
			*to = (char)(*p == '+' ? plus : *p);
			continue;
		}
		if (!isxdigit((uint8_t)p[1]) || !isxdigit((uint8_t)p[2]))
			return false;
		*to = (char)(hex_value(p[1]) << 4 | hex_value(p[2]));
		if (!*to)
			return false;
		p += 2;
	}
	*to = '\0';
	return is_utf8(text);
}

static enum refusal read_query(struct request *r, char *query)
{
	while (query) {
		char *value = strsep(&query, "&"), *name = strsep(&value, "=");

		if (!*name && !value)
			continue;
		if (r->n_query == QUERY_PAIRS_MAX)
			return REFUSAL_LONG_URL;
		if (!decode(name, ' ') || (value && !decode(value, ' ')))
			return REFUSAL_BAD_URL;
		r->query[r->n_query++] = (struct pair){name, value ? value : strchr(name, '\0')};
	}
	return REFUSAL_NONE;
}

static enum refusal read_url(struct request *r, char *url)
{
	char *path;

	if (strlen(url) > URL_BYTES_MAX)
		return REFUSAL_LONG_URL;
	if (*url++ != '/')
		return REFUSAL_MALFORMED;
	path = strsep(&url, "?");
	while (path) {
		char *segment = strsep(&path, "/");

		if (r->n_path == PATH_SEGMENTS_MAX)
			return REFUSAL_LONG_URL;
		if (!decode(segment, '+'))
			return REFUSAL_BAD_URL;
		r->path[r->n_path++] = segment;
	}
	return read_query(r, url);
}

static enum refusal read_request_line(struct request *r, char *line)
{
	char *method = strsep(&line, " "), *url = strsep(&line, " ");

	if (!line || !is_name(method))
		return REFUSAL_MALFORMED;
	r->method = method;
	r->closes = r->old_version = strcmp(line, "HTTP/1.0") == 0;
	if (!r->old_version && strcmp(line, "HTTP/1.1") != 0)
		return REFUSAL_MALFORMED;
	return read_url(r, url);
}

static bool list_has(char *list, const char *word)
{
	while (list)
		if (strcasecmp(trim(strsep(&list, ",")), word) == 0)
			return true;
	return false;
}

static void read_cookies(struct request *r, char *list)
{
	while (list) {
		char *value = trim(strsep(&list, ";"));
		const char *name = strsep(&value, "=");

		if (!r->cookie && strcmp(name, API_COOKIE) == 0)
			r->cookie = value;
		else if (!r->seed && strcmp(name, API_SEED_COOKIE) == 0)
			r->seed = value;
	}
}

static void read_protocols(struct request *r, char *list)
{
	while (list) {
		char *name = trim(strsep(&list, ","));
		char **place =
		    text_starts(name, BEARER_PROTOCOL) ? &r->bearer_protocol : &r->other_protocol;

		if (!*place && is_name(name))
			*place = name;
	}
}

static void read_forwarded(struct request *r, char *list)
{
	while (list) {
		if (r->n_forwarded == FORWARDED_MAX)
			memmove((void *)r->forwarded, (void *)(r->forwarded + 1),
				--r->n_forwarded * sizeof(*r->forwarded));
		r->forwarded[r->n_forwarded++] = trim(strsep(&list, ","));
	}
}

/* Where a header goes that must not come twice; NULL: it is another one. */
static char **single_header(struct request *r, const char *name)
{
	const struct {
		const char *name;
		char **place;
	} rows[] = {{"host", &r->host},
		    {"origin", &r->origin},
		    {"authorization", &r->authorization},
		    {"content-length", &r->length},
		    {"transfer-encoding", &r->coding},
		    {"sec-websocket-key", &r->websocket_key},
		    {"sec-websocket-version", &r->websocket_version}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (strcmp(name, rows[i].name) == 0)
			return rows[i].place;
	return NULL;
}

static enum refusal read_header(struct request *r, char *value)
{
	static char *const passed[] = {API_HEADERS};
	char *name = strsep(&value, ":"), **single;

	hv_assert(r); /* or the analyzer takes a missing `single` for a missing request */
	if (!value || !is_name(name))
		return REFUSAL_MALFORMED;
	for (char *p = name; *p; p++)
		*p = (char)tolower((uint8_t)*p);
	value = trim(value);
	single = single_header(r, name);
	if (single) {
		if (*single)
			return REFUSAL_MALFORMED;
		*single = value;
	} else if (texts_have(passed, ARRAY_SIZE(passed), name)) {
		if (r->n_passed == PASSED_HEADERS_MAX)
			return REFUSAL_LONG_HEAD;
		if (!is_utf8(value))
			return REFUSAL_MALFORMED;
		r->passed[r->n_passed++] = (struct pair){name, value};
	} else if (strcmp(name, "x-forwarded-for") == 0)
		read_forwarded(r, value);
	else if (strcmp(name, "x-forwarded-port") == 0 && !r->forwarded_port)
		r->forwarded_port = trim(strsep(&value, ","));
	else if (strcmp(name, "connection") == 0)
		r->closes |= list_has(value, "close");
	else if (strcmp(name, "upgrade") == 0)
		r->websocket |= list_has(value, "websocket");
	else if (strcmp(name, "expect") == 0)
		r->expects_continue = !r->old_version && list_has(value, "100-continue");
	else if (strcmp(name, "cookie") == 0)
		read_cookies(r, value);
	else if (strcmp(name, "sec-websocket-protocol") == 0)
		read_protocols(r, value);
	return REFUSAL_NONE;
}

/* RFC 7617. Any user name will do. The password replaces the longer text that it came in. */
static char *read_password(char *authorization)
{
	static const char scheme[] = "Basic ";
	size_t len = strlen(authorization);
	_cleanup_free_ char *pair = hv_xcalloc(1, len + 1);
	struct base64_decode_ctx base64;
	const char *colon;
	char *text;

	if (strncasecmp(authorization, scheme, strlen(scheme)) != 0)
		return NULL;
	text = authorization + strlen(scheme);
	base64_decode_init(&base64);
	if (!base64_decode_update(&base64, &len, (uint8_t *)pair, strlen(text), text) ||
	    !base64_decode_final(&base64) || strlen(pair) != len)
		return NULL;
	colon = strchr(pair, ':');
	return colon ? memcpy(text, colon + 1, strlen(colon + 1) + 1) : NULL;
}

static enum refusal check_headers(struct request *r)
{
	int64_t length = 0;

	if (!r->host && !r->old_version)
		return REFUSAL_MALFORMED;
	if (r->length && (r->length[strspn(r->length, DECIMAL)] ||
			  !hv_parse_number(r->length, 0, INT64_MAX, &length)))
		return REFUSAL_MALFORMED;
	r->body_bytes = (uint64_t)length;
	/* RFC 9112 6.1: a proxy may have gone by the other header, and have hidden a request. */
	if (r->coding && (r->length || r->old_version))
		return REFUSAL_MALFORMED;
	if (r->coding && strcasecmp(r->coding, "chunked") != 0)
		return REFUSAL_OTHER_CODING;
	r->chunked = r->coding != NULL;
	if (r->authorization && request_is_redfish(r))
		r->password = read_password(r->authorization);
	if (r->websocket && (!request_is(r, "GET") || r->old_version || length || r->chunked ||
			     !r->websocket_key || strlen(r->websocket_key) != WEBSOCKET_KEY_LEN ||
			     !r->websocket_version || strcmp(r->websocket_version, "13") != 0))
		return REFUSAL_BAD_WEBSOCKET;
	return REFUSAL_NONE;
}

/* Cuts the next line off. NULL: it has a control character, or no CRLF. */
static char *take_line(char **rest)
{
	char *line = *rest, *end = line;

	while (*end == '\t' || !iscntrl((uint8_t)*end))
		end++;
	if (!text_starts(end, "\r\n"))
		return NULL;
	*end = '\0';
	*rest = end + 2;
	return line;
}

static enum refusal read_head(struct request *r)
{
	char *rest = r->text, *line = take_line(&rest);
	enum refusal refusal = line ? read_request_line(r, line) : REFUSAL_MALFORMED;

	while (!refusal) {
		line = take_line(&rest);
		if (line && !*line)
			return check_headers(r);
		refusal = line ? read_header(r, line) : REFUSAL_MALFORMED;
	}
	return refusal;
}

struct request *request_read(const char *head, size_t len, enum refusal *ret_refusal)
{
	struct request *r = hv_xcalloc(1, sizeof(*r));

	if (len > HEAD_BYTES_MAX) {
		*ret_refusal =
		    memchr(head, '\n', URL_BYTES_MAX) ? REFUSAL_LONG_HEAD : REFUSAL_LONG_URL;
		return r;
	}
	r->text = memcpy(hv_xcalloc(1, len + 1), head, len);
	*ret_refusal = read_head(r);
	return r;
}

void request_free(struct request *r)
{
	if (r)
		free(r->text);
	free(r);
}

bool request_is(const struct request *r, const char *method)
{
	return r && r->method && strcmp(r->method, method) == 0;
}

bool request_is_redfish(const struct request *r)
{
	return r && r->n_path && strcmp(r->path[0], REDFISH_SEGMENT) == 0;
}

const char *request_header(const struct request *r, const char *name)
{
	for (size_t i = 0; i < r->n_passed; i++)
		if (strcmp(r->passed[i].name, name) == 0)
			return r->passed[i].value;
	return NULL;
}

enum refusal request_token(const struct request *r, char **ret_token)
{
	static const char scheme[] = "Bearer ";
	const size_t prefix_len = strlen(API_TOKEN_PREFIX);
	char *token = r->cookie;

	if (r->password) {
		token = r->password;
	} else if (r->authorization) {
		if (strncasecmp(r->authorization, scheme, strlen(scheme)) != 0)
			return REFUSAL_MALFORMED_TOKEN;
		token = trim(r->authorization + strlen(scheme));
	} else if (!token && r->websocket && r->bearer_protocol)
		token = r->bearer_protocol + strlen(BEARER_PROTOCOL);
	if (!token)
		return REFUSAL_NO_TOKEN;
	if (strlen(token) != API_TOKEN_LEN || !text_starts(token, API_TOKEN_PREFIX) ||
	    strspn(token + prefix_len, DECIMAL "abcdef") != API_TOKEN_LEN - prefix_len)
		return REFUSAL_MALFORMED_TOKEN;
	*ret_token = token;
	return REFUSAL_NONE;
}
