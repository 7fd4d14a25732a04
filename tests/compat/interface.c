/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * interface commands|json-keys|routes: prints what programs may rely on in this release.
 *
 * A release's lists are kept as tests/compat/KIND-VERSION. test_cli_grammar, test_cli_schemas and
 * test_api_routes look for each of their items in every later release.
 */
#include "api/worker/parameters.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/parse/option_rows.h"
#include "cli/output/schema.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

static void add_option(struct buffer *line, const struct option_row *row)
{
	const int64_t value = row->kind == U32 || row->kind == I32 ? row->max : 1;

	buffer_join(line, " ", "--%s", row->name);
	if (row->kind != FLAG)
		buffer_printf(line, "=%" PRId64, value);
	if (row->letter)
		buffer_printf(line, " -%c", row->letter);
	if (row->letter && row->kind != FLAG)
		buffer_printf(line, "%" PRId64, value);
}

static void print_commands(void)
{
	puts("# The commands of release " HV_VERSION
	     ": title|least words|most words|options. A number has its greatest value.");
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		_cleanup_free_ char *title = command_title(c);
		_cleanup_buffer_ struct buffer options = {0};

		for (enum option_id id = 0; id < N_OPTIONS; id++)
			if (options_have(c->options, id))
				add_option(&options, &option_rows[id]);
		printf("%s|%u|%u|%s\n", title, c->min_args, c->max_args,
		       options.len ? options.data : "");
	}
}

/* `found` has the keys of each object by its path. A schema within itself is not followed again. */
static void find_keys(json_t *schema, const char *path, json_t *named, json_t *found)
{
	const char *ref = json_string_value(json_object_get(schema, "$ref")), *key;
	json_t *choices = json_object_get(schema, "anyOf"), *value;
	_cleanup_free_ char *items = NULL;

	if (!schema)
		return;
	if (ref) {
		json_auto_t *others = json_copy(named);

		json_object_del(others, text_after(ref, SCHEMA_PATH));
		find_keys(json_object_get(named, text_after(ref, SCHEMA_PATH)), path, others,
			  found);
		return;
	}
	for (size_t i = 0; i < json_array_size(choices); i++)
		find_keys(json_array_get(choices, i), path, named, found);
	items = hv_xasprintf("%s[]", path);
	find_keys(json_object_get(schema, "items"), items, named, found);
	json_object_foreach(json_object_get(schema, "properties"), key, value)
	{
		_cleanup_free_ char *below = hv_xasprintf("%s.%s", path, key);

		if (!json_object_get(found, path))
			json_object_set_new(found, path, json_object());
		json_object_set_new(json_object_get(found, path), key, json_true());
		find_keys(value, below, named, found);
	}
}

static char *keys_of(const struct command *c)
{
	json_auto_t *named = json_object(), *found = json_object();
	json_auto_t *schema = schema_of_command(c, named);
	struct buffer text = {0};
	const char *path, *key;
	json_t *keys, *value;

	find_keys(schema, "", named, found);
	json_object_foreach(found, path, keys)
	{
		_cleanup_buffer_ struct buffer line = {0};

		json_object_foreach(keys, key, value) buffer_join(&line, " ", "%s", key);
		buffer_printf(&text, "%s|%s\n", path, line.data);
	}
	return text.data;
}

static void print_keys(void)
{
	json_auto_t *titles_by_keys = json_object();
	const char *keys;
	json_t *titles;

	puts("# The JSON keys of release " HV_VERSION
	     ". A paragraph names commands ($), and then the keys of their answers,\n"
	     "# after the path of the object that has them and a bar.");
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		_cleanup_free_ char *own = c->answer ? keys_of(c) : NULL, *title = command_title(c);
		const char *before =
		    own ? json_string_value(json_object_get(titles_by_keys, own)) : NULL;

		if (own)
			json_object_set_new(titles_by_keys, own,
					    json_sprintf("%s$ %s\n", before ? before : "", title));
	}
	json_object_foreach(titles_by_keys, keys, titles)
	    printf("\n%s%s", json_string_value(titles), keys);
}

static void print_routes(void)
{
	const struct route *route;

	for (size_t i = 0; (route = route_at(i)); i++) {
		_cleanup_(parameters_done) struct parameters all = {0};

		parameters_of(route, &all);
		printf("%s %s", route->method, route->path);
		for (const struct parameter *p = all.at; p < all.at + all.count; p++)
			if (parameter_is_named(p) && !p->in_path)
				printf(" %s", p->name);
		putchar('\n');
	}
}

int main(int argc, char **argv)
{
	const char *kind = argc == 2 ? argv[1] : "";

	if (strcmp(kind, "commands") == 0) {
		print_commands();
	} else if (strcmp(kind, "json-keys") == 0) {
		print_keys();
	} else if (strcmp(kind, "routes") == 0) {
		print_routes();
	} else {
		fputs("usage: interface commands|json-keys|routes\n", stderr);
		return 2;
	}
	return 0;
}
