/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * flow.h - OpenID Connect's authorization code flow, with PKCE. No I/O: the caller fetches.
 *
 * No host remembers a login that has begun. State, nonce and verifier are hashes of a random *seed*,
 * which only the browser has, in a cookie. So any host can finish the login, but no other browser.
 */
#ifndef HV_API_LOGIN_FLOW_H
#define HV_API_LOGIN_FLOW_H

#include "base/text.h"
#include "proto/api.pb-c.h"

struct login_request {
	const char *url;
	const char *authorization; /* the header's value; may be NULL */
	const char *form;	   /* NULL: GET */
};
#define LOGIN_PROXY_FAILED (-1) /* as 0, but only administrators may read why */
/* Returns the HTTP status, and fills `body`. 0: there is no answer, and `body` says why. */
typedef long login_fetch_fn(void *user, const struct login_request *request, struct buffer *body);

/* Escapes as in a URL's query. */
void login_add_escaped(struct buffer *b, const char *text);

/* `job` has a provider. Never NULL; the caller frees. */
Hv__LoginResult *login_flow(const Hv__LoginJob *job, uint64_t date_s, login_fetch_fn *fetch,
			    void *user);

#endif
