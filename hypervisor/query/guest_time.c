/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm time`: reads and sets the guest's clock. */
#include "base/clock.h"
#include "hypervisor/query/guest_call.h"

enum hv_rc query_guest_time(struct query *q, const Hv__NoArguments *request _unused_,
			    Hv__GuestTime *reply)
{
	json_auto_t *ns = NULL;
	enum hv_rc rc = guest_call_agent(q, "guest-get-time", NULL, &ns);

	if (rc != HV_OK)
		return rc;
	if (json_integer_value(ns) <= 0)
		return query_fail(q, HV_FAILED, SAME_WITH("--sync"),
				  "vm %s: the guest reports no valid time", q->head->vm);
	reply->host_wall_ms = wall_ms();
	reply->guest_wall_ms = (uint64_t)json_integer_value(ns) / 1000000;
	reply->ahead_ms = (int64_t)reply->guest_wall_ms - (int64_t)reply->host_wall_ms;
	return HV_OK;
}

enum hv_rc query_guest_time_sync(struct query *q, const Hv__NoArguments *request,
				 Hv__GuestTime *reply)
{
	enum hv_rc rc = guest_call_begin(q);
	json_auto_t *result = NULL;
	struct agent_error error;

	if (rc != HV_OK)
		return rc;
	/* Not guest_call_agent(): the time would age during the wait for a slot. */
	result = agent_call(q->domain, "guest-set-time", agent_time_now(), &error);
	guest_call_end(q);
	if (result)
		return query_guest_time(q, request, reply);
	if (error.rc == HV_FAILED)
		error.hint = "install /sbin/hwclock in the guest (Debian: util-linux-extra)";
	return query_fail(q, error.rc, error.hint, "vm %s: %s", q->head->vm, error.text);
}
