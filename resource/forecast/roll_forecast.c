/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/roll_forecast.h"

#include "base/text.h"
#include "resource/controller/maintenance/roll_tied.h"
#include "resource/forecast/what_if.h"

#define VMS_NAMED 3

/* A command with its parts. */
struct order {
	Hv__Event ev;
	Hv__Command cmd;
	Hv__NodeDrain drain;
	Hv__NodeResume resume;
	Hv__VmStop stop;
	Hv__VmStart start;
};

static const Hv__Event *order_of(struct order *o, Hv__Command__BodyCase body, const char *name)
{
	*o = (struct order){HV__EVENT__INIT,	   HV__COMMAND__INIT, HV__NODE_DRAIN__INIT,
			    HV__NODE_RESUME__INIT, HV__VM_STOP__INIT, HV__VM_START__INIT};
	o->drain.node = o->resume.node = o->stop.name = o->start.name = (char *)name;
	o->ev.body_case = HV__EVENT__BODY_COMMAND;
	o->ev.command = &o->cmd;
	o->cmd.body_case = body;
	if (body == HV__COMMAND__BODY_NODE_DRAIN)
		o->cmd.node_drain = &o->drain;
	else if (body == HV__COMMAND__BODY_NODE_RESUME)
		o->cmd.node_resume = &o->resume;
	else if (body == HV__COMMAND__BODY_VM_STOP)
		o->cmd.vm_stop = &o->stop;
	else
		o->cmd.vm_start = &o->start;
	return &o->ev;
}

struct what_if *roll_forecast_drain(const struct image *state, const Hv__MoveObstacles *obstacles,
				    const char *node)
{
	struct order o;
	const Hv__Event *const events[] = {order_of(&o, HV__COMMAND__BODY_NODE_DRAIN, node)};

	return what_if_ask(state, &(struct what_if_question){
				      .events = events, .n_events = 1, .obstacles = obstacles});
}

/* The whole turn of a host on which the drain has left the tied VMs. */
static struct what_if *ask_return(const struct image *state, const Hv__MoveObstacles *obstacles,
				  const struct node *n)
{
	size_t tied = n->owned.count, count = 2 * tied + 2;
	_cleanup_free_ struct order *orders = hv_xcalloc(count, sizeof(*orders));
	_cleanup_free_ const Hv__Event **events = hv_xcalloc(count, sizeof(Hv__Event *));

	events[0] = order_of(&orders[0], HV__COMMAND__BODY_NODE_DRAIN, n->name);
	events[tied + 1] = order_of(&orders[tied + 1], HV__COMMAND__BODY_NODE_RESUME, n->name);
	for (size_t i = 0, k = tied + 2; i < tied; i++, k++) {
		const struct vm *vm = n->owned.items[i];

		events[i + 1] = order_of(&orders[i + 1], HV__COMMAND__BODY_VM_STOP, vm->name);
		events[k] = order_of(&orders[k], HV__COMMAND__BODY_VM_START, vm->name);
	}
	return what_if_ask(state, &(struct what_if_question){
				      .events = events, .n_events = count, .obstacles = obstacles});
}

static const char *why_of(const struct what_if_vm *vm)
{
	return vm->why ? vm->why : "no host can take it";
}

/* NULL: the change is no obstacle. */
static char *objection(const struct cluster *after, const struct what_if_vm *vm, bool restart_vms)
{
	bool tied = vm->change == WHAT_IF_STUCK &&
		    roll_vm_is_tied(after, cluster_vm_by_name(after, vm->name));

	if (tied && cluster_roll(after)->stop_tied)
		return NULL;
	if (tied)
		return hv_xasprintf("vm %s cannot leave, and needs --stop-tied-vms to be shut down "
				    "for the update: %s",
				    vm->name, why_of(vm));
	if (vm->change == WHAT_IF_DOWN)
		return hv_xasprintf("vm %s would stay down: %s", vm->name, why_of(vm));
	if (vm->change == WHAT_IF_STUCK)
		return hv_xasprintf("vm %s cannot leave: %s", vm->name, why_of(vm));
	if (vm->change == WHAT_IF_RESTARTED && !restart_vms)
		return hv_xasprintf("vm %s would be shut down and started again, which needs "
				    "--restart-vms",
				    vm->name);
	return NULL;
}

static enum hv_rc judge(const struct what_if *w, bool restart_vms, char **ret_text)
{
	_cleanup_free_ char *first = NULL;
	size_t objections = 0, live = 0, restarted = 0;

	for (size_t i = 0; i < w->n_vms; i++) {
		_cleanup_free_ char *text = objection(w->after, &w->vms[i], restart_vms);

		objections += text != NULL;
		if (text && !first)
			first = steal_ptr(text);
		live += w->vms[i].change == WHAT_IF_MIGRATED;
		restarted += w->vms[i].change == WHAT_IF_RESTARTED;
	}
	if (objections > 1)
		*ret_text = hv_xasprintf("%s (and %zu more)", first, objections - 1);
	else if (objections)
		*ret_text = steal_ptr(first);
	else if (restarted)
		*ret_text =
		    hv_xasprintf("VMs to move: %zu live, %zu by a restart", live, restarted);
	else
		*ret_text = hv_xasprintf("VMs to move: %zu live", live);
	return objections ? HV_HELD : HV_OK;
}

/* ---- tied VMs. `n` is the host after its drain. NULL: no objection */

static char *why_not_resumed(const struct image *state, const struct node *n)
{
	struct what_if *w = what_if_ask(state, &(struct what_if_question){0});
	bool active = cluster_node(w->after, n->id)->admin == NODE_ACTIVE;

	what_if_free(w);
	return active ? NULL
		      : hv_xasprintf("its tied VMs would stay down, because a host that you drain "
				     "stays in maintenance: 'hvcluster host resume %s'",
				     n->name);
}

/*
 * The first answer has judged the VMs that the drain restarts; others here need a tied VM.
 * `elsewhere` gets the first names of those on other hosts.
 */
static char *why_no_return(const struct image *state, const Hv__MoveObstacles *obstacles,
			   const struct node *n, bool restart_vms, struct buffer *elsewhere)
{
	size_t count = 0;
	struct what_if *w = ask_return(state, obstacles, n);
	char *text = steal_ptr(w->refusal);

	for (size_t i = 0; i < w->n_vms && !text; i++) {
		const struct what_if_vm *vm = &w->vms[i];

		if (vm->change == WHAT_IF_DOWN)
			text =
			    hv_xasprintf("vm %s would not start again: %s", vm->name, why_of(vm));
		else if (!set_find(&n->owned, cluster_vm_by_name(w->after, vm->name)))
			text = objection(w->after, vm, restart_vms);
		if (vm->change == WHAT_IF_RESTARTED && vm->from != n->id && count++ < VMS_NAMED)
			buffer_join(elsewhere, ", ", "%s", vm->name);
	}
	if (count > VMS_NAMED)
		buffer_printf(elsewhere, " and %zu more", count - VMS_NAMED);
	what_if_free(w);
	return text;
}

static enum hv_rc judge_tied(const struct image *state, const Hv__MoveObstacles *obstacles,
			     const struct node *n, bool restart_vms, char **text)
{
	_cleanup_free_ char *moves = steal_ptr(*text);
	const struct vm *first = n->owned.items[0];
	_cleanup_buffer_ struct buffer elsewhere = {0}, line = {0};

	*text = why_not_resumed(state, n);
	if (!*text)
		*text = why_no_return(state, obstacles, n, restart_vms, &elsewhere);
	if (*text)
		return HV_HELD;
	buffer_printf(&line, "%s; to shut down meanwhile: %s", moves, first->name);
	if (n->owned.count > 1)
		buffer_printf(&line, " and %zu more", n->owned.count - 1);
	if (elsewhere.data)
		buffer_printf(&line, "; for their rules also, on other hosts: %s", elsewhere.data);
	*text = buffer_take(&line);
	return HV_OK;
}

enum hv_rc roll_forecast(const struct image *state, const Hv__MoveObstacles *obstacles,
			 const char *node, bool restart_vms, char **ret_text)
{
	struct what_if *w = roll_forecast_drain(state, obstacles, node);
	const struct node *n = cluster_node_by_name(w->after, node);
	enum hv_rc rc = w->rc;

	if (rc == HV_OK)
		rc = judge(w, restart_vms, ret_text);
	else
		*ret_text = steal_ptr(w->refusal);
	if (rc == HV_OK && cluster_roll(w->after)->stop_tied && n->owned.count)
		rc = judge_tied(state, obstacles, n, restart_vms, ret_text);
	what_if_free(w);
	return rc;
}
