/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster site list, set and remove. */
#include "cli/replica/site.h"

#include "base/size.h"
#include "cli/replica/replicas.h"
#include "cli/output/show.h"
#include "resource/controller/replica/stranger.h"
#include "setup/address.h"
#include "setup/site/dial.h"
#include "setup/token.h"
#include "cli/parse/values.h"

#define LOOK "hvcluster site list"

/* ---- options */

/* The one word "none" gives an empty list. */
static enum hv_rc read_list(struct cli *cli, const struct option_list *given, const char *what,
			    bool (*valid)(const char *), char ***list, size_t *count)
{
	if (!given->count)
		return HV_OK;
	while (*count)
		free((*list)[--*count]);
	if (given->count == 1 && strcmp(given->items[0], "none") == 0)
		return HV_OK;
	*list = hv_xrealloc(*list, given->count, sizeof(char *));
	for (size_t i = 0; i < given->count; i++) {
		if (!valid(given->items[i]))
			return cli_fail(cli, HV_BAD_INPUT,
					"one for each option, which may be repeated",
					SUBJECT_CUT(80) " is no %s", given->items[i], what);
		(*list)[(*count)++] = hv_xstrdup(given->items[i]);
	}
	return HV_OK;
}

enum hv_rc site_read_grant(struct cli *cli, Hv__SiteGrant *grant)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = read_list(cli, &o->granted_storages, "name of a storage", hv_name_valid,
				  &grant->storages, &grant->n_storages);

	if (rc == HV_OK)
		rc = read_list(cli, &o->granted_bridges, "name of a bridge", replica_map_name_valid,
			       &grant->bridges, &grant->n_bridges);
	if (o->quota)
		grant->quota_bytes = value_bytes(o->quota);
	return rc;
}

enum hv_rc site_read_addresses(struct cli *cli, char ***list, size_t *count)
{
	if (cli->options.addresses.count > TOKEN_ADDRESSES)
		return cli_fail(cli, HV_BAD_INPUT, NULL,
				OPT("--address") " may be given at most %d times", TOKEN_ADDRESSES);
	return read_list(cli, &cli->options.addresses, "HOST, HOST:PORT or [IPV6]:PORT",
			 site_address_valid, list, count);
}

/* ---- list */

static void cell_of_words(struct table *t, char *const *words, size_t n, const char *none)
{
	_cleanup_free_ char *text = hv_xstrdup(n ? words[0] : none);

	for (size_t i = 1; i < n; i++) {
		_cleanup_free_ char *before = text;

		text = hv_xasprintf("%s,%s", before, words[i]);
	}
	table_cell(t, PLAIN, "%s", text);
}

static void add_row(struct table *t, const Hv__SiteInfo *s)
{
	const Hv__SiteGrant none = HV__SITE_GRANT__INIT, *grant = s->grant ? s->grant : &none;
	char ago[FORMAT_LEN];

	table_cell(t, PLAIN, "%s", s->name);
	table_cell(t, strcmp(s->state, "connected") == 0 ? GREEN : RED, "%s", s->state);
	table_cell(t, PLAIN, "%s", format_ago(ago, s->since_wall_ms, format_now_ms()));
	table_cell(t, PLAIN, "%zu", s->n_hosts);
	table_cell(t, PLAIN, "%u", s->sources);
	table_cell(t, PLAIN, "%u", s->copies);
	table_cell(t, PLAIN, "%s%s%s", HV_SIZE_TEXT(s->used_bytes),
		   grant->quota_bytes ? " of " : "",
		   grant->quota_bytes ? HV_SIZE_TEXT(grant->quota_bytes) : "");
	cell_of_words(t, grant->storages, grant->n_storages, "none");
	cell_of_words(t, grant->bridges, grant->n_bridges, "");
	cell_of_words(t, s->addresses, s->n_addresses, "");
}

static void show_problem(const struct out *o, const Hv__SiteInfo *s)
{
	_cleanup_free_ char *text = NULL;

	if (strcmp(s->state, "ended") == 0)
		text =
		    hv_xasprintf("%s has ended the pairing. 'hvcluster site remove %s' forgets it.",
				 s->name, s->name);
	else if (*s->problem)
		text = hv_xasprintf("%s cannot be asked: %s. It needs TCP port %d; 'hvcluster site "
				    "set %s --address HOST' names another way to it.",
				    s->name, s->problem, SITE_PORT, s->name);
	if (!text)
		return;
	fputc('\n', o->file);
	out_wrapped(o, 0, text);
}

enum hv_rc cmd_site_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = replicas_ask_sites(cli, &r);
	struct table t;

	if (rc == HV_OK)
		rc = cli_keep_shown(cli, r);
	if (rc != HV_OK || !show_begin(cli, r))
		return rc;
	if (!r->site_list->n_sites) {
		out_text(&cli->out, PLAIN, "No other site is paired: 'hvcluster site token'.\n");
		return HV_OK;
	}
	table_init(&t, 0,
		   "SITE|STATE|SINCE|>HOSTS|>SOURCES|>COPIES|USED|STORAGES|BRIDGES|ADDRESSES");
	for (size_t i = 0; i < r->site_list->n_sites; i++)
		add_row(&t, r->site_list->sites[i]);
	table_print(&t, &cli->out);
	table_done(&t);
	for (size_t i = 0; i < r->site_list->n_sites; i++)
		show_problem(&cli->out, r->site_list->sites[i]);
	return HV_OK;
}

/* ---- set and remove */

static enum hv_rc change_site(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("site %s", cli->args[0]);

	return cli_command(cli, command, &(struct request_words){subject, done, LOOK, NULL, NULL});
}

enum hv_rc cmd_site_set(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const struct options *o = &cli->options;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__SiteSet set = HV__SITE_SET__INIT;
	enum hv_rc rc = cli_check_name(cli, "site", cli->args[0]);
	Hv__SiteInfo *site;

	if (rc == HV_OK && !o->quota && !o->granted_storages.count && !o->granted_bridges.count &&
	    !o->addresses.count)
		return cli_fail(cli, HV_USAGE,
				OPT("--storage") ", " OPT("--quota") ", " OPT(
				    "--bridge") " or " OPT("--address"),
				"nothing is to be changed");
	if (rc == HV_OK)
		rc = replicas_ask_sites(cli, &r);
	if (rc != HV_OK)
		return rc;
	site = (Hv__SiteInfo *)replica_site_named(r->site_list, cli->args[0]);
	if (!site)
		return cli_fail(cli, HV_NOT_FOUND, LOOK, "there is no site " SUBJECT, cli->args[0]);
	if (!site->grant)
		site->grant = MESSAGE_NEW(site_grant);
	rc = site_read_grant(cli, site->grant);
	if (rc == HV_OK)
		rc = site_read_addresses(cli, &site->addresses, &site->n_addresses);
	set.name = site->name;
	set.grant = site->grant;
	set.addresses = site->addresses;
	set.n_addresses = site->n_addresses;
	command.body_case = HV__COMMAND__BODY_SITE_SET;
	command.site_set = &set;
	return rc == HV_OK ? change_site(cli, &command, "changed") : rc;
}

enum hv_rc cmd_site_remove(struct cli *cli)
{
	Hv__SiteRemove body = HV__SITE_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "site", cli->args[0]);

	body.name = (char *)cli->args[0];
	body.force = cli->options.force;
	command.body_case = HV__COMMAND__BODY_SITE_REMOVE;
	command.site_remove = &body;
	return rc == HV_OK ? change_site(cli, &command, "removed") : rc;
}
