/* SPDX-License-Identifier: GPL-2.0-or-later */
/* status.h - the state of replicas in other commands' output. All is left out without a site. */
#ifndef HV_CLI_REPLICA_STATUS_H
#define HV_CLI_REPLICA_STATUS_H

#include "cli/cli.h"

/* The cell of the column REPLICA of `vm list`. */
void replica_cell(struct table *t, const Hv__VmInfo *vm);
/* The section of `vm show`. `r` may be NULL. */
void replica_show_vm(const struct out *o, const Hv__ReplicaInfo *r);
/* The line of `status`. `s` may be NULL. */
void replica_show_summary(const struct out *o, const Hv__ReplicaSummary *s);

#endif
