/* SPDX-License-Identifier: GPL-2.0-or-later */
/* keys.h - the keys that a command takes as KEY=VALUE, with the forms of their values (types.h). */
#ifndef HV_CLI_PARSE_KEYS_H
#define HV_CLI_PARSE_KEYS_H

#include "cli/cli.h"

struct key {
	const char *name, *help;
	char form[80]; /* empty: the key has no type, which a test refuses */
};

/* Key i of a row's `keys`, which may be NULL. False: there are no more. */
bool key_at(const char *keys, size_t i, struct key *ret);
/* Finds a key by its name, or a duration's without the unit. */
bool key_find(const char *keys, const char *typed, struct key *ret);
/* Finds the key that a wrong key or option probably means. */
bool key_near(const char *keys, const char *typed, struct key *ret);
/* Is `typed` another tool's word for this key or option? */
bool key_is_synonym(const char *typed, const char *name);

/* Owns the words that keys_read() has replaced. */
struct key_words {
	char *at[CLI_EXEC_ARGS_MAX + 1];
};
void key_words_done(struct key_words *words);
/*
 * Rewrites the command's words as the cluster takes them: "stop_timeout=2m" becomes
 * "stop_timeout_s=120". Ranges are left to the cluster. A failure was reported.
 */
enum hv_rc keys_read(struct cli *cli, struct key_words *words);

#endif
