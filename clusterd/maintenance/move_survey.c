/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/maintenance/move_survey.h"

#include "base/clock.h"
#include "clusterd/requests/query_plan.h"
#include "clusterd/requests/relay.h"
#include "proto/message.h"
#include "proto/move_obstacles.h"
#include "resource/placement/local_disks.h"

struct move_survey *move_survey_new(qb_loop_t *loop, const struct cluster *c, hv_node_id self,
				    void (*wake)(void *user), void *user)
{
	struct move_survey *s = hv_xcalloc(1, sizeof(*s));
	const struct node *n = cluster_node(c, self);

	s->obstacles = MESSAGE_NEW(move_obstacles);
	s->end_us = mono_us() + MOVE_CHECKS_MS * HV_US_PER_MS;
	s->world = (struct replica_world){.loop = loop, .ops.wake = wake, .user = user};
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];

		if (vm->live_migration && local_place(c, vm))
			MESSAGE_APPEND(s, vms, hv_xstrdup(vm->name));
	}
	return s;
}

static void send_check(struct move_survey *s, const struct view *v, const Hv__MoveCheckQuery *check)
{
	_cleanup_message_ Hv__ControlResponse *refusal = MESSAGE_NEW(control_response);
	_cleanup_message_ Hv__QueryRequest *request = MESSAGE_NEW(query_request);
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	int fd;

	request->kind = HV_QUERY_MOVE_CHECK;
	request->body = message_pack(&check->base);
	message_set(&request->vm, s->vms[s->at]);
	if (query_plan_fill(v, request, plan, refusal) != HV_OK)
		return;
	s->relay = relay_start(plan, &fd);
	if (s->relay)
		inbox_open(&s->reply, &s->world, fd, &hv__query_reply__descriptor);
}

/* A drain waits for a busy VM, and for a host that still deletes a former copy. Neither is asked. */
static void ask(struct move_survey *s, const struct view *v)
{
	_cleanup_message_ Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	_cleanup_message_ Hv__MoveCheckQuery *check = MESSAGE_NEW(move_check_query);
	Hv__MovePlanRequest request = HV__MOVE_PLAN_REQUEST__INIT;
	const struct vm *vm = cluster_vm_by_name(v->c, s->vms[s->at]);

	request.vm = s->vms[s->at];
	if (view_move_plan(v, &request, r) != HV_OK || *r->move_plan->refusal)
		return;
	message_set(&check->method, r->move_plan->method);
	for (size_t i = 0; i < r->move_plan->n_targets; i++) {
		const Hv__MoveTarget *t = r->move_plan->targets[i];

		move_obstacles_add_target(s->obstacles, request.vm, t);
		if (!*t->unchecked &&
		    !local_host_is_busy(v->c, vm, cluster_node_by_name(v->c, t->node)))
			MESSAGE_APPEND(check, nodes, hv_xstrdup(t->node));
	}
	if (check->n_nodes)
		send_check(s, v, check);
}

/* False: a host has not answered. */
static bool take_reply(struct move_survey *s, const Hv__QueryReply *reply)
{
	_cleanup_message_ Hv__MoveCheckAnswer *answer =
	    reply->rc == HV_OK ? message_unpack(&hv__move_check_answer__descriptor, reply->body)
			       : NULL;
	bool checked = answer || reply->rc == HV_OBSTACLE;

	if (reply->rc == HV_OBSTACLE)
		move_obstacles_add(s->obstacles, s->vms[s->at], "", reply->text);
	for (size_t i = 0; answer && i < answer->n_targets; i++) {
		move_obstacles_add_target(s->obstacles, s->vms[s->at], answer->targets[i]);
		checked = checked && !*answer->targets[i]->unchecked;
	}
	return checked;
}

bool move_survey_look(struct move_survey *s, const struct view *v)
{
	for (; s->at < s->n_vms; s->at++) {
		bool in_time = mono_us() < s->end_us;

		if (in_time && !s->relay)
			ask(s, v);
		if (in_time && s->reply.world && !s->reply.message)
			return false;
		s->unchecked += !s->reply.message || !take_reply(s, s->reply.message);
		relay_free(steal_ptr(s->relay));
		inbox_done(&s->reply);
	}
	return true;
}

void move_survey_free(struct move_survey *s)
{
	if (!s)
		return;
	relay_free(s->relay);
	inbox_done(&s->reply);
	message_freep(&s->obstacles);
	for (size_t i = 0; i < s->n_vms; i++)
		free(s->vms[i]);
	free(s->vms);
	free(s);
}
