/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The host query that makes a copy's definition of another site's offer. */
#include "hypervisor/query/query.h"

enum hv_rc query_replica_plan(struct query *q, const Hv__ReplicaPlanQuery *request, Hv__ReplicaPlan *reply)
{
	return HV_REFUSED;
}
