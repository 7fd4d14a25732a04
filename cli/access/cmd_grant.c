/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster access grant add|remove, and access explain */
#include "base/text.h"
#include "cli/dry_run.h"
#include "cli/login/lookup.h"
#include "cli/parse/commands.h"
#include "cli/output/format.h"
#include "cli/access/permitted.h"
#include "cli/output/show.h"
#include "cli/parse/types.h"
#include "proto/message.h"

#include <jansson.h>

#define LIST_HINT "hvcluster access grant list"

static enum hv_rc send_grant(struct cli *cli, const char *role, const char *vm)
{
	const char *project = cli->options.project ? cli->options.project : "";
	_cleanup_free_ char *who = format_clean(cli->args[0], false);
	_cleanup_free_ char *subject = hv_xasprintf("grant of %s on %s%s%s", who,
						    *vm	       ? "VM "
						    : *project ? "project "
							       : "the cluster",
						    project, vm);
	Hv__GrantSet set = HV__GRANT_SET__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	set.who = (char *)cli->args[0];
	set.role = (char *)role;
	set.project = (char *)project;
	set.vm = (char *)vm;
	command.body_case = HV__COMMAND__BODY_GRANT_SET;
	command.grant_set = &set;
	return cli_command(
	    cli, &command,
	    &(struct request_words){subject, *role ? "added" : "removed", LIST_HINT, NULL, NULL});
}

/* An empty name would mean the whole cluster. */
enum hv_rc grant_scope_check(struct cli *cli)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = o->project ? cli_check_name(cli, "project", o->project) : HV_OK;

	for (size_t i = 0; rc == HV_OK && i < o->granted_vms.count; i++)
		rc = cli_check_name(cli, "VM", o->granted_vms.items[i]);
	return rc;
}

enum hv_rc cmd_access_grant(struct cli *cli)
{
	const struct options *o = &cli->options;
	const char *role = cli->args[1] ? cli->args[1] : "";
	enum hv_rc rc;

	if (!!o->project + !!o->granted_vms.count + o->whole_cluster != 1)
		return cli_fail(cli, HV_USAGE, "hvcluster help access grant add",
				"say what the role is on: one of " OPT("--project") ", " OPT(
				    "--vm") " and " OPT("--cluster"));
	if (cli->args[1] && role_named(role) == NO_ROLE)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help access grant add",
				"a role is viewer, operator, owner or administrator");
	rc = grant_scope_check(cli);
	if (rc == HV_OK && *role)
		lookup_warn_of_primary_group(cli, cli->args[0]);
	if (rc != HV_OK || !o->granted_vms.count)
		return rc == HV_OK ? send_grant(cli, role, "") : rc;
	cli->json_held = json_array();
	for (size_t i = 0; rc == HV_OK && i < o->granted_vms.count; i++)
		rc = dry_run_go_on(send_grant(cli, role, o->granted_vms.items[i]));
	return json_release(cli, rc);
}

/* ---- access explain */

static void add_allowed(Hv__AccessExplainResponse *e)
{
	const struct caller who = {.role = role_named(e->cluster_role),
				   .granted = role_named(e->role),
				   .guest_admin = e->guest_admin};

	for (size_t i = 0; who.granted != NO_ROLE && i < command_count(); i++) {
		const struct command *c = command_at(i);

		if (form_has(c->words, form_type("VM")) && permitted_row(&who, c, &c->sends))
			MESSAGE_APPEND(e, allowed, command_title(c));
	}
}

static void show_words(const struct out *o, const char *title, char *const *words, size_t count)
{
	_cleanup_buffer_ struct buffer all = {0};

	if (!count)
		return;
	for (size_t i = 0; i < count; i++)
		buffer_join(&all, ", ", "%s", words[i]);
	out_printf(o, BOLD, "\n%s\n", title);
	out_wrapped(o, 2, all.data);
}

static void show_explanation(const struct out *o, const Hv__AccessExplainResponse *e)
{
	out_printf(o, PLAIN, "%s has %s%s on VM %s (%s%s).\n", e->who,
		   role_named(e->role) == NO_ROLE ? "no role" : "the role ",
		   role_named(e->role) == NO_ROLE ? "" : e->role, e->vm,
		   *e->project ? "project " : "in no project, so without a quota", e->project);
	if (text_starts(e->who, "token:") && role_named(e->cluster_role) != NO_ROLE)
		out_printf(o, PLAIN, "  the token itself is %s of the cluster%s\n", e->cluster_role,
			   e->guest_admin ? ", with --guest-admin" : "");
	for (size_t i = 0; i < e->n_grants; i++) {
		const Hv__GrantInfo *g = e->grants[i];

		out_printf(o, PLAIN, "  %s is %s of %s%s%s\n", g->who, g->role,
			   *g->uuid	 ? "VM "
			   : *g->project ? "project "
					 : "the cluster",
			   g->project, g->vm);
	}
	if (*e->remark)
		out_printf(o, PLAIN, "  %s\n", e->remark);
	show_words(o, "Groups", e->groups, e->n_groups);
	show_words(o, "Allowed", e->allowed, e->n_allowed);
}

enum hv_rc cmd_access_explain(struct cli *cli)
{
	Hv__AccessExplainRequest query = HV__ACCESS_EXPLAIN_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[1]);

	query.who = (char *)cli->args[0];
	query.vm = (char *)cli->args[1];
	query.groups = (char **)cli->options.groups.items;
	query.n_groups = cli->options.groups.count;
	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_ACCESS_EXPLAIN, &query.base, &r);
	if (rc != HV_OK)
		return rc;
	add_allowed(r->access_explain);
	if (show_begin(cli, r))
		show_explanation(&cli->out, r->access_explain);
	return HV_OK;
}
