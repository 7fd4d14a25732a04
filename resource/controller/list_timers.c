/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/list_timers.h"

#include "resource/controller/list_steps.h"

hv_op_id list_timers_begin(struct cluster *c, const char *base, const char *actor)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);

	list_edit_begin(c, LIST_TIMERS, OP_QUORUM_TUNE, "corosync's timing", base);
	list_edit_swap(c);
	list_enter(c, PHASE_TUNING, cause);
	return c->list.request;
}

bool list_timers_step(struct cluster *c)
{
	struct host_list *l = &c->list;

	if (l->phase == PHASE_TUNING && l->retry_us) {
		text_set(&l->device_failure,
			 l->problem ? l->problem : "corosync.conf could not be changed");
		list_edit_swap(c);
		list_enter(c, PHASE_UNTUNING, l->device_failure);
		return true;
	}
	if (!list_spread(c))
		return false;
	list_edit_finish(c);
	return true;
}
