/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nfs_client.h - hosts' NFS mounts, and whether their locks can be released (nfs_release.h).
 *
 * PURE. The brain, `check` and the forecast all ask nfs_obstacle(). A storage may be NULL.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_NFS_CLIENT_H
#define HV_RESOURCE_CONTROLLER_FENCE_NFS_CLIENT_H

#include "resource/state/cluster_priv.h"

struct nfs_obstacle {
	const char *why, *remedy; /* "the host" is the one whose locks stay */
};

/* Takes the NFS part of a look that has succeeded. */
void nfs_client_seen(struct cluster *c, struct node *n, struct storage_sight *sight,
		     const Hv__StorageSight *seen);
/* Would nfs_client_seen() change something? */
bool nfs_client_is_news(const struct cluster *c, const struct node *n,
			const struct storage_sight *sight, const Hv__StorageSight *seen);
void nfs_client_booted(struct cluster *c, struct node *n);

/* The storage of the VM's place `k`; NULL: only media are there, whose locks keep nobody out. */
const struct storage *nfs_disk_storage(const struct cluster *c, const struct vm *vm, size_t k);
/* NULL: the node does not have the storage by NFS. */
const struct storage_sight *nfs_mount_of(const struct storage *s, hv_node_id node);
bool nfs_mounts_from(const struct storage *s, hv_node_id node, const char *server);
uint32_t nfs_lease_s(const struct storage_sight *mount);
/* May a server know the node as this client? */
bool nfs_may_be_called(const struct node *n, const char *client);

/* These need a node with nfs_mount_of(). The host that would make the call; 0: none can. */
hv_node_id nfs_caller(const struct cluster *c, const struct node *victim, const struct storage *s);
/* Why the node's locks stay when this level has fenced it, 0: its first. NULL: they are released. */
const struct nfs_obstacle *nfs_obstacle(const struct cluster *c, const struct node *n,
					const struct storage *s, uint32_t level);

#endif
