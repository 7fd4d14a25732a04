/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * synonym.h - guesses that run as typed. command_meant() (commands.h) finds the command, and
 * synonym_words() writes the further words in its terms. Both come before the options are read, so
 * a guess meets the same rights, checks and questions as the command.
 */
#ifndef HV_CLI_PARSE_SYNONYM_H
#define HV_CLI_PARSE_SYNONYM_H

#include "cli/cli.h"

struct own_words {
	char **at;
	size_t n;
};
/* Takes the word. */
void own_words_add(struct own_words *words, char *word);
void own_words_done(struct own_words *words);

/* Before both: "vm logs a" becomes "events --vm a". *ret stays empty if no row matches. */
void synonym_line(const char *const *words, size_t n, struct own_words *ret);
/*
 * "--memory 1G" becomes "memory=1G", and "-o json" becomes "--json". Only words that the command
 * would refuse are changed. *ret stays empty if there is none, or if one has no certain meaning.
 */
void synonym_words(const struct command *c, const char *const *words, size_t n,
		   struct own_words *ret);
/* The group that the first words name, such as "vm snapshot"; NULL: none. The caller frees. */
char *synonym_group(const char *const *words, size_t n, size_t *ret_used);
/* Is the word one of the choices between '|'? Case counts. */
bool is_one_of(const char *word, const char *choices);

/* suggest.c: does the word name a group, here or in another tool? */
bool is_noun(const char *word);

#endif
