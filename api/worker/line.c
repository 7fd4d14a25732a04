/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/line.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/format.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "proto/tags.h"

#include <inttypes.h>
#include <jansson.h>

/* Takes the word. */
static void add_word(struct line *line, char *word)
{
	line->words = hv_xrealloc(line->words, line->n_words + 2, sizeof(*line->words));
	line->words[line->n_words++] = word;
	line->words[line->n_words] = NULL;
}

void line_add_file(struct line *line, const char *name, const char *data, size_t len)
{
	line->files = hv_xrealloc(line->files, line->n_files + 1, sizeof(*line->files));
	line->files[line->n_files++] = (struct given_file){hv_xstrdup(name), data, len};
}

void line_done(struct line *line)
{
	for (size_t i = 0; i < line->n_words; i++)
		free(line->words[i]);
	for (size_t i = 0; i < line->n_files; i++)
		free((char *)line->files[i].name);
	free((void *)line->words);
	free(line->files);
	*line = (struct line){0};
}

bool flag_read(const json_t *value, bool *ret)
{
	const char *text = json_string_value(value);

	*ret = json_is_true(value) || (text && (!*text || tags_have("true,True,1,yes,on", text)));
	return *ret || !value || json_is_null(value) || json_is_false(value) ||
	       (text && tags_have("false,False,0,no,off", text));
}

static void add_text(struct line *line, const struct parameter *p, const char *text)
{
	if (p->place == PARAMETER_OPTION)
		add_word(line, hv_xasprintf("--%s=%s", option_rows[p->option].name, text));
	else if (p->place == PARAMETER_KEY)
		add_word(line, hv_xasprintf("%s=%s", p->name, text));
	else
		add_word(line, hv_xstrdup(text));
}

/* NULL: the value is of another type. The caller frees. */
static char *text_of(const json_t *value)
{
	if (json_is_string(value))
		return hv_xstrdup(json_string_value(value));
	if (json_is_integer(value))
		return hv_xasprintf("%" JSON_INTEGER_FORMAT, json_integer_value(value));
	return json_is_boolean(value) ? hv_xstrdup(json_is_true(value) ? "on" : "off") : NULL;
}

/* `key` is the part before the '=' of a form that has one, or NULL. */
static bool add_content(struct line *line, const struct parameter *p, const char *key,
			const json_t *value)
{
	const char *content = json_string_value(value);
	_cleanup_free_ char *name = NULL, *word = NULL;

	if (!content || !key != !strchr(p->form, '=') || (key && strchr(key, '=')))
		return false;
	if (text_ends(p->form, "|none") && strcmp(content, "none") == 0) {
		add_text(line, p, content);
		return true;
	}
	name = p->repeats ? hv_xasprintf("%s[%zu]", p->name, line->n_files) : hv_xstrdup(p->name);
	word = hv_xasprintf("%s%s%s", key ? key : "", key ? "=" : "", name);
	line_add_file(line, name, content, strlen(content));
	add_text(line, p, word);
	return true;
}

static bool add_one(struct line *line, const struct parameter *p, const char *key,
		    const json_t *value)
{
	_cleanup_free_ char *text = text_of(value), *pair = NULL;

	if (p->shape == SHAPE_FILE_TEXT)
		return add_content(line, p, key, value);
	if (text && key)
		pair = hv_xasprintf("%s=%s", key, text);
	if (text)
		add_text(line, p, pair ? pair : text);
	return text != NULL;
}

static bool add_joined(struct line *line, const struct parameter *p, const json_t *array)
{
	_cleanup_buffer_ struct buffer joined = {0};

	for (size_t i = 0; i < json_array_size(array); i++) {
		_cleanup_free_ char *text = text_of(json_array_get(array, i));

		if (!text)
			return false;
		buffer_printf(&joined, "%s%s", i ? "," : "", text);
	}
	add_text(line, p, joined.len ? joined.data : text_ends(p->form, "|none") ? "none" : "");
	return true;
}

static bool add_value(struct line *line, const struct parameter *p, const json_t *value)
{
	bool ok = true, set = false;
	const char *key;
	json_t *item;

	if (p->shape == SHAPE_FLAG || p->shape == SHAPE_WANTS_FILE) {
		ok = flag_read(value, &set);
		if (set && p->shape == SHAPE_FLAG)
			add_word(line, hv_xasprintf("--%s", option_rows[p->option].name));
		else if (set)
			add_text(line, p, p->name);
	} else if (json_is_array(value) && p->repeats) {
		for (size_t i = 0; ok && i < json_array_size(value); i++)
			ok = add_one(line, p, NULL, json_array_get(value, i));
	} else if (json_is_array(value)) {
		ok = p->joins && add_joined(line, p, value);
	} else if (json_is_object(value) && p->repeats && strchr(p->form, '=')) {
		json_object_foreach((json_t *)value, key, item)
		{
			ok = ok && add_one(line, p, key, item);
		}
	} else {
		ok = add_one(line, p, NULL, value);
	}
	return ok;
}

static char *wrong_type(const struct parameter *p)
{
	if (p->shape == SHAPE_FLAG || p->shape == SHAPE_WANTS_FILE)
		return hv_xasprintf("'%s' is true or false", p->name);
	if (p->shape == SHAPE_FILE_TEXT && strchr(p->form, '='))
		return hv_xasprintf("'%s' is an object with a string for each name", p->name);
	return hv_xasprintf("'%s' is a string or a whole number%s", p->name,
			    p->repeats || p->joins ? ", or an array of them" : "");
}

static char *unknown_name(const struct parameters *all, const char *name)
{
	const char *near = NULL;

	for (size_t i = 0; i < all->count; i++)
		if (parameter_is_named(&all->at[i]) && !all->at[i].in_path &&
		    (key_is_synonym(name, all->at[i].name) ||
		     (strlen(name) < HV_NAME_MAX && format_distance(name, all->at[i].name) == 1)))
			near = all->at[i].name;
	return hv_xasprintf("there is no parameter '%.80s' here%s%s", name,
			    near ? ", but there is " : "", near ? near : "");
}

static const json_t *value_of(const json_t *values, const struct parameter *p)
{
	const json_t *value = parameter_is_named(p) ? json_object_get(values, p->name) : NULL;

	return json_is_null(value) ? NULL : value;
}

/* The file that an absent value stands for, if any. */
static const char *implied_file(const struct command *c, const struct parameter *p)
{
	if (p->shape == SHAPE_BODY)
		return LINE_BODY;
	if (p->shape == SHAPE_ANSWER)
		return c->streams ? "-" : "answer";
	return c->streams && strcmp(p->name, "url") == 0 ? "-" : NULL;
}

static char *add_place(const struct route *route, const struct parameters *all,
		       const json_t *values, enum parameter_place place, struct line *line)
{
	const struct parameter *skipped = NULL;

	for (size_t n = 0; n < all->count; n++) {
		const struct parameter *p = &all->at[n];
		const json_t *value = value_of(values, p);
		const char *file = implied_file(route->command, p);

		if (p->place != place)
			continue;
		if (value && skipped && !p->required)
			return hv_xasprintf("'%s' needs '%s'", p->name, skipped->name);
		if (value && !add_value(line, p, value))
			return wrong_type(p);
		if (!value && file)
			add_text(line, p, file);
		else if (!value && p->required)
			return hv_xasprintf("the parameter '%s' is missing", p->name);
		else if (!value && place == PARAMETER_WORD &&
			 !(p->joins && route->command->many.done))
			skipped = p;
	}
	return NULL;
}

static bool is_set(const json_t *values, const char *name)
{
	bool set = false;

	return flag_read(json_object_get(values, name), &set) && set;
}

static void add_own_options(const struct route *route, const struct parameters *all,
			    const json_t *values, const struct line_wishes *wishes,
			    struct line *line)
{
	const struct command *c = route->command;
	bool gives_file = c->streams && parameters_have(all, SHAPE_ANSWER);

	line->gives_stream =
	    gives_file || (options_have(c->options, OPT_FOLLOW) && is_set(values, "follow"));
	line->takes_upload =
	    c->streams && !gives_file && !json_is_string(json_object_get(values, "url"));
	if (wishes->json && !gives_file && !route_is_socket(route))
		add_word(line, hv_xstrdup("--json"));
	/* Long work answers with its operation, also if a person would wait for it. */
	if (c->sends.command && !c->waits && options_have(c->options, OPT_WAIT) &&
	    !is_set(values, "wait"))
		add_word(line, hv_xstrdup("--no-wait"));
	if (line->takes_upload && wishes->upload_bytes)
		add_word(line, hv_xasprintf("--size=%" PRIu64, wishes->upload_bytes));
}

char *line_make(const struct route *route, const struct parameters *all, const json_t *values,
		const struct line_wishes *wishes, struct line *ret)
{
	_cleanup_free_ char *title = command_title(route->command);
	const char *name;
	json_t *value;
	char *wrong;

	json_object_foreach((json_t *)values, name, value)
	{
		if (!parameter_find(all, name))
			return unknown_name(all, name);
	}
	for (char *rest = title, *word; (word = strsep(&rest, " "));)
		add_word(ret, hv_xstrdup(word));
	add_own_options(route, all, values, wishes, ret);
	wrong = add_place(route, all, values, PARAMETER_OPTION, ret);
	add_word(ret, hv_xstrdup("--"));
	if (!wrong)
		wrong = add_place(route, all, values, PARAMETER_WORD, ret);
	return wrong ? wrong : add_place(route, all, values, PARAMETER_KEY, ret);
}
