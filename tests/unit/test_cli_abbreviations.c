/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A shortened option keeps its meaning when the command gets more options. */
#include "cli/parse/abbreviation.h"
#include "cli/parse/commands.h"
#include "cli/parse/option_rows.h"

#include <criterion/criterion.h>
#include <string.h>

TestSuite(cli_abbreviations, .timeout = 30);

struct reading {
	struct options options;
	const char *args[16];
	size_t n_args;
	char line[200], why[200];
};

static enum hv_rc read_line(struct reading *r, const char *line)
{
	_cleanup_free_ char *why = NULL, *title = NULL;
	char *argv[ARRAY_SIZE(r->args)] = {0};
	const struct command *c;
	size_t n = 0, used;
	enum hv_rc rc;

	memset(r, 0, sizeof(*r));
	snprintf(r->line, sizeof(r->line), "%s", line);
	for (char *rest = r->line; rest;)
		argv[n++] = strsep(&rest, " ");
	c = command_find((const char *const *)argv, n, &used);
	cr_assert(c, "%s", line);
	title = command_title(c);
	rc = options_parse(&r->options, title, c->options, (int)(n - used + 1), argv + used - 1,
			   r->args, &r->n_args, &why);
	snprintf(r->why, sizeof(r->why), "%s", why ? why : "");
	return rc;
}

Test(cli_abbreviations, those_of_earlier_releases_keep_their_meaning)
{
	static const struct {
		const char *command, *typed, *name;
	} cases[] = {
	    {"backups job add", "c", "color"},
	    {"backups job add", "co", "color"},
	    {"backups job add", "t", "target"},
	    {"backups job add", "ta", "target"},
	    {"init", "a", "address"},
	    {"init", "ad", "address"},
	    {"replica add", "t", "timeout"},
	    {"replica failover", "ta", "target"},
	    {"replica handover", "t", "timeout"},
	    {"replica remove", "t", "timeout"},
	    {"roll continue", "s", "skip"},
	    {"top", "h", "help"},
	    {"vm add", "n", "name"},
	    {"vm add", "t", "timeout"},
	    {"vm adopt", "t", "timeout"},
	    {"vm backup", "ta", "target"},
	    {"vm clone", "d", "dry-run"},
	    {"vm clone", "t", "timeout"},
	    {"vm create", "di", "disk"},
	    {"vm create", "dis", "disk"},
	    {"vm create", "i", "image"},
	    {"vm create", "p", "priority"},
	    {"vm create", "t", "timeout"},
	    {"vm import", "d", "dry-run"},
	    {"vm import", "p", "priority"},
	    {"vm import", "pr", "priority"},
	    {"vm pause", "t", "timeout"},
	    {"vm reboot", "t", "timeout"},
	    {"vm reset", "t", "timeout"},
	    {"vm restore", "d", "dry-run"},
	    {"vm restore", "n", "net"},
	    {"vm restore", "s", "start"},
	    {"vm restore", "st", "start"},
	    {"vm restore", "ta", "target"},
	    {"vm resume", "t", "timeout"},
	    {"vm save", "t", "timeout"},
	    {"vm start", "t", "timeout"},
	    {"vm stop", "t", "timeout"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *line =
		    hv_xasprintf("%s --%s 5", cases[i].command, cases[i].typed);
		struct reading r;
		bool given = false;

		cr_assert_eq(read_line(&r, line), HV_OK, "%s: %s", line, r.why);
		for (int id = 0; id < N_OPTIONS; id++)
			given |=
			    r.options.given[id] && strcmp(option_rows[id].name, cases[i].name) == 0;
		cr_assert(given, "%s does not mean --%s", line, cases[i].name);
	}
}

Test(cli_abbreviations, an_old_one_is_read_like_the_whole_name)
{
	struct reading r;

	cr_assert_eq(read_line(&r, "vm stop a --t 5 b --reason --t c --ta=x -- --t"), HV_OK);
	cr_assert_eq(r.options.timeout_s, 5);
	cr_assert_str_eq(r.options.reason, "--t");
	cr_assert_str_eq(r.options.tags.items[0], "x");
	cr_assert_eq(r.n_args, 4);
	for (size_t i = 0; i < r.n_args; i++)
		cr_assert_str_eq(r.args[i], ((const char *[]){"a", "b", "c", "--t"})[i]);
	cr_assert_eq(read_line(&r, "vm stop a b --t=7"), HV_OK);
	cr_assert_eq(r.options.timeout_s, 7);
	cr_assert_eq(r.n_args, 2);
	cr_assert_eq(read_line(&r, "vm stop a --t"), HV_USAGE);
	cr_assert_str_eq(r.why, "the option '--t' needs a value");
	cr_assert_eq(read_line(&r, "vm clone a b --d=1"), HV_USAGE);
	cr_assert_str_eq(r.why, "the option '--d=1' takes no value");
}

Test(cli_abbreviations, one_that_never_had_a_meaning_is_refused)
{
	struct reading r;

	cr_assert_eq(read_line(&r, "backups job add j --keep 3"), HV_USAGE);
	cr_assert(strstr(r.why, "'--keep' is short for several options"), "%s", r.why);
	cr_assert_eq(read_line(&r, "vm stop a --=5"), HV_USAGE);
}

static enum hv_rc stop_with_new_option(char *word)
{
	static const enum option_id allowed[] = {OPT_TIMEOUT, OPT_TPM, N_OPTIONS};
	char *argv[] = {"stop", word, "5", NULL};
	_cleanup_free_ char *why = NULL;
	struct reading r = {0};

	return options_parse(&r.options, "vm stop", allowed, 3, argv, r.args, &r.n_args, &why);
}

Test(cli_abbreviations, a_new_option_needs_its_whole_name_and_takes_no_short_form_away)
{
	cr_assert_eq(stop_with_new_option("--tpm"), HV_OK);
	cr_assert_eq(stop_with_new_option("--tp"), HV_USAGE);
	cr_assert_eq(stop_with_new_option("--t"), HV_OK);
	cr_assert_eq(stop_with_new_option("--time"), HV_OK);
}

Test(cli_abbreviations, no_option_has_a_name_that_meant_another)
{
	for (size_t i = 0; i < command_count(); i++) {
		_cleanup_free_ char *title = command_title(command_at(i));

		for (const enum option_id *id = command_at(i)->options; id && *id != N_OPTIONS;
		     id++) {
			const char *name = option_rows[*id].name;
			_cleanup_free_ char *meant = abbreviation_expand(title, name);

			cr_expect(!meant || strcmp(meant, name) == 0,
				  "%s --%s has meant --%s: choose another name", title, name,
				  meant);
		}
	}
}
