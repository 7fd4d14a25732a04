/* SPDX-License-Identifier: GPL-2.0-or-later */
/* call.h - the one request that a worker answers: what it says, who asks, and the answer. */
#ifndef HV_API_WORKER_CALL_H
#define HV_API_WORKER_CALL_H

#include "cli/access/caller.h"
#include "proto/api.pb-c.h"

#define CALL_JSON_MAX (1 << 20)	 /* a body of parameters, a message, and any file of lower roles */
#define CALL_FILE_MAX (64 << 20) /* an administrator's file other than an image */
#define JSON_TYPE "application/json"

struct call {
	int fd;
	const char *service;
	Hv__ApiCall *request;
	const struct route *route; /* NULL: the path is no command's, or is not known yet */
	struct client login;	   /* clusterd hangs up when the token no longer counts */
	Hv__ControlResponse *self; /* of the login */
	struct caller rights;	   /* only its roles and guest_admin */
	Hv__ApiPiece *head;	   /* collects the answer's headers */
	bool answered;		   /* the head was sent */
	bool ends_with_caller;	   /* the process does, unless it has changed something */
};

/* Checks the token, also again. NULL, or the error's document. */
struct json_t *call_log_in(struct call *call);
void call_done(struct call *call);

/* ---- the request */
/* NULL: it has none. */
const char *call_header(const struct call *call, const char *name);
bool call_accepts(const struct call *call, const char *type);
/* HEAD counts as GET. */
const char *call_method(const struct call *call);
size_t call_file_max(const struct call *call);
/* The whole body, malloc'ed and zero-terminated. NULL, here and below: the call was refused. */
char *call_body(struct call *call, size_t max, size_t *ret_len);
/* The body's JSON object, which is empty without a body. */
struct json_t *call_body_object(struct call *call);
/* The query as an object. A repeated name has an array. */
struct json_t *call_query(struct call *call);

/* ---- the answer */
void call_add_header(struct call *call, const char *name, const char *fmt, ...) _printf_(3, 4);
/* Has hvcluster-api log this line when the answer begins. The client does not get it. */
void call_add_log_line(struct call *call, const char *line);
/* Begins an answer of unknown length, for pieces.h. `type` may be NULL. */
bool call_begin(struct call *call, unsigned status, const char *type);
/* A successful GET gets an ETag that begins with `version` ("": none), and may become 304. */
void call_answer(struct call *call, unsigned status, const char *type, const char *version,
		 const char *data, size_t len);
void call_answer_json(struct call *call, unsigned status, const char *version,
		      const struct json_t *document);
/* Answers with an error's document, which it takes. `status` 0: the one that its code has. */
void call_answer_error(struct call *call, unsigned status, struct json_t *document);
void call_refuse(struct call *call, unsigned status, enum hv_rc rc, const char *hint,
		 const char *fmt, ...) _printf_(5, 6);

/* A short digest for ETags. The caller frees. */
char *version_of(const char *data, size_t len);

#endif
