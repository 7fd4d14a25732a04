/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/site/hosts.h"

#include "pki/nodes.h"
#include "proto/message.h"

#include <netdb.h>
#include <string.h>

#define LINKS 2 /* of each host; further ones are rarely routed */

static void add_address(Hv__SiteHost *host, const char *name)
{
	char text[HV_NAME_MAX + 1];
	struct addrinfo *a = NULL;

	if (!*name || getaddrinfo(name, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &a))
		return;
	if (!getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST) &&
	    hv_address_valid(text) && strncmp(text, "127.", 4) != 0 && strcmp(text, "::1") != 0)
		MESSAGE_APPEND(host, addresses, hv_xstrdup(text));
	freeaddrinfo(a);
}

void site_hosts_add_addresses(const char *root, Hv__SiteHost *const *hosts, size_t n)
{
	_cleanup_free_ struct pki_nodes *nodes = hv_xcalloc(1, sizeof(*nodes));

	pki_nodes_read(root, nodes);
	for (size_t i = 0; i < n; i++) {
		const struct pki_node *node = pki_node_of(nodes, hosts[i]->name);

		for (size_t k = 0; node && k < PKI_LINKS && hosts[i]->n_addresses < LINKS; k++)
			add_address(hosts[i], node->addresses[k]);
	}
}

bool site_hosts_have_address(Hv__SiteHost *const *hosts, size_t n, const char *address)
{
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < hosts[i]->n_addresses; k++)
			if (strcmp(hosts[i]->addresses[k], address) == 0)
				return true;
	return false;
}
