/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * upgrade.h - when the cluster's level rises (level.h).
 *
 * PURE, and the same in every release: hosts of two releases compute it together.
 *
 * 1. While a host speaks the former level, the upgrade waits for it. A host that is off keeps the
 *    level that it spoke last.
 * 2. When all configured hosts speak a higher one, the trial begins. For a day each host may go back
 *    to the former release, which ends the trial.
 * 3. After that day, or 'upgrade finish', the cluster's level rises to the lowest that is spoken. A
 *    daemon of a lower level takes part no more.
 *
 * A new cluster has the level of its first members at once, and so has one that comes from level 1,
 * whose release never takes part in a group with later ones (quorum/cpg_link.c).
 */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_UPGRADE_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_UPGRADE_H

#include "resource/state/cluster_priv.h"

#define UPGRADE_TRIAL_US (24 * 3600 * HV_US_PER_S)

/* At the end of each step: what was decided in it was decided at the level before. */
void upgrade_settle(struct cluster *c);
/* A host that may be at work with the release of level 1, in a group of its own: for this cluster it
 * is lost, and is fenced when that is armed. */
const struct node *upgrade_left_out(const struct cluster *c);

#endif
