/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_host.h - ties a new VM to the host of its local disks: others may have other files at those paths. */
#ifndef HV_CLI_VM_DISK_HOST_H
#define HV_CLI_VM_DISK_HOST_H

#include "cli/cli.h"

/* The name of `node` (NULL: this host) if it has the disks on local storage, else "". The caller frees. */
char *host_of_local_disks(struct cli *cli, const char *node, char *xml);

#endif
