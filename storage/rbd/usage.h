/* SPDX-License-Identifier: GPL-2.0-or-later */
/* usage.h - the sizes of the disks in Ceph's pools, with one call for each pool. For helper programs. */
#ifndef HV_STORAGE_RBD_USAGE_H
#define HV_STORAGE_RBD_USAGE_H

#include "base/base.h"
#include "proto/usage.pb-c.h"

/* Is the disk in a pool that rbd_measure() reads? */
bool rbd_is_measured(const Hv__UsageQuestion *q, const Hv__KeptFile *kept);
void rbd_measure(const Hv__UsageQuestion *q, Hv__Usage *usage);

#endif
