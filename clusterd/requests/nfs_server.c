/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/nfs_server.h"

#include "clusterd/views/view_api.h"
#include "resource/controller/fence/nfs_client.h"

#include <string.h>

/* `tried` is a server that is known to be no host. Each VM may have a storage, and most share one. */
static const struct node *serving_host(const struct cluster *c, const struct storage *s,
				       const char **tried)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct storage_sight *mount = nfs_mount_of(s, cluster_node_at(c, i)->id);
		const char *server = mount ? mount->nfs_server : *tried;
		const bool is_ipv6 = *server == '[';
		_cleanup_free_ char *address = NULL;
		const struct node *owner;

		if (strcmp(server, *tried) == 0)
			continue;
		address =
		    hv_xstrndup(server + is_ipv6, strcspn(server + is_ipv6, is_ipv6 ? "]" : ":"));
		owner = api_address_owner(c, address);
		if (owner)
			return owner;
		*tried = server;
	}
	return NULL;
}

const struct node *nfs_serving_host(const struct cluster *c, const struct storage *s)
{
	return serving_host(c, s, &(const char *){""});
}

const struct storage *nfs_served_storage(const struct cluster *c, const struct node *n)
{
	const char *tried = "";

	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct node *host = serving_host(c, cluster_storage_at(c, i), &tried);

		if (host && (!n || host == n))
			return cluster_storage_at(c, i);
	}
	return NULL;
}
