/* SPDX-License-Identifier: GPL-2.0-or-later */
/* topics.h - the topics into which commands and settings are sorted for people. */
#ifndef HV_CLI_PARSE_TOPICS_H
#define HV_CLI_PARSE_TOPICS_H

#include "cli/cli.h"

struct topic {
	const char *name; /* NULL ends a table */
	const char
	    *words; /* first words of commands, or beginnings of keys; ", " is between them */
};
extern const struct topic command_topics[], setting_topics[];

/* A command or key that no topic names belongs to the last one. */
const struct topic *topic_of_command(const struct command *command);
const struct topic *topic_of_setting(const char *key);

#endif
