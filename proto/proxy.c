/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/proxy.h"

#include "base/subnet.h"
#include "base/text.h"
#include "base/utf8.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-_."
#define DOMAIN_MAX 253
#define LOGIN_MAX 1024

/* Of CURLcode, whose numbers never change. */
enum { NO_PROXY_NAME = 5, NO_CONNECTION = 7, TIMED_OUT = 28 };

const char *const proxy_variables[] = {"http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy",
				       "ALL_PROXY",  "no_proxy",    "NO_PROXY",	   NULL};

bool proxy_is_set(const Hv__Proxy *proxy)
{
	return proxy && *proxy->url;
}

/* ---- URLs */

static char *in_small_letters(char *text)
{
	for (char *c = text; *c; c++)
		if (*c >= 'A' && *c <= 'Z')
			*c = (char)(*c - 'A' + 'a');
	return text;
}

char *url_server(const char *url)
{
	const char *slashes = strstr(url, "://"), *host = slashes ? slashes + 3 : url;
	size_t len = strcspn(host, "/?#"), login = len;
	char *server;

	while (login && host[login - 1] != '@')
		login--;
	server = hv_xasprintf("%.*s%.*s", (int)(host - url), url, (int)(len - login), host + login);
	return in_small_letters(server);
}

/* In small letters, without brackets, port and final dot. */
static char *host_of(const char *url)
{
	_cleanup_free_ char *server = url_server(url);
	const char *slashes = strstr(server, "://"), *host = slashes ? slashes + 3 : server;
	size_t len = *host == '[' ? strcspn(++host, "]%") : strcspn(host, ":");

	return hv_xstrndup(host, len - (len && host[len - 1] == '.'));
}

/* ---- the decision */

static bool is_covered(const char *host, const char *exception)
{
	struct ip_address address, subnet;
	unsigned prefix = subnet_or_address_read(exception, &subnet);
	size_t rest = strlen(host) - strlen(exception);

	if (ip_read(host, &address))
		return prefix && subnet.family == address.family &&
		       ip_same_prefix(&address, &subnet, prefix);
	return text_ends(host, exception) && (!rest || host[rest - 1] == '.');
}

bool url_is_loopback(const char *url)
{
	_cleanup_free_ char *host = host_of(url);

	return is_covered(host, "localhost") || is_covered(host, "127.0.0.0/8") ||
	       is_covered(host, "::1");
}

bool proxy_takes(const Hv__Proxy *proxy, const char *url)
{
	_cleanup_free_ char *host = NULL;

	if (!proxy_is_set(proxy) || url_is_loopback(url))
		return false;
	host = host_of(url);
	for (size_t i = 0; i < proxy->n_exceptions; i++)
		if (is_covered(host, proxy->exceptions[i]))
			return false;
	return true;
}

bool proxy_takes_location(const Hv__Proxy *proxy, const char *location)
{
	const char *url = text_after(location, "s3:");

	return url && proxy_takes(proxy, url);
}

/* ---- the setting */

char *proxy_url_read(const char *text)
{
	int len = (int)strlen(text) - text_ends(text, "/");

	return in_small_letters(
	    hv_xasprintf("%s%.*s", strstr(text, "://") ? "" : "http://", len, text));
}

char *proxy_exception_read(const char *text)
{
	size_t dot = text_starts(text, "*.") ? 2 : text_starts(text, ".");

	return in_small_letters(hv_xstrdup(text + dot));
}

static bool is_domain(const char *text)
{
	size_t len = strlen(text);

	/* Digits and dots alone are a mistyped address. */
	return len && len <= DOMAIN_MAX && !text[strspn(text, NAME_LETTERS)] &&
	       text[strspn(text, "0123456789.")] && *text != '.' && text[len - 1] != '.' &&
	       !strstr(text, "..");
}

static bool is_proxy_url(const char *url)
{
	const char *scheme = text_starts(url, "https://") ? "https://" : "http://";
	const char *colon = strrchr(url, ':');
	_cleanup_free_ char *host = host_of(url), *again = NULL;
	bool ipv6 = strchr(host, ':') != NULL;
	struct ip_address address;
	int64_t port;

	if (!colon || !hv_parse_number(colon + 1, 1, UINT16_MAX, &port))
		return false;
	again = hv_xasprintf("%s%s%s%s:%u", scheme, ipv6 ? "[" : "", host, ipv6 ? "]" : "",
			     (unsigned)port);
	return strcmp(again, url) == 0 && (is_domain(host) || ip_read(host, &address));
}

static bool is_line(const char *text)
{
	_cleanup_free_ char *clean = utf8_line(text, LOGIN_MAX);

	return strcmp(clean, text) == 0;
}

const char *proxy_fault(const Hv__Proxy *proxy)
{
	struct ip_address subnet;

	if (proxy && strchr(proxy->url, '@'))
		return "the proxy's URL must not hold a login; give --user and --password-file";
	if (!proxy || !is_proxy_url(proxy->url))
		return "the proxy must be http://HOST:PORT or https://HOST:PORT";
	if (proxy->n_exceptions > PROXY_EXCEPTIONS_MAX)
		return "a proxy has at most 64 exceptions";
	for (size_t i = 0; i < proxy->n_exceptions; i++)
		if (!is_domain(proxy->exceptions[i]) &&
		    !subnet_or_address_read(proxy->exceptions[i], &subnet))
			return "an exception is a domain, an address or a subnet, such as "
			       "example.org or 10.0.0.0/8, without a port";
	if (!is_line(proxy->user) || strchr(proxy->user, ':') || !is_line(proxy->password))
		return "the user and the password must each be one line of at most 1024 bytes, "
		       "and the user cannot have a colon";
	return NULL;
}

/* ---- failures */

bool proxy_has_refused(struct proxy_outcome o)
{
	return o.connect_status == 401 || o.connect_status == 403 || o.connect_status == 407 ||
	       (!o.tls && o.status == 407);
}

char *proxy_failure(const Hv__Proxy *proxy, struct proxy_outcome o)
{
	long status = o.tls ? o.connect_status : o.status;

	if (status == 407 || (o.connect_status == 401 && *proxy->user)) /* as tinyproxy answers */
		return hv_xasprintf(
		    "the proxy %s %s (HTTP %ld); give its login with 'hvcluster proxy set --user "
		    "NAME --password-file FILE'",
		    proxy->url, *proxy->user ? "refuses the user or password" : "demands a login",
		    status);
	if (o.tls && status >= 300)
		return hv_xasprintf(
		    "the proxy %s %s the server (HTTP %ld); %s, or add an exception "
		    "with 'hvcluster proxy set --except'",
		    proxy->url, status < 500 ? "refuses" : "cannot reach", status,
		    status < 500 ? "have it allow this name and port" : "check the server's name");
	/* Without a tunnel, the proxy's own answers look like the server's. */
	if (!o.tls && (status == 401 || status == 403 || status >= 500))
		return hv_xasprintf(
		    "the proxy %s, or the server behind it, answers with HTTP status %ld; see the "
		    "proxy's log, or add an exception with 'hvcluster proxy set --except'",
		    proxy->url, status);
	if (!o.curl_code || status)
		return NULL;
	return hv_xasprintf("the proxy %s %s; check it and 'hvcluster proxy show'", proxy->url,
			    o.curl_code == NO_PROXY_NAME   ? "has a name that cannot be resolved"
			    : o.curl_code == NO_CONNECTION ? "cannot be reached"
			    : o.curl_code == TIMED_OUT
				? "does not answer in time, or waits for the server"
				: "has closed the connection, is no HTTP proxy, or has a "
				  "certificate that is not trusted");
}
