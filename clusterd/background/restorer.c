/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/restorer.h"

#include "proto/message.h"
#include "resource/brain.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/controller/task/restore.h"

#define PAUSE_US (HV_US_PER_S / 20) /* between plans, which go through the list in the main loop */
#define LOOK_US HV_US_PER_S	    /* while a check runs */

static void set_text(char **field, const char *text)
{
	_cleanup_free_ char *flat = hv_xstrndup(text, HV_TEXT_MAX - 1);

	hv_text_flatten(flat);
	message_set(field, flat);
}

void restorer_refuse(Hv__RestoreStep *step, enum hv_rc rc, const char *text)
{
	message_freep(&step->task);
	step->task = NULL;
	step->start = false;
	step->rc = rc;
	set_text(&step->text, text ? text : hv_rc_text(rc));
}

void restorer_warn(Hv__RestoreStep *step, const char *text)
{
	_cleanup_free_ char *all = NULL;

	if (!text || !*text)
		return;
	all = hv_xasprintf("%s%s%s", step->warning, *step->warning ? "; " : "", text);
	set_text(&step->warning, all);
}

void restorer_done(struct restorer *r)
{
	message_freep(&r->planned);
	r->planned = NULL;
}

/* ---- the plan */

/* NULL: the client has sent none. */
static Hv__VmTask *stored_task(const struct restore_list *l, const struct restore_item *it)
{
	const struct content *page = it->page < l->n_pages ? l->pages[it->page].tasks : NULL;
	_cleanup_message_ Hv__RestoreTasks *all =
	    page ? hv__restore_tasks__unpack(NULL, page->len, page->data) : NULL;

	return all && it->task < all->n_tasks ? message_copy(&all->tasks[it->task]->base) : NULL;
}

static bool is_in_service(const struct node *n)
{
	return node_reachable(n) && node_takes_vms(n);
}

/* The host that has planned a new VM may be gone by its turn. */
static void choose_host(const struct cluster *c, const struct restore_item *it, bool local,
			Hv__RestoreStep *step)
{
	const char *wanted = it->host ? it->host : step->task->node;
	const struct node *n = cluster_node_by_name(c, wanted);
	bool bound = local && (it->host || node_reachable(n));
	_cleanup_free_ char *away =
	    hv_xasprintf("%s, which is to write its disks, does not answer", wanted);

	if (!bound && !step->task->create)
		return;
	for (size_t i = 0; !bound && !is_in_service(n) && i < cluster_node_count(c); i++)
		if (is_in_service(cluster_node_at(c, i)))
			n = cluster_node_at(c, i);
	if (!node_reachable(n))
		restorer_refuse(step, HV_TRY_AGAIN, away);
	else if (step->task->create)
		message_set(&step->task->node, n->name);
}

static void plan_restore(const struct cluster *c, const struct restore_list *l,
			 const struct restore_item *it, Hv__RestoreStep *step)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;

	step->task = stored_task(l, it);
	if (step->task)
		files = message_unpack(&hv__vm_files__descriptor, step->task->data);
	if (!files || !files->backup) {
		restorer_refuse(step, HV_BAD_INPUT, "the request to restore it is malformed");
		return;
	}
	files->backup->bytes_per_s = l->bytes_per_s;
	files->start = files->instant = false;
	message_set(&files->restore_run, l->run);
	free(step->task->data.data);
	step->task->data = message_pack(&files->base);
	choose_host(c, it, restore_makes_local_files(c, files), step);
}

static Hv__Command *plan(const struct cluster *c, const struct operation *op,
			 const struct restore_item *it)
{
	const struct restore_item *other;
	enum restore_need need = restore_need_of(c, op->restore, it, &other);
	Hv__RestoreStep *step = MESSAGE_NEW(restore_step);
	Hv__Command *cmd = MESSAGE_NEW(command);

	cmd->body_case = HV__COMMAND__BODY_RESTORE_STEP;
	cmd->restore_step = step;
	step->op = op->id;
	step->steps = op->restore->steps;
	message_set(&step->uuid, it->uuid);
	step->start = need == RESTORE_NEEDS_START;
	if (need == RESTORE_NEEDS_TASK && it->stage == RESTORE_PLANNED) {
		plan_restore(c, op->restore, it, step);
	} else if (need == RESTORE_NEEDS_TASK) {
		step->task = MESSAGE_NEW(vm_task);
		message_set(&step->task->name, cluster_vm(c, it->uuid)->name);
		message_set(&step->task->kind, "template");
	}
	return cmd;
}

static Hv__Command *plan_next(struct restorer *r, const struct cluster *c, uint64_t now_us,
			      uint64_t *due_us)
{
	const struct set *all = &c->backups.restores;

	for (size_t i = 0; i < all->count; i++) {
		const struct operation *op = all->items[r->turn++ % all->count];
		const struct restore_item *it = restore_next(c, op, now_us, due_us);

		if (it)
			return plan(c, op, it);
	}
	return NULL;
}

/* ---- the proposal */

static bool is_outdated(const struct cluster *c, const Hv__RestoreStep *step)
{
	const struct operation *op = cluster_op(c, step->op);

	return !op || op->state != OP_RUNNING || op->restore->steps != step->steps ||
	       restore_hindrance(c, op) || (step->start && !cluster_vm(c, step->uuid));
}

/* The brain would skip a malformed step, and the restore would never get past its VM. */
static uint64_t propose(const struct cluster *c, Hv__Command *cmd, const struct restorer_ops *ops,
			void *user)
{
	Hv__Event ev = HV__EVENT__INIT, stamped;
	const char *why = NULL;

	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	stamped = ev;
	stamped.proposer = cluster_node_at(c, 0)->id;
	stamped.at_us = cluster_now_us(c);
	if (hv__event__get_packed_size(&stamped) > HV_EVENT_MAX - HV_TEXT_MAX)
		restorer_refuse(cmd->restore_step, HV_TOO_LARGE, NULL);
	else if (!event_valid(&stamped, &why))
		restorer_refuse(cmd->restore_step, HV_BAD_INPUT, why);
	return ops->propose(user, &ev);
}

uint64_t restorer_reconcile(struct restorer *r, const struct cluster *c, uint64_t now_us,
			    const struct restorer_ops *ops, void *user)
{
	uint64_t due_us = 0;
	bool fresh;

	if (r->planned && is_outdated(c, r->planned->restore_step))
		restorer_done(r);
	if (!c->backups.restores.count || (r->mark && ops->pending(user, r->mark)))
		return 0;
	fresh = !r->planned;
	if (fresh && now_us < r->not_before_us)
		return r->not_before_us;
	r->not_before_us = now_us + PAUSE_US;
	if (fresh)
		r->planned = plan_next(r, c, now_us, &due_us);
	if (!r->planned)
		return due_us;
	if (ops->check && !ops->check(user, c, r->planned, fresh))
		return now_us + LOOK_US;
	r->mark = propose(c, r->planned, ops, user);
	restorer_done(r);
	return r->not_before_us;
}
