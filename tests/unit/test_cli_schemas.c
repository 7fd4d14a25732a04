/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The schemas of the answers. The lab's tests validate real answers (tests/lab/answers.py). */
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/schema.h"
#include "tests/unit/released_lists.h"

#include <criterion/criterion.h>
#include <jansson.h>
#include <string.h>

TestSuite(cli_schemas, .timeout = 60);

Test(cli_schemas, each_row_with_json_names_its_answer)
{
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		cr_expect_eq(options_have(c->options, OPT_JSON), c->answer != NULL,
			     "%s %s: --json and ANSWER() go together", c->group, c->name);
	}
}

/* `path` is as in jq: ".vms[].name". */
static bool has_path(const json_t *schema, const char *path, const json_t *named)
{
	const char *ref = json_string_value(json_object_get(schema, "$ref"));
	const json_t *choices = json_object_get(schema, "anyOf");
	_cleanup_free_ char *key = NULL;

	if (!schema || !*path)
		return schema != NULL;
	if (ref)
		return has_path(json_object_get(named, text_after(ref, SCHEMA_PATH)), path, named);
	for (size_t i = 0; i < json_array_size(choices); i++)
		if (has_path(json_array_get(choices, i), path, named))
			return true;
	if (text_starts(path, "[]"))
		return has_path(json_object_get(schema, "items"), path + 2, named);
	key = hv_xstrndup(path + 1, strcspn(path + 1, ".["));
	return has_path(json_object_get(json_object_get(schema, "properties"), key),
			path + 1 + strlen(key), named);
}

static json_t *schema_of_title(const char *title, json_t *named)
{
	_cleanup_free_ char *copy = hv_xstrdup(title);
	const struct command *c;
	const char *words[3] = {0};
	size_t n = 0, used = 0;

	for (char *rest = copy; rest && n < ARRAY_SIZE(words);)
		words[n++] = strsep(&rest, " ");
	c = command_find(words, n, &used);
	cr_assert(c && used == n && c->answer, "%s", title);
	return schema_of_command(c, named);
}

static void expect_keys(json_t *by_title, char *line, const json_t *named)
{
	const char *object = strsep(&line, "|"), *title;
	const json_t *schema;

	cr_assert(line && json_object_size(by_title));
	while (line) {
		_cleanup_free_ char *path = hv_xasprintf("%s.%s", object, strsep(&line, " "));

		json_object_foreach(by_title, title, schema)
		{
			if (!has_path(schema, path, named))
				cr_expect_fail("%s: %s is gone", title, path);
		}
	}
}

struct paragraph {
	json_t *named, *by_title;
};

static void check_line(char *line, void *user)
{
	const struct paragraph *p = user;

	if (!*line)
		json_object_clear(p->by_title);
	else if (text_starts(line, "$ "))
		json_object_set_new(p->by_title, line + 2, schema_of_title(line + 2, p->named));
	else
		expect_keys(p->by_title, line, p->named);
}

Test(cli_schemas, each_released_key_is_still_there)
{
	json_auto_t *named = json_object(), *by_title = json_object();
	json_auto_t *list = schema_of_title("vm list", named);

	cr_expect_not(has_path(list, ".vms[].nothing", named));
	each_released_line("json-keys", 400, check_line, &(struct paragraph){named, by_title});
}
