/* SPDX-License-Identifier: GPL-2.0-or-later */
/* proxy_login.h - the proxy's login as curl and libcurl take it. PURE. */
#ifndef HV_PROTO_PROXY_LOGIN_H
#define HV_PROTO_PROXY_LOGIN_H

#include "base/text.h"
#include "proto/proxy.pb-c.h"

/* "USER:PASSWORD". curl decodes "%41" in both, so each byte is encoded. The caller frees. */
static inline char *proxy_curl_login(const Hv__Proxy *proxy)
{
	struct buffer login = {0};

	for (const char *at = proxy->user; *at; at++)
		buffer_printf(&login, "%%%02X", (unsigned char)*at);
	buffer_printf(&login, ":");
	for (const char *at = proxy->password; *at; at++)
		buffer_printf(&login, "%%%02X", (unsigned char)*at);
	return buffer_take(&login);
}

#endif
