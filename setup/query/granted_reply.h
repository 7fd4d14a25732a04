/* SPDX-License-Identifier: GPL-2.0-or-later */
/* granted_reply.h - a host's reply to a query that only a grant allows (doc/internals/rights.md). */
#ifndef HV_SETUP_QUERY_GRANTED_REPLY_H
#define HV_SETUP_QUERY_GRANTED_REPLY_H

#include "proto/query.pb-c.h"

/* Seals a VM's plan, and takes out what a member may not see. Other replies stay as they are. */
void granted_reply(const Hv__QueryPlan *plan, Hv__QueryReply *reply);

#endif
