/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * glossary.h - `help TERM`. The build makes glossary_rows of the tables in doc/guide/glossary.md.
 * Case, a plural's "s", and hyphens for spaces do not count in a term.
 */
#ifndef HV_CLI_PARSE_GLOSSARY_H
#define HV_CLI_PARSE_GLOSSARY_H

#include "cli/cli.h"

/* Each line of the tables, as Markdown. NULL ends them. */
extern const char *const glossary_rows[];

bool glossary_has(const char *term);
/* Adds the meaning of one of our own terms to the help of a command. Else it prints nothing. */
void glossary_append(const struct out *o, const char *term);
/* The meaning of a term, also of another product, and the commands about it. False: there is neither. */
bool glossary_explain(const struct out *o, const char *term);

/* help.c: a command's line in a list. */
void help_line(const struct out *o, const struct command *c);

#endif
