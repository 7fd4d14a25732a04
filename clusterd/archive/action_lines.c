/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/archive/action_lines.h"

#include "clusterd/archive/command_words.h"
#include "clusterd/views/views.h"
#include "proto/archive.h"
#include "proto/message.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/vm/switched_off.h"
#include "resource/state/login.h"
#include "resource/state/journal.h"

#include <string.h>

#define OPS_A_STEP 4096 /* an operation's id is its entry's index times this, and a count */

struct step {
	const struct cluster *c;
	Hv__ActionLines *out;
	const Hv__ActionLine *command; /* the line of this entry's command, or NULL */
};

static Hv__ActionLine *add_line(const struct step *s, uint64_t id, const char *result)
{
	Hv__ActionLine *l = MESSAGE_NEW(action_line);

	l->id = id;
	l->wall_ms = cluster_wall_ms(s->c);
	message_set(&l->result, result);
	MESSAGE_APPEND(s->out, lines, l);
	return l;
}

static void set_host(const struct step *s, char **field, hv_node_id id)
{
	const struct node *n = cluster_node(s->c, id);

	if (n)
		message_set(field, n->name);
}

static void set_vm(const struct step *s, Hv__ActionLine *l, const struct vm *vm)
{
	if (!vm)
		return;
	message_set(&l->vm, vm->name);
	message_set(&l->uuid, vm->uuid);
	set_host(s, &l->node, vm->node);
}

static const struct vm *vm_of(const struct step *s, const struct operation *op)
{
	return op->vm ? cluster_vm(s->c, op->vm) : NULL;
}

static void take(char **field, char *text)
{
	message_set(field, text ? text : "");
	free(text);
}

/* ---- commands */

static const char *first_result(const Hv__Command *cmd, const struct action *reply, bool has_op)
{
	if (reply->rc != HV_OK)
		return "refused";
	if (reply->no_change)
		return "unchanged";
	/* These entries come before their work, and no operation tells its result. */
	if (cmd->body_case == HV__COMMAND__BODY_GUEST_ACCESS ||
	    cmd->body_case == HV__COMMAND__BODY_IMAGE_CHANGE ||
	    cmd->body_case == HV__COMMAND__BODY_TRASH_NOTE ||
	    cmd->body_case == HV__COMMAND__BODY_ALERT_TEST)
		return "accepted";
	return has_op ? "running" : "done";
}

static void name_cancelled(const struct step *s, hv_op_id id, Hv__ActionLine *l)
{
	const struct operation *op = cluster_op(s->c, id);

	if (!op)
		return;
	set_vm(s, l, vm_of(s, op));
	message_set(&l->details, op_kind_info(op->kind)->words);
}

/* Owners read the lines of their VMs, so a command about a namesake is none of those. */
static const struct vm *named_vm(const struct step *s, const Hv__Command *cmd,
				 const struct action *reply, const char *name)
{
	bool adds = cmd->body_case == HV__COMMAND__BODY_VM_ADD ||
		    (cmd->body_case == HV__COMMAND__BODY_VM_TASK && cmd->vm_task->create);

	if (cmd->body_case == HV__COMMAND__BODY_BACKUP_UPKEEP && *cmd->backup_upkeep->uuid)
		return cluster_vm(s->c, cmd->backup_upkeep->uuid);
	return adds && reply->rc != HV_OK ? NULL : cluster_vm_by_name(s->c, name);
}

/* Root's worker proposes each login, but the changes that come with one are the user's own. */
static void set_user(Hv__ActionLine *l, const Hv__Command *cmd)
{
	const Hv__AccessLoginAdd *add = cmd->access_login_add;
	_cleanup_free_ char *who = NULL, *actor = NULL;

	message_set(&l->user, cmd->actor);
	if (cmd->body_case != HV__COMMAND__BODY_ACCESS_LOGIN_ADD || !add->n_fields ||
	    (add->source != SOURCE_LOCAL && add->source != SOURCE_LDAP) ||
	    !login_name_valid(add->name))
		return;
	who = login_user_who(add->source, add->name);
	actor = hv_xasprintf("%s%s", who, cmd->actor + strcspn(cmd->actor, "@"));
	message_set(&l->user, actor);
}

static void add_command(struct step *s, const Hv__Command *cmd, const struct action *reply)
{
	const struct operation *op = reply->op ? cluster_op(s->c, reply->op) : NULL;
	struct command_words words = command_words_of(cmd);
	Hv__ActionLine *l;

	if (!words.action)
		return;
	l = add_line(s, cluster_index(s->c) * OPS_A_STEP, first_result(cmd, reply, op));
	take(&l->action, words.action);
	take(&l->details, words.details);
	set_user(l, cmd);
	if (cmd->consequences && reply->rc == HV_OK)
		message_set(&l->effects, cmd->consequences->text);
	message_set(&l->vm, words.vm);
	message_set(&l->node, words.node);
	set_vm(s, l, *words.vm || !op ? named_vm(s, cmd, reply, words.vm) : vm_of(s, op));
	if (cmd->body_case == HV__COMMAND__BODY_OP_CANCEL)
		name_cancelled(s, cmd->op_cancel->op, l);
	if (op && op->vm && !*l->uuid)
		message_set(&l->uuid, op->vm);
	if (op && op->vm)
		set_host(s, &l->target, op->target);
	if (op && op_request(op) == REQ_START) /* a VM that is still stopping may start elsewhere */
		message_set(&l->node, words.node);
	l->op = op ? op->id : 0;
	/* Viewers read the archive, and other refusals may quote a location with its password. */
	if (reply->rc != HV_OK)
		message_set(&l->text, (*l->vm || *l->node) && reply->text ? reply->text
									  : hv_rc_text(reply->rc));
	s->command = l;
}

/* ---- what the cluster begins */

static const char *backup_action(const struct backup_run *run)
{
	if (!run)
		return NULL;
	return run->verb == HV__BACKUP_WORK__VERB__READ ? "vm backup" : "backups upkeep";
}

/* NULL: the operation is only a step, or routine. */
static const char *action_of(const struct step *s, const struct operation *op)
{
	static const char *const actions[] = {
	    [OP_VM_START] = "vm start",	      [OP_VM_STOP] = "vm stop",
	    [OP_VM_DESTROY] = "vm stop",      [OP_VM_MIGRATE] = "vm migrate",
	    [OP_VM_RESET] = "vm reset",	      [OP_VM_SAVE] = "vm save",
	    [OP_VM_TASK] = "vm change",	      [OP_FENCE] = "fence host",
	    [OP_NODE_DRAIN] = "host drain",   [OP_NODE_SHUTDOWN] = "host shutdown",
	    [OP_ROLL_UPDATE] = "host update", [OP_ROLL_REBOOT] = "host reboot",
	    [OP_BALANCE] = "balance",	      [OP_REPLICA] = "replica change",
	    [OP_SITE_SHUTDOWN] = "shutdown",
	};
	static const char *const requests[REQ_COUNT] = {
	    [REQ_START] = "vm start", [REQ_STOP] = "vm stop", [REQ_MIGRATE] = "vm migrate"};
	const struct vm *vm = vm_of(s, op);

	if (op->kind == OP_BACKUP)
		return backup_action(cluster_backup_run_of(s->c, op->id));
	if (op->kind == OP_VM_TASK && op->parent) /* of a storage's drain */
		return "disk move";
	if (op->kind == OP_VM_REQUEST)
		return requests[op_request(op)];
	if (op->kind == OP_FENCE && (op->flags & (OP_F_VACANT | OP_F_POWER_ON)))
		return NULL;
	/* Only a surplus copy is switched off, and the VM runs on. */
	if (op->kind == OP_VM_DESTROY && vm && vm->op != op->id)
		return "vm cleanup";
	/* The line of a request stands for its steps, and so does that of a task. */
	if (vm && op->kind != OP_VM_TASK && (vm->request || vm->task))
		return NULL;
	return op->kind < ARRAY_SIZE(actions) ? actions[op->kind] : NULL;
}

static void describe_op(const struct step *s, const struct operation *op, Hv__ActionLine *l)
{
	const struct backup_run *run = cluster_backup_run_of(s->c, op->id);
	const struct vm *vm = vm_of(s, op);

	set_vm(s, l, vm);
	if (run) {
		bool of_vm = run->verb != HV__BACKUP_WORK__VERB__CONFIGURATION;

		message_set(&l->vm, of_vm ? run->name : "");
		message_set(&l->uuid, of_vm ? run->uuid : "");
		take(&l->details, backup_run_summary(run));
	} else if (vm && vm->task && vm->task->op == op->id) {
		message_set(&l->details, vm->task->summary);
	} else if (vm) {
		take(&l->details, reason_sentence(&vm->reason));
		set_host(s, &l->node, op->node);
		set_host(s, &l->target, op->target);
	} else {
		set_host(s, &l->node, op->victim ? op->victim : op->target ? op->target : op->node);
		if (op->kind == OP_FENCE)
			take(&l->details,
			     hv_xasprintf("by %s",
					  op->device && *op->device ? op->device : "its watchdog"));
	}
}

/* The state does not link a drain to the work that has begun it, nor a stop to its drain. */
static hv_op_id parent_of(const struct step *s, const struct operation *op)
{
	const struct vm *vm = vm_of(s, op);
	const struct node *n = vm ? cluster_node(s->c, op->node) : NULL;

	if (op->parent)
		return op->parent;
	if (n && vm->relocating)
		return n->drain_op;
	for (size_t i = 0; op->kind == OP_NODE_DRAIN && i < cluster_op_count(s->c); i++) {
		const struct operation *other = cluster_op_at(s->c, i);

		if (other->state == OP_RUNNING &&
		    (other->kind == OP_ROLL ||
		     (other->kind == OP_NODE_REMOVE && other->target == op->target)))
			return other->id;
	}
	return 0;
}

/* Empty with `part_of`: the archive takes the user of that operation. */
static void name_user(const struct step *s, const struct operation *op, Hv__ActionLine *l)
{
	const struct vm *vm = vm_of(s, op);
	const Hv__ActionLine *command = s->command;

	l->part_of = parent_of(s, op);
	if (l->part_of)
		return;
	if (command && (*l->uuid ? strcmp(l->uuid, command->uuid) == 0
				 : *l->node && strcmp(l->node, command->node) == 0))
		message_set(&l->user, command->user);
	else if (vm && op->kind != OP_BACKUP && vm->reason.code == REASON_ADMIN &&
		 vm->reason.subject)
		message_set(&l->user, vm->reason.subject);
	else
		message_set(&l->user, ACTOR_CLUSTER);
}

static void add_begun(const struct step *s)
{
	size_t count = cluster_op_count(s->c), first = count;

	while (first && cluster_op_at(s->c, first - 1)->id / OPS_A_STEP == cluster_index(s->c))
		first--;
	for (size_t i = first; i < count; i++) {
		const struct operation *op = cluster_op_at(s->c, i);
		const char *action = action_of(s, op);
		Hv__ActionLine *l;

		if (!action || (s->command && s->command->op &&
				(op->id == s->command->op ||
				 (op->parent == s->command->op && *s->command->vm))))
			continue;
		l = add_line(s, op->id, "running");
		l->op = op->id;
		message_set(&l->action, action);
		describe_op(s, op, l);
		name_user(s, op, l);
	}
}

/* ---- ends */

static void add_ended_op(const struct step *s, const Hv__OpInfo *info, enum op_kind kind)
{
	Hv__EndedOp *ended = MESSAGE_NEW(ended_op);

	ended->op = info->id;
	ended->wall_ms = cluster_wall_ms(s->c);
	ended->info = message_pack(&info->base);
	ended->routine = !(op_kind_info(kind)->traits & OP_WAITABLE) || kind == OP_BACKUP ||
			 kind == OP_FENCE_TEST;
	MESSAGE_APPEND(s->out, ops, ended);
}

static void add_info(const struct step *s, const struct operation *op)
{
	const struct view v = {.c = s->c, .role = VIEWER, .now_us = op->ended_us};
	_cleanup_message_ Hv__ControlResponse *shown = MESSAGE_NEW(control_response);

	if (view_op(&v, op->id, shown) == HV_OK)
		add_ended_op(s, shown->op, op->kind);
}

static void add_end(const struct step *s, const struct operation *op)
{
	_cleanup_free_ char *warning = switched_off_warning(op);
	const struct vm *vm = vm_of(s, op);
	Hv__ActionLine *l =
	    add_line(s, 0, action_result(op->rc, op->switched_off && op_request(op) != REQ_START));

	l->op = op->id;
	l->took_ms = (op->ended_us - op->began_us) / HV_US_PER_MS;
	message_set(&l->text, warning ? warning : op->text ? op->text : "");
	if (op->rc != HV_OK && !*l->text)
		message_set(&l->text, hv_rc_text((enum hv_rc)op->rc));
	if (vm)
		set_host(s, &l->node, vm->node);
	if (vm && op->rc == HV_OK &&
	    (op_request(op) == REQ_MIGRATE || op_request(op) == REQ_RESTART))
		set_host(s, &l->target, vm->node);
}

/* The state keeps only the latest operations that have ended, also of one step. */
static void add_bare_end(const struct step *s, const struct action *a)
{
	Hv__ActionLine *l = add_line(s, 0, action_result(a->rc, false));
	Hv__OpInfo info = HV__OP_INFO__INIT;

	info.id = a->op;
	info.kind = (char *)op_kind_name(a->op_kind);
	info.state = (char *)op_state_name(a->rc == HV_OK ? OP_DONE : OP_FAILED);
	info.rc = a->rc;
	info.permille = a->rc == HV_OK ? 1000 : 0;
	info.ended = true;
	add_ended_op(s, &info, a->op_kind);
	l->op = a->op;
	l->took_ms = INT64_MAX; /* the archive cuts it to the line's age */
	message_set(&l->text, a->rc == HV_OK ? "" : hv_rc_text(a->rc));
}

static bool is_state(const char *name, enum vm_state one, enum vm_state other)
{
	return strcmp(name, vm_state_name(one)) == 0 || strcmp(name, vm_state_name(other)) == 0;
}

/* The reason of the VM does not tell: the same step may have started it again. */
static bool reports_guest_shutdown(const struct step *s, const Hv__Event *ev, const struct vm *vm)
{
	const struct operation *op;

	if (ev->body_case == HV__EVENT__BODY_VM_OBSERVED)
		return ev->vm_observed->domain->cause == HV__CAUSE__CAUSE_GUEST_SHUTDOWN &&
		       cluster_vm(s->c, ev->vm_observed->domain->uuid) == vm;
	if (ev->body_case != HV__EVENT__BODY_OP_RESULT)
		return false;
	op = cluster_op(s->c, ev->op_result->op);
	return ev->op_result->cause == HV__CAUSE__CAUSE_GUEST_SHUTDOWN && op && vm_of(s, op) == vm;
}

/* A stop by the cluster goes through the state "stopping". */
static void add_unasked_stop(const struct step *s, const Hv__Event *ev, const struct action *a)
{
	const struct journal_line *j = cluster_journal(s->c, a->op);
	const struct node *n = cluster_node(s->c, a->node);
	const struct vm *vm;
	Hv__ActionLine *l;
	bool own;

	if (!j || !n || !*journal_subject(j->object).vm ||
	    !is_state(j->from, VM_RUNNING, VM_PAUSED) || !is_state(j->to, VM_STOPPED, VM_PENDING))
		return;
	vm = cluster_vm_by_name(s->c, journal_subject(j->object).vm);
	own = reports_guest_shutdown(s, ev, vm);
	l = add_line(s, j->id, own ? "done" : "switched-off");
	message_set(&l->action, "vm stop");
	message_set(&l->user, own ? ACTOR_GUEST : "");
	message_set(&l->details, j->cause);
	set_vm(s, l, vm);
	message_set(&l->node, n->name);
}

Hv__ActionLines *action_lines_of(const struct cluster *c, const Hv__Event *ev,
				 const struct action_list *actions)
{
	struct step s = {.c = c, .out = MESSAGE_NEW(action_lines)};
	const struct operation *op;

	for (const struct action *a = actions->items; a < actions->items + actions->count; a++)
		if (a->kind == ACTION_REPLY && ev->body_case == HV__EVENT__BODY_COMMAND)
			add_command(&s, ev->command, a);
		else if (a->kind == ACTION_JOURNAL)
			add_unasked_stop(&s, ev, a);
	add_begun(&s);
	for (const struct action *a = actions->items; a < actions->items + actions->count; a++) {
		op = a->kind == ACTION_OP_ENDED ? cluster_op(c, a->op) : NULL;
		if (op)
			add_info(&s, op);
		if (op && op->kind != OP_TASK_STEP && !op_is_backup_step(op->kind))
			add_end(&s, op);
		else if (!op && a->kind == ACTION_OP_ENDED)
			add_bare_end(&s, a);
	}
	return s.out;
}
