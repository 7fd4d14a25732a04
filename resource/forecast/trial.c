/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/trial.h"

#include "proto/message.h"
#include "proto/wording.h"
#include "resource/controller/admin.h"
#include "resource/controller/balance_step.h"
#include "resource/forecast/balance_plan.h"
#include "resource/forecast/outcome.h"
#include "resource/placement/rule.h"

#define OBSTACLES_MAX 50 /* so many fit into an answer */

static int work_cmp(const void *a, const void *b)
{
	return strcmp(((const struct trial_work *)a)->uuid, ((const struct trial_work *)b)->uuid);
}

struct trial_work trial_work_on(const struct trial_copy *copy, const char *uuid)
{
	struct trial_work key = {0};
	const struct trial_work *found;

	memcpy(key.uuid, uuid, strnlen(uuid, HV_UUID_LEN));
	found = set_find(&copy->work, &key);
	return found ? *found : key;
}

bool trial_adopts(const struct trial *t, const struct vm *vm)
{
	return vm_is_up(vm) && !cluster_vm(t->without.r.c, vm->uuid) &&
	       rehearsal_guest_of(&t->with.r, vm) && !trial_work_on(&t->with, vm->uuid).boots;
}

static struct trial_work *work_of(struct trial_copy *copy, const char *uuid)
{
	const struct trial_work key = trial_work_on(copy, uuid);
	struct trial_work *work = set_find(&copy->work, &key);

	if (!work)
		set_add(&copy->work, work = hv_xmemdup(&key, sizeof(key)));
	return work;
}

static void on_done(void *copy, const struct operation *op)
{
	if (op->kind == OP_VM_START || op->kind == OP_VM_RESET || op->kind == OP_VM_REBOOT)
		work_of(copy, op->vm)->boots++;
	else if (op->kind == OP_VM_SAVE)
		work_of(copy, op->vm)->saves++;
}

static void on_failed(void *copy, const struct operation *op)
{
	if (op->kind == OP_VM_START && !work_of(copy, op->vm)->failed_on)
		work_of(copy, op->vm)->failed_on = op->node;
}

static void open_copy(const struct trial *t, struct trial_copy *copy)
{
	rehearsal_open(&copy->r, t->state, t->now_us);
	set_init(&copy->work, work_cmp);
	copy->r.on_done = on_done;
	copy->r.on_failed = on_failed;
	copy->r.arg = copy;
	copy->r.findings = t->findings;
}

void trial_begin(struct trial *t, const struct image *state, uint64_t now_us,
		 const Hv__MoveObstacles *obstacles, const Hv__HostFindings *findings)
{
	*t = (struct trial){.state = state, .findings = findings, .now_us = now_us};
	open_copy(t, &t->with);
	t->with.r.obstacles = obstacles;
}

void trial_add_obstacle(Hv__TryResponse *answer, enum hv_rc rc, const char *text, const char *hint,
			const Hv__Wording *wording)
{
	_cleanup_free_ char *worded = wording_text(wording, text);
	_cleanup_free_ char *worded_hint =
	    wording_has_marks(hint) ? hv_xstrdup(hint) : wording_hint(wording, hint);
	_cleanup_free_ char *plain_hint = wording_plain(worded_hint);
	Hv__TryObstacle *obstacle;

	text = text && *text ? text : hv_rc_text(rc);
	for (size_t i = 0; i < answer->n_obstacles; i++)
		if (strcmp(answer->obstacles[i]->text, text) == 0)
			return;
	if (answer->obstacles_total++ >= OBSTACLES_MAX)
		return;
	obstacle = MESSAGE_NEW(try_obstacle);
	obstacle->rc = rc;
	message_set(&obstacle->text, text);
	message_set(&obstacle->hint, plain_hint ? plain_hint : "");
	obstacle->wording = wording_new(worded, worded_hint);
	MESSAGE_APPEND(answer, obstacles, obstacle);
}

static void add_refusal(void *answer, const struct answer *a)
{
	trial_add_obstacle(answer, a->rc, a->text, a->hint, a->wording);
}

static void add_further(struct trial *t, const Hv__Command *cmd, bool prepared,
			Hv__TryResponse *answer)
{
	struct cluster *c = t->with.r.c;

	c->out = &t->with.r.out;
	admin_each_obstacle(c, cmd, prepared, add_refusal, answer);
	c->out = NULL;
}

void trial_unprepared(struct trial *t, const Hv__Command *cmd, Hv__TryResponse *answer)
{
	add_further(t, cmd, false, answer);
}

static const struct action *reply_in(const struct action_list *out)
{
	for (size_t i = 0; i < out->count; i++)
		if (out->items[i].kind == ACTION_REPLY)
			return &out->items[i];
	hv_panic(__FILE__, __LINE__, "the brain has not answered a command");
}

bool trial_command(struct trial *t, const Hv__Command *cmd, hv_node_id proposer,
		   Hv__TryResponse *answer)
{
	Hv__Event ev = HV__EVENT__INIT;
	const struct action *reply;

	ev.proposer = proposer;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = (Hv__Command *)cmd;
	t->with.r.c->verdicts_final = false; /* the cluster may try an unfit host for a command */
	rehearsal_step(&t->with.r, ev);
	t->with.r.c->verdicts_final = true;
	reply = reply_in(&t->with.r.out);
	if (reply->rc != HV_OK) {
		trial_add_obstacle(answer, reply->rc, reply->text, reply->hint, reply->wording);
		/* The further checks rely on a command that makes sense. */
		add_further(t, cmd, hv_rc_exit_status(reply->rc) == hv_rc_exit_status(HV_REFUSED),
			    answer);
		return false;
	}
	t->changed |= !reply->no_change;
	t->accepted = hv_xrealloc(t->accepted, t->n_accepted + 1, sizeof(Hv__Command *));
	t->accepted[t->n_accepted++] = cmd;
	return true;
}

/* The coordinator plans each step of `balance apply` when the former one has ended. */
static void balance(struct rehearsal *r)
{
	for (size_t i = 0; i <= cluster_vm_count(r->c) && balance_op(r->c); i++) {
		struct image *state = brain_encode(r->c);
		_cleanup_message_ Hv__BalancePlan *plan =
		    balance_plan_make(state, &(struct balance_question){.purpose = BALANCE_ASKED,
									.now_us = r->now_us});
		Hv__BalanceStep step = balance_plan_first_step(plan, balance_op(r->c));
		Hv__Command cmd = HV__COMMAND__INIT;
		Hv__Event ev = HV__EVENT__INIT;

		image_unref(state);
		cmd.body_case = HV__COMMAND__BODY_BALANCE_STEP;
		cmd.balance_step = &step;
		cmd.judged_at = cluster_index(r->c);
		ev.body_case = HV__EVENT__BODY_COMMAND;
		ev.command = &cmd;
		rehearsal_step(r, ev);
		rehearsal_finish(r);
	}
}

void trial_go_on(struct trial *t)
{
	if (!t->isolated)
		rehearsal_isolate(&t->with.r);
	t->isolated = true;
	outcome_finish(&t->with.r);
	if (t->n_accepted && t->accepted[t->n_accepted - 1]->body_case == HV__COMMAND__BODY_BALANCE)
		balance(&t->with.r);
}

void trial_settle(struct trial *t)
{
	trial_go_on(t);
	open_copy(t, &t->without);
	rehearsal_isolate(&t->without.r);
	outcome_finish(&t->without.r);
}

static void copy_done(struct trial_copy *copy)
{
	if (!copy->r.c)
		return;
	cluster_free(rehearsal_end(&copy->r));
	for (size_t i = 0; i < copy->work.count; i++)
		free(copy->work.items[i]);
	set_done(&copy->work);
}

void trial_done(struct trial *t)
{
	copy_done(&t->with);
	copy_done(&t->without);
	free(t->accepted);
}
