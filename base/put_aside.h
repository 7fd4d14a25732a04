/* SPDX-License-Identifier: GPL-2.0-or-later */
/* put_aside.h - keeps the latest of a folder that is not used any more, and so stays bounded. */
#ifndef HV_BASE_PUT_ASIDE_H
#define HV_BASE_PUT_ASIDE_H

#include <stdbool.h>

/*
 * Renames a folder of plain files to its name with `suffix`, and deletes an earlier one of that
 * name. False: errno.
 */
bool folder_put_aside(const char *folder, const char *suffix);

#endif
