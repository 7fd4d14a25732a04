/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/output.h"

#include "cli/output/format.h"

#include <stdarg.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

static const char *const codes[] = {
    [PLAIN] = "",   [BOLD] = "1",    [DIM] = "2",   [RED] = "31",
    [GREEN] = "32", [YELLOW] = "33", [CYAN] = "36",
};

static const char *environment(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

/* POSIX: the first of the three that is set and not empty decides. setlocale() would cost a
 * millisecond. */
static bool locale_is_utf8(void)
{
	static const char *const names[] = {"LC_ALL", "LC_CTYPE", "LANG"};
	const char *value = "";

	for (size_t i = 0; i < ARRAY_SIZE(names) && !*value; i++)
		value = environment(names[i]);
	return strcasestr(value, "utf-8") || strcasestr(value, "utf8");
}

static unsigned terminal_width(int fd)
{
	struct winsize size;
	long columns = strtol(environment("COLUMNS"), NULL, 10);

	if (columns >= 20 && columns <= 1000)
		return (unsigned)columns;
	if (ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col >= 20)
		return size.ws_col;
	return 80;
}

void out_init(struct out *o, FILE *file, enum colour_when when)
{
	memset(o, 0, sizeof(*o));
	o->file = file;
	o->terminal = isatty(fileno(file));
	o->width = o->terminal ? terminal_width(fileno(file)) : 0;
	o->utf8 = locale_is_utf8();
	o->redraws = o->terminal && strcmp(environment("TERM"), "dumb") != 0;
	/* https://no-color.org: set and not empty */
	o->colour = when == COLOUR_ALWAYS ||
		    (when == COLOUR_AUTO && o->redraws && !*environment("NO_COLOR"));
}

/* `text` is clean. */
static void put(const struct out *o, enum colour colour, const char *text)
{
	if (o->colour && colour != PLAIN && *text)
		fprintf(o->file, "\033[%sm%s\033[0m", codes[colour], text);
	else
		fputs(text, o->file);
}

void out_text(const struct out *o, enum colour colour, const char *text)
{
	_cleanup_free_ char *clean = format_clean(text, true);

	put(o, colour, clean);
}

void out_printf(const struct out *o, enum colour colour, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	out_text(o, colour, text);
}

void out_count(const struct out *o, uint32_t count, enum colour colour, const char *what,
	       const char **between)
{
	if (!count)
		return;
	out_text(o, PLAIN, *between);
	out_printf(o, colour, "%u %s", count, what);
	*between = ", ";
}

/* How many bytes of `text` fit in a line of `room` columns, up to a space if there is one. */
static size_t line_break(const char *text, size_t room)
{
	size_t n = format_fit(text, room), at;

	if (!text[n])
		return n;
	for (at = n; at > 0 && text[at] != ' '; at--)
		;
	return at ? at : n;
}

/* `text` is clean; the line's first `indent` columns are written already. */
static void put_wrapped(const struct out *o, unsigned indent, enum colour colour, const char *text)
{
	/* With less than 20 columns the terminal breaks the line. */
	size_t room = o->width >= indent + 20 ? o->width - indent : SIZE_MAX;

	for (;;) {
		size_t n = line_break(text, room);
		_cleanup_free_ char *line = hv_xstrndup(text, n);

		put(o, colour, line);
		fputc('\n', o->file);
		text += n;
		text += strspn(text, " ");
		if (!*text)
			return;
		fprintf(o->file, "%*s", (int)indent, "");
	}
}

void out_wrapped(const struct out *o, unsigned indent, const char *text)
{
	_cleanup_free_ char *clean = format_clean(text, false);

	fprintf(o->file, "%*s", (int)indent, "");
	put_wrapped(o, indent, PLAIN, clean);
}

void out_beside(const struct out *o, unsigned at, unsigned column, const char *text)
{
	_cleanup_free_ char *clean = format_clean(text, false);

	if (at >= column && o->width) {
		fputc('\n', o->file);
		at = 0;
	}
	fprintf(o->file, "%*s", at < column ? (int)(column - at) : 1, "");
	put_wrapped(o, column, PLAIN, clean);
}

void out_paragraphs(const struct out *o, const char *text)
{
	char *copy = format_clean(text, true);

	/* Line ends within a paragraph become spaces. */
	for (char *p = copy, *line = copy; o->width && *p; p++) {
		if (*p != '\n')
			continue;
		if (p > line && *line != ' ' && p[1] && !strchr("\n ", p[1]))
			*p = ' ';
		else
			line = p + 1;
	}
	for (char *line = copy, *rest = copy; line; line = rest) {
		strsep(&rest, "\n");
		if (*line == ' ')
			fprintf(o->file, "%s\n", line);
		else
			put_wrapped(o, 0, PLAIN, line);
	}
	free(copy);
}

enum colour colour_of_state(const char *state)
{
	static const struct {
		const char *state;
		enum colour colour;
	} rows[] = {
	    {"running", GREEN}, {"online", GREEN}, {"done", GREEN},   {"stopped", DIM},
	    {"saved", DIM},	{"template", DIM}, {"offline", DIM},  {"lost", RED},
	    {"failed", RED},	{"blocked", RED},  {"active", PLAIN},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		if (strcmp(rows[i].state, state) == 0)
			return rows[i].colour;
	}
	return *state ? YELLOW : PLAIN; /* the object is changing its state */
}

/* ---------------------------------------------------------------- tables */

void table_init(struct table *t, unsigned indent, const char *headings)
{
	memset(t, 0, sizeof(*t));
	t->indent = indent;
	t->columns = 1;
	for (const char *p = headings; *p; p++)
		t->columns += *p == '|';
	hv_assert(t->columns <= TABLE_COLUMNS);
	for (unsigned i = 0; i < t->columns; i++) {
		t->right[i] = *headings == '>';
		headings += t->right[i];
		t->headings[i] = headings;
		headings += strcspn(headings, "|");
		headings += *headings == '|';
	}
}

void table_done(struct table *t)
{
	for (size_t i = 0; i < t->n_cells; i++)
		free(t->cells[i].text);
	free(t->cells);
	memset(t, 0, sizeof(*t));
}

void table_cell(struct table *t, enum colour colour, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	if (t->n_cells == t->cap) {
		t->cap = t->cap ? 2 * t->cap : 64;
		t->cells = hv_xrealloc(t->cells, t->cap, sizeof(*t->cells));
	}
	t->cells[t->n_cells].text = format_clean(text, false);
	t->cells[t->n_cells++].colour = colour;
}

size_t table_rows(const struct table *t)
{
	return (t->n_cells + t->columns - 1) / t->columns;
}

static const struct table_cell *cell_at(const struct table *t, size_t row, unsigned column)
{
	static const struct table_cell empty = {.text = (char *)""};
	size_t i = row * t->columns + column;

	return i < t->n_cells ? &t->cells[i] : &empty;
}

static size_t heading_length(const struct table *t, unsigned column)
{
	return strcspn(t->headings[column], "|");
}

/* 0: the column is empty. */
static size_t column_width(const struct table *t, unsigned column)
{
	size_t most = 0;

	for (size_t row = 0; row < table_rows(t); row++) {
		size_t n = format_width(cell_at(t, row, column)->text);

		if (n > most)
			most = n;
	}
	return most && most < heading_length(t, column) ? heading_length(t, column) : most;
}

/* Where the terminal is too narrow, middle columns shrink to this width. */
#define NARROW_COLUMN 16
/* If there is less room for the last column, its text goes below the row. */
#define LAST_COLUMN 20

struct layout {
	size_t widths[TABLE_COLUMNS]; /* 0: left out */
	unsigned last;		      /* the last column that is not left out */
	unsigned last_at;	      /* where it begins */
	size_t room;		      /* columns for the last one */
};

static void place_last(const struct table *t, const struct out *o, struct layout *l)
{
	l->last_at = t->indent;
	for (unsigned c = 0; c < l->last; c++)
		l->last_at += l->widths[c] ? (unsigned)l->widths[c] + 2 : 0;
	l->room = !o->width ? SIZE_MAX : o->width > l->last_at ? o->width - l->last_at : 0;
}

static struct layout lay_out(const struct table *t, const struct out *o)
{
	struct layout l = {.last = 0};
	size_t wanted;

	for (unsigned c = 0; c < t->columns; c++) {
		l.widths[c] = column_width(t, c);
		if (l.widths[c])
			l.last = c;
	}
	wanted = l.widths[l.last] < LAST_COLUMN ? l.widths[l.last] : LAST_COLUMN;
	for (place_last(t, o, &l); l.room < wanted; place_last(t, o, &l)) {
		unsigned widest = 0;

		for (unsigned c = 1; c < l.last; c++)
			if (l.widths[c] > l.widths[widest])
				widest = c;
		if (widest == l.last || l.widths[widest] <= NARROW_COLUMN)
			break;
		l.widths[widest]--;
	}
	return l;
}

/* Cuts the next line off a cell, at most `room` columns. The caller frees. */
static char *next_line(const char **text, size_t room)
{
	size_t n = line_break(*text, room);
	char *line = hv_xstrndup(*text, n);

	*text += n;
	*text += strspn(*text, " ");
	return line;
}

/* Prints one line of a row, without the last column, which follows if there is `more`. */
static void put_cells(const struct table *t, const struct out *o, const struct layout *l,
		      const struct table_cell *cells, const char **rest, bool more)
{
	unsigned spaces = t->indent;

	for (unsigned c = 0; c < l->last; c++) {
		_cleanup_free_ char *line = l->widths[c] ? next_line(&rest[c], l->widths[c]) : NULL;
		unsigned pad;

		if (!line)
			continue;
		pad = (unsigned)(l->widths[c] - format_width(line));
		if (*line) { /* no spaces at the line's end */
			fprintf(o->file, "%*s", (int)(spaces + (t->right[c] ? pad : 0)), "");
			put(o, cells[c].colour, line);
			spaces = 0;
		}
		spaces += *line ? (t->right[c] ? 0 : pad) + 2 : (unsigned)l->widths[c] + 2;
	}
	if (more)
		fprintf(o->file, "%*s", (int)spaces, "");
}

static bool any_left(const char *const *rest, unsigned n)
{
	for (unsigned c = 0; c < n; c++)
		if (*rest[c])
			return true;
	return false;
}

static void put_row(const struct table *t, const struct out *o, const struct layout *l,
		    const struct table_cell *cells)
{
	const char *rest[TABLE_COLUMNS], *text = cells[l->last].text;
	size_t width = format_width(text);
	bool below = width > l->room && l->room < LAST_COLUMN;

	for (unsigned c = 0; c < l->last; c++)
		rest[c] = l->widths[c] ? cells[c].text : "";
	do {
		bool here = *text && !below;
		_cleanup_free_ char *line = NULL;

		put_cells(t, o, l, cells, rest, here);
		if (here) {
			line = next_line(&text, l->room);
			if (t->right[l->last])
				fprintf(o->file, "%*s", (int)(l->widths[l->last] - width), "");
			put(o, cells[l->last].colour, line);
		}
		fputc('\n', o->file);
	} while (any_left(rest, l->last) || (*text && !below));
	if (below) {
		fprintf(o->file, "%*s", (int)t->indent + 4, "");
		put_wrapped(o, t->indent + 4, cells[l->last].colour, text);
	}
}

void table_print(const struct table *t, const struct out *o)
{
	struct layout l = lay_out(t, o);
	struct table_cell cells[TABLE_COLUMNS] = {};

	for (unsigned c = 0; c < t->columns; c++) {
		cells[c].text = hv_xstrndup(t->headings[c], heading_length(t, c));
		cells[c].colour = DIM;
	}
	if (heading_length(t, l.last) > l.room)
		/* The last column is below the rows, so it has no heading. */
		*cells[l.last].text = '\0';
	if (table_rows(t) && heading_length(t, 0))
		put_row(t, o, &l, cells);
	for (unsigned c = 0; c < t->columns; c++)
		free(cells[c].text);
	for (size_t row = 0; row < table_rows(t); row++) {
		for (unsigned c = 0; c < t->columns; c++)
			cells[c] = *cell_at(t, row, c);
		put_row(t, o, &l, cells);
	}
}
