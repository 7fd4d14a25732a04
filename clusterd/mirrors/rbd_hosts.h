/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_hosts.h - tells hypervisord the hosts' addresses in each Ceph pool, and which are fenced. */
#ifndef HV_CLUSTERD_MIRRORS_RBD_HOSTS_H
#define HV_CLUSTERD_MIRRORS_RBD_HOSTS_H

#include "proto/ceph.pb-c.h"
#include "resource/state/cluster.h"

/* Only for a current state: in an old one a host may be fenced that runs VMs now. The caller frees. */
Hv__RbdHostsList *rbd_hosts_of(const struct cluster *c);

#endif
