/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/plan.h"

#include "base/text.h"
#include "cli/access/caller.h"
#include "cli/apply/kind.h"
#include "cli/parse/option_rows.h"
#include "cli/output/parts.h"

#include <stdarg.h>

#define UNQUOTED "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=.,:/@%"

static void step_free(struct step *step)
{
	free(step->name);
	free(step->loss);
	json_decref(step->words);
	json_decref(step->options);
	json_decref(step->files);
	free(step);
}

void plan_done(struct plan *plan)
{
	while (plan->count)
		step_free(plan->steps[--plan->count]);
	free((void *)plan->steps);
	json_decref(plan->held);
	json_decref(plan->renamed);
	json_decref(plan->pruned);
	json_decref(plan->references);
	json_decref(plan->left_out);
	json_decref(plan->namesakes);
}

enum hv_rc plan_refuse(struct plan *plan, enum hv_rc rc, const char *hint, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL, *object = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = wording_vformat(fmt, ap);
	va_end(ap);
	object = wording_format("%s %s", plan->kind->noun, plan->name);
	return cli_fail(plan->cli, rc, hint ? hint : "hvcluster help apply", AS_WORDED ": %s",
			object, text);
}

bool plan_has_whole_sections(const struct plan *plan)
{
	return !plan->cli->args[2] && !plan->other_cluster;
}

void plan_note_pruned(struct plan *plan)
{
	if (!plan->pruned)
		plan->pruned = json_object();
	json_object_set_new(map_at(plan->pruned, plan->kind->name), plan->name, json_true());
}

static int by_turn(const void *left, const void *right)
{
	const struct step *a = *(struct step *const *)left, *b = *(struct step *const *)right;

	if (a->phase != b->phase)
		return a->phase < b->phase ? -1 : 1;
	if (a->rank != b->rank)
		return a->rank < b->rank ? -1 : 1;
	return a->number < b->number ? -1 : 1;
}

void plan_sort(struct plan *plan)
{
	if (plan->count)
		qsort((void *)plan->steps, plan->count, sizeof(*plan->steps), by_turn);
}

void plan_splice(struct plan *plan, size_t first, size_t count, struct plan *other)
{
	size_t rest = plan->count - first - count;

	for (size_t i = 0; i < count; i++)
		step_free(plan->steps[first + i]);
	plan->steps = hv_xrealloc((void *)plan->steps, plan->count + other->count, sizeof(void *));
	memmove((void *)(plan->steps + first + other->count),
		(const void *)(plan->steps + first + count), rest * sizeof(void *));
	for (size_t i = 0; i < other->count; i++)
		plan->steps[first + i] = other->steps[i];
	plan->count = first + other->count + rest;
	other->count = 0;
	for (size_t i = first; i < plan->count; i++)
		plan->steps[i]->number = i;
}

/* ---- making a step */

struct step *step_add(struct plan *plan, enum step_action action, const char *title,
		      const char *word)
{
	struct step *step = hv_xcalloc(1, sizeof(*step));

	*step = (struct step){.kind = plan->kind,
			      .name = hv_xstrdup(plan->name),
			      .action = action,
			      .phase = plan->phase,
			      .number = plan->count,
			      .title = title,
			      .words = json_array(),
			      .options = json_array(),
			      .files = json_object(),
			      .result = "planned"};
	plan->steps = hv_xrealloc((void *)plan->steps, plan->count + 1, sizeof(void *));
	plan->steps[plan->count++] = step;
	if (word)
		step_word(step, "%s", word);
	return step;
}

void step_word(struct step *step, const char *fmt, ...)
{
	_cleanup_free_ char *word = NULL;
	va_list ap;

	va_start(ap, fmt);
	word = hv_xvasprintf(fmt, ap);
	va_end(ap);
	json_array_append_new(step->words, json_string_nocheck(word));
}

void step_pair(struct step *step, const char *key, const json_t *value)
{
	_cleanup_free_ char *word = value_word(value);

	step_word(step, "%s=%s", key, word);
}

void step_option(struct step *step, enum option_id id, const char *value)
{
	_cleanup_free_ char *word =
	    hv_xasprintf("--%s%s%s", option_rows[id].name, value ? "=" : "", value ? value : "");

	json_array_append_new(step->options, json_string_nocheck(word));
}

const char *step_file(struct step *step, const char *key, const json_t *content)
{
	_cleanup_free_ char *name = hv_xasprintf("<%s>", key);

	json_object_set(step->files, name, (json_t *)content);
	return json_object_iter_key(json_object_iter_at(step->files, name));
}

static void put_map(struct step *step, const struct config_field *f, const json_t *map)
{
	const char *key;
	json_t *item;

	json_object_foreach((json_t *)map, key, item)
	{
		_cleanup_free_ char *pair = NULL;

		if (!json_is_string(item))
			continue;
		pair = hv_xasprintf("%s=%s", key,
				    f->shape == SHAPE_SECRETS ? step_file(step, key, item)
							      : json_string_value(item));
		step_option(step, f->option, pair);
	}
}

static void put_contents(struct step *step, const struct config_field *f, const json_t *list)
{
	_cleanup_buffer_ struct buffer lines = {0};
	json_auto_t *all = NULL;

	for (size_t i = 0; text_in(list, i); i++)
		buffer_printf(&lines, "%s\n", text_in(list, i));
	all = json_string_nocheck(lines.len ? lines.data : "");
	step_option(step, f->option, step_file(step, f->name, all));
}

void step_field(struct step *step, const struct config_field *f, const json_t *value)
{
	_cleanup_free_ char *word = value_word(value);

	if (json_is_null(value))
		return;
	if (f->none && !f->preset && field_is_preset(f, value))
		step_option(step, f->option, f->none);
	else if (option_rows[f->option].kind == FLAG &&
		 (json_is_true(value) || f->off != NO_OPTION))
		step_option(step, json_is_true(value) ? f->option : f->off, NULL);
	else if (f->shape == SHAPE_SECRET || f->shape == SHAPE_CONTENT)
		step_option(step, f->option, step_file(step, f->name, value));
	else if (f->shape == SHAPE_CONTENTS)
		put_contents(step, f, value);
	else if (json_is_object(value))
		put_map(step, f, value);
	else if (json_is_array(value) && !(f->flags & FIELD_COMMAS))
		for (size_t i = 0; text_in(value, i); i++)
			step_option(step, f->option, text_in(value, i));
	else if (option_rows[f->option].kind != FLAG)
		step_option(step, f->option, word);
}

void step_options(struct step *step, const struct config_field *fields, const json_t *values,
		  bool adds)
{
	EACH_FIELD (f, fields) {
		const json_t *value = json_object_get(values, f->name);

		if (value && f->option != NO_OPTION &&
		    (!adds || (f->flags & FIELD_ALWAYS) || !field_is_preset(f, value)))
			step_field(step, f, value);
	}
}

void step_loses(struct step *step, const char *fmt, ...)
{
	va_list ap;

	free(step->loss);
	va_start(ap, fmt);
	step->loss = hv_xvasprintf(fmt, ap);
	va_end(ap);
}

/* ---- using it */

/* Only what follows an '=' is quoted, as people do. */
static void put_quoted(struct buffer *b, const char *word)
{
	size_t safe = strspn(word, UNQUOTED), key = strcspn(word, "=");

	if (*word && !word[safe]) {
		buffer_printf(b, " %s", word);
		return;
	}
	key = key < safe ? key + 1 : 0;
	buffer_printf(b, " %.*s'", (int)key, word);
	for (word += key; *word; word++)
		buffer_add(b, *word == '\'' ? "'\\''" : word, *word == '\'' ? 4 : 1);
	buffer_printf(b, "'");
}

char *step_command(const struct step *step)
{
	struct buffer b = {0};

	buffer_printf(&b, "hvcluster %s", step->title);
	for (size_t i = 0; text_in(step->words, i); i++)
		put_quoted(&b, text_in(step->words, i));
	for (size_t i = 0; text_in(step->options, i); i++)
		put_quoted(&b, text_in(step->options, i));
	return buffer_take(&b);
}

static enum hv_rc run_line(struct cli *cli, const struct step *step, bool only_judged,
			   json_t **ret_document)
{
	_cleanup_free_ char *title = hv_xstrdup(step->title);
	_cleanup_free_ const char **words = hv_xcalloc(
	    strlen(title) + json_array_size(step->options) + json_array_size(step->words) + 3,
	    sizeof(*words));
	_cleanup_free_ struct given_file *files =
	    hv_xcalloc(json_object_size(step->files) + 1, sizeof(*files));
	struct inner_line line = {.words = words, .files = files, .only_judged = only_judged};
	const char *name;
	json_t *content;
	size_t n = 0;

	for (char *rest = title; rest;)
		words[n++] = strsep(&rest, " ");
	words[n++] = "--json";
	for (size_t i = 0; text_in(step->options, i); i++)
		words[n++] = text_in(step->options, i);
	words[n++] = "--";
	for (size_t i = 0; text_in(step->words, i); i++)
		words[n++] = text_in(step->words, i);
	json_object_foreach(step->files, name, content)
	{
		files[line.n_files++] = (struct given_file){name, json_string_value(content),
							    json_string_length(content)};
	}
	return caller_run(cli, &line, ret_document);
}

enum hv_rc step_run(struct cli *cli, const struct step *step, json_t **ret_document)
{
	return run_line(cli, step, false, ret_document);
}

enum hv_rc plan_pass_gate(struct plan *plan)
{
	for (size_t i = 0; i < plan->count; i++) {
		json_auto_t *document = NULL;
		enum hv_rc rc = run_line(plan->cli, plan->steps[i], true, &document);
		const json_t *error = json_object_get(document, "error");
		_cleanup_free_ char *hint = parts_hint_of(error);

		plan->kind = plan->steps[i]->kind;
		plan->name = plan->steps[i]->name;
		if (rc != HV_OK)
			return plan_refuse(plan, rc, hint, "%s; nothing was changed",
					   text_at(error, "text"));
	}
	return HV_OK;
}
