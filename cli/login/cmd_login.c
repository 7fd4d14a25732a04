/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster access login list|remove */
#include "base/text.h"
#include "cli/cli.h"
#include "cli/output/format.h"
#include "cli/output/show.h"

#define GROUPS_SHOWN 5

static int by_user(const void *left, const void *right)
{
	const Hv__AccessLoginInfo *a = *(void *const *)left, *b = *(void *const *)right;
	int order = strcmp(a->user, b->user);

	return order ? order
		     : (a->created_wall_ms > b->created_wall_ms) -
			   (a->created_wall_ms < b->created_wall_ms);
}

static void show_logins(struct cli *cli, Hv__AccessLoginListResponse *list)
{
	_cleanup_(table_done) struct table t = {0};
	char date[FORMAT_LEN];

	qsort(list->logins, list->n_logins, sizeof(void *), by_user);
	table_init(&t, 0, "LOGIN|USER|SINCE|EXPIRES|GROUPS|SOURCE");
	for (size_t i = 0; i < list->n_logins; i++) {
		const Hv__AccessLoginInfo *login = list->logins[i];
		_cleanup_buffer_ struct buffer groups = {0};

		for (size_t k = 0; k < login->n_groups && k < GROUPS_SHOWN; k++)
			buffer_join(&groups, ", ", "%s", login->groups[k]);
		if (login->n_groups > GROUPS_SHOWN)
			buffer_printf(&groups, " and %zu more", login->n_groups - GROUPS_SHOWN);
		table_cell(&t, PLAIN, "%s", login->id);
		table_cell(&t, BOLD, "%s", login->user);
		table_cell(&t, PLAIN, "%s", format_date(date, login->created_wall_ms));
		table_cell(&t, PLAIN, "%s", format_date(date, login->expires_wall_ms));
		table_cell(&t, PLAIN, "%s", groups.len ? groups.data : "-");
		table_cell(&t, PLAIN, "%s", login->source);
	}
	table_print(&t, &cli->out);
}

enum hv_rc cmd_access_login_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_ACCESS_LOGIN_LIST, &response);

	if (rc != HV_OK || !show_begin(cli, response))
		return rc;
	if (response->access_login_list->n_logins)
		show_logins(cli, response->access_login_list);
	else
		out_printf(&cli->out, PLAIN, "Nobody is logged in, other than by a token.\n");
	return HV_OK;
}

enum hv_rc cmd_access_login_remove(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("login %s", cli->args[0]);
	const char *user = text_after(cli->args[0], "user:"); /* as a grant spells it */
	Hv__AccessLoginRemove body = HV__ACCESS_LOGIN_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	body.name = (char *)(user ? user : cli->args[0]);
	body.who = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_ACCESS_LOGIN_REMOVE;
	command.access_login_remove = &body;
	return cli_command(
	    cli, &command,
	    &(struct request_words){subject, "ended", "hvcluster access login list", NULL, NULL});
}
