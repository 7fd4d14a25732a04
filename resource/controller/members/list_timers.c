/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/members/list_timers.h"

#include "resource/controller/members/list_steps.h"
#include "resource/controller/members/quorum_device.h"

hv_op_id list_timers_begin(struct cluster *c, const char *base, const char *actor)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);

	list_edit_begin(c, LIST_TIMERS, OP_QUORUM_TUNE, "corosync's timing", base);
	list_edit_swap(c);
	list_enter(c, PHASE_TUNING, cause);
	return c->list.request;
}

bool list_timers_stuck(const struct cluster *c)
{
	return c->list.phase == PHASE_UNTUNING && c->list.retry_us && c->list.problem;
}

void list_timers_again(struct cluster *c, const char *base, const char *actor)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested again by %s", actor);
	struct host_list *l = &c->list;

	list_set_problem(l, NULL);
	if (quorum_device_absent_node(c)) {
		list_next_version(c);
		return;
	}
	free(steal_ptr(l->device_failure));
	free(l->other_base);
	l->other_base = hv_xstrdup(base);
	list_edit_swap(c);
	list_enter(c, PHASE_TUNING, cause);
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
