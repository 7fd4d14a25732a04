/* SPDX-License-Identifier: GPL-2.0-or-later */
/* outputs.h - the files that a command has written into the worker's own, empty folder. */
#ifndef HV_API_WORKER_OUTPUTS_H
#define HV_API_WORKER_OUTPUTS_H

#include "base/base.h"

#define OUTPUT_FILE_MAX (256 << 20) /* the folder is in memory */

/* Keeps this process from writing larger files. */
void outputs_limit(void);
/* Calls `take` for each file, with its name in the folder. */
void outputs_each(void (*take)(void *user, const char *path), void *user);

#endif
