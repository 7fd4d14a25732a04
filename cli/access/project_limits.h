/* SPDX-License-Identifier: GPL-2.0-or-later */
/* project_limits.h - a project's limits for each disk, interface and VM. */
#ifndef HV_CLI_ACCESS_PROJECT_LIMITS_H
#define HV_CLI_ACCESS_PROJECT_LIMITS_H

#include "cli/cli.h"

/* Adds the options to `set`, and refuses a limit that a host cannot enforce. Failures are reported. */
enum hv_rc project_limits_read(struct cli *cli, Hv__ProjectSet *set);
/* "iops 500, inbound 10 MiB/s", malloc'ed; NULL: the project has none. */
char *project_limits_text(const Hv__ProjectInfo *p);
/* Names the VMs that do not have the limits. */
void project_limits_warn(struct cli *cli, const Hv__ProjectInfo *p);

#endif
