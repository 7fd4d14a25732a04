/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nfs_server.h - storages that the hosts mount by NFS from an address of one of them. */
#ifndef HV_CLUSTERD_REQUESTS_NFS_SERVER_H
#define HV_CLUSTERD_REQUESTS_NFS_SERVER_H

#include "resource/state/cluster.h"

/* NULL: none. `s` may be NULL. */
const struct node *nfs_serving_host(const struct cluster *c, const struct storage *s);
/* The first storage that this host serves, or with NULL any host. NULL: none. */
const struct storage *nfs_served_storage(const struct cluster *c, const struct node *n);

#endif
