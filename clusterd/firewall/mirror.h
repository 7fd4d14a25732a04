/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mirror.h - tells hypervisord what changes in the firewall. A change of many VMs takes several turns of the loop. */
#ifndef HV_CLUSTERD_FIREWALL_MIRROR_H
#define HV_CLUSTERD_FIREWALL_MIRROR_H

#include "clusterd/firewall/message.h"
#include "clusterd/firewall/shares.h"
#include "proto/hypervisor.pb-c.h"

/* Begins zeroed. */
struct firewall_mirror {
	struct firewall_shares shares;
	bool begun, needs_nics;
	bool lacks_nics; /* it has looked while the cache was still reading */
	bool pending;	 /* as in HvFirewall */
	bool is_cut;	 /* the shares are too large, so hypervisord gets an HvFirewall that fits */
	uint64_t stamp, nics_stamp; /* of the latest look */
	uint64_t groups_stamp;	    /* of those that were sent */
	uint64_t index;		    /* that hypervisord was told last */
};

/* Call before jobs and permits are sent. It does nothing unless groups, guards, tags, projects or NICs have changed. */
void firewall_mirror_send(struct firewall_mirror *m, const struct cluster *c,
			  struct kept_cache *kept,
			  void (*request)(void *user, const Hv__HvRequest *req), void *user);

/* Tells hypervisord the log's index, for `firewall set --wait`. Call after firewall_mirror_send(). */
void firewall_mirror_confirm(struct firewall_mirror *m, const struct cluster *c,
			     void (*request)(void *user, const Hv__HvRequest *req), void *user);

/* Is only a part of a change sent? Then jobs must wait. */
bool firewall_mirror_is_busy(const struct firewall_mirror *m);
/* That, or has the cache read NICs that hypervisord has not been told? */
bool firewall_mirror_lags(const struct firewall_mirror *m, const struct kept_cache *kept);
void firewall_mirror_forget(struct firewall_mirror *m);
/* For another hypervisord. Cheaper than forgetting thousands of shares and making them again. */
void firewall_mirror_start_over(struct firewall_mirror *m);

#endif
