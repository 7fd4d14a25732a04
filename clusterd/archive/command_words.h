/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command_words.h - a command of the log in the words of the command line, without its secrets. */
#ifndef HV_CLUSTERD_ARCHIVE_COMMAND_WORDS_H
#define HV_CLUSTERD_ARCHIVE_COMMAND_WORDS_H

#include "proto/log.pb-c.h"

struct command_words {
	char *action;  /* "vm stop"; NULL, and nothing to free: hosts send it by themselves */
	char *details; /* the caller frees both */
	const char *vm, *node; /* borrowed from the command; may be "" */
};

struct command_words command_words_of(const Hv__Command *cmd);

#endif
