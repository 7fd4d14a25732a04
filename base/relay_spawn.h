/* SPDX-License-Identifier: GPL-2.0-or-later */
/* relay_spawn.h - starts query-relay, which carries one host query (query_kind.h). */
#ifndef HV_BASE_RELAY_SPAWN_H
#define HV_BASE_RELAY_SPAWN_H

#include "base/child.h"
#include "proto/query.pb-c.h"

#include <sys/types.h>

/* Returns 0 or errno. A QueryReply for each target arrives at *ret_fd. The caller closes and frees. */
int relay_spawn(const char *program, const Hv__QueryPlan *plan, struct child **ret, int *ret_fd);

#endif
