/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * relay.h - runs query-relay, which carries one host query (proto/query_kind.h) and may block.
 */
#ifndef HV_CLUSTERD_REQUESTS_RELAY_H
#define HV_CLUSTERD_REQUESTS_RELAY_H

#include "proto/query_kind.h"

#include <qb/qbloop.h>

#define RELAY_MAX 1024 /* processes at a time: more than there are clients */

/* The program is in the folder of `hypervisord`. */
void relay_set_program(const char *hypervisord);

struct relay;
/* A QueryReply for each target arrives at *ret_fd, which the caller closes. NULL: see errno. */
struct relay *relay_start(const Hv__QueryPlan *plan, int *ret_fd);
/* Also cancels. NULL is fine. */
void relay_free(struct relay *r);

#endif
