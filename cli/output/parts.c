/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/parts.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/apply/field.h"
#include "proto/message.h"

#include <jansson.h>
#include <string.h>

#define PROGRAM "hvcluster "
#define WORDS_MAX 32
#define LOWER "abcdefghijklmnopqrstuvwxyz"

/* ---- command lines */

struct line {
	char *text;
	const char *words[WORDS_MAX];
	size_t count, used;
	const struct command *command; /* NULL: the text is no command line */
};

static void line_done(struct line *line)
{
	free(line->text);
}

char *parts_line(const struct part *part)
{
	size_t quote = part->len > 1 && *part->text == '\'';

	return hv_xstrndup(part->text + quote, part->len - 2 * quote);
}

static void line_read(const struct part *part, struct line *ret)
{
	char *rest;

	ret->text = parts_line(part);
	rest = (char *)text_after(ret->text, PROGRAM);
	while (rest && ret->count < WORDS_MAX)
		ret->words[ret->count++] = strsep(&rest, " ");
	if (ret->count)
		ret->command = command_find(ret->words, ret->count, &ret->used);
}

/* The words that are no options, nor their values. */
static json_t *line_args(const struct line *line)
{
	json_t *args = json_array();

	for (size_t i = line->used; i < line->count; i++) {
		const char *word = line->words[i];

		if (*word != '-')
			json_array_append_new(args, json_text(word));
		else if (options_value(line->command->options, word))
			i++;
	}
	return args;
}

/* Hints of older hosts have no marks either, and may go on with a sentence. */
static bool is_one_line(const struct part *part)
{
	_cleanup_(line_done) struct line line = {0};
	json_auto_t *args = NULL;

	line_read(part, &line);
	if (!line.command)
		return false;
	for (size_t i = 0; i < line.count; i++)
		if (text_ends(line.words[i], ",") || text_ends(line.words[i], ";"))
			return false;
	args = line_args(&line);
	return json_array_size(args) <= line.command->max_args;
}

/* As wording_next(). A text that has no marks and is one command line is that command. */
static bool next_part(const char *whole, const char **at, struct part *ret)
{
	if (!wording_next(at, ret))
		return false;
	if (ret->kind == PART_ADVICE || (!wording_has_marks(whole) && is_one_line(ret)))
		ret->kind = PART_COMMAND;
	return true;
}

/* ---- parts */

static json_t *option_of(const char *text)
{
	return json_stringn(text, strspn(text, LOWER "0123456789-"));
}

static bool is_option(const struct part *part)
{
	return part->kind == PART_OPTION || part->kind == PART_LEAD;
}

static const struct {
	enum part_kind kind;
	const char *name;
} names[] = {{PART_OPTION, "option"}, {PART_LEAD, "lead"}, {PART_ADD, "add"},
	     {PART_DROP, "drop"},     {PART_SAME, "same"}, {PART_COMMAND, "command"},
	     {PART_SHELL, "shell"},   {PART_OR, "or"},	   {PART_TERMINAL, "terminal"}};

/* NULL: the part is shown as words. */
static const char *kind_name(enum part_kind kind)
{
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (names[i].kind == kind)
			return names[i].name;
	return NULL;
}

static void describe_command(json_t *item, const struct part *part)
{
	_cleanup_(line_done) struct line line = {0};
	_cleanup_free_ char *title = NULL;

	line_read(part, &line);
	if (!line.command) {
		json_object_set_new(item, "kind", json_string(kind_name(PART_SHELL)));
		return;
	}
	title = command_title(line.command);
	json_object_set_new(item, "verb", json_string(title));
	json_object_set_new(item, "args", line_args(&line));
	json_object_set_new(item, "shows", json_boolean(command_is_harmless(line.command)));
}

static void append_part(json_t *parts, const struct part *part)
{
	_cleanup_free_ char *text = hv_xstrndup(part->text, part->len);
	const char *kind = kind_name(part->kind);
	json_t *item;

	if (part->kind == PART_ABOUT)
		return;
	item = json_pack("{ss so}", "kind", kind ? kind : "words", "text", json_text(text));
	if (is_option(part))
		json_object_set_new(item, "option", option_of(text));
	if (part->kind == PART_COMMAND)
		describe_command(item, part);
	json_array_append_new(parts, item);
}

json_t *parts_ways(const char *hint)
{
	json_t *ways = json_array(), *parts = NULL;
	struct part part;

	for (const char *at = hint; next_part(hint, &at, &part);) {
		if (!parts || part.kind == PART_OR) {
			parts = json_array();
			json_array_append_new(ways, json_pack("{so}", "parts", parts));
		}
		append_part(parts, &part);
	}
	return ways;
}

static enum part_kind kind_called(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (strcmp(names[i].name, name) == 0)
			return names[i].kind;
	return PART_WORDS;
}

char *parts_hint_of(const json_t *error)
{
	const json_t *ways = json_object_get(error, "ways");
	_cleanup_message_ Hv__Wording *wording = MESSAGE_NEW(wording);

	for (size_t i = 0; i < json_array_size(ways); i++) {
		const json_t *parts = json_object_get(json_array_get(ways, i), "parts");

		for (size_t k = 0; k < json_array_size(parts); k++) {
			Hv__WordingPart *part = MESSAGE_NEW(wording_part);

			part->kind = kind_called(text_at(json_array_get(parts, k), "kind"));
			message_set(&part->text, text_at(json_array_get(parts, k), "text"));
			MESSAGE_APPEND(wording, hint, part);
		}
	}
	/* Only a line without marks is advice. */
	return wording_hint(json_is_object(json_object_get(error, "advice")) ? NULL : wording,
			    text_at(error, "hint"));
}

void parts_add(json_t *object, const char *worded)
{
	json_auto_t *parts = json_array();
	bool declares = false;
	struct part part;

	/* A cause is never a command by itself: it may be a guest's output. */
	for (const char *at = worded; wording_has_marks(worded) && next_part(worded, &at, &part);) {
		declares = declares || kind_name(part.kind);
		append_part(parts, &part);
	}
	if (declares)
		json_object_set(object, "parts", parts);
}

json_t *parts_options(const char *worded, const struct command *own)
{
	json_t *options = json_array();
	struct part part;

	for (const char *at = worded; next_part(worded, &at, &part);) {
		_cleanup_(line_done) struct line line = {0};

		if (is_option(&part))
			json_array_append_new(options, option_of(part.text));
		if (part.kind == PART_COMMAND)
			line_read(&part, &line);
		for (size_t i = line.used; line.command == own && i < line.count; i++)
			if (text_starts(line.words[i], "--"))
				json_array_append_new(options, option_of(line.words[i]));
	}
	return options;
}
