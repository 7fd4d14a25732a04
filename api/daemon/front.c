/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/front.h"

#include "base/subnet.h"
#include "base/text.h"

#include <strings.h>

#define LINES_MAX 32
#define MAPPED_BYTES 12 /* before an IPv4 address in one of IPv6 */

static struct front {
	char text[FRONT_TEXT_MAX];
	const char *names[LINES_MAX];
	size_t n_names;
	struct proxy {
		struct ip_address ip;
		unsigned prefix;
	} proxies[LINES_MAX];
	size_t n_proxies;
} front;

void front_set(const char *text)
{
	front = (struct front){0};
	snprintf(front.text, sizeof(front.text), "%s", text);
	for (char *rest = front.text; rest && front.n_names + front.n_proxies < LINES_MAX;) {
		char *value = strsep(&rest, "\n");
		const char *key = strsep(&value, " ");
		struct proxy *p = &front.proxies[front.n_proxies];

		if (value && strcmp(key, "name") == 0)
			front.names[front.n_names++] = value;
		if (value && strcmp(key, "proxy") == 0) {
			p->prefix = subnet_or_address_read(value, &p->ip);
			front.n_proxies += p->prefix > 0;
		}
	}
}

/* ---- proxies */

bool front_trusts(const struct in6_addr *address)
{
	size_t skipped = IN6_IS_ADDR_V4MAPPED(address) ? MAPPED_BYTES : 0;
	struct ip_address ip = {.family = skipped ? AF_INET : AF_INET6};

	memcpy(ip.bytes, address->s6_addr + skipped, sizeof(ip.bytes) - skipped);
	for (const struct proxy *p = front.proxies; p < front.proxies + front.n_proxies; p++)
		if (p->ip.family == ip.family && ip_same_prefix(&p->ip, &ip, p->prefix))
			return true;
	return false;
}

/* Of "HOST", "HOST:PORT" or "[IPV6]:PORT", or of a bare address of IPv6. The caller frees. */
static char *host_of(const char *site, bool *ret_has_port)
{
	const char *colon = strchr(site, ':');

	if (*site == '[') {
		*ret_has_port = strstr(site, "]:") != NULL;
		return hv_xstrndup(site + 1, strcspn(site + 1, "]"));
	}
	*ret_has_port = colon && !strchr(colon + 1, ':');
	return hv_xstrndup(site, *ret_has_port ? (size_t)(colon - site) : strlen(site));
}

/* Some load balancers add the client's port. */
static bool read_forwarded(const char *entry, struct in6_addr *ret)
{
	bool has_port;
	_cleanup_free_ char *host = host_of(entry, &has_port);
	struct ip_address ip;
	size_t skipped;

	if (!ip_read(host, &ip))
		return false;
	skipped = ip.family == AF_INET ? MAPPED_BYTES : 0;
	*ret = (struct in6_addr){.s6_addr = {[10] = 0xff, [11] = 0xff}};
	memcpy(ret->s6_addr + skipped, ip.bytes, sizeof(ip.bytes) - skipped);
	return true;
}

struct in6_addr front_client(const struct request *r, const struct in6_addr *sender)
{
	struct in6_addr client = *sender;

	for (size_t i = r->n_forwarded; i > 0 && front_trusts(&client); i--)
		if (!read_forwarded(r->forwarded[i - 1], &client))
			break;
	return client;
}

/* ---- origins */

bool front_is_own_page(const struct request *r)
{
	const char *site = r->origin ? text_after(r->origin, "https://") : NULL;
	_cleanup_free_ char *name = NULL, *asked = NULL;
	bool has_port;

	if (!site || !r->host)
		return false;
	if (strcasecmp(site, r->host) == 0)
		return true;
	name = host_of(site, &has_port);
	/* Only the proxy knows on which port the browser has reached it. */
	if (r->forwarded_port &&
	    strcmp(has_port ? strrchr(site, ':') + 1 : "443", r->forwarded_port) != 0)
		return false;
	asked = host_of(r->host, &has_port);
	/* No proxy has changed this Host, so the page is another service's, on another port. */
	if (has_port && strcasecmp(name, asked) == 0)
		return false;
	for (size_t i = 0; i < front.n_names; i++)
		if (strcasecmp(name, front.names[i]) == 0)
			return true;
	return false;
}

enum refusal front_check_origin(const struct request *r)
{
	bool only_reads = !r->websocket && (request_is(r, "GET") || request_is(r, "HEAD"));
	/* A browser repeats a password as it does a cookie. Other clients send no Origin. */
	bool by_browser = r->authorization ? r->password && r->origin : r->cookie != NULL;

	if (!by_browser || only_reads)
		return REFUSAL_NONE;
	return front_is_own_page(r) ? REFUSAL_NONE : REFUSAL_FOREIGN_ORIGIN;
}
