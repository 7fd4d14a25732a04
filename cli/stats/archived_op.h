/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archived_op.h - finds an operation that has left the state, in the archives of the hosts. */
#ifndef HV_CLI_STATS_ARCHIVED_OP_H
#define HV_CLI_STATS_ARCHIVED_OP_H

#include "cli/cli.h"

/*
 * `r` is clusterd's answer to an OpRequest. If that is HV_NOT_FOUND, it becomes an answer with the
 * operation, or HV_TRY_AGAIN if an archive that may have it is silent. Nothing is reported.
 */
void archived_op_fill(struct cli *cli, uint64_t id, Hv__ControlResponse **r);

#endif
