/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * output.h - a stream with or without colours, and aligned tables.
 *
 * Everything that came from elsewhere is cleaned before it is written (format_clean): a VM's error
 * text must not be able to command the administrator's terminal.
 */
#ifndef HV_CLI_OUTPUT_OUTPUT_H
#define HV_CLI_OUTPUT_OUTPUT_H

#include "base/base.h"

#include <stdio.h>

enum colour { PLAIN, BOLD, DIM, RED, GREEN, YELLOW, CYAN };
enum colour_when { COLOUR_AUTO, COLOUR_ALWAYS, COLOUR_NEVER };

struct out {
	FILE *file;
	bool terminal;
	bool redraws; /* the terminal understands escapes: a line can be written again */
	bool colour;
	bool utf8;	/* the terminal shows more than ASCII */
	unsigned width; /* columns; 0: not a terminal, lines may be of any length */
};

/* Looks at the file descriptor and at NO_COLOR, TERM, COLUMNS, LC_ALL, LC_CTYPE and LANG. */
void out_init(struct out *o, FILE *file, enum colour_when when);
/* Prints the text in that colour, cleaned. */
void out_text(const struct out *o, enum colour colour, const char *text);
void out_printf(const struct out *o, enum colour colour, const char *fmt, ...) _printf_(3, 4);
/* Prints "3 failed" unless the count is 0, after *between, which then becomes a comma. */
void out_count(const struct out *o, uint32_t count, enum colour colour, const char *what,
	       const char **between);
/*
 * Prints the words of `text`, cleaned, from column `indent` on, broken at the terminal's edge; ends
 * the line.
 */
void out_wrapped(const struct out *o, unsigned indent, const char *text);

/* The same behind the first `at` columns of the line; below it if there is no room. */
void out_beside(const struct out *o, unsigned at, unsigned column, const char *text);
/*
 * Prints paragraphs, broken again at the terminal's edge; lines that begin with a space stay as
 * they are.
 */
void out_paragraphs(const struct out *o, const char *text);

/* Good, changing, bad, or at rest. */
enum colour colour_of_state(const char *state);

/*
 * Aligned columns. Rows are filled cell by cell; a row that is begun is padded with empty cells. A
 * column in which every cell is empty is left out, with its heading. On a terminal that is too
 * narrow cells are wrapped within their columns, and what has no room in the last one goes below
 * its row.
 */
#define TABLE_COLUMNS 15
struct table {
	const char *headings[TABLE_COLUMNS];
	bool right[TABLE_COLUMNS]; /* aligned right: numbers */
	unsigned columns;
	unsigned indent;
	struct table_cell {
		char *text;
		enum colour colour;
	} *cells;
	size_t n_cells, cap;
};

/* `headings` is one string, columns separated by '|'; a '>' before a heading aligns to the right.
 * Must outlive the table. */
void table_init(struct table *t, unsigned indent, const char *headings);
void table_done(struct table *t);
void table_cell(struct table *t, enum colour colour, const char *fmt, ...) _printf_(3, 4);
size_t table_rows(const struct table *t);
void table_print(const struct table *t, const struct out *o);

#endif
