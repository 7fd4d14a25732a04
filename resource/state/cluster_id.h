/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_id.h - a random number that tells this cluster's log from any other. PURE.
 *
 * It marks the cluster's LUNs and VMs' records. It never changes, and a saved configuration does not
 * pass it on, because the new cluster's log counts from the beginning. Before GATE_RECORDS only a
 * cluster with a LUN has one.
 */
#ifndef HV_RESOURCE_STATE_CLUSTER_ID_H
#define HV_RESOURCE_STATE_CLUSTER_ID_H

#include "resource/state/cluster.h"

/* False while GATE_RECORDS is closed. */
bool cluster_has_id(const struct cluster *c);
/* 16 hexadecimal digits. The caller frees. */
char *cluster_id_text(const struct cluster *c);

/* Does nothing if the cluster has one. */
void cluster_id_make(struct cluster *c);
/* At the end of each step. */
void cluster_id_settle(struct cluster *c);

#endif
