/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/corosync_links.h"

#include <string.h>

char *ring_link_key(hv_node_id peer, size_t link)
{
	return hv_xasprintf("stats.knet.node%u.link%zu.connected", peer, link);
}

enum ring_link ring_link_state(const char *output, hv_node_id peer, size_t link)
{
	_cleanup_free_ char *key = ring_link_key(peer, link);
	const char *at = strstr(output, key);

	if (!at)
		return RING_LINK_UNKNOWN;
	at += strcspn(at, "=\n");
	if (strncmp(at, "= 0", 3) == 0)
		return RING_LINK_DOWN;
	return strncmp(at, "= 1", 3) == 0 ? RING_LINK_UP : RING_LINK_UNKNOWN;
}
