/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Would the VMs of any one host start elsewhere by themselves if that host failed now? */
#include "clusterd/requests/view_items.h"

#include "resource/controller/list_change.h"

/* NULL: nothing is missing. */
static const char *missing(const struct view *v, const Hv__StatusResponse *s)
{
	bool device = v->list && v->list->device_ms;
	bool silent = device && v->votes && v->votes->device_has && !v->votes->device_votes;
	bool can_fence = s->fence_able == s->fence_hosts;

	if (!s->active)
		return "this host does not take part in the cluster";
	if (s->fence_hosts < 2)
		return "the cluster has only one host. Add another: 'hvcluster token'";
	if (cluster_arm(v->c) != ARMED)
		return "the cluster is disarmed. Run 'hvcluster arm'";
	if (!can_fence && s->fence_hosts == 2 && !device)
		return "with two hosts and no witness a watchdog is no proof that the other host "
		       "is off. Add a witness ('hvcluster quorum device add HOST'), a fence device "
		       "such as the BMC for each host ('hvcluster help fence add'), or a third "
		       "host ('hvcluster token')";
	if (!s->may_lose && silent)
		return "the witness gives no vote. Check corosync-qnetd there, and "
		       "corosync-qdevice here";
	if (!s->may_lose)
		return "the cluster cannot lose another host. See 'hvcluster quorum'";
	if (!can_fence)
		return "not every host has a watchdog or a fence device that has passed its test. "
		       "See 'hvcluster fence list'";
	if (s->fence_by_watchdog && list_distrusts_time(v->c))
		return "a watchdog is no proof while the votes are being changed";
	return NULL;
}

void view_protection(const struct view *v, Hv__StatusResponse *s)
{
	const char *why = missing(v, s);

	s->vms_protected = !why;
	s->unprotected_reason = view_str(why);
}
