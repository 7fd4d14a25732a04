/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * shares.h - each VM's share of the firewall as hypervisord has it (proto/firewall_change.h), and which are stale.
 *
 * A share depends on its VM, on how groups use the VM's keys, and on the networks. So a tag makes one share stale, a
 * group those of the VMs that it selects or names, and a network all.
 */
#ifndef HV_CLUSTERD_FIREWALL_SHARES_H
#define HV_CLUSTERD_FIREWALL_SHARES_H

#include "clusterd/requests/kept_cache.h"
#include "proto/filter.pb-c.h"

/* Begins zeroed. */
struct firewall_shares {
	struct set all; /* by UUID */
	struct vm_share **stale;
	size_t n_stale;
	size_t weight;	      /* their bytes; a share that no frame could take counts as too many */
	struct key_use *uses; /* ascending */
	size_t n_uses;
	struct sent_group *groups; /* ascending name */
	size_t n_groups;
	uint64_t groups_hash, common_hash, vms_stamp; /* of the state that was looked at last */
};

/* `kept` is NULL if no share needs NICs. */
/* Marks the shares that may have changed. `settled`: the cache has read all NICs. */
void firewall_shares_look(struct firewall_shares *s, const struct cluster *c,
			  const struct kept_cache *kept, bool settled);
/* The caller knows that no VM's share has changed since the last look. */
void firewall_shares_keep_up(struct firewall_shares *s, const struct cluster *c);
/* Makes as many stale shares anew as a turn of the loop and a frame allow, and adds those that differ. `must_pause` may be NULL. */
void firewall_shares_renew(struct firewall_shares *s, const struct cluster *c,
			   const struct kept_cache *kept, bool (*must_pause)(void),
			   Hv__HvFirewallChange *to);
/* Adds the groups that differ from those of its last call. */
void firewall_shares_renew_groups(struct firewall_shares *s, const struct cluster *c,
				  Hv__HvFirewallChange *to);
bool firewall_shares_are_too_large(const struct firewall_shares *s);
/* hypervisord is to be sent all anew. */
void firewall_shares_forget(struct firewall_shares *s);
void firewall_shares_done(struct firewall_shares *s);

#endif
