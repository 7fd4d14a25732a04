/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * removal_warning.h - the data that leaves the cluster with a dead host. The brain lets such a host go,
 * because waiting does not bring its disks back. A living one must hand its VMs over first.
 */
#ifndef HV_CLUSTERD_REQUESTS_REMOVAL_WARNING_H
#define HV_CLUSTERD_REQUESTS_REMOVAL_WARNING_H

#include "resource/state/cluster.h"

/* NULL: no VM has its current disks or its replica on that host. The caller frees. */
char *removal_warning(const struct cluster *c, const char *host);
/* The same for `host replace`. */
char *replacement_warning(const struct cluster *c, const char *host);

#endif
