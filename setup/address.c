/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/address.h"

#include "pki/nodes.h"
#include "proto/ids.h"
#include "setup/command.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <string.h>

/* Their names begin like this. */
static const char *const inner[] = {"virbr", "vnet", "veth", "docker", "br-",
				    "lxc",   "tap",  "cni",  "podman", "macvtap"};

static bool is_inner(const char *interface)
{
	for (size_t i = 0; i < ARRAY_SIZE(inner); i++)
		if (strncmp(interface, inner[i], strlen(inner[i])) == 0)
			return true;
	return false;
}

/* The interface of the default route, "" if there is none: /proc/net/route, see proc(5). */
static void default_interface(char ret[IF_NAMESIZE])
{
	FILE *f = fopen("/proc/net/route", "re");
	char line[256], name[IF_NAMESIZE];
	unsigned long to, gateway, flags, refs, use, metric, mask, best = ~0UL;

	*ret = '\0';
	while (f && fgets(line, sizeof(line), f))
		if (sscanf(line, "%15s %lx %lx %lx %lu %lu %lu %lx", name, &to, &gateway, &flags,
			   &refs, &use, &metric, &mask) == 8 &&
		    to == 0 && mask == 0 && metric < best) {
			best = metric;
			memcpy(ret, name, sizeof(name));
		}
	if (f)
		fclose(f);
}

static bool write_down(const struct ifaddrs *a, struct own_address *ret)
{
	const struct sockaddr_in *v4 = (const struct sockaddr_in *)a->ifa_addr;
	const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)a->ifa_addr;
	const void *bytes;

	if (!a->ifa_addr || !(a->ifa_flags & IFF_UP) || (a->ifa_flags & IFF_LOOPBACK) ||
	    is_inner(a->ifa_name))
		return false;
	if (a->ifa_addr->sa_family == AF_INET)
		bytes = &v4->sin_addr;
	else if (a->ifa_addr->sa_family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&v6->sin6_addr))
		bytes = &v6->sin6_addr;
	else
		return false;
	snprintf(ret->interface, sizeof(ret->interface), "%s", a->ifa_name);
	return inet_ntop(a->ifa_addr->sa_family, bytes, ret->text, sizeof(ret->text)) &&
	       !pki_address_is_shared(ret->text);
}

/* Smaller is better. */
static int rank(const struct own_address *a, const char *interface)
{
	return 2 * (strcmp(a->interface, interface) != 0) + (strchr(a->text, ':') != NULL);
}

size_t own_addresses(struct own_address ret[ADDRESSES_MAX])
{
	char interface[IF_NAMESIZE];
	struct ifaddrs *all = NULL;
	size_t n = 0;

	default_interface(interface);
	if (getifaddrs(&all) != 0)
		return 0;
	for (const struct ifaddrs *a = all; a && n < ADDRESSES_MAX; a = a->ifa_next) {
		struct own_address one;
		size_t at = n;

		if (!write_down(a, &one))
			continue;
		for (; at > 0 && rank(&ret[at - 1], interface) > rank(&one, interface); at--)
			ret[at] = ret[at - 1];
		ret[at] = one;
		n++;
	}
	freeifaddrs(all);
	return n;
}

bool address_may_change(const char *address)
{
	char line[512];

	return command_ask(ARGV("ip", "-o", "address", "show", "dynamic", "to", address), line,
			   sizeof(line)) &&
	       *line;
}

char *site_address_split(const char *address, const char **ret_port)
{
	const char *colon = strchr(address, ':'), *end = strchr(address, ']');

	if (*address == '[' && end && (!end[1] || end[1] == ':')) {
		*ret_port = end[1] ? end + 2 : NULL;
		return hv_xstrndup(address + 1, (size_t)(end - address - 1));
	}
	*ret_port = colon && !strchr(colon + 1, ':') ? colon + 1 : NULL;
	return hv_xstrndup(address, *ret_port ? (size_t)(colon - address) : strlen(address));
}

bool site_address_valid(const char *address)
{
	const char *port;
	_cleanup_free_ char *host = site_address_split(address, &port);
	struct in6_addr ipv6;
	int64_t number;

	if ((*address == '[' || strchr(host, ':')) && inet_pton(AF_INET6, host, &ipv6) != 1)
		return false;
	return strlen(address) <= HV_NAME_MAX && hv_address_valid(host) &&
	       (!port || hv_parse_number(port, 1, UINT16_MAX, &number));
}
