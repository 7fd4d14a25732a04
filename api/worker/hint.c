/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/hint.h"

#include "api/worker/objects.h"
#include "api/worker/parameters.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/apply/field.h"
#include "cli/parse/option_rows.h"
#include "proto/phrases.h"

#define PROGRAM "hvcluster "
#define SAME_REQUEST "the same request"

static const struct parameter *parameter_of_option(const struct parameters *all, const char *option)
{
	for (const struct parameter *p = all->at; p < all->at + all->count; p++)
		if (p->place == PARAMETER_OPTION && parameter_is_named(p) &&
		    strcmp(option_rows[p->option].name, option) == 0)
			return p;
	return NULL;
}

/* ---- options in a sentence */

/* PUT and PATCH run other commands, and there `disk remove --delete` is what delete_disks asks for. */
static char *flag_of_object(const char *option)
{
	static char *const flags[] = {OBJECT_FLAGS};
	_cleanup_free_ char *name =
	    hv_xstrdup(strcmp(option, "delete") == 0 ? "delete_disks" : option);

	for (char *dash = name; (dash = strchr(dash, '-'));)
		*dash = '_';
	return texts_have(flags, ARRAY_SIZE(flags), name) ? hv_xasprintf("%s=true", name) : NULL;
}

/* NULL: the route does not have it. The caller frees. */
static char *spelling_of(const struct route *route, const char *option)
{
	_cleanup_(parameters_done) struct parameters all = {0};
	const struct parameter *p;

	if (route->object)
		return flag_of_object(option);
	parameters_of(route, &all);
	p = parameter_of_option(&all, option);
	return p ? hv_xasprintf("%s%s", p->name, p->shape == SHAPE_FLAG ? "=true" : "") : NULL;
}

/* The length of another command, or of a quoted word, that begins here. */
static size_t foreign_len(const char *at, bool begins_word)
{
	if (begins_word && *at == '\'' && strchr(at + 1, '\''))
		return (size_t)(strchr(at + 1, '\'') + 1 - at);
	return begins_word && text_starts(at, PROGRAM) ? strcspn(at, ";,") : 0;
}

/* Changes only the spelling. The cause of a failed operation is a host's sentence, and has no parts. */
static json_t *with_parameters(const struct route *route, const char *sentence)
{
	_cleanup_buffer_ struct buffer out = {0};

	buffer_add(&out, "", 0);
	for (const char *at = sentence; *at;) {
		bool begins_word = at == sentence || strchr(" (", at[-1]);
		size_t len = begins_word && text_starts(at, "--")
				 ? strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789-")
				 : 0;
		_cleanup_free_ char *option = len ? hv_xstrndup(at + 2, len - 2) : NULL;
		_cleanup_free_ char *word = option ? spelling_of(route, option) : NULL;

		if (phrases_same_command(at)) {
			word = hv_xstrdup(SAME_REQUEST);
			len = phrases_same_command(at);
		}
		if (!word)
			len = foreign_len(at, begins_word) ? foreign_len(at, begins_word) : 1;
		buffer_add(&out, word ? word : at, word ? strlen(word) : len);
		at += len;
	}
	return json_text(out.data);
}

/* ---- declared parts (cli/output/parts.h) */

/* An option that the route lacks stays as words. */
static void translate_part(const struct route *route, json_t *part)
{
	const char *option = text_at(part, "option");
	_cleanup_free_ char *word = *option ? spelling_of(route, option + 2) : NULL;

	if (is_at(part, "kind", "same"))
		json_object_set_new(part, "text", json_string(SAME_REQUEST));
	if (word) {
		json_object_set_new(
		    part, "text",
		    json_sprintf("%s%s", word, text_at(part, "text") + strlen(option)));
		json_object_set_new(part, "option", json_stringn(word, strcspn(word, "=")));
	} else if (*option) {
		json_object_set_new(part, "kind", json_string("words"));
		json_object_del(part, "option");
	}
}

/* Adds the text of the holder's parts to `text`. */
static void translate_parts(const struct route *route, json_t *holder, struct buffer *text)
{
	json_t *parts = json_object_get(holder, "parts");

	for (size_t i = 0; i < json_array_size(parts); i++) {
		translate_part(route, json_array_get(parts, i));
		buffer_printf(text, "%s", text_at(json_array_get(parts, i), "text"));
	}
}

/* As the hints of a host of 0.19.0 are. */
static bool is_undeclared(const json_t *ways)
{
	const json_t *parts = json_object_get(json_array_get(ways, 0), "parts");

	return json_array_size(ways) == 1 && json_array_size(parts) == 1 &&
	       is_at(json_array_get(parts, 0), "kind", "words");
}

/* ---- whole commands, as in advice.h. Their words need no escapes in a URL. */

/* False: the route lacks a place for a word, or one of its places stays empty. */
static bool put_words(const struct route *route, const json_t *args, struct buffer *path,
		      struct buffer *query)
{
	struct parameter word;

	buffer_printf(path, "%s", route->path);
	for (size_t i = 0; text_in(args, i); i++) {
		_cleanup_free_ char *former = NULL, *mark = NULL;
		const char *at;

		if (!parameter_of_word(route->command, i, &word)) { /* KEY=VALUE */
			buffer_join(query, "&", "%s", text_in(args, i));
			if (!strchr(text_in(args, i), '='))
				return false;
			continue;
		}
		mark = hv_xasprintf("{%s}", word.name);
		former = buffer_take(path);
		at = strstr(former, mark);
		if (at)
			buffer_printf(path, "%.*s%s%s", (int)(at - former), former,
				      text_in(args, i), at + strlen(mark));
		else
			buffer_printf(path, "%s", former);
		if (!at)
			buffer_join(query, "&", "%s=%s", word.name, text_in(args, i));
	}
	return !strchr(path->data, '{');
}

static json_t *request_of(const struct route *route, const json_t *advice)
{
	_cleanup_buffer_ struct buffer path = {0}, query = {0};
	_cleanup_(parameters_done) struct parameters all = {0};
	const char *option;
	json_t *value;

	if (!put_words(route, json_object_get(advice, "args"), &path, &query))
		return NULL;
	parameters_of(route, &all);
	json_object_foreach(json_object_get(advice, "options"), option, value)
	{
		const struct parameter *p = parameter_of_option(&all, option);

		if (!p || p->shape == SHAPE_FILE_TEXT)
			return NULL;
		buffer_join(&query, "&", "%s=%s", p->name,
			    json_is_string(value) ? json_string_value(value) : "true");
	}
	return json_sprintf("%s /v1/%s%s%s", route->method, path.data, query.len ? "?" : "",
			    query.len ? query.data : "");
}

/* Of a command's routes the later ones have more in their paths, and those that change come last. */
static json_t *request_of_advice(const json_t *advice)
{
	const struct route *route;
	json_t *request = NULL;

	for (size_t i = 0; json_is_object(advice) && (route = route_at(i)); i++) {
		_cleanup_free_ char *title = command_title(route->command);
		json_t *fitting = !route->object && !route->element && is_at(advice, "verb", title)
				      ? request_of(route, advice)
				      : NULL;

		if (!fitting)
			continue;
		json_decref(request);
		request = fitting;
	}
	return request;
}

/* `about` and `remedies` (cli/output/fault.h) name the route's parameters, and no option that it lacks. */
static void name_parameters(const struct route *route, json_t *error)
{
	const json_t *remedies = json_object_get(error, "remedies");
	const char *about = text_at(error, "about");
	json_t *named;

	if (!remedies)
		return;
	named = json_array();
	for (size_t i = 0; text_in(remedies, i); i++) {
		_cleanup_free_ char *name = spelling_of(route, text_in(remedies, i) + 2);

		if (name)
			json_array_append_new(named, json_stringn(name, strcspn(name, "=")));
	}
	json_object_set_new(error, "remedies", named);
	if (text_starts(about, "--") || text_ends(about, "=")) {
		_cleanup_free_ char *name =
		    *about == '-' ? spelling_of(route, about + 2) : hv_xstrdup(about);

		json_object_set_new(error, "about",
				    json_stringn(name ? name : "", name ? strcspn(name, "=") : 0));
	}
}

void hint_translate(const struct route *route, json_t *error)
{
	const json_t *ways = json_object_get(error, "ways");
	const json_t *first = json_array_get(json_object_get(json_array_get(ways, 0), "parts"), 0);
	json_t *request = is_at(first, "verb", "help")
			      ? json_string("GET /v1/openapi.json")
			      : request_of_advice(json_object_get(error, "advice"));
	_cleanup_buffer_ struct buffer hint = {0}, cause = {0};

	name_parameters(route, error);
	for (size_t i = 0; i < json_array_size(ways); i++)
		translate_parts(route, json_array_get(ways, i), &hint);
	if (!request && hint.data && is_undeclared(ways))
		request = with_parameters(route, hint.data);
	if (request || hint.len)
		json_object_set_new(error, "hint", request ? request : json_text(hint.data));
	translate_parts(route, error, &cause);
	if (*text_at(error, "text"))
		json_object_set_new(error, "text", with_parameters(route, text_at(error, "text")));
}
