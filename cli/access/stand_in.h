/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stand_in.h - the paths that commands get in place of a caller's file names (gate.h). All text for
 * people and for JSON shows the caller's names again (format.h). One table for the process.
 */
#ifndef HV_CLI_ACCESS_STAND_IN_H
#define HV_CLI_ACCESS_STAND_IN_H

#include <stddef.h>

/* `path` ends with a digit. Takes `fd`, which may be -1. Returns a copy that lives until its drop. */
const char *stand_in_add(const char *path, const char *name, int fd);
size_t stand_in_count(void);
/* Drops all but the first `count`. */
void stand_in_keep(size_t count);
/* NULL: the text has no stand-in. The caller frees. */
char *stand_in_names(const char *text);

#endif
