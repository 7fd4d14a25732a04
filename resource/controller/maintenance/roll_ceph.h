/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * roll_ceph.h - a roll takes no further host while Ceph lacks redundancy.
 *
 * PURE. Hosts may run Ceph's OSDs and monitors, and guests hang if the next host goes before the last
 * one has caught up. Returned texts are malloc'ed.
 */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_ROLL_CEPH_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_ROLL_CEPH_H

#include "resource/state/cluster_priv.h"

/* Why the current host has to wait; NULL: it need not. */
char *roll_ceph_obstacle(const struct cluster *c);
/* Time in which Ceph copies data does not count against the roll's limit. */
void roll_ceph_extend(struct cluster *c);
/* How much longer an updated host is watched, until Ceph's word on it has arrived. */
uint32_t roll_ceph_lag_s(const struct cluster *c);
/* NULL: the recovery of each Ceph can be seen. */
char *roll_ceph_warning(const struct cluster *c);

#endif
