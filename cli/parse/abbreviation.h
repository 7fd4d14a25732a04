/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * abbreviation.h - which option a shortened name means.
 *
 * An abbreviation that has worked once keeps its meaning: of several options that begin with it,
 * the one that the command got first wins. Between options of the same age it stays ambiguous.
 * Options that have come after release 0.19.0 cannot be shortened, so they never take one away.
 */
#ifndef HV_CLI_PARSE_ABBREVIATION_H
#define HV_CLI_PARSE_ABBREVIATION_H

/*
 * The name of the oldest option of the command ("vm stop") that `typed` ("t") names or begins. NULL:
 * there is none, or there are several of that age. The caller frees.
 */
char *abbreviation_expand(const char *command, const char *typed);

#endif
