/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Obstacles in the cluster's state to moving a VM, for each node. */
#include "clusterd/views/view_items.h"

#include "proto/code_list.h"
#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/task/carry_stopped.h"
#include "resource/controller/task/restore.h"
#include "resource/placement/fitness.h"
#include "resource/placement/placement.h"

static void add_obstacle(Hv__MoveTarget *target, const char *kind, const char *text)
{
	Hv__Obstacle *obstacle = MESSAGE_NEW(obstacle);

	obstacle->kind = view_str(kind);
	obstacle->text = view_str(text);
	obstacle->codes = CODE_KNOWN;
	MESSAGE_APPEND(target, obstacles, obstacle);
}

static void check_transport(const struct cluster *c, const struct vm *vm, const struct node *n,
			    Hv__MoveTarget *target)
{
	const struct host_setup *from = &cluster_node(c, vm->node)->setup, *to = &n->setup;

	if (!from->hook || !to->hook)
		return;
	if (cluster_migration_tls(c) && *to->listener)
		add_obstacle(target, "migration", to->listener);
	if (*from->disk_lock && *to->disk_lock && strcmp(from->disk_lock, to->disk_lock) != 0)
		add_obstacle(target, "migration", "libvirt uses another lock manager there");
}

static Hv__MoveTarget *target_of(const struct cluster *c, const struct vm *vm, const struct node *n,
				 const Hv__MovePlanRequest *req)
{
	Hv__MoveTarget *target = MESSAGE_NEW(move_target);
	enum fit fit = placement_fit(c, vm, n, true);
	enum fitness_bar bar = fitness_bar(c, vm, n, true, NULL);
	char text[HV_TEXT_MAX];

	target->node = view_str(n->name);
	target->free_mib = placement_free_mib(n);
	if (fit == FIT_UNFIT && (fitness_bar_yields(bar) || (bar == BAR_VENDOR && req->force)))
		fit = FIT_OK; /* hvcluster asks the node afresh */
	if (fit != FIT_OK && fit != FIT_BUSY && fit != FIT_AVOIDED) {
		placement_describe(c, vm, n, fit, text, sizeof(text));
		add_obstacle(target, "cluster", text);
	}
	if (!node_reachable(n))
		target->unchecked = view_str("the host does not answer");
	else if (vm->live_migration && !req->save)
		check_transport(c, vm, n, target);
	return target;
}

static const char *method_of(const struct vm *vm, bool save)
{
	if (!save && vm->live_migration)
		return "live";
	return save || (vm->saved.for_moves && !vm->saved.failed) ? "save" : "restart";
}

static void add_carry_target(const struct cluster *c, const struct vm *vm, const struct node *n,
			     bool named, Hv__MovePlan *plan)
{
	_cleanup_free_ char *obstacle = carry_stopped_obstacle(c, vm, n);
	Hv__MoveTarget *target = MESSAGE_NEW(move_target);

	target->node = view_str(n->name);
	target->free_mib = placement_free_mib(n);
	if (obstacle) {
		add_obstacle(target, "cluster", obstacle);
		target->unchecked = view_str("the cluster rules the host out");
	} else if (named || n == carry_stopped_pick(c, vm)) {
		plan->target = view_str(n->name);
	}
	MESSAGE_APPEND(plan, targets, target);
}

enum hv_rc view_move_plan(const struct view *v, const Hv__MovePlanRequest *req,
			  Hv__ControlResponse *r)
{
	const struct vm *vm = cluster_vm_by_name(v->c, req->vm);
	const struct node *named = cluster_node_by_name(v->c, req->node);
	struct load load = {0};
	struct answer allowed = {0};
	Hv__MovePlan *plan;
	bool copies = vm && carry_stopped_applies(v->c, vm);

	if (!vm)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(64), req->vm);
	if (*req->node && !named)
		return view_no_node(r, req->node);
	r->body_case = HV__CONTROL_RESPONSE__BODY_MOVE_PLAN;
	r->move_plan = plan = MESSAGE_NEW(move_plan);
	load_add(&load, vm, 1);
	plan->vm = view_str(vm->name);
	plan->mem_mib = (uint64_t)load.mem_mib;
	plan->method = view_str(copies ? "copy" : method_of(vm, req->save));
	/* A drain moves such a VM. For `vm migrate` the forecast has the refusal. */
	if (!vm->node || !restore_can_leave(v->c, vm, cluster_node(v->c, vm->node)))
		allowed = (copies ? carry_stopped_check : admin_check_migrate)(v->c, vm);
	plan->refusal = view_str(site_text(v->c)	      ? site_text(v->c)
				 : cluster_arm(v->c) == ARMED ? allowed.text
							      : "the cluster is disarmed");
	free(allowed.text);
	answer_drop_hint(&allowed);
	for (size_t i = 0; !*plan->refusal && i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		if (named ? n != named : !n->configured || n->id == fitness_disk_host(vm))
			continue;
		if (copies)
			add_carry_target(v->c, vm, n, named, plan);
		else
			MESSAGE_APPEND(plan, targets, target_of(v->c, vm, n, req));
	}
	return HV_OK;
}
