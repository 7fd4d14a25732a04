/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mirror.h - the firewall as hypervisord gets it, and as `firewall explain` judges it. */
#ifndef HV_CLUSTERD_FIREWALL_MIRROR_H
#define HV_CLUSTERD_FIREWALL_MIRROR_H

#include "clusterd/requests/kept_cache.h"
#include "proto/hypervisor.pb-c.h"

#define FIREWALL_MESSAGE_MAX (HV_HV_FRAME_MAX - 4096)

/* Begins zeroed, also for another hypervisord. */
struct firewall_mirror {
	bool sent, needs_nics, pending;
	uint64_t stamp, nics_stamp; /* from which the message was made */
	uint64_t hash;		    /* of the message */
	uint64_t index;		    /* that hypervisord was told last */
};

/* Call before jobs and permits are sent. It does nothing unless groups, guards, tags, projects or NICs have changed. */
void firewall_mirror_send(struct firewall_mirror *m, const struct cluster *c,
			  struct kept_cache *kept,
			  void (*request)(void *user, const Hv__HvRequest *req), void *user);

/* Tells hypervisord the log's index, for `firewall set --wait`. Call after firewall_mirror_send(). */
void firewall_mirror_confirm(struct firewall_mirror *m, const struct cluster *c,
			     void (*request)(void *user, const Hv__HvRequest *req), void *user);

/* Has the cache read NICs that hypervisord has not been told? */
bool firewall_mirror_lags(const struct firewall_mirror *m, const struct kept_cache *kept);

/* ---- message.c */
/* The peers have the NICs that the cache has read. The caller frees. */
Hv__HvFirewall *firewall_message(const struct cluster *c, const struct kept_cache *kept);
/* Does a rule name a peer, or a NIC have guards or addresses? */
bool firewall_needs_nics(const struct cluster *c);

/* ---- message_fit.c */
/* Leaves out the largest parts until the message fits, and closes the VMs that need them. False: it had to. */
bool firewall_message_fit(const struct cluster *c, Hv__HvFirewall *message, size_t max_bytes);

#endif
