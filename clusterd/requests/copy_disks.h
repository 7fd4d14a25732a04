/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copy_disks.h - the disks that a VM's copy lacks, on a host or at a site, for all views and forecasts. */
#ifndef HV_CLUSTERD_REQUESTS_COPY_DISKS_H
#define HV_CLUSTERD_REQUESTS_COPY_DISKS_H

#include "resource/state/cluster.h"

/* "vdb, vdc", malloc'ed; NULL: none, or the VM has no copy. */
char *copy_lacking_disks(const struct cluster *c, const struct vm *vm);
/* Adds a clause that names them to a text of a message. */
void copy_name_lacking_disks(const struct cluster *c, const struct vm *vm, char **text);

#endif
