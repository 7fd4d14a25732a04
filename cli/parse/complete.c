/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the shell may offer for the word that is being typed, one a line: for the completion script,
 * which runs `hvcluster __complete WORD...`, the last word being the unfinished one. All of it
 * comes from the rows of commands and options, and from the types of their values.
 * ":files" and ":folders" leave it to the shell.
 */
#include "cli/backups/lookup.h"
#include "cli/parse/commands.h"
#include "cli/parse/keys.h"
#include "cli/parse/types.h"

#include <glob.h>
#include <jansson.h>
#include <string.h>

/* ---------------------------------------------------------------- by the type of a word */

static void offer(struct cli *cli, const char *word)
{
	out_printf(&cli->out, PLAIN, "%s\n", word);
}

static void offer_names(struct cli *cli, int request, const char *list, const char *key)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	json_t *answer, *item, *name;
	size_t i;

	if (cli_ask_typed(cli, request, &response) != HV_OK)
		return;
	answer = json_of(response_body(response));
	json_array_foreach(json_object_get(answer, list), i, item)
	{
		name = json_object_get(item, key);
		if (json_is_integer(name))
			out_printf(&cli->out, PLAIN, "%lld\n", (long long)json_integer_value(name));
		else
			offer(cli, json_string_value(name));
	}
	json_decref(answer);
}

static void offer_keys(struct cli *cli, bool with_equals)
{
	struct key key;

	for (size_t i = 0; key_at(cli->command->keys, i, &key); i++)
		out_printf(&cli->out, PLAIN, "%s%s\n", key.name, with_equals ? "=" : "");
}

/* The first word of a command that takes a point is its VM. */
static void offer_points(struct cli *cli)
{
	_cleanup_lookup_ struct lookup l = {0};

	if (cli->n_args && lookup_points(cli, cli->args[0], &l) == HV_OK)
		for (size_t i = 0; i < l.n_points; i++)
			if (hv_name_valid(l.points[i].point->id)) /* the shell expands the words */
				offer(cli, l.points[i].point->id);
}

static void offer_agents(struct cli *cli)
{
	glob_t found = {};

	if (glob("/usr/sbin/fence_*", 0, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++)
			offer(cli, strrchr(found.gl_pathv[i], '/') + 1);
	globfree(&found);
}

/* Offers what a word of a synopsis or the value of an option may be: "VM[,VM...]", "seen|any". */
static void offer_for(struct cli *cli, const char *text)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);

	for (char *rest = copy, *one; (one = strsep(&rest, "|"));) {
		const struct type *type = *one >= 'a' && *one <= 'z' ? NULL : form_type(one);

		if (!type) { /* the word itself, or "address=" of "address=IP" */
			out_printf(&cli->out, PLAIN, "%.*s\n",
				   (int)strcspn(one, "=]") + (strchr(one, '=') != NULL), one);
		} else if (type->request) {
			offer_names(cli, type->request, type->list, type->key);
		} else if (type->offers) {
			offer_for(cli, type->offers);
		} else if (type->kind == TYPE_KEY) {
			offer_keys(cli, strchr(one, '=') != NULL);
		} else if (type == form_type("AGENT")) {
			offer_agents(cli);
		} else if (type == form_type("POINT")) {
			offer_points(cli);
		}
	}
}

/* A shell cuts "failback=o" into three words. False: the line does not end in a key's value. */
static bool offer_key_value(struct cli *cli, int argc, char **argv)
{
	int equals = argc > 1 && strcmp(argv[argc - 1], "=") == 0 ? argc - 1 : argc - 2;
	struct key key;

	if (!cli->command || equals < 1 || strcmp(argv[equals], "=") != 0)
		return false;
	for (size_t i = 0; key_at(cli->command->keys, i, &key); i++) {
		if (strcmp(key.name, argv[equals - 1]) == 0) {
			offer_for(cli, key.form);
			return true;
		}
	}
	return false;
}

/* ---------------------------------------------------------------- the words typed so far */

/* The first words of all commands, or the second ones of a group. */
static void offer_commands(struct cli *cli, const char *group)
{
	char before[HV_NAME_MAX + 1] = "";

	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);
		const char *from = group || !*c->group ? c->name : c->group;
		_cleanup_free_ char *word = hv_xstrndup(from, strcspn(from, " "));

		if (group && strcmp(c->group, group) != 0)
			continue;
		if (strcmp(word, before) != 0)
			offer(cli, word);
		snprintf(before, sizeof(before), "%s", word);
	}
}

/* The third words after "backups job". */
static void offer_subgroup(struct cli *cli, const char *group, const char *word)
{
	for (size_t i = 0; i < command_count(); i++) {
		const char *third = command_name_after(command_at(i), word);

		if (third && strcmp(command_at(i)->group, group) == 0)
			offer(cli, third);
	}
}

/*
 * Collects the words that are no options or their values; *ret_value: the value that an option
 * still needs. A shell cuts "--on=host1" into three words.
 */
static void read_words(struct cli *cli, int argc, char **argv, const char **ret_value)
{
	bool equals = false;

	for (int i = 0; i < argc; i++) {
		bool value = *ret_value || equals;
		size_t used;
		const struct command *c = command_meant(cli->args, cli->n_args, &used);

		equals = strcmp(argv[i], "=") == 0;
		if (equals)
			continue;
		if (value)
			*ret_value = NULL;
		else if (*argv[i] == '-')
			*ret_value = options_value(c ? c->options : NULL, argv[i]);
		else if (cli->n_args < CLI_ARGS_MAX)
			cli->args[cli->n_args++] = argv[i];
	}
}

/* Offers the first field of each item that the command lists. */
static void offer_items(struct cli *cli, int request)
{
	const ProtobufCMessageDescriptor *answer =
	    protobuf_c_message_descriptor_get_field(&hv__control_response__descriptor,
						    (unsigned)request)
		->descriptor;
	const ProtobufCMessageDescriptor *item = answer->fields[0].descriptor;

	offer_names(cli, request, answer->fields[0].name, item->fields[0].name);
}

static void offer_argument(struct cli *cli)
{
	_cleanup_free_ char *word = command_word(cli->command, cli->n_args);

	if (word && cli->command->list.request && strcmp(word, "VM") != 0)
		offer_items(cli, cli->command->list.request);
	else if (word)
		offer_for(cli, word);
}

static void drop_words(struct cli *cli, size_t n)
{
	memmove(cli->args, cli->args + n, (cli->n_args - n) * sizeof(*cli->args));
	cli->n_args -= n;
}

/* "storage" is a group, and a command that takes a place. */
static bool is_place(const char *word)
{
	return *word == '/' || strncmp(word, HV_POOL, strlen(HV_POOL)) == 0;
}

enum hv_rc complete(struct cli *cli, int argc, char **argv)
{
	const char *unfinished = argc ? argv[argc - 1] : "", *value = NULL;
	size_t used = 0;
	bool help;

	read_words(cli, argc - 1, argv, &value);
	help = cli->n_args && strcmp(cli->args[0], "help") == 0;
	drop_words(cli, help);
	cli->command = command_meant(cli->args, cli->n_args, &used);
	if (value) {
		drop_words(cli, cli->command ? used : 0);
		offer_for(cli, value);
	} else if (*unfinished == '-')
		options_names(cli->command ? cli->command->options : NULL, &cli->out);
	else if (cli->n_args == 0)
		offer_commands(cli, NULL);
	else if (cli->n_args == 1 && command_group(cli->args[0]) &&
		 !(cli->command && is_place(unfinished)))
		offer_commands(cli, command_group(cli->args[0]));
	else if (cli->n_args == 2 && command_is_subgroup(command_group(cli->args[0]), cli->args[1]))
		offer_subgroup(cli, command_group(cli->args[0]), cli->args[1]);
	else if (cli->command && !help) {
		drop_words(cli, used);
		if (!offer_key_value(cli, argc, argv))
			offer_argument(cli);
	}
	return HV_OK;
}
