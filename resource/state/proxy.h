/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxy.h - the cluster's HTTP proxy in the state. PURE. No decision reads it; proto/proxy.h uses it. */
#ifndef HV_RESOURCE_STATE_PROXY_H
#define HV_RESOURCE_STATE_PROXY_H

#include "proto/proxy.h"

/* As Proxy (proto/proxy.proto). */
struct http_proxy {
	char *url; /* NULL: there is none */
	char **exceptions;
	size_t n_exceptions;
	char *user, *password;
};
struct record;
extern const struct record record_http_proxy;

struct cluster;
/* With the password. NULL: there is none. The caller frees. */
Hv__Proxy *cluster_proxy(const struct cluster *c);

#endif
