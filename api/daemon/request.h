/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request.h - reads the head of an HTTP/1.1 request (RFC 9112). No I/O.
 *
 * libwebsockets' own reader decodes a path before it splits it, and resolves "..": a name with %2F
 * in it would become another route. It also answers bad input with HTML, or not at all.
 */
#ifndef HV_API_DAEMON_REQUEST_H
#define HV_API_DAEMON_REQUEST_H

#include "api/daemon/refusal.h"
#include "base/base.h"

struct pair {
	char *name, *value;
};

/* All texts lie in `text`. Those of absent headers are NULL. */
struct request {
	char *text;
	char *method;
	bool old_version; /* HTTP/1.0 */
	char *path[PATH_SEGMENTS_MAX];
	size_t n_path; /* "/" has one empty segment */
	struct pair query[QUERY_PAIRS_MAX];
	size_t n_query;
	struct pair passed[PASSED_HEADERS_MAX]; /* of API_HEADERS, with names in lower case */
	size_t n_passed;
	char *forwarded[FORWARDED_MAX]; /* of X-Forwarded-For, the nearest proxy's entry last */
	size_t n_forwarded;
	char *forwarded_port; /* the first of X-Forwarded-Port; may be NULL */
	uint64_t body_bytes;  /* 0 if it is chunked */
	bool chunked, expects_continue, closes, websocket;
	char *host, *origin, *authorization, *length, *coding, *websocket_key, *websocket_version;
	char *cookie;	       /* the value of API_COOKIE */
	char *seed;	       /* that of API_SEED_COOKIE */
	char *password;	       /* of Authorization: Basic, which counts only for Redfish */
	char *bearer_protocol; /* the subprotocol "bearer.TOKEN" */
	char *other_protocol;  /* the first other one */
};

/* The length of the head, with its empty line; 0: it is not whole yet. `seen` bytes had no end. */
size_t request_head_len(const char *data, size_t len, size_t seen);
/* Never NULL. After a refusal only `method` counts, which may be NULL. */
struct request *request_read(const char *head, size_t len, enum refusal *ret_refusal);
void request_free(struct request *r);

bool request_is(const struct request *r, const char *method);
bool request_is_redfish(const struct request *r);
/* The first header of that name among API_HEADERS, or NULL. */
const char *request_header(const struct request *r, const char *name);
/* A well-formed token, from Authorization, else the cookie, else a WebSocket's subprotocol. */
enum refusal request_token(const struct request *r, char **ret_token);

#endif
