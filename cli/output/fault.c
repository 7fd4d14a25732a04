/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/fault.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/notice.h"
#include "cli/parse/option_rows.h"

#include <jansson.h>
#include <stdarg.h>
#include <string.h>

#define PROGRAM "hvcluster "

size_t fault_foreign_len(const char *at, bool begins_word)
{
	if (begins_word && *at == '\'' && strchr(at + 1, '\''))
		return (size_t)(strchr(at + 1, '\'') + 1 - at);
	return begins_word && text_starts(at, PROGRAM) ? strcspn(at, ";,") : 0;
}

size_t fault_option_len(const char *at, bool begins_word)
{
	return begins_word && text_starts(at, "--")
		   ? strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789-")
		   : 0;
}

/* ---- options that a sentence names */

static enum option_id option_called(const struct command *c, const char *name, size_t len)
{
	for (const enum option_id *id = c->options; id && *id != N_OPTIONS; id++)
		if (strlen(option_rows[*id].name) == len &&
		    strncmp(option_rows[*id].name, name, len) == 0)
			return *id;
	return N_OPTIONS;
}

/* The command's options in the sentence, in their order: those that were given, or the others. */
static json_t *options_in(const struct cli *cli, const char *sentence, bool given)
{
	_cleanup_free_ char *title = command_title(cli->command);
	_cleanup_free_ char *own = hv_xasprintf(PROGRAM "%s ", title);
	bool seen[N_OPTIONS] = {false};
	json_t *found = json_array();

	for (const char *at = sentence; *at;) {
		bool begins_word = at == sentence || strchr(" (", at[-1]);
		size_t len = fault_option_len(at, begins_word);
		enum option_id id = len ? option_called(cli->command, at + 2, len - 2) : N_OPTIONS;

		if (id != N_OPTIONS && cli->options.given[id] == given && !seen[id]) {
			seen[id] = true;
			json_array_append_new(found, json_stringn(at, len));
		}
		if (!len && !text_starts(at, own))
			len = fault_foreign_len(at, begins_word);
		at += len ? len : 1;
	}
	return found;
}

/* The caller frees. NULL: there is none. */
static char *first_option(const struct cli *cli, const char *sentence, bool given)
{
	json_auto_t *found = options_in(cli, sentence, given);

	return json_array_size(found) ? hv_xstrdup(json_string_value(json_array_get(found, 0)))
				      : NULL;
}

/* ---- values that a sentence repeats */

/* Without quotes, a number or a single letter is more likely the sentence's own. */
static bool repeats(const char *text, const char *value, bool quoted)
{
	size_t len = value ? strlen(value) : 0;

	if (!len || (!quoted && (len < 2 || !value[strspn(value, "0123456789")])))
		return false;
	for (const char *at = text; (at = strstr(at, value)); at++)
		if (quoted ? at > text && at[-1] == '\'' && at[len] == '\''
			   : (at == text || at[-1] == ' ') && strchr(" :,;", at[len]))
			return true;
	return false;
}

static bool repeats_option(const struct cli *cli, const struct option_row *row, const char *text,
			   bool quoted)
{
	const void *member = (const char *)&cli->options + row->field;
	const struct option_list *list = member;

	for (size_t i = 0; row->kind == LIST && i < list->count; i++)
		if (repeats(text, list->items[i], quoted))
			return true;
	return row->kind == TEXT && repeats(text, *(const char *const *)member, quoted);
}

static char *repeated_option(const struct cli *cli, const char *text, bool quoted)
{
	for (size_t id = 0; id < N_OPTIONS; id++)
		if (cli->options.given[id] && repeats_option(cli, &option_rows[id], text, quoted))
			return hv_xasprintf("--%s", option_rows[id].name);
	return NULL;
}

/* n_args also counts words that are too many, and are not kept. */
static size_t word_count(const struct cli *cli)
{
	size_t count = 0;

	while (count < cli->n_args && count < ARRAY_SIZE(cli->args) && cli->args[count])
		count++;
	return count;
}

static char *repeated_key(const struct cli *cli, const char *text)
{
	for (size_t i = 0; cli->command->keys && i < word_count(cli); i++) {
		const char *equals = strchr(cli->args[i], '=');
		_cleanup_free_ char *key = hv_xstrndup(cli->args[i], strcspn(cli->args[i], "="));

		if (equals &&
		    (repeats(text, key, false) || repeats(text, key, true) ||
		     repeats(text, cli->args[i], false) || repeats(text, equals + 1, true)))
			return hv_xasprintf("%s=", key);
	}
	return NULL;
}

/* The last word first, because most sentences also name the object, which is the first one. */
static char *repeated_word(const struct cli *cli, const char *text)
{
	for (size_t i = word_count(cli); i-- > 0;) {
		_cleanup_free_ char *form = command_word(cli->command, i);
		const char *word = cli->args[i];

		if (form && (repeats(text, word, true) ||
			     ((i > 0 || *word == '/') && repeats(text, word, false))))
			return command_word_name(form);
	}
	return NULL;
}

/* From the surest sign to the weakest. NULL: nothing fits. */
static char *subject_of(const struct cli *cli, const char *text, const char *hint)
{
	char *about = first_option(cli, text, true);

	if (!about)
		about = repeated_option(cli, text, true);
	if (!about)
		about = repeated_key(cli, text);
	if (!about)
		about = first_option(cli, hint, true);
	if (!about)
		about = first_option(cli, text, false);
	if (!about)
		about = repeated_option(cli, text, false);
	return about ? about : repeated_word(cli, text);
}

void fault_describe(const struct cli *cli, json_t *fault, const char *text, const char *hint)
{
	_cleanup_free_ char *about = cli->command ? subject_of(cli, text, hint) : NULL;

	json_object_set_new(fault, "about", json_text(about ? about : ""));
	json_object_set_new(fault, "remedies",
			    cli->command ? options_in(cli, hint, false) : json_array());
}

void cli_obstacle(struct cli *cli, const char *hint, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	json_t *notice;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	cli_notice(cli, NOTICE_OBSTACLE, "%s", text);
	if (*hint)
		out_printf(&cli->err, PLAIN, "  try: %s\n", hint);
	if (!cli->options.json)
		return;
	notice = json_array_get(cli->notices, json_array_size(cli->notices) - 1);
	json_object_set_new(notice, "hint", json_text(hint));
	fault_describe(cli, notice, text, hint);
}

enum hv_rc cli_tried(struct cli *cli, const Hv__ControlResponse *response, bool refused)
{
	if (cli->options.json)
		json_show(cli, response, json_pack("{sb}", "dry_run", true), false);
	else
		out_printf(&cli->out, PLAIN, "Dry run: %snothing was changed.\n",
			   refused ? "the command would be refused; " : "");
	if (refused)
		cli->exit_status = hv_rc_exit_status(HV_REFUSED);
	return HV_OK;
}
