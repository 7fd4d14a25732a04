/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/values.h"

#include "base/size.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/fault.h"
#include "cli/output/format.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/types.h"

#include <jansson.h>
#include <string.h>

uint64_t value_bytes(const char *text)
{
	_cleanup_free_ char *why = NULL;
	uint64_t bytes = 0;

	return text && hv_parse_size(text, &bytes, &why) ? bytes : 0;
}

enum hv_rc value_past(struct cli *cli, const char *option, const char *text, const char *hint,
		      uint64_t *ret_ms)
{
	if (!text || format_parse_past(text, ret_ms))
		return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT, hint,
			LEAD_OPT("%s")
			    SUBJECT_CUT(80) " is neither a date such as 2026-11-05 or "
					    "2026-11-05T14:30, nor a time such as 30m, 2h or 7d",
			option, text);
}

bool value_is(const char *text, const char *choice)
{
	return text && strcmp(text, choice) == 0;
}

/* The type that is the whole form, or NULL. An optional word ends with ']'. */
static const struct type *only_type(const char *form)
{
	const struct type *type = form_type(form);

	return type && strcspn(form, "]") == strlen(type->name) ? type : NULL;
}

/* Why `text` is not the size or the rate that the form demands, or NULL. The caller frees. */
static char *size_fault(const char *form, const char *text)
{
	const struct type *type = only_type(form);
	_cleanup_free_ char *why = NULL;
	uint64_t bytes;

	if (!type || (type->kind != TYPE_SIZE && type->kind != TYPE_RATE) ||
	    hv_parse_size(text, &bytes, &why))
		return NULL;
	if (type->kind == TYPE_SIZE)
		return steal_ptr(why);
	return hv_xasprintf(
	    "'%.24s' is not a rate: write bytes a second with a unit, such as 50M or 1G, or 0 for "
	    "no limit",
	    text);
}

/* "a, b or c" if the form has only choices and `text` is none of them, else NULL. The caller frees. */
static char *missed_choices(const char *form, const char *text, bool loose)
{
	const struct type *type = only_type(form);
	json_auto_t *choices = form_choices(form);
	_cleanup_buffer_ struct buffer list = {0};
	const size_t count = json_array_size(choices);

	if (type ? type->kind != TYPE_CHOICE || value_is(type->former, text)
		 : form_type(form) || count < 2)
		return NULL;
	for (size_t i = 0; i < count; i++) {
		const char *choice = json_string_value(json_array_get(choices, i));

		if (loose ? !*text || strcasecmp(text, choice) == 0 : value_is(text, choice))
			return NULL;
		buffer_join(&list, i + 1 < count ? ", " : " or ", "%s", choice);
	}
	return buffer_take(&list);
}

/* Why the option does not take `text`, or NULL. The caller frees. */
static char *value_fault(const struct option_row *row, const char *text)
{
	_cleanup_free_ char *why = size_fault(row->form, text);
	_cleanup_free_ char *choices = missed_choices(row->form, text, row->loose);

	if (why)
		return wording_format(LEAD_OPT("--%s") "%s", row->name, why);
	return choices ? wording_format(OPT("--%s") " takes %s, not " SUBJECT_CUT(40), row->name,
					choices, text)
		       : NULL;
}

static char *option_fault(const struct cli *cli, const struct option_row *row)
{
	const void *member = (const char *)&cli->options + row->field;
	const struct option_list *list = member;
	char *why = NULL;

	if (row->kind == TEXT)
		return value_fault(row, *(const char *const *)member);
	for (size_t i = 0; !why && row->kind == LIST && i < list->count; i++)
		why = value_fault(row, list->items[i]);
	return why;
}

/* A word that is a choice selects what the command does, so a wrong one is wrong usage. */
static enum hv_rc check_word(struct cli *cli, const char *form, const char *word, const char *hint)
{
	_cleanup_free_ char *why = size_fault(form, word + (*word == '+')); /* "+10G" adds */
	_cleanup_free_ char *choices = missed_choices(form, word, false);
	_cleanup_free_ char *title = command_title(cli->command), *name = command_word_name(form);

	if (why)
		return cli_fail(cli, HV_BAD_INPUT, hint, ABOUT("%s") "%s", name, why);
	/* A webhook's URL is a secret. */
	if (choices)
		return cli_fail(cli, HV_USAGE, hint, ABOUT("%s") "'%s' takes %s, not '%.40s'", name,
				title, choices, strstr(word, "://") ? "URL" : word);
	return HV_OK;
}

enum hv_rc values_check(struct cli *cli, bool several)
{
	_cleanup_free_ char *title = command_title(cli->command);
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster help %s", title);
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && !several && i < cli->n_args; i++) {
		_cleanup_free_ char *form = command_word(cli->command, i);

		/* Settings may follow in place of an optional word. */
		if (form &&
		    !(cli->command->keys && text_ends(form, "]") && strchr(cli->args[i], '=')))
			rc = check_word(cli, form, cli->args[i], hint);
	}
	for (size_t id = 0; id < N_OPTIONS; id++) {
		_cleanup_free_ char *why =
		    cli->options.given[id] ? option_fault(cli, &option_rows[id]) : NULL;

		if (why && rc == HV_OK)
			rc = cli_fail(cli, HV_BAD_INPUT, hint, AS_WORDED, why);
		else if (why && cli->options.dry_run)
			cli_obstacle(cli, "", AS_WORDED, why);
	}
	return rc;
}
