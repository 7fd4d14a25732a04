/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/commands.h"
#include "proto/resource_keys.h"
#include "resource/state/cluster.h"

#include <string.h>

#define USAGE "usage: hvcluster [--json] [--color WHEN] COMMAND ...\n\n"
#define SUMMARY_COLUMN 31 /* the same as in options_describe() */

/* Lists show a synopsis without options, because most are rare. */
static void put_line(const struct out *o, const struct command *c)
{
	_cleanup_free_ char *title = command_title(c);
	const char *space = *c->words ? " " : "";

	fprintf(o->file, "  ");
	out_text(o, BOLD, title);
	fprintf(o->file, "%s%s", space, c->words);
	out_beside(o, (unsigned)(2 + strlen(title) + strlen(space) + strlen(c->words)),
		   SUMMARY_COLUMN, c->summary);
}

void help_overview(const struct out *o)
{
	static const char *const daily[][2] = {
	    {"status"},		{"top"},	   {"events"},	      {"check"},
	    {"vm", "list"},	{"vm", "show"},	   {"vm", "create"},  {"vm", "start"},
	    {"vm", "stop"},	{"vm", "migrate"}, {"vm", "console"}, {"host", "drain"},
	    {"host", "resume"}, {"init"},	   {"join"},
	};
	char *groups = hv_xstrdup("Groups of commands:");
	const char *last = "";

	fputs(USAGE, o->file);
	for (size_t i = 0, used; i < ARRAY_SIZE(daily); i++)
		put_line(o, command_find(daily[i], daily[i][1] ? 2 : 1, &used));
	for (size_t i = 0; i < command_count(); i++) {
		const char *group = command_at(i)->group;
		_cleanup_free_ char *before = NULL;

		if (!*group || strcmp(group, last) == 0)
			continue;
		before = groups;
		groups = hv_xasprintf("%s%s %s", before, *last ? "," : "", group);
		last = group;
	}
	fputc('\n', o->file);
	out_paragraphs(o, groups);
	out_paragraphs(
	    o, "'hvcluster help' lists all commands, 'hvcluster help GROUP' a group's. A node is a "
	       "host of the cluster.");
	free(groups);
}

void help_program(const struct out *o)
{
	const char *group = "";

	out_paragraphs(
	    o, USAGE
	    "Highly available virtual machines: a host dies, its VMs run elsewhere; a host is "
	    "drained and no\nguest notices.");
	for (size_t i = 0; i < command_count(); i++) {
		const struct command *c = command_at(i);

		if (i == 0 || strcmp(c->group, group) != 0)
			fprintf(o->file, "\n");
		group = c->group;
		put_line(o, c);
	}
	out_paragraphs(o,
		       "\n'hvcluster help COMMAND' explains a command; 'hvcluster vm', "
		       "'hvcluster node' and so on list a group.\n"
		       "All that shows something takes --json; what takes time takes --wait. See "
		       "hvcluster(8).");
}

void help_group(const struct out *o, const char *group)
{
	fprintf(o->file, "usage: hvcluster %s COMMAND ...\n\n", group);
	for (size_t i = 0; i < command_count(); i++) {
		if (strcmp(command_at(i)->group, group) == 0)
			put_line(o, command_at(i));
	}
	fprintf(o->file, "\n'hvcluster help %s COMMAND' explains one.\n", group);
}

char *help_synopsis(const struct command *command)
{
	_cleanup_free_ char *title = command_title(command);

	return hv_xasprintf("hvcluster %s%s%s%s", title, *command->words ? " " : "", command->words,
			    command->options ? " [OPTION]..." : "");
}

/* Prints the values of KEY, from the tables that are also used to read it. */
static void put_keys(const struct out *o, const struct command *c)
{
	bool settings = strncmp(c->words, "KEY ", 4) == 0;
	_cleanup_(table_done) struct table t = {0};

	if (!settings && !strstr(c->words, "KEY=VALUE"))
		return;
	table_init(&t, 2, "|");
	for (size_t i = 0; i < (settings ? setting_count() : vm_attribute_count()); i++) {
		table_cell(&t, BOLD, "%s", settings ? setting_at(i)->key : vm_attribute_at(i)->key);
		table_cell(&t, PLAIN, "%s",
			   settings ? setting_at(i)->help : vm_attribute_at(i)->help);
	}
#define X(key, help)                                                                               \
	table_cell(&t, BOLD, #key);                                                                \
	table_cell(&t, PLAIN, help);
	if (!settings) {
		RESOURCE_KEYS(X)
	}
#undef X
	table_print(&t, o);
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
}
