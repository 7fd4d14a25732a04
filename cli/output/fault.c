/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/fault.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/notice.h"
#include "cli/output/parts.h"
#include "cli/parse/option_rows.h"
#include "proto/phrases.h"

#include <jansson.h>
#include <stdarg.h>
#include <string.h>

#define SEPARATORS ",=:/" /* between the pieces of a typed value: "host1=3,host2=4" */

/* Begins zeroed. */
struct place {
	char *about, *value;
};

static bool found(struct place *ret, char *about, const char *value)
{
	*ret = (struct place){about, hv_xstrdup(value)};
	return true;
}

/* ---- options that are declared */

static enum option_id option_called(const struct command *c, const char *name)
{
	for (const enum option_id *id = c->options; id && *id != N_OPTIONS; id++)
		if (text_starts(name, "--") && strcmp(option_rows[*id].name, name + 2) == 0)
			return *id;
	return N_OPTIONS;
}

/* The command's options in the text, in their order: those that were given, or the others. */
static json_t *options_in(const struct cli *cli, const char *worded, bool given)
{
	json_auto_t *names = parts_options(worded, cli->command);
	bool seen[N_OPTIONS] = {false};
	json_t *own = json_array();

	for (size_t i = 0; i < json_array_size(names); i++) {
		json_t *name = json_array_get(names, i);
		enum option_id id = option_called(cli->command, json_string_value(name));

		if (id != N_OPTIONS && cli->options.given[id] == given && !seen[id]) {
			seen[id] = true;
			json_array_append(own, name);
		}
	}
	return own;
}

static bool first_option(const struct cli *cli, const char *worded, bool given, struct place *ret)
{
	json_auto_t *own = options_in(cli, worded, given);

	return json_array_size(own) &&
	       found(ret, hv_xstrdup(json_string_value(json_array_get(own, 0))), "");
}

/* ---- values that are declared */

typedef bool match_fn(const char *typed, const struct part *subject);

static bool is_whole(const char *typed, const struct part *subject)
{
	return strlen(typed) == subject->len && memcmp(typed, subject->text, subject->len) == 0;
}

static bool is_piece(const char *typed, const struct part *subject)
{
	for (const char *at = typed; at; at = strpbrk(at, SEPARATORS), at += !!at)
		if (strncmp(at, subject->text, subject->len) == 0 &&
		    strchr(SEPARATORS, at[subject->len]))
			return true;
	return false;
}

static bool is_last_word(const char *typed, const struct part *subject)
{
	const char *space = strrchr(typed, ' ');

	return space && is_whole(space + 1, subject);
}

/* In place of a match_fn, for a cause without marks. */
#define UNDECLARED NULL

static bool is_subject(const char *worded, const char *typed, match_fn *matches)
{
	struct part part;

	if (matches == UNDECLARED)
		return typed && phrases_repeats(worded, typed);
	while (typed && wording_next(&worded, &part))
		if ((part.kind == PART_SUBJECT || part.kind == PART_ABOUT) && matches(typed, &part))
			return true;
	return false;
}

static bool option_with(const struct cli *cli, const char *text, match_fn *matches,
			struct place *ret)
{
	for (size_t id = 0; id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];
		const void *member = (const char *)&cli->options + row->field;
		const struct option_list *list = member;
		const char *const *values = row->kind == LIST ? list->items : member;
		size_t count = row->kind == LIST ? list->count : row->kind == TEXT;

		for (size_t i = 0; cli->options.given[id] && i < count; i++)
			if (is_subject(text, values[i], matches))
				return found(ret, hv_xasprintf("--%s", row->name), values[i]);
	}
	return false;
}

/* n_args also counts words that are too many, and are not kept. */
static size_t word_count(const struct cli *cli)
{
	size_t count = 0;

	while (count < cli->n_args && count < ARRAY_SIZE(cli->args) && cli->args[count])
		count++;
	return count;
}

static bool key_with(const struct cli *cli, const char *text, match_fn *matches, struct place *ret)
{
	for (size_t i = 0; cli->command->keys && i < word_count(cli); i++) {
		const char *word = cli->args[i], *equals = strchr(word, '=');
		_cleanup_free_ char *key = hv_xstrndup(word, strcspn(word, "="));

		if (equals && (is_subject(text, key, matches) || is_subject(text, word, matches) ||
			       is_subject(text, equals + 1, matches)))
			return found(ret, hv_xasprintf("%s=", key), equals + 1);
	}
	return false;
}

/* The last word first, because many refusals also declare the object, which is the first one. */
static bool word_with(const struct cli *cli, const char *text, match_fn *matches, struct place *ret)
{
	for (size_t i = word_count(cli); i-- > 0;) {
		_cleanup_free_ char *form = command_word(cli->command, i);

		if (form && is_subject(text, cli->args[i], matches))
			return found(ret, command_word_name(form), cli->args[i]);
	}
	return false;
}

/* ---- an ABOUT(), which counts only for a command that has what it names */

static bool word_called(const struct cli *cli, const char *name, struct place *ret)
{
	for (size_t i = 0; i < word_count(cli); i++) {
		_cleanup_free_ char *form = command_word(cli->command, i);
		_cleanup_free_ char *own = form ? command_word_name(form) : NULL;
		const char *value = text_ends(name, "=") ? text_after(cli->args[i], name) : NULL;

		if (value || (own && strcmp(own, name) == 0))
			return found(ret, hv_xstrdup(name), value ? value : cli->args[i]);
	}
	return false;
}

static bool named(const struct cli *cli, const char *worded, struct place *ret)
{
	struct part part;

	while (wording_next(&worded, &part)) {
		_cleanup_free_ char *name = hv_xstrndup(part.text, part.len);

		if (part.kind != PART_ABOUT)
			continue;
		if (option_called(cli->command, name) != N_OPTIONS)
			return found(ret, steal_ptr(name), "");
		if (word_called(cli, name, ret))
			return true;
	}
	return false;
}

/* An option that is named keeps its declared value, or only a declared last word, such as a zone. */
static void add_value(const struct cli *cli, const char *text, struct place *place)
{
	struct place other = {0};

	if (!*place->value && option_with(cli, text, is_whole, &other) &&
	    strcmp(other.about, place->about) == 0)
		text_set(&place->value, other.value);
	if (!other.about && !*place->value && option_with(cli, text, is_last_word, &other) &&
	    strcmp(other.about, place->about) == 0)
		text_set(&place->value, strrchr(other.value, ' ') + 1);
	free(other.about);
	free(other.value);
}

/* From the most exact declaration to the widest. */
static bool place_of(const struct cli *cli, const char *text, const char *hint, struct place *ret)
{
	return named(cli, text, ret) || first_option(cli, text, true, ret) ||
	       option_with(cli, text, is_whole, ret) || key_with(cli, text, is_whole, ret) ||
	       first_option(cli, hint, true, ret) || first_option(cli, text, false, ret) ||
	       word_with(cli, text, is_whole, ret) || option_with(cli, text, is_piece, ret) ||
	       key_with(cli, text, is_piece, ret) || word_with(cli, text, is_piece, ret);
}

/* Hosts of 0.19.0 and failed operations declare nothing, and scripts have had `about` for them. */
static bool place_of_undeclared(const struct cli *cli, const char *text, struct place *ret)
{
	for (size_t id = 0; id < N_OPTIONS; id++) {
		_cleanup_free_ char *name =
		    cli->options.given[id] ? hv_xasprintf("--%s", option_rows[id].name) : NULL;

		if (name && phrases_repeats(text, name))
			return found(ret, steal_ptr(name), "");
	}
	return option_with(cli, text, UNDECLARED, ret) || key_with(cli, text, UNDECLARED, ret) ||
	       word_with(cli, text, UNDECLARED, ret);
}

char *fault_trusted(const struct cli *cli, const char *hint)
{
	return cli->typed_marks ? wording_plain(hint) : hv_xstrdup(hint);
}

void fault_describe(const struct cli *cli, json_t *fault, const char *text, const char *hint)
{
	/* A cause without marks declares nothing, even if it reads as a command line. */
	const char *cause = wording_has_marks(text) && !cli->typed_marks ? text : "";
	struct place place = {0};

	if (cli->command && place_of(cli, cause, hint, &place))
		add_value(cli, cause, &place);
	else if (cli->command && !wording_has_marks(text))
		place_of_undeclared(cli, text, &place);
	json_object_set_new(fault, "about", json_text(place.about ? place.about : ""));
	json_object_set_new(fault, "value", json_text(place.value ? place.value : ""));
	json_object_set_new(fault, "remedies",
			    cli->command ? options_in(cli, hint, false) : json_array());
	parts_add(fault, cause);
	free(place.about);
	free(place.value);
}

void cli_obstacle(struct cli *cli, const char *hint, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL, *ways = fault_trusted(cli, hint);
	_cleanup_free_ char *plain = wording_plain(ways);
	json_t *notice;
	va_list ap;

	va_start(ap, fmt);
	text = wording_vformat(fmt, ap);
	va_end(ap);
	cli_notice(cli, NOTICE_OBSTACLE, AS_WORDED, text);
	if (*plain)
		out_printf(&cli->err, PLAIN, "  try: %s\n", plain);
	if (!cli->options.json)
		return;
	notice = json_array_get(cli->notices, json_array_size(cli->notices) - 1);
	json_object_set_new(notice, "hint", json_text(plain));
	json_object_set_new(notice, "ways", parts_ways(ways));
	fault_describe(cli, notice, text, ways);
}
