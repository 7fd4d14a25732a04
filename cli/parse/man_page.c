/* SPDX-License-Identifier: GPL-2.0-or-later */
/* man-page <hvcluster.8.in - the manual page, with the reference that `hvcluster help` also prints. */
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/parse/keys.h"
#include "cli/output/notice_list.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/types.h"
#include "resource/state/cluster.h"

/* A dot or an apostrophe at the start of a line would be a request to roff. */
static void put(const char *text)
{
	if (*text == '.')
		fputs("\\&", stdout);
	for (; *text; text++) {
		if (*text == '-')
			fputs("\\-", stdout);
		else if (*text == '\\')
			fputs("\\e", stdout);
		else if (*text == '\'')
			fputs("\\(aq", stdout);
		else
			putchar(*text);
	}
}

static void put_line(const char *text)
{
	put(text);
	putchar('\n');
}

static void put_entry(const char *name, const char *value, const char *text)
{
	fputs(".TP\n\\fB", stdout);
	put(name);
	fputs(value && *value ? " \\fI" : "", stdout);
	put(value ? value : "");
	puts("\\fR");
	put_line(text);
}

/* Examples and indented lines keep their form. */
static void put_details(const char *details)
{
	_cleanup_free_ char *copy = hv_xstrdup(details);
	char *rest = copy;

	puts(".IP");
	for (const char *line; (line = strsep(&rest, "\n"));) {
		bool as_it_is = *line == ' ' || text_starts(line, "hvcluster ");

		if (!*line) {
			puts(".IP");
			continue;
		}
		fputs(as_it_is ? ".nf\n" : "", stdout);
		put_line(line);
		fputs(as_it_is ? ".fi\n" : "", stdout);
	}
}

static void put_options(const enum option_id *list)
{
	_cleanup_buffer_ struct buffer common = {0};

	puts(".RS");
	for (int id = 0; id < N_OPTIONS; id++) {
		const struct option_row *row = &option_rows[id];
		_cleanup_buffer_ struct buffer name = {0};

		if (!options_show(list, id))
			continue;
		if (id == OPT_JSON || id == OPT_WAIT || id == OPT_NO_WAIT || id == OPT_TIMEOUT) {
			buffer_join(&common, ", ", "--%s", row->name);
			continue;
		}
		if (row->letter)
			buffer_printf(&name, "-%c", row->letter);
		buffer_join(&name, ", ", "--%s", row->name);
		put_entry(name.data, row->form, row->help);
	}
	if (common.len)
		put_entry(common.data, NULL, "see COMMON OPTIONS");
	puts(".RE");
}

static void put_keys(const char *keys)
{
	struct key key;

	for (size_t i = 0; key_at(keys, i, &key); i++)
		put_entry(key.name, key.form, key.help);
}

static void put_command(const struct command *c)
{
	_cleanup_free_ char *title = command_title(c);
	enum role role = role_needed(&c->sends);

	put_entry(title, c->words, c->summary);
	if (role != ADMIN)
		printf("(role: %s)\n", role_name(role));
	if (c->waits)
		puts("(always waits)");
	if (c->waits_by_default)
		puts("(waits by default)");
	if (c->details)
		put_details(c->details);
	if (form_has(c->words, form_type("SETTING"))) { /* other keys have their own sections */
		puts(".RS");
		put_keys(c->keys);
		puts(".RE");
	} else if (c->keys &&
		   (strcmp(c->keys, CLUSTER_KEYS) == 0 || strcmp(c->keys, VM_KEYS) == 0)) {
		puts("the keys of the section SETTINGS, or for a VM of ATTRIBUTES OF A VM.");
	}
	if (c->options)
		put_options(c->options);
}

static bool is_first_of_group(size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (strcmp(command_at(i)->group, command_at(index)->group) == 0)
			return false;
	return true;
}

static void put_commands(void)
{
	for (size_t first = 0; first < command_count(); first++) {
		const char *group = command_at(first)->group;

		if (!is_first_of_group(first))
			continue;
		printf(".SS %s\n", *group ? group : "The whole cluster");
		for (size_t i = first; i < command_count(); i++)
			if (strcmp(command_at(i)->group, group) == 0)
				put_command(command_at(i));
	}
}

static void put_settings(void)
{
	struct key key;

	for (size_t i = 0; key_at(CLUSTER_KEYS, i, &key); i++) {
		const struct setting_info *s = setting_at(i);
		_cleanup_free_ char *text =
		    hv_xasprintf("%s (default: %s)", s->help, *s->preset ? s->preset : "empty");

		put_entry(key.name, key.form, text);
	}
}

static void put_types(void)
{
	const struct type *type;

	for (size_t i = 0; (type = type_at(i)); i++)
		put_entry(type->name, NULL, type->help);
}

static void put_notices(void)
{
#define X(name, code, level, meaning) put_entry(code, NULL, #level ": " meaning);
	NOTICE_LIST(X)
#undef X
}

int main(void)
{
	_cleanup_free_ char *line = NULL;
	size_t size = 0;

	while (getline(&line, &size, stdin) > 0) {
		if (strcmp(line, "@COMMANDS@\n") == 0)
			put_commands();
		else if (strcmp(line, "@SETTINGS@\n") == 0)
			put_settings();
		else if (strcmp(line, "@ATTRIBUTES@\n") == 0)
			put_keys(VM_KEYS);
		else if (strcmp(line, "@TYPES@\n") == 0)
			put_types();
		else if (strcmp(line, "@NOTICES@\n") == 0)
			put_notices();
		else
			fputs(line, stdout);
	}
	return ferror(stdin) || fflush(stdout) != 0 || ferror(stdout);
}
