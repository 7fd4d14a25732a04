/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash empty. */
#include "cli/trash/trash.h"

#include "base/size.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/notice.h"
#include "proto/effect_list.h"
#include "proto/message.h"

/* The time up to which the question named entries. Entries that arrive later stay. */
static uint64_t asked_until_ms;

static bool is_chosen(const struct cli *cli, const Hv__TrashEntry *e)
{
	bool chosen = cli->options.all;

	for (size_t i = 0; i < cli->n_args; i++)
		chosen |= trash_entry_matches(e, cli->args[i]);
	return chosen;
}

static bool goes_with_base(const struct cli *cli, const Hv__TrashList *all, const Hv__TrashEntry *e)
{
	for (size_t i = 0; !is_chosen(cli, e) && i < all->n_entries; i++)
		if (strcmp(all->entries[i]->id, e->base_entry) == 0)
			return is_chosen(cli, all->entries[i]);
	return false;
}

static enum hv_rc read_chosen(struct cli *cli, struct trash_view *view)
{
	enum hv_rc rc;

	if (cli->options.all == (cli->n_args > 0))
		return cli_fail(cli, HV_USAGE, "hvcluster trash list",
				"name the entries, or say " OPT("--all"));
	rc = trash_view_read(cli, view);
	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++) {
		bool found = false;

		for (size_t k = 0; k < view->list->n_entries; k++)
			found |= trash_entry_matches(view->list->entries[k], cli->args[i]);
		rc = found ? trash_need_one_vm(cli, view, cli->args[i])
			   : trash_fail_missing(cli, view, cli->args[i]);
	}
	return rc;
}

enum hv_rc loss_of_trash(struct cli *cli, struct loss *loss)
{
	_cleanup_trash_view_ struct trash_view view = {0};
	enum hv_rc rc = read_chosen(cli, &view);

	asked_until_ms = 1;
	for (size_t i = 0; rc == HV_OK && view.list && i < view.list->n_entries; i++) {
		const Hv__TrashEntry *e = view.list->entries[i];
		_cleanup_free_ char *what = trash_entry_words(e);

		if (!is_chosen(cli, e) && !goes_with_base(cli, view.list, e))
			continue;
		if (!loss->text) {
			loss_add(loss, "These will be deleted for good:");
			asked_until_ms = e->wall_ms;
		}
		loss_add(loss, "  %s  %s: %s (%s)", e->id, e->vm, what, HV_SIZE_TEXT(e->bytes));
	}
	return rc;
}

void trash_foresee_deletion(Hv__TrashEntry *e, bool is_asked)
{
	_cleanup_free_ char *what = trash_entry_words(e);
	_cleanup_free_ char *detail = hv_xasprintf("entry %s of the trash, with %s (%s)", e->id,
						   what, HV_SIZE_TEXT(e->bytes));
	Hv__Effect effect = HV__EFFECT__INIT;

	effect.kind = (char *)effect_kind_info(EFFECT_DATA_DELETED)->code;
	effect.asked = is_asked;
	effect.vms = &e->vm;
	effect.n_vms = 1;
	effect.detail = detail;
	effect.bytes = e->bytes;
	dry_run_effect(&effect);
}

static enum hv_rc delete_entry(struct cli *cli, Hv__TrashEntry *e, Hv__TrashList *deleted)
{
	_cleanup_replies_ struct host_replies replies = {0};
	const Hv__TrashList *gone;
	enum hv_rc rc;

	for (size_t i = 0; i < deleted->n_entries; i++)
		if (strcmp(deleted->entries[i]->id, e->id) == 0)
			return HV_OK;
	rc = trash_entry_ask(cli, HV_QUERY_TRASH_EMPTY, e, &replies);
	if (rc == HV_TRIED)
		trash_foresee_deletion(e, true);
	gone = rc == HV_OK ? replies.at[0].body : NULL;
	for (size_t i = 0; gone && i < gone->n_entries; i++) {
		const Hv__TrashEntry *one = gone->entries[i];

		MESSAGE_APPEND(deleted, entries, message_copy(&one->base));
		if (!cli->options.json)
			out_printf(&cli->out, PLAIN, "entry %s of %s: deleted%s (%s)\n", one->id,
				   one->vm, strcmp(one->id, e->id) == 0 ? "" : " with its base",
				   HV_SIZE_TEXT(one->bytes));
	}
	return rc;
}

enum hv_rc cmd_trash_empty(struct cli *cli)
{
	_cleanup_trash_view_ struct trash_view view = {0};
	_cleanup_message_ Hv__TrashList *deleted = MESSAGE_NEW(trash_list);
	enum hv_rc rc = cli->options.all ? confirm_script(cli) : HV_OK;
	uint64_t until_ms = asked_until_ms ? asked_until_ms : UINT64_MAX;

	asked_until_ms = 0;
	if (rc == HV_OK)
		rc = read_chosen(cli, &view);
	if (rc != HV_OK || !view.list)
		return rc;
	for (size_t i = view.list->n_entries; rc == HV_OK && i-- > 0;)
		if (is_chosen(cli, view.list->entries[i]) &&
		    view.list->entries[i]->wall_ms <= until_ms)
			rc = dry_run_go_on(delete_entry(cli, view.list->entries[i], deleted));
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < view.list->n_unreadable; i++) {
		MESSAGE_APPEND(deleted, unreadable, hv_xstrdup(view.list->unreadable[i]));
		cli_notice(cli, NOTICE_INCOMPLETE, "entries may be left: %s",
			   view.list->unreadable[i]);
	}
	for (size_t i = 0; i < view.list->n_entries; i++)
		if (goes_with_base(cli, view.list, view.list->entries[i]))
			trash_foresee_deletion(view.list->entries[i], false);
	if (dry_run_is_on())
		return HV_OK;
	if (cli->options.json)
		json_show(cli, view.replies.response, json_of(&deleted->base), false);
	else if (!deleted->n_entries)
		out_printf(&cli->out, PLAIN, "The trash is empty.\n");
	return HV_OK;
}
