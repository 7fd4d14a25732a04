/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync_links.h - how corosync is asked whether a link to another host works. PURE. */
#ifndef HV_SETUP_COROSYNC_LINKS_H
#define HV_SETUP_COROSYNC_LINKS_H

#include "base/base.h"
#include "proto/ids.h"

/* The first words of the command; one key or more follow. */
#define RING_LINK_COMMAND "corosync-cmapctl", "-m", "stats", "-g"

/* The caller frees. */
char *ring_link_key(hv_node_id peer, size_t link);

/* Transports other than knet have no such keys, so their links are unknown. */
enum ring_link { RING_LINK_UNKNOWN, RING_LINK_DOWN, RING_LINK_UP };
enum ring_link ring_link_state(const char *output, hv_node_id peer, size_t link);

#endif
