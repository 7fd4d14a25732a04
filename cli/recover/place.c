/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds each VM's host. The brain gets the configuration and the starts on a copy of its state, and judges
 * rules and memory. Only what it cannot know yet is added here: disks, their room, and the hosts' verdicts.
 */
#include "cli/recover/plan.h"

#include "cli/device/devices.h"
#include "proto/phrases.h"
#include "proto/tags.h"
#include "resource/forecast/rehearsal.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/stock.h"

struct placing {
	struct recovery *r;
	struct rehearsal brain;
	json_t *taken;
	size_t turns;
};

struct turn {
	struct recovered_vm *planned;
	const struct vm *vm; /* in the copy */
};

/* The brain's refusal, valid until its next step; or NULL. */
static const char *rehearse(struct placing *p, Hv__Command *cmd)
{
	Hv__Event ev = HV__EVENT__INIT;

	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	rehearsal_step(&p->brain, ev);
	for (size_t i = 0; i < p->brain.out.count; i++) {
		const struct action *a = &p->brain.out.items[i];

		if (a->kind == ACTION_REPLY && a->rc != HV_OK)
			return a->text ? a->text : hv_rc_text(a->rc);
	}
	return NULL;
}

/* Hosts report units only once the device exists, so the plan asks them. */
static void rehearse_units(struct placing *p, const struct restore_step *step)
{
	const Hv__DeviceAdd *add = step->command->device_add;
	_cleanup_free_ char *command =
	    hv_xasprintf("hvcluster device set %s HOST=ADDRESS, then " AGAIN, add->name);
	_cleanup_buffer_ struct buffer faults = {0};

	for (size_t i = 0; i < add->n_places; i++)
		if (cluster_node_by_name(p->brain.c, add->places[i]->node))
			rehearsal_add_units(
			    &p->brain, add->places[i]->node, add->name,
			    named_device_usable(p->r->cli, add, add->places[i], &faults));
		else
			buffer_join(&faults, "; ", "no host takes the place of %s",
				    add->places[i]->node);
	if (faults.len)
		recovery_loses(p->r, step->object, command, "lacks units: %s", faults.data);
}

static void rehearse_step(struct placing *p, struct restore_step *step)
{
	_cleanup_message_ Hv__Command *cmd = message_copy(&step->command->base);
	const char *refusal;

	if (IS_COMMAND(cmd, VM_ADD)) {
		cmd->vm_add->snapshots.len = 0; /* no host would answer their comparison */
		cmd->vm_add->pages = recovery_find(p->r, cmd->vm_add->name)->remains.huge_pages
					 ? PAGES_HUGE
					 : PAGES_SMALL;
	} else if (!IS_COMMAND(cmd, DEVICE_ADD) && !IS_COMMAND(cmd, RULE_ADD) &&
		   !IS_COMMAND(cmd, SETTING_SET)) {
		return;
	}
	refusal = rehearse(p, cmd);
	if (!refusal && IS_COMMAND(cmd, DEVICE_ADD))
		rehearse_units(p, step);
	if (!refusal || IS_COMMAND(cmd, SETTING_SET))
		return;
	step->action = RESTORE_SKIP;
	text_set(&step->remark, refusal);
	recovery_loses_step(p->r, step, refusal);
}

/* ---- one VM */

static bool is_about(const Hv__Obstacle *o, const char *subject)
{
	return o->codes & CODE_KNOWN ? strcmp(o->subject, subject) == 0
				     : phrases_is_about(o->text, subject);
}

/* Hosts make the bridge of a VLAN or a private network when it is added. */
static bool will_pass(const struct recovery *r, const Hv__Obstacle *o)
{
	for (size_t i = 0; i < r->config.n_steps; i++) {
		const Hv__Command *cmd = r->config.steps[i].command;

		if (r->config.steps[i].action == RESTORE_ADD && IS_COMMAND(cmd, NETWORK_ADD) &&
		    (cmd->network_add->vlan || cmd->network_add->is_private) &&
		    is_about(o, cmd->network_add->bridge))
			return true;
	}
	return !*o->kind || !tags_have("cpu,device,excluded,machine,network", o->kind);
}

static const char *obstacle_on(const struct recovery *r, const struct host_replies *verdicts,
			       const char *host)
{
	for (size_t i = 0; i < verdicts->count; i++) {
		const Hv__CanRunAnswer *answer =
		    strcmp(verdicts->at[i].node, host) == 0 ? verdicts->at[i].body : NULL;

		for (size_t k = 0; answer && k < answer->n_obstacles; k++)
			if (!will_pass(r, answer->obstacles[k]))
				return answer->obstacles[k]->text;
	}
	return NULL;
}

static const struct rule *rule_against(const struct vm *vm, const struct node *n)
{
	const struct rule *rule = rule_excludes(vm, n->id);

	for (size_t i = 0; !rule && vm->group && i < vm->group->n_vms; i++)
		rule = rule_excludes(vm->group->vms[i], n->id);
	return rule;
}

enum merit { USELESS, TAKES_DISKS, RUNS_IT };

static enum merit merit_of(struct placing *p, const struct turn *t, size_t host,
			   const struct host_replies *verdicts, struct buffer *why)
{
	const char *name = t->planned->remains.hosts.at[host].node,
		   *obstacle = obstacle_on(p->r, verdicts, name);
	const struct node *n = cluster_node_by_name(p->brain.c, name);
	const struct rule *rule = n ? rule_against(t->vm, n) : NULL;
	char text[HV_TEXT_MAX];
	const char *small;
	enum fit fit;

	if (!n || !room_host_reaches(p->r, t->planned, host)) {
		buffer_join(why, "; ", "%s lacks its storage or its disks", name);
		return USELESS;
	}
	small = room_lacking(p->r, p->taken, t->planned, host);
	if (small) {
		p->r->lacks_room = true;
		buffer_join(why, "; ", "%s lacks the room in %s", name, small);
		return USELESS;
	}
	if (rule) {
		buffer_join(why, "; ", "rule %s forbids %s", rule->name, name);
		return room_is_local(p->r, t->planned) && !t->planned->tied_to ? USELESS
									       : TAKES_DISKS;
	}
	fit = placement_fit(p->brain.c, t->vm, n, false);
	if (!obstacle && (fit == FIT_OK || fit == FIT_BUSY))
		return RUNS_IT;
	placement_describe(p->brain.c, t->vm, n, fit, text, sizeof(text));
	buffer_join(why, "; ", "%s: %s", name, obstacle ? obstacle : text);
	return TAKES_DISKS;
}

/* Of equal hosts the one that had its local disks comes first, and then the brain's choice. */
static enum merit choose(struct placing *p, const struct turn *t,
			 const struct host_replies *verdicts, struct buffer *why, size_t *ret)
{
	hv_node_id picked = placement_pick_queue(p->brain.c, t->vm);
	const char *former = t->planned->former_host;
	enum merit best = USELESS;
	int64_t least = 0;

	for (size_t host = 0; host < t->planned->remains.hosts.count; host++) {
		const struct node *n =
		    cluster_node_by_name(p->brain.c, t->planned->remains.hosts.at[host].node);
		enum merit merit = merit_of(p, t, host, verdicts, why);
		int64_t score;

		if (merit == USELESS)
			continue;
		score = former && strcmp(former, n->name) == 0 ? -2
			: n->id == picked		       ? -1
					  : placement_score(p->brain.c, t->vm, n);
		if (merit < best || (merit == best && score >= least))
			continue;
		best = merit;
		least = score;
		*ret = host;
	}
	return best;
}

static void rehearse_start(struct placing *p, const struct turn *t)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;
	_cleanup_free_ char *why = NULL;
	const char *refusal;

	start.name = t->vm->name;
	start.node = (char *)t->planned->host;
	cmd.body_case = HV__COMMAND__BODY_VM_START;
	cmd.vm_start = &start;
	refusal = rehearse(p, &cmd);
	if (refusal) {
		recovered_hold(p->r, t->planned, NULL, "%s", refusal);
		return;
	}
	rehearsal_finish(&p->brain);
	why = t->vm->state == VM_BLOCKED ? reason_sentence(&t->vm->reason) : NULL;
	if (why)
		recovered_hold(p->r, t->planned, NULL, "%s", why);
}

/* A storage that is gone would hold up each host's answer. */
static void ask_hosts(const struct recovery *r, const struct turn *t, struct host_replies *ret)
{
	Hv__CanRunQuery request = HV__CAN_RUN_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_CAN_RUN, .request = &request.base, .all = true, .quiet = true};

	request.xml = t->planned->action == RECOVER_RESTORE ? t->planned->stored->contents->xml
							    : (char *)t->vm->xml->data;
	if (recovered_starts(t->planned) && !t->planned->to_spare)
		cli_query(r->cli, &query, ret);
}

static void place(struct placing *p, const struct turn *t)
{
	_cleanup_replies_ struct host_replies verdicts = {0};
	_cleanup_buffer_ struct buffer why = {0};
	struct recovered_vm *vm = t->planned;
	size_t host = 0;
	enum merit merit;

	ask_hosts(p->r, t, &verdicts);
	buffer_printf(&why, "%s", "");
	merit = choose(p, t, &verdicts, &why, &host);
	if (merit == USELESS && vm->action == RECOVER_RESTORE && !vm->to_spare &&
	    recovery_spare_place(p->r)) {
		vm->to_spare = true;
		merit = choose(p, t, &verdicts, &why, &host);
	}
	if (merit == USELESS && vm->action == RECOVER_RESTORE) {
		vm->action = RECOVER_DEFINE;
		recovered_loses(p->r, vm, "make room or add --storage NAME, then " AGAIN,
				"its disks are not restored: %s", why.data);
	}
	if (vm->base && vm->base->action != RECOVER_RESTORE)
		recovered_hold(p->r, vm, NULL, "its template %s is not restored", vm->base->name);
	if (merit != RUNS_IT && recovered_starts(vm))
		recovered_hold(p->r, vm, NULL, "%s", why.data);
	if (merit == USELESS)
		return;
	recovery_room_take(p->r, p->taken, vm, host);
	if (vm->to_spare)
		buffer_join(&vm->remark, "; ", "goes to storage %s",
			    p->r->cli->options.new_storage);
	if (recovered_starts(vm) || room_is_local(p->r, vm))
		vm->host = vm->remains.hosts.at[host].node;
	if (room_is_local(p->r, vm))
		message_set(&vm->add->disk_host, vm->host);
	if (recovered_starts(vm))
		rehearse_start(p, t);
}

/* ---- the order */

static bool has_few_hosts(const struct turn *t)
{
	for (size_t i = 0; i < t->vm->n_rules; i++)
		if (t->vm->rules[i]->n_nodes)
			return true;
	return vm_needs_stock(t->vm) || t->planned->tied_to || t->planned->former_host;
}

static int by_need(const void *left, const void *right)
{
	const struct turn *a = left, *b = right;
	int order = b->planned->ran - a->planned->ran;

	order = order ? order : b->vm->priority - a->vm->priority;
	order = order ? order : has_few_hosts(b) - has_few_hosts(a);
	return order ? order : strcmp(a->vm->name, b->vm->name);
}

static bool needs(const struct turn *t, const struct turn *other)
{
	for (size_t i = 0; i < t->vm->n_rules; i++)
		if (rule_dependent(t->vm->rules[i], other->vm) == t->vm)
			return true;
	return t->planned->base == other->planned;
}

/* First the VMs that it depends on. */
static void place_in_turn(struct placing *p, const struct turn *all, size_t count,
			  const struct turn *t)
{
	if (t->planned->turn)
		return;
	t->planned->turn = SIZE_MAX;
	for (size_t i = 0; (t->vm->n_rules || t->planned->base) && i < count; i++)
		if (needs(t, &all[i]))
			place_in_turn(p, all, count, &all[i]);
	t->planned->turn = ++p->turns;
	place(p, t);
}

void recovery_place(struct recovery *r)
{
	_cleanup_free_ struct turn *turns = hv_xcalloc(r->n_vms + 1, sizeof(*turns));
	struct placing p = {.r = r, .taken = json_object()};
	struct image *state = brain_encode(r->now.c);
	size_t count = 0;

	rehearsal_begin(&p.brain, state, 0);
	image_unref(state);
	for (size_t i = 0; i < r->config.n_steps; i++)
		if (r->config.steps[i].action == RESTORE_ADD)
			rehearse_step(&p, &r->config.steps[i]);
	rehearsal_finish(&p.brain);
	for (struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++) {
		if (!cluster_vm(p.brain.c, vm->uuid) ||
		    (vm->action > RECOVER_KEEP && !recovered_starts(vm)))
			continue;
		rehearsal_forget_disks(&p.brain, vm->uuid);
		turns[count++] = (struct turn){vm, cluster_vm(p.brain.c, vm->uuid)};
	}
	qsort(turns, count, sizeof(*turns), by_need);
	for (size_t i = 0; i < count; i++)
		place_in_turn(&p, turns, count, &turns[i]);
	cluster_free(rehearsal_end(&p.brain));
	json_decref(p.taken);
}
