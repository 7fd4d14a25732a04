/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A restore of many VMs: its items, and the words of its operation. */
#include "clusterd/views/view_restore_list.h"

#include "base/text.h"
#include "clusterd/views/view_items.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/controller/backup/restore_list.h"

static uint32_t permille_of(const struct view *v, const struct restore_item *it)
{
	const struct vm *vm = it->stage == RESTORE_RESTORING ? cluster_vm(v->c, it->uuid) : NULL;

	/* The steps after the copy would each begin at 0. */
	if (vm && vm->task && !tags_have("files-drop,replace-switch,stop", vm->task->step))
		return view_op_permille(v, cluster_op(v->c, vm->task->op));
	return it->stage == RESTORE_PLANNED ? 0 : 1000;
}

uint32_t view_restore_permille(const struct view *v, const struct operation *op)
{
	double total = 0, done = 0;

	for (size_t i = 0; i < op->restore->n_items; i++) {
		const struct restore_item *it = &op->restore->items[i];

		total += (double)it->bytes + 1;
		done += ((double)it->bytes + 1) * permille_of(v, it);
	}
	return total > 0 ? (uint32_t)(done / total) : 0;
}

void view_restore_op(const struct view *v, const struct operation *op, Hv__OpInfo *info)
{
	const struct restore_list *l = op->restore;
	_cleanup_buffer_ struct buffer text = {0};

	info->summary = view_str(l->recovery ? "recover" : "backups restore");
	if (info->ended)
		return;
	if (restore_hindrance(v->c, op))
		buffer_printf(&text, "it waits: %s", restore_hindrance(v->c, op));
	for (size_t i = 0; i < l->n_items && text.len < HV_TEXT_MAX / 2; i++) {
		const struct restore_item *it = &l->items[i];

		if (it->stage == RESTORE_RESTORING)
			buffer_join(&text, ", ", "%s %u %%", it->name, permille_of(v, it) / 10);
		else if (it->stage == RESTORE_STARTING)
			buffer_join(&text, ", ", "%s starts", it->name);
		else if (it->waits && it->text)
			buffer_join(&text, ", ", "%s waits (%.160s)", it->name, it->text);
	}
	if (text.len)
		message_set(&info->text, text.data);
}

void view_restore_warnings(const struct view *v, Hv__StatusResponse *s)
{
	const struct operation *op = restore_recovery(v->c);

	if (op)
		MESSAGE_APPEND(s, warnings,
			       hv_xasprintf(RECOVERY_HOLDS
					    "; %s, or give it up with 'hvcluster op cancel %llu'",
					    op->restore->complete
						? "wait for it"
						: "if its command was interrupted, repeat that",
					    (unsigned long long)op->id));
}

/* ---- the list */

static Hv__RestoreItemInfo *item_info(const struct restore_item *it)
{
	Hv__RestoreItemInfo *info = MESSAGE_NEW(restore_item_info);
	Hv__RestoreItem *m = MESSAGE_NEW(restore_item);

	m->name = view_str(it->name);
	m->uuid = view_str(it->uuid);
	m->target = view_str(it->target);
	m->point = view_str(it->point);
	m->host = view_str(it->host);
	m->after = view_str(it->after);
	m->text = view_str(it->text);
	m->point_wall_ms = it->point_wall_ms;
	m->bytes = it->bytes;
	m->replaces = it->replaces;
	m->as_template = it->as_template;
	m->start = it->start;
	m->ran_here = it->ran_here;
	m->rc = it->rc;
	info->item = m;
	info->stage = view_str(restore_stage_name(it->stage));
	info->turn = it->turn;
	info->restored = it->restored;
	info->earlier = it->earlier;
	info->runs = it->runs;
	info->waits = it->waits > 0;
	info->warning = view_str(it->warning);
	return info;
}

static Hv__RestoreRunInfo *add_run(Hv__RestoreListResponse *list, const char *name,
				   uint64_t since_index)
{
	Hv__RestoreRunInfo *info;

	for (size_t i = 0; i < list->n_runs; i++)
		if (strcmp(list->runs[i]->run, name) == 0)
			return list->runs[i];
	info = MESSAGE_NEW(restore_run_info);
	info->run = view_str(name);
	info->since_index = since_index;
	MESSAGE_APPEND(list, runs, info);
	return info;
}

static void add_runs(const struct backups *b, Hv__RestoreListResponse *list)
{
	for (size_t i = 0; i < b->restores.count; i++) {
		const struct operation *op = b->restores.items[i];
		Hv__RestoreRunInfo *info =
		    add_run(list, op->restore->run, op->restore->since_index);

		info->op = op->id;
		info->recovery = op->restore->recovery;
		info->complete = op->restore->complete;
	}
	for (size_t i = 0; i < b->n_restore_runs; i++)
		add_run(list, b->restore_runs[i].name, b->restore_runs[i].since_index);
}

enum hv_rc view_restore_list(const struct view *v, const Hv__RestoreListRequest *req,
			     Hv__ControlResponse *r)
{
	const struct operation *op = cluster_op(v->c, req->op);
	const struct restore_list *l = op ? op->restore : NULL;
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__RestoreListResponse *list;

	if (req->op && (!l || l->n_items < op->total))
		return view_fail(r, HV_NOT_FOUND, "hvcluster op history",
				 "there is no restore %llu (any more)",
				 (unsigned long long)req->op);
	r->body_case = HV__CONTROL_RESPONSE__BODY_RESTORE_LIST;
	r->restore_list = list = MESSAGE_NEW(restore_list_response);
	list->index = cluster_index(v->c);
	if (!l) {
		add_runs(cluster_backups(v->c), list);
		return HV_OK;
	}
	list->op = view_op_info(v, op);
	for (size_t i = restore_item_place(l, req->after); i < l->n_items && !list->more; i++)
		if (l->items[i].changed_index > req->changed_after &&
		    strcmp(l->items[i].uuid, req->after) != 0)
			list->more = !view_add(&budget, &list->items, &list->n_items,
					       item_info(&l->items[i]));
	return HV_OK;
}
