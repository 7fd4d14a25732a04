/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster help --json: the table of commands with its types, for programs. */
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/document.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/access/permitted.h"
#include "cli/output/schema.h"
#include "cli/parse/types.h"

#include <jansson.h>
#include <string.h>

/* Adds the keys that words, options and keys have in common, and appends the object to the list. */
static void append_typed(json_t *list, json_t *object, const char *form, enum role role)
{
	json_t *names = json_array();
	const char *rest = form;

	for (const struct type *type = NULL; form_next(&rest, &type);)
		if (type && !form_has(rest, type))
			json_array_append_new(names, json_string(type->name));
	json_object_update_new(object,
			       json_pack("{ss so so ss}", "form", form ? form : "", "types", names,
					 "choices", form_choices(form), "role", role_name(role)));
	json_array_append_new(list, object);
}

static json_t *words_of(const struct command *c)
{
	_cleanup_free_ char *copy = *c->words ? hv_xstrdup(c->words) : NULL;
	json_t *list = json_array();

	for (char *rest = copy, *word; (word = strsep(&rest, " "));) {
		bool repeats = !rest && c->max_args > json_array_size(list) + 1;

		append_typed(list,
			     json_pack("{sb sb}", "optional", *word == '[', "repeats", repeats),
			     word, permitted_form_role(c, word));
	}
	return list;
}

static json_t *options_of(const struct command *c)
{
	json_t *list = json_array();

	for (int id = 0; id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];
		const char letter[] = {row->letter, '\0'};
		json_t *option;

		if (!options_show(c->options, id))
			continue;
		option = json_pack("{ss ss ss sb}", "name", row->name, "letter", letter, "help",
				   row->help, "repeats", row->kind == LIST);
		if (row->max && row->kind != LIST)
			json_object_update_new(option,
					       json_pack("{sI sI}", "min", (json_int_t)row->min,
							 "max", (json_int_t)row->max));
		append_typed(list, option, row->form, permitted_option_role(c, id));
	}
	return list;
}

static json_t *keys_of(const struct command *c)
{
	json_t *list = json_array();
	struct key key;

	for (size_t i = 0; key_at(c->keys, i, &key); i++)
		append_typed(list, json_pack("{ss ss}", "name", key.name, "help", key.help),
			     key.form, permitted_form_role(c, key.form));
	return list;
}

static json_t *command_json(const struct command *c, const char *title)
{
	return json_pack("{ss ss ss ss sb sb sb sb si si so so so}", "name", title, "summary",
			 c->summary, "details", c->details ? c->details : "", "role",
			 role_name(role_needed(&c->sends)), "guest_admins",
			 query_kind_has(c->sends.query, QUERY_GUEST_ADMINS), "local",
			 !c->sends.request, "destroys", c->loses != NULL, "waits", c->waits,
			 "min_words", (int)c->min_args, "max_words", (int)c->max_args, "words",
			 words_of(c), "options", options_of(c), "keys", keys_of(c));
}

/* `schemas` is NULL without --schemas. */
static json_t *with_answer(json_t *object, const struct command *c, json_t *schemas)
{
	if (schemas) {
		json_object_set_new(object, "former_name", json_text(command_former_title(c)));
		json_object_set_new(object, "answer",
				    c->answer ? schema_of_command(c, schemas) : json_null());
	}
	return object;
}

static json_t *all_types(void)
{
	json_t *list = json_array();
	const struct type *t;

	for (size_t i = 0; (t = type_at(i)); i++)
		json_array_append_new(list,
				      json_pack("{ss ss ss ss si so}", "name", t->name, "kind",
						type_kind_name(t->kind), "help", t->help, "role",
						role_name(t->role), "unit_ms", (int)t->unit_ms,
						"choices", form_choices(t->name)));
	return list;
}

enum hv_rc help_json(struct cli *cli)
{
	size_t used = 0;
	const struct command *named = command_meant(cli->args, cli->n_args, &used);
	bool is_command =
	    used == cli->n_args || used > command_group_length(cli->args, cli->n_args);
	_cleanup_buffer_ struct buffer group = {0};
	json_auto_t *list = json_array(), *schemas = cli->options.schemas ? json_object() : NULL;

	for (size_t i = 0; i < cli->n_args; i++)
		buffer_printf(&group, "%s ",
			      !i && command_group(cli->args[0]) ? command_group(cli->args[0])
								: cli->args[i]);
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		_cleanup_free_ char *title = command_title(c);

		if (!group.len || (c == named && is_command) || text_starts(title, group.data))
			json_array_append_new(list,
					      with_answer(command_json(c, title), c, schemas));
	}
	if (!json_array_size(list))
		return cli_fail(cli, HV_USAGE, "hvcluster help --json",
				"there is no such command or group");
	document_put(cli,
		     json_pack("{sO so so*}", "commands", list, "types", all_types(), "components",
			       schemas ? json_pack("{sO}", "schemas", schemas) : NULL));
	return HV_OK;
}
