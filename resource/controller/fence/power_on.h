/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * power_on.h - `host power on`: an offline host is switched on by its fence devices.
 *
 * PURE. Any level may have switched the host off, so one operation goes through all devices that switch
 * power. It takes the last level first, because a BMC needs its outlet. The last device to run decides
 * the result; another's failure is a warning.
 *
 * An "on" between the "off" of two outlets would make their proof false. So the operation does not begin
 * or go on during the host's fencing, and fencing waits until its agent has ended.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_POWER_ON_H
#define HV_RESOURCE_CONTROLLER_FENCE_POWER_ON_H

#include "resource/state/cluster_priv.h"

/* corosync sees the host, so it runs. */
bool power_on_is_needless(const struct node *n);
void power_on_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);
/* Cancels the host's operation. True: it has not ended yet. */
bool power_on_stop(struct cluster *c, const struct node *n);

#endif
