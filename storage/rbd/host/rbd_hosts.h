/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_hosts.h - the cluster's hosts as each Ceph pool sees them, for locks and the blocklist. Any thread. */
#ifndef HV_STORAGE_RBD_HOST_RBD_HOSTS_H
#define HV_STORAGE_RBD_HOST_RBD_HOSTS_H

#include "proto/ceph.pb-c.h"

void rbd_hosts_set(const Hv__RbdHostsList *list);
/* Sets image->hosts, unless this host is outside the cluster or the pool was not added. */
void rbd_hosts_give(Hv__RbdImage *image);
/* Fenced hosts are blocked only once, because a clusterd that hangs does not tell of their return. */
void rbd_hosts_blocked(const char *pool);

#endif
