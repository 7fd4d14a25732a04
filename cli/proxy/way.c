/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/proxy/way.h"

#include "base/text.h"
#include "proto/proxy_login.h"

#include <strings.h>

Hv__ProxyAccess *proxy_way(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ProxyRequest query = HV__PROXY_REQUEST__INIT;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_PROXY_ACCESS, &query.base, &r) !=
	    HV_OK)
		return NULL;
	return steal_ptr(r->proxy_access);
}

char *proxy_curl_config(const Hv__Proxy *proxy, const char *url)
{
	struct buffer b = {0};

	buffer_printf(&b, "\n");
	if (!proxy_is_set(proxy))
		return buffer_take(&b);
	buffer_printf(&b, "proxy = \"%s\"\nnoproxy = \"%s", proxy->url,
		      !url			? PROXY_LOOPBACK
		      : proxy_takes(proxy, url) ? ""
						: "*");
	for (size_t i = 0; !url && i < proxy->n_exceptions; i++)
		buffer_printf(&b, ",%s", proxy->exceptions[i]);
	buffer_printf(&b, "\"\n");
	if (*proxy->user) {
		_cleanup_free_ char *login = proxy_curl_login(proxy);

		buffer_printf(&b, "proxy-user = \"%s\"\n", login);
	}
	return buffer_take(&b);
}

struct proxy_outcome proxy_curl_outcome(const char *line, int exit_status, char **ret_url)
{
	struct proxy_outcome o = {.curl_code = exit_status};
	char *rest;

	o.connect_status = strtol(line, &rest, 10);
	o.status = strtol(rest, &rest, 10);
	*ret_url = hv_xstrdup(rest > line && *rest == ' ' ? rest + 1 : "");
	o.tls = strncasecmp(*ret_url, "https:", strlen("https:")) == 0;
	return o;
}
