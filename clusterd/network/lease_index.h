/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lease_index.h - all VMs' DHCP leases, as hypervisord is sent them.
 *
 * The cache of definitions (kept_cache.h) renews a VM's entries when it changes. So a network's message
 * parses nothing, and the leases that compete for a host name stand side by side.
 */
#ifndef HV_CLUSTERD_NETWORK_LEASE_INDEX_H
#define HV_CLUSTERD_NETWORK_LEASE_INDEX_H

#include "clusterd/firewall/vm_nics.h"
#include "hypervisor/xml/xpath.h"
#include "proto/network.pb-c.h"
#include "resource/state/cluster.h"

/* A lease and its texts share one allocation, since each message reads thousands of leases. */
struct indexed_lease {
	Hv__DhcpLease message; /* its host name is the VM's label, which it may not get */
	char *addresses[2];
	char *network, *vm;
	char *bridge;  /* of its NIC; empty: the definition lacks that NIC */
	size_t number; /* among the VM's */
	bool has_project;
	bool is_namesake; /* the label is just the VM's name */
	char texts[];
};

/* The index's entries for one VM. Begins zeroed. */
struct vm_leases {
	struct indexed_lease **leases;
	struct bridge_tenant **tenants;
	size_t n_leases, n_tenants;
};

struct lease_index *lease_index_new(void);
/* After all VMs were dropped. Takes NULL. */
void lease_index_free(struct lease_index *x);
void lease_index_add(struct lease_index *x, const struct vm *vm, const struct vm_nics *nics,
		     const struct xpath_values *bridges, struct vm_leases *ret);
void lease_index_drop(struct lease_index *x, struct vm_leases *of);

/* A network's leases, by label, VM and number. Borrowed. */
struct indexed_lease *const *lease_index_of(const struct lease_index *x, const char *network,
					    size_t *ret_count);
/* Do VMs of several projects have a NIC on this bridge? */
bool lease_index_is_shared(const struct lease_index *x, const char *bridge);
/* The only project whose VMs have a NIC on this bridge; NULL: there are none, or several. */
const char *lease_index_tenant(const struct lease_index *x, const char *bridge);

#endif
