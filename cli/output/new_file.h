/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * new_file.h - a file that has no name until it is whole.
 *
 * Where the file system needs a name (NFS), the file is hidden meanwhile, and a signal removes it. What a
 * power cut has left is removed with the next new file in that folder. One at a time in a process.
 */
#ifndef HV_CLI_OUTPUT_NEW_FILE_H
#define HV_CLI_OUTPUT_NEW_FILE_H

#include "base/base.h"

#include <stdio.h>

/* Initialise with {0}. */
struct new_file {
	FILE *file;
	char *folder;
	char *hidden;
};

/* With mode 0600. False: errno. */
bool new_file_open(struct new_file *f, const char *folder);
/* Syncs the file, and gives it a name in its folder. False: errno, which is EEXIST for a taken name. */
bool new_file_finish(struct new_file *f, const char *path, bool overwrite);
/* Closes it; without a name it is gone. */
void new_file_done(struct new_file *f);

#endif
