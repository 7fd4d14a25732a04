/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * line.h - makes a command line of a route's parameters.
 *
 * Only the table's names become options and keys. A value stands behind "--NAME=", "KEY=" or "--",
 * so it never becomes an option, and a content gets a name of ours.
 */
#ifndef HV_API_WORKER_LINE_H
#define HV_API_WORKER_LINE_H

#include "api/worker/parameters.h"
#include "cli/access/caller.h"

#define LINE_BODY "body" /* the name of the file of SHAPE_BODY */

struct line {
	char **words; /* ends with NULL */
	size_t n_words;
	struct given_file *files; /* names are owned, and data is borrowed from the values */
	size_t n_files;
	bool takes_upload; /* the command reads the body from its standard input */
	bool gives_stream; /* its standard output is a file, or goes on for ever */
};

/* A request's parameters that are no words or options of its command. */
struct line_wishes {
	bool json;
	uint64_t upload_bytes;
};

/* NULL, or malloc'ed: what is wrong with the values, which are a JSON object. */
char *line_make(const struct route *route, const struct parameters *all,
		const struct json_t *values, const struct line_wishes *wishes, struct line *ret);
void line_add_file(struct line *line, const char *name, const char *data, size_t len);
void line_done(struct line *line);
/* Reads true or false, also as a query spells them. False: it is neither. NULL is false. */
bool flag_read(const struct json_t *value, bool *ret);

#endif
