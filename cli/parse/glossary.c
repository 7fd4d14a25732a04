/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/parse/glossary.h"

#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/parse/topics.h"

#include <ctype.h>
#include <string.h>

#define COLUMNS_MAX 8
#define MENTIONED_MIN 3 /* letters; a shorter word is in too many summaries */

struct row {
	char *text; /* owns the cells */
	const char *cells[COLUMNS_MAX];
	size_t n;
};

static void row_done(struct row *row)
{
	free(row->text);
}

/* Without the targets of links and without emphasis. Code gets the quotes of the help. */
static char *plain(const char *markdown)
{
	struct buffer b = {0};

	for (const char *p = markdown; *p; p++) {
		if (text_starts(p, "](") && strchr(p, ')'))
			p = strchr(p, ')');
		else if (*p != '[' && *p != '*')
			buffer_add(&b, *p == '`' ? "'" : p, 1);
	}
	return buffer_take(&b);
}

static void row_init(struct row *row, const char *line)
{
	char *rest = row->text = plain(line + 1);

	for (char *cell; row->n < COLUMNS_MAX && (cell = strsep(&rest, "|")) && rest;) {
		for (size_t len = strlen(cell); len && cell[len - 1] == ' ';)
			cell[--len] = '\0';
		row->cells[row->n++] = cell + strspn(cell, " ");
	}
}

/* "Live-Migrations" becomes "livemigration". */
static char *essence(const char *text)
{
	char *letters = hv_xstrdup(text), *end = letters;

	for (; *text; text++)
		if (isalnum((unsigned char)*text))
			*end++ = (char)tolower((unsigned char)*text);
	end[end > letters && end[-1] == 's' ? -1 : 0] = '\0';
	return letters;
}

static bool is_same(const char *a, const char *b)
{
	_cleanup_free_ char *one = essence(a), *other = essence(b);

	return *one && strcmp(one, other) == 0;
}

/* A cell may list several terms. */
static bool cell_has(const char *cell, const char *term)
{
	_cleanup_free_ char *copy = hv_xstrdup(cell);

	for (char *rest = copy, *part; (part = strsep(&rest, ",;"));)
		if (is_same(part, term))
			return true;
	return is_same(cell, term);
}

/* The column "meaning" explains our own terms, and the column "hvcluster" those of other products. */
static void add_answer(const struct row *head, const struct row *row, const char *term,
		       bool foreign, struct buffer *answer)
{
	for (size_t ours = 0; ours < head->n && ours < row->n; ours++) {
		if (strcmp(head->cells[ours], foreign ? "hvcluster" : "meaning") != 0)
			continue;
		for (size_t i = 0; i < head->n && i < row->n; i++) {
			if (i == ours || !cell_has(row->cells[i], term))
				continue;
			if (foreign)
				buffer_join(answer, "\n\n", "%s (%s): %s", row->cells[i],
					    head->cells[i], row->cells[ours]);
			else
				buffer_join(answer, "\n\n", "%s: %s", row->cells[i],
					    row->cells[ours]);
		}
	}
}

/* NULL: the tables lack the term. The caller frees. */
static char *meaning_of(const char *term, bool foreign)
{
	struct buffer answer = {0};
	const char *heading = NULL;

	for (const char *const *line = glossary_rows; *line; line++) {
		_cleanup_(row_done) struct row head = {0}, row = {0};

		if (line[1] && text_starts(line[1], "|--")) {
			heading = *line++;
		} else if (heading) {
			row_init(&head, heading);
			row_init(&row, *line);
			add_answer(&head, &row, term, foreign, &answer);
		}
	}
	return answer.len ? buffer_take(&answer) : NULL;
}

static char *any_meaning_of(const char *term)
{
	char *own = meaning_of(term, false);

	return own ? own : meaning_of(term, true);
}

bool glossary_has(const char *term)
{
	_cleanup_free_ char *meaning = any_meaning_of(term);

	return meaning;
}

void glossary_append(const struct out *o, const char *term)
{
	_cleanup_free_ char *meaning = meaning_of(term, false);

	if (!meaning)
		return;
	fputc('\n', o->file);
	out_paragraphs(o, meaning);
}

/* As a word, or as its beginning. */
static bool mentions(const char *text, const char *term)
{
	for (const char *at = text; at && (at = strcasestr(at, term)); at++)
		if (at == text || !isalnum((unsigned char)at[-1]))
			return true;
	return false;
}

/* Lists the commands that mention the term in their summary, or else in their details. */
static bool put_commands(const struct out *o, const char *term, bool in_details,
			 const char *heading)
{
	bool found = false;

	for (const struct topic *t = command_topics; t->name; t++) {
		for (size_t i = 0; i < command_count(); i++) {
			const struct command *c = command_at(i);

			if (topic_of_command(c) != t ||
			    !(mentions(c->name, term) ||
			      mentions(in_details ? c->details : c->summary, term)))
				continue;
			if (!found)
				out_text(o, BOLD, heading);
			help_line(o, c);
			found = true;
		}
	}
	return found;
}

bool glossary_explain(const struct out *o, const char *term)
{
	_cleanup_free_ char *meaning = any_meaning_of(term);
	const char *heading =
	    meaning ? "\nCommands that mention it:\n" : "Commands that mention it:\n";

	if (meaning)
		out_paragraphs(o, meaning);
	if (strlen(term) < MENTIONED_MIN)
		return meaning;
	return put_commands(o, term, false, heading) || put_commands(o, term, true, heading) ||
	       meaning;
}
