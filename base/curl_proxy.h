/* SPDX-License-Identifier: GPL-2.0-or-later */
/* curl_proxy.h - sends a transfer the way that proto/proxy.h decides. For programs with libcurl. */
#ifndef HV_BASE_CURL_PROXY_H
#define HV_BASE_CURL_PROXY_H

#include "proto/proxy.h"
#include "proto/proxy_login.h"

#include <curl/curl.h>
#include <strings.h>

/* Sets the URL too. Without a proxy in the cluster, libcurl follows the environment. */
static inline void curl_proxy_aim(CURL *curl, const Hv__Proxy *proxy, const char *url)
{
	bool takes = proxy_takes(proxy, url);

	curl_easy_setopt(curl, CURLOPT_URL, url);
	if (!proxy || !*proxy->url)
		return;
	curl_easy_setopt(curl, CURLOPT_PROXY, takes ? proxy->url : "");
	curl_easy_setopt(curl, CURLOPT_NOPROXY, "");
	if (takes && *proxy->user) {
		_cleanup_free_ char *login = proxy_curl_login(proxy);

		curl_easy_setopt(curl, CURLOPT_PROXYUSERPWD, login);
	}
}

static inline struct proxy_outcome curl_proxy_outcome(CURL *curl, const char *url, CURLcode code)
{
	struct proxy_outcome o = {.curl_code = (int)code,
				  .tls = strncasecmp(url, "https:", 6) == 0};
	long opened = 0, sent = 0;

	curl_easy_getinfo(curl, CURLINFO_HTTP_CONNECTCODE, &o.connect_status);
	curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &o.status);
	/* A tunnel that an earlier transfer has opened gives no status, but needs no new connection. */
	curl_easy_getinfo(curl, CURLINFO_NUM_CONNECTS, &opened);
	curl_easy_getinfo(curl, CURLINFO_REQUEST_SIZE, &sent);
	if (o.tls && !o.connect_status && !opened && sent)
		o.connect_status = 200;
	return o;
}

/* After the transfer: as proxy_failure(), and NULL if it went another way. */
static inline char *curl_proxy_failure(CURL *curl, const Hv__Proxy *proxy, const char *url,
				       CURLcode code)
{
	return proxy_takes(proxy, url) ? proxy_failure(proxy, curl_proxy_outcome(curl, url, code))
				       : NULL;
}

#endif
