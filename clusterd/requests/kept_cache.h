/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * kept_cache.h - what each VM's present definition names (hypervisor/definition/kept.h).
 *
 * Reading thousands of definitions would hold up the main loop. So they are read a few in each turn,
 * and again only when they have changed. An index leads from a file or a MAC address to its VMs.
 */
#ifndef HV_CLUSTERD_REQUESTS_KEPT_CACHE_H
#define HV_CLUSTERD_REQUESTS_KEPT_CACHE_H

#include "base/subnet.h"
#include "clusterd/firewall/vm_nics.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/xml/xpath.h"
#include "resource/state/cluster.h"
#include "resource/state/set.h"

/* Begins zeroed. */
struct kept_cache {
	struct set vms;	 /* by UUID */
	struct set uses; /* by key, then by the VM's name */
	uint64_t stamp;	 /* vm_news_stamp() of the state that was read in full */
	bool whole;
	size_t next;	       /* until it is whole: the VM behind which reading goes on */
	uint64_t nics_stamp;   /* changes with the NICs of any VM that was read */
	uint64_t leases_stamp; /* likewise with its project and its addresses from subnets */
	struct kept_records *records;
	struct lease_index *leases;
	bool (*must_pause)(void); /* has the turn had enough of work on all VMs? May be NULL */
};

/* The daemon's own. Main thread only. */
struct kept_cache *kept_cache_main(void);

/* Reads some more definitions. False: not all yet, call again in the next turn. */
bool kept_cache_fill(struct kept_cache *cache, const struct cluster *c);
/* After kept_cache_fill() was true for this state. Borrowed until its next call. */
const struct kept_list *kept_cache_of(const struct kept_cache *cache, const struct vm *vm);
const struct xpath_values *kept_cache_bridges(const struct kept_cache *cache, const struct vm *vm);
const struct xpath_values *kept_cache_macs(const struct kept_cache *cache, const struct vm *vm);
const struct xpath_values *kept_cache_addresses(const struct kept_cache *cache,
						const struct vm *vm);
/* At any time; a VM that has not been read has none. */
const struct vm_nics *kept_cache_nics(const struct kept_cache *cache, const struct vm *vm);
/* For one VM, at once. Borrowed until the next read or fill. */
const struct kept_list *kept_cache_read(struct kept_cache *cache, const struct cluster *c,
					const struct vm *vm);

/* The rest needs a filled cache. All that a VM holds: also by its task, snapshots and former disks. */
const struct kept_list *kept_cache_held(const struct kept_cache *cache, const char *uuid);
/* The UUID of the n-th VM, by name, whose files may clash with `k`. NULL: there are no more. */
const char *kept_cache_rival(const struct kept_cache *cache, const struct kept *k, size_t n);
const char *kept_cache_mac_user(const struct kept_cache *cache, const char *mac, size_t n);
/* Likewise for the VMs whose `--ip` or `addresses=` has just this network of that address. */
const char *kept_cache_address_user(const struct kept_cache *cache, const char *bridge,
				    const struct ip_address *ip, unsigned prefix, size_t n);
/* A file whose first *ret_bytes are all VMs' KeptRecords, for a child. Malloc'ed; NULL: errno. */
char *kept_cache_records(struct kept_cache *cache, uint64_t *ret_bytes);

void kept_cache_done(struct kept_cache *cache);

#endif
