/* SPDX-License-Identifier: GPL-2.0-or-later */
/* message.h - the firewall as hypervisord has it, and as `firewall explain` judges it. The caller frees what is returned. */
#ifndef HV_CLUSTERD_FIREWALL_MESSAGE_H
#define HV_CLUSTERD_FIREWALL_MESSAGE_H

#include "clusterd/requests/kept_cache.h"
#include "proto/filter.pb-c.h"
#include "resource/state/firewall.h"

#define FIREWALL_MESSAGE_MAX (HV_HV_FRAME_MAX - 4096)

/* The peers have the NICs that the cache has read. */
Hv__HvFirewall *firewall_message(const struct cluster *c, const struct kept_cache *kept);
Hv__FilterGroup *firewall_group_message(const struct cluster *c, const struct firewall_group *g);
/* What the VM adds to it, or for "" the networks. `kept` is NULL unless firewall_needs_nics(). */
Hv__FilterShare *firewall_share(const struct cluster *c, const struct kept_cache *kept,
				const char *uuid);
/* Does a rule name a peer, or a NIC have guards or addresses? */
bool firewall_needs_nics(const struct cluster *c);

/* ---- message_fit.c */
/* Leaves out the largest parts until the message fits, and closes the VMs that need them. False: it had to. */
bool firewall_message_fit(const struct cluster *c, Hv__HvFirewall *message, size_t max_bytes);

#endif
