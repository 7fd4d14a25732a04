/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * proxy.h - decides whether a request passes the cluster's proxy, and words the proxy's failures. PURE.
 *
 * Only programs that are handed the setting use it: alert-send for HTTP, api-login for the provider,
 * vm-backup, and downloads. No daemon has it in its environment, so fence agents and sites never do.
 * The exceptions follow libcurl's rules for NOPROXY. They are judged here, because clusterd tells
 * which servers pass the proxy, and has no libcurl. base/curl_proxy.h applies the decision.
 */
#ifndef HV_PROTO_PROXY_H
#define HV_PROTO_PROXY_H

#include "base/base.h"
#include "proto/proxy.pb-c.h"

#define PROXY_EXCEPTIONS_MAX 64
#define PROXY_LOOPBACK "localhost,127.0.0.0/8,::1" /* are always exceptions */

/* In all functions `proxy` may be NULL, for none. */
bool proxy_is_set(const Hv__Proxy *proxy);
/* What people type, as the cluster spells it: "Proxy:3128/", and "*.Example.org". The caller frees. */
char *proxy_url_read(const char *text);
char *proxy_exception_read(const char *text);
/* Why the cluster cannot keep it, or NULL. The sentence quotes nothing. */
const char *proxy_fault(const Hv__Proxy *proxy);

/* A URL's "SCHEME://HOST[:PORT]", without login and path, which may be secret. The caller frees. */
char *url_server(const char *url);
bool url_is_loopback(const char *url);
/* Does a request for this URL pass the proxy? No name is resolved. */
bool proxy_takes(const Hv__Proxy *proxy, const char *url);
/* The same for a backup target's location. */
bool proxy_takes_location(const Hv__Proxy *proxy, const char *location);

/* How a request through the proxy has ended. */
struct proxy_outcome {
	int curl_code;	     /* CURLcode, which is also the exit status of the program curl */
	long connect_status; /* the proxy's answer to CONNECT; 0: none */
	long status;	     /* of the request itself; 0: none */
	bool tls;	     /* the URL has https, and so needs a tunnel */
};
/* The cause and the next step, if the proxy is certainly or probably at fault; else NULL. Malloc'ed. */
char *proxy_failure(const Hv__Proxy *proxy, struct proxy_outcome outcome);
/* Would the proxy answer a repetition in the same way? */
bool proxy_has_refused(struct proxy_outcome outcome);

/* The variables by which libcurl finds a proxy without the setting. Ends with NULL. */
extern const char *const proxy_variables[];

#endif
