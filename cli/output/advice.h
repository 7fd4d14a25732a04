/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * advice.h - a next step as data, for a user interface that offers it as a button.
 *
 * Advice is read only from lines that hvcluster itself has composed, and never searched for in a
 * message: messages quote guests, files and other users.
 */
#ifndef HV_CLI_OUTPUT_ADVICE_H
#define HV_CLI_OUTPUT_ADVICE_H

struct json_t;

/*
 * {verb, args, options, effect} if the whole line is one complete command, else JSON's null: also for
 * placeholders, paths and further words. `effect` is "shows", "changes" or "dangerous".
 */
struct json_t *advice_of(const char *line);

#endif
