/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/query/query.h"

enum hv_rc query_trash_list(struct query *q, const Hv__TrashQuery *request, Hv__TrashList *reply)
{
	return query_fail(q, HV_REFUSED, NULL, "this host has no trash");
}

enum hv_rc query_trash_plan(struct query *q, const Hv__TrashQuery *request, Hv__TrashPlan *reply)
{
	return query_fail(q, HV_REFUSED, NULL, "this host has no trash");
}

enum hv_rc query_trash_empty(struct query *q, const Hv__TrashQuery *request, Hv__TrashList *reply)
{
	return query_fail(q, HV_REFUSED, NULL, "this host has no trash");
}

enum hv_rc query_trash_put_back(struct query *q, const Hv__TrashQuery *request,
				Hv__TrashDisk *reply)
{
	return query_fail(q, HV_REFUSED, NULL, "this host has no trash");
}
