/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * commands.h - the table of commands, and finding one in it.
 */
#ifndef HV_CLI_PARSE_COMMANDS_H
#define HV_CLI_PARSE_COMMANDS_H

#include "cli/cli.h"
#include "proto/query_kind.h"

/* Members of a struct request_kind, for the column `sends` of command_rows.h. */
#define SENDS_REQUEST(body) .request = HV__CONTROL_REQUEST__BODY_##body
#define SENDS_COMMAND(body) SENDS_REQUEST(COMMAND), .command = HV__COMMAND__BODY_##body
#define SENDS_QUERY(kind) SENDS_REQUEST(QUERY), .query = HV_QUERY_##kind
#define LOCAL_ROOT .request = HV__CONTROL_REQUEST__BODY__NOT_SET
#define ANY_USER SENDS_REQUEST(STATUS) /* whoever is told `permitted` has asked for the status */

size_t command_count(void);
const struct command *command_at(size_t i);
/*
 * Finds the command that the first one to three words name, and how many words those are; NULL:
 * there is none.
 */
const struct command *command_find(const char *const *words, size_t n, size_t *ret_used);
/* synonym.c: the same for what a person has typed, who may also say "vm ls" (foreign_words.h). */
const struct command *command_meant(const char *const *words, size_t n, size_t *ret_used);
/* "vm add": the command's words. The caller frees. */
char *command_title(const struct command *command);
/* The command's title in earlier releases, which command_find() takes too; NULL: it had no other. */
const char *command_former_title(const struct command *command);
/*
 * The i-th word after the command as its synopsis has it ("HOST", "VM[,VM...]"); the last one
 * repeats if it ends with "...". NULL: there is none. The caller frees.
 */
char *command_word(const struct command *command, size_t i);
/* The name of a word: "VM" of "VM[,VM...]", "KEY=VALUE" of "KEY=VALUE...". The caller frees. */
char *command_word_name(const char *word);
/* The group that the word names: "vm" for "vm" and for "vms"; NULL if there is none. */
const char *command_group(const char *word);
/* Do names of the group (may be NULL) have this word and a second one, as "job" in "backups"? */
bool command_is_subgroup(const char *group, const char *word);
/* The number of words that name a group, and no command yet: "vm", "backups job". */
size_t command_group_length(const char *const *words, size_t n);
/* The second word of the command's name, if `word` is the first; else NULL. */
const char *command_name_after(const struct command *command, const char *word);

/* ---- suggest.c */
/* Does the command only show something? True if a viewer may run it. */
bool command_is_harmless(const struct command *command);
/*
 * The command line that was probably meant by words that name no command, NULL if that is not
 * clear. For words that do name one: another command that they may mean. The caller frees.
 */
char *command_suggest(const char *const *words, size_t n);
/* ---- near.c */
/* After "there is no such VM": the command that shows the one whose name is near to what was typed,
 * or the node of that name; NULL if there is none. The caller frees. */
char *near_hint(struct cli *cli);

/* ---- help.c */
/* The overview fits on one screen: the commands of every day, and the topics. */
void help_overview(const struct out *o);
/* The commands of a topic, or of "all". False: there is no such topic. */
bool help_topic(const struct out *o, const char *name);
/* `n` is the words' command_group_length(). */
void help_group(const struct out *o, const char *const *words, size_t n);
void help_command(const struct out *o, const struct command *command);
/* help_json.c: the commands that the words name, or all. */
enum hv_rc help_json(struct cli *cli);
/* "hvcluster vm start NAME [--on HOST] ...": the caller frees. */
char *help_synopsis(const struct command *command);

#endif
