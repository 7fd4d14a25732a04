/* SPDX-License-Identifier: GPL-2.0-or-later */
/* query_plan.h - checks a client's host query (proto/query_kind.h), and chooses its hosts. No I/O. */
#ifndef HV_CLUSTERD_REQUESTS_QUERY_PLAN_H
#define HV_CLUSTERD_REQUESTS_QUERY_PLAN_H

#include "clusterd/views/views.h"
#include "proto/query_kind.h"

/* Fills an empty `plan` from the heap, or says in `r` why the query is refused. */
enum hv_rc query_plan_fill(const struct view *v, const Hv__QueryRequest *req, Hv__QueryPlan *plan,
			   Hv__ControlResponse *r);
/* The command that puts a planned QUERY_AUDITED query into the audit trail. The caller frees. */
Hv__Command *query_plan_audit(const Hv__QueryPlan *plan);

#endif
