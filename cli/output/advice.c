/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/advice.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/parse/option_rows.h"
#include "proto/query_kind.h"

#include <jansson.h>
#include <string.h>

#define PROGRAM "hvcluster "
#define WORDS_MAX 16
#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define PLAIN_CHARACTERS UPPER "abcdefghijklmnopqrstuvwxyz0123456789._-= "

/* "VM", "memory=SIZE", "tags=..." */
static bool is_placeholder(const char *word)
{
	const char *equals = strchr(word, '='), *value = equals ? equals + 1 : word;

	return strstr(word, "...") || (*value && !value[strspn(value, UPPER "_-.")]);
}

static const struct option_row *option_named(const struct command *c, const char *word)
{
	for (const enum option_id *id = c->options; id && *id != N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[*id];

		if (word[1] == '-' ? strcmp(word + 2, row->name) == 0
				   : word[1] && word[1] == row->letter && !word[2])
			return row;
	}
	return NULL;
}

static bool read_words(const struct command *c, const char *const *words, size_t n, json_t *args,
		       json_t *options)
{
	for (size_t i = 0; i < n; i++) {
		const struct option_row *row;

		if (*words[i] != '-') {
			json_array_append_new(args, json_string(words[i]));
			continue;
		}
		row = option_named(c, words[i]);
		if (!row || json_object_get(options, row->name) || (row->kind != FLAG && ++i == n))
			return false;
		json_object_set_new(options, row->name,
				    row->kind == FLAG ? json_true() : json_string(words[i]));
	}
	return json_array_size(args) >= c->min_args && json_array_size(args) <= c->max_args;
}

/* A change counts as dangerous unless its row says otherwise, so none gets a button by mistake. */
static const char *effect_of(const struct command *c, const json_t *options)
{
	if (role_needed(&c->sends) <= VIEWER || c->sends.query == HV_QUERY_LUNS ||
	    json_object_get(options, "dry-run"))
		return "shows";
	if (json_object_get(options, "force") || json_object_get(options, "yes") ||
	    json_object_get(options, "ignore-images"))
		return "dangerous";
	return c->gentle ? "changes" : "dangerous";
}

json_t *advice_of(const char *line)
{
	json_auto_t *args = json_array(), *options = json_object();
	_cleanup_free_ char *copy = NULL, *verb = NULL;
	const char *words[WORDS_MAX] = {0};
	const struct command *c;
	size_t n = 0, used = 0;

	if (!text_starts(line, PROGRAM) || line[strspn(line, PLAIN_CHARACTERS)])
		return json_null();
	copy = hv_xstrdup(line + strlen(PROGRAM));
	for (char *rest = copy; rest;) {
		const char *word = strsep(&rest, " ");

		if (n == WORDS_MAX || !*word || is_placeholder(word))
			return json_null();
		words[n++] = word;
	}
	c = command_find(words, n, &used);
	/* `vm edit` needs an editor, and its hint is cut from an operation's text (wait.c). */
	if (!c || c->run == cmd_vm_edit || c->run == cmd_help ||
	    !options_have(c->options, OPT_JSON) ||
	    !read_words(c, words + used, n - used, args, options))
		return json_null();
	verb = command_title(c);
	return json_pack("{ss sO sO ss}", "verb", verb, "args", args, "options", options, "effect",
			 effect_of(c, options));
}
