/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash list. Local storages and forgotten folders are known to single hosts, so all hosts are asked. */
#include "cli/trash/trash.h"

#include "base/plural.h"
#include "base/size.h"
#include "base/text.h"
#include "cli/dry_run.h"
#include "cli/backups/restore_sites.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/vm/namesakes.h"
#include "proto/message.h"

#define PASSING_MS 3000

void trash_view_done(struct trash_view *view)
{
	message_freep(&view->list);
	host_replies_done(&view->replies);
}

static size_t rank_of(const Hv__TrashEntry *e)
{
	return 2 * e->n_places + !*e->problem;
}

/* Of one entry's views, the best comes first. */
static int by_id(const void *a, const void *b)
{
	const Hv__TrashEntry *x = *(Hv__TrashEntry *const *)a, *y = *(Hv__TrashEntry *const *)b;

	if (strcmp(x->id, y->id) != 0)
		return strcmp(x->id, y->id);
	return rank_of(x) != rank_of(y) ? (int)rank_of(y) - (int)rank_of(x)
					: strcmp(x->node, y->node);
}

static int newest_first(const void *a, const void *b)
{
	const Hv__TrashEntry *x = *(Hv__TrashEntry *const *)a, *y = *(Hv__TrashEntry *const *)b;

	return x->wall_ms != y->wall_ms ? (x->wall_ms < y->wall_ms ? 1 : -1) : by_id(a, b);
}

static void take_reply(Hv__TrashList *all, const struct host_reply *r)
{
	Hv__TrashList *own = r->body;

	if (!own)
		MESSAGE_APPEND(all, unreadable,
			       hv_xasprintf("the local storages of %s: %s", r->node, r->text));
	for (size_t i = 0; own && i < own->n_unreadable; i++)
		MESSAGE_APPEND(all, unreadable,
			       hv_xasprintf("on %s, %s", r->node, own->unreadable[i]));
	while (own && own->n_entries) {
		Hv__TrashEntry *e = own->entries[--own->n_entries];

		message_set(&e->node, r->node);
		MESSAGE_APPEND(all, entries, e);
	}
}

enum hv_rc trash_view_read(struct cli *cli, struct trash_view *ret)
{
	enum hv_rc rc = cli_query(
	    cli,
	    &(struct host_query){.kind = ret->places ? HV_QUERY_TRASH_SEARCH : HV_QUERY_TRASH_LIST,
				 .request = ret->places ? &ret->places->base : NULL,
				 .node = ret->node,
				 .all = !ret->node,
				 .quiet = ret->in_passing || ret->is_quiet,
				 .timeout_ms = ret->in_passing ? PASSING_MS : 0},
	    &ret->replies);
	Hv__TrashList *all = ret->list = MESSAGE_NEW(trash_list);
	size_t kept = 0;

	for (size_t i = 0; rc == HV_OK && i < ret->replies.count; i++)
		take_reply(all, &ret->replies.at[i]);
	if (!all->n_entries)
		return rc;
	qsort(all->entries, all->n_entries, sizeof(void *), by_id);
	for (size_t i = 0; i < all->n_entries; i++)
		if (kept && strcmp(all->entries[kept - 1]->id, all->entries[i]->id) == 0)
			message_freep(&all->entries[i]);
		else
			all->entries[kept++] = all->entries[i];
	all->n_entries = kept;
	qsort(all->entries, all->n_entries, sizeof(void *), newest_first);
	return rc;
}

bool trash_entry_matches(const Hv__TrashEntry *entry, const char *word)
{
	return strcmp(entry->id, word) == 0 || strcmp(entry->vm, word) == 0 ||
	       strcmp(entry->uuid, word) == 0;
}

enum hv_rc trash_need_one_vm(struct cli *cli, const struct trash_view *view, const char *word)
{
	_cleanup_namesakes_ struct namesakes all = {.name = word, .noun = "deletion"};
	const char *uuid;

	for (size_t i = 0; i < view->list->n_entries; i++) {
		const Hv__TrashEntry *e = view->list->entries[i];
		struct namesake *vm = trash_entry_matches(e, word)
					  ? namesakes_add(&all, e->uuid, e->wall_ms + 1)
					  : NULL;

		if (vm && strcmp(e->kind, TRASH_VM) == 0)
			vm->removed_ms = e->wall_ms;
	}
	return namesakes_choose(cli, &all, HV_USAGE, &uuid);
}

enum hv_rc trash_fail_missing(struct cli *cli, const struct trash_view *view, const char *word)
{
	if (view->list->n_unreadable)
		return cli_fail(
		    cli, HV_NOT_FOUND, "hvcluster trash list",
		    "the trash has no " SUBJECT_CUT(64) " as far as it can be read (not %s)", word,
		    view->list->unreadable[0]);
	return cli_fail(cli, HV_NOT_FOUND, "hvcluster trash list",
			"the trash has no " SUBJECT_CUT(64), word);
}

char *trash_entry_words(const Hv__TrashEntry *entry)
{
	_cleanup_buffer_ struct buffer words = {0};

	if (strcmp(entry->kind, TRASH_VM) == 0)
		buffer_printf(&words, "removed VM");
	else if (strcmp(entry->kind, TRASH_DISK) == 0)
		buffer_printf(&words, "disk %s", entry->n_disks ? entry->disks[0] : "");
	else if (strcmp(entry->kind, TRASH_COPY) == 0)
		buffer_printf(&words, "disks on %s", entry->node);
	else
		buffer_printf(&words, "%s state", *entry->kind ? entry->kind : "unknown");
	if (entry->snapshots)
		buffer_printf(&words, ", %u snapshot%s", entry->snapshots,
			      plural(entry->snapshots));
	return buffer_take(&words);
}

enum hv_rc trash_entry_ask(struct cli *cli, enum query_number kind, Hv__TrashEntry *entry,
			   struct host_replies *ret)
{
	Hv__TrashQuery asked = HV__TRASH_QUERY__INIT;
	struct host_query query = {.kind = kind, .request = &asked.base, .node = entry->node};
	_cleanup_name_list_ struct name_list free_sites = {0};

	asked.ids = &entry->id;
	asked.n_ids = 1;
	asked.vm = entry->vm;
	asked.uuid = entry->uuid;
	asked.macs = entry->macs;
	asked.n_macs = entry->n_macs;
	asked.partly = cli->options.force;
	asked.swap = cli->options.swap;
	if (kind == HV_QUERY_TRASH_PLAN && strcmp(entry->kind, TRASH_VM) == 0)
		restore_sites_list_free(cli, entry->uuid, &free_sites);
	asked.free_sites = free_sites.at;
	asked.n_free_sites = free_sites.count;
	if (cli->options.name)
		asked.name = (char *)cli->options.name;
	if (query_kind_has(kind, QUERY_READS) || dry_run_before_write() == HV_OK)
		return cli_query_one(cli, &query, ret);
	/* clusterd checks the caller and the entry alike for a plan, whose content does not count. */
	query.kind = HV_QUERY_TRASH_PLAN;
	query.quiet = true;
	return cli_query(cli, &query, ret) == HV_OK ? HV_TRIED : cli_query_report(cli, ret);
}

int trash_days(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__SettingsRequest query = HV__SETTINGS_REQUEST__INIT;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_SETTINGS, &query.base, &r) != HV_OK)
		return -1;
	for (size_t i = 0; i < r->settings->n_settings; i++)
		if (strcmp(r->settings->settings[i]->key, "trash_days") == 0)
			return (int)strtol(r->settings->settings[i]->value, NULL, 10);
	return -1;
}

const char *trash_fate(struct cli *cli)
{
	return !cli->options.purge && trash_days(cli) > 0
		   ? "moved to the trash (or deleted, if room is short)"
		   : "deleted for good";
}

void trash_offer(struct cli *cli)
{
	if (!trash_days(cli))
		out_printf(&cli->out, PLAIN, TRASH_OFF_TEXT "\n");
}

static void show_entries(const struct out *o, const Hv__TrashList *list)
{
	_cleanup_(table_done) struct table t = {0};
	char text[FORMAT_LEN];

	table_init(&t, 0, "ID|VM|WHAT|>SIZE|DISCARDED|UNTIL|CAUSE");
	for (size_t i = 0; i < list->n_entries; i++) {
		const Hv__TrashEntry *e = list->entries[i];
		_cleanup_free_ char *what = trash_entry_words(e);

		table_cell(&t, BOLD, "%s", e->id);
		table_cell(&t, PLAIN, "%s", e->vm);
		table_cell(&t, PLAIN, "%s", what);
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(e->bytes));
		table_cell(&t, PLAIN, "%s", format_ago(text, e->wall_ms, format_now_ms()));
		table_cell(&t, PLAIN, "%s", format_date(text, e->expires_wall_ms));
		table_cell(&t, DIM, "%s", e->cause);
	}
	table_print(&t, o);
	for (size_t i = 0; i < list->n_entries; i++)
		if (*list->entries[i]->problem)
			out_printf(o, YELLOW, "%s: %s\n", list->entries[i]->id,
				   list->entries[i]->problem);
}

enum hv_rc cmd_trash_list(struct cli *cli)
{
	_cleanup_trash_view_ struct trash_view view = {0};
	int days = trash_days(cli);
	enum hv_rc rc = trash_view_read(cli, &view);
	Hv__TrashList *list;
	size_t kept = 0;

	if (rc != HV_OK)
		return rc;
	list = view.list;
	for (size_t i = 0; i < list->n_entries; i++)
		if (!cli->args[0] || trash_entry_matches(list->entries[i], cli->args[0]))
			list->entries[kept++] = list->entries[i];
		else
			message_freep(&list->entries[i]);
	list->n_entries = kept;
	for (size_t i = 0; i < list->n_unreadable; i++)
		cli_notice(cli, NOTICE_INCOMPLETE, "entries may be missing: %s",
			   list->unreadable[i]);
	if (cli->options.json) {
		json_t *document = json_of(&list->base);

		json_object_set_new(document, "trash_days", json_integer(days > 0 ? days : 0));
		json_show(cli, view.replies.response, document, false);
		return HV_OK;
	}
	show_entries(&cli->out, list);
	if (!days)
		out_printf(&cli->out, PLAIN, TRASH_OFF_TEXT "\n");
	else if (!kept)
		out_printf(&cli->out, PLAIN, "%s\n",
			   cli->args[0] ? "The trash has no such entry." : "The trash is empty.");
	return HV_OK;
}
