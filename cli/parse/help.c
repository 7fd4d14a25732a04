/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/commands.h"
#include "cli/parse/glossary.h"
#include "cli/parse/keys.h"
#include "cli/parse/option_rows.h"
#include "cli/parse/topics.h"
#include "cli/parse/types.h"

#include <string.h>

#define USAGE "usage: hvcluster [--json] [--color WHEN] COMMAND ...\n\n"
#define SUMMARY_COLUMN 36

/* Lists show a synopsis without options, because most are rare. */
void help_line(const struct out *o, const struct command *c)
{
	_cleanup_free_ char *title = command_title(c);
	const char *space = *c->words ? " " : "";
	size_t at = 2 + strlen(title) + strlen(space) + strlen(c->words);

	fprintf(o->file, "  ");
	out_text(o, BOLD, title);
	fprintf(o->file, "%s%s", space, c->words);
	if (at + 2 > SUMMARY_COLUMN) {
		fputc('\n', o->file);
		at = 0;
	}
	out_beside(o, (unsigned)at, SUMMARY_COLUMN, c->summary);
}

void help_overview(const struct out *o)
{
	fputs(USAGE "Commands are NOUN list|show|add|set|remove, or a verb of the noun's own:\n"
		    "  hvcluster status        hvcluster vm create NAME ...\n"
		    "  hvcluster vm list       hvcluster vm start|stop|migrate|console VM\n"
		    "  hvcluster vm show VM    hvcluster host drain|resume HOST\n\n"
		    "Topics, and their commands:\n",
	      o->file);
	for (const struct topic *t = command_topics; t->name; t++) {
		out_printf(o, BOLD, "  %-13s", t->name);
		out_beside(o, 15, 16, t->words);
	}
	fputs("\n'hvcluster help TOPIC' and 'help NOUN' list commands, and 'help all' lists all.\n"
	      "'help COMMAND' explains one, and 'help TERM' a term. See also hvcluster(8).\n"
	      "The failover of VMs is automatic: 'hvcluster help failover' explains it.\n",
	      o->file);
}

bool help_topic(const struct out *o, const char *name)
{
	bool found = false;

	for (const struct topic *t = command_topics; t->name; t++) {
		if (strcmp(name, t->name) != 0 && strcmp(name, "all") != 0)
			continue;
		found = true;
		out_printf(o, BOLD, "%s:\n", t->name);
		for (size_t i = 0; i < command_count(); i++)
			if (topic_of_command(command_at(i)) == t)
				help_line(o, command_at(i));
		fputc('\n', o->file);
	}
	if (found)
		fputs("'hvcluster help COMMAND' explains one.\n", o->file);
	return found;
}

void help_group(const struct out *o, const char *const *words, size_t n)
{
	const char *group = command_group(words[0]);
	_cleanup_free_ char *title =
	    n == 2 ? hv_xasprintf("%s %s", group, words[1]) : hv_xstrdup(group);

	fprintf(o->file, "usage: hvcluster %s COMMAND ...\n\n", title);
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		if (strcmp(c->group, group) == 0 && (n == 1 || command_name_after(c, words[1])))
			help_line(o, c);
	}
	fprintf(o->file, "\n'hvcluster help %s COMMAND' explains one.\n", title);
}

char *help_synopsis(const struct command *command)
{
	_cleanup_free_ char *title = command_title(command);

	return hv_xasprintf("hvcluster %s%s%s%s", title, *command->words ? " " : "", command->words,
			    command->options ? " [OPTION]..." : "");
}

static void put_keys(const struct out *o, const struct command *c)
{
	_cleanup_(table_done) struct table t = {0};
	struct key key;

	if (!c->keys)
		return;
	table_init(&t, 2, "|");
	for (size_t i = 0; key_at(c->keys, i, &key); i++) {
		table_cell(&t, BOLD, "%s", key.name);
		table_cell(&t, PLAIN, "%s", key.help);
	}
	table_print(&t, o);
}

/* Explains the types with a unit that the command's words and options have. */
static void put_units(const struct out *o, const struct command *c)
{
	const char *gap = "\n";
	const struct type *type;

	for (size_t i = 0; (type = type_at(i)); i++) {
		bool used = form_has(c->words, type);

		if (type->kind != TYPE_DURATION && type->kind != TYPE_SIZE &&
		    type->kind != TYPE_RATE)
			continue;
		for (int id = 0; id < N_OPTIONS; id++)
			used |=
			    options_show(c->options, id) && form_has(option_rows[id].form, type);
		if (!used)
			continue;
		fprintf(o->file, "%s  %s", gap, type->name);
		out_beside(o, (unsigned)(2 + strlen(type->name)), 8, type->help);
		gap = "";
	}
}

void help_command(const struct out *o, const struct command *command)
{
	_cleanup_free_ char *synopsis = help_synopsis(command);

	fprintf(o->file, "usage: %s\n\n", synopsis);
	out_paragraphs(o, command->summary);
	if (command->details) {
		fprintf(o->file, "\n");
		out_paragraphs(o, command->details);
	}
	put_keys(o, command);
	if (command->options) {
		fprintf(o->file, "\n");
		options_describe(command->options, o);
	}
	put_units(o, command);
	if (!*command->group && command_group(command->name)) { /* "storage" is both */
		fputc('\n', o->file);
		help_group(o, &command->name, 1);
	}
}
