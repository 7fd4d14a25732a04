/* SPDX-License-Identifier: GPL-2.0-or-later */
/* translate.h - turns the words and options of a guess into a line that a command takes. */
#ifndef HV_CLI_PARSE_TRANSLATE_H
#define HV_CLI_PARSE_TRANSLATE_H

#include "cli/cli.h"

#define TRANSLATE_WORDS_MAX 128

/*
 * `words` follow the command's title, and are quoted for a shell. The result is a line without
 * "hvcluster", or else the synopsis. A comment names all that was left out. The caller frees.
 */
char *translate(const struct command *c, const char *const *words, size_t n);

/* May the value be one of that form (types.h)? A secret is none. */
bool value_fits(const char *form, const char *value);

/* suggest.c: the whole hint, for words as they were typed. May be NULL. The caller frees. */
char *command_suggest_options(const struct command *c, const char *const *words, size_t n);

#endif
