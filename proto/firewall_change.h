/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewall_change.h - brings an HvFirewall up to date by an HvFirewallChange. Pure.
 *
 * The firewall is the sum of its VMs' shares. A peer's list has an entry as often as the shares have it, so the
 * entry stays while any VM still brings it.
 */
#ifndef HV_PROTO_FIREWALL_CHANGE_H
#define HV_PROTO_FIREWALL_CHANGE_H

#include "proto/firewall_policy.h"

/* Begins zeroed. Both lists ascend. */
struct firewall_news {
	char **peers;	/* whose entries have changed */
	char **flipped; /* the UUIDs of VMs that have become filtered, or unfiltered */
	size_t n_peers, n_flipped;
};
void firewall_news_done(struct firewall_news *news);

/* Adds a part to *whole, which may be NULL. */
void firewall_change_gather(Hv__HvFirewallChange **whole, const Hv__HvFirewallChange *part);
/* Ignores `anew` and `peers_pending`. False: a share is malformed, and nothing has changed. */
bool firewall_change_apply(Hv__HvFirewall *f, const Hv__HvFirewallChange *change,
			   struct firewall_news *news);

/* Takes the bytes. */
static inline void firewall_shares_append(ProtobufCBinaryData **list, size_t *count,
					  ProtobufCBinaryData packed)
{
	*list = hv_xrealloc(*list, *count + 1, sizeof(**list));
	(*list)[(*count)++] = packed;
}

#endif
