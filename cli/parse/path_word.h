/* SPDX-License-Identifier: GPL-2.0-or-later */
/* path_word.h - paths on the command line may be relative; the cluster only knows absolute ones. */
#ifndef HV_CLI_PARSE_PATH_WORD_H
#define HV_CLI_PARSE_PATH_WORD_H

#include "cli/cli.h"

/*
 * The absolute form of `word`, whose last part need not exist. The caller frees. An absolute path
 * stays as it is, since its links may lead to another place on each host. A word that is empty, or
 * has a ':' in its first part as "pool:NAME", stays too.
 */
char *path_word_absolute(const char *word);

/*
 * Makes the command's words from `first` on absolute, if they begin with "./" or "../", or are "."
 * or "..". It is for places where a bare word is a name.
 */
void path_words_resolve(struct cli *cli, size_t first);

#endif
