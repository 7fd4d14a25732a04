/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * files.h - a session in which a host reads a guest's files from a point (proto/guestfiles.proto).
 * Failures are reported before they return.
 */
#ifndef HV_CLI_BACKUPS_FILES_H
#define HV_CLI_BACKUPS_FILES_H

#include "cli/backups/lookup.h"
#include "cli/output/progress.h"
#include "proto/guestfiles.pb-c.h"

/* Begins zeroed. */
struct files {
	struct cli *cli;
	struct lookup lookup;
	const struct found_point *point;
	struct host_replies link;
	Hv__FilesPart *opened; /* has the notes */
	struct progress progress;
	char title[HV_TEXT_MAX]; /* of the progress */
	uint32_t permille;
	bool broken; /* no further request can be made */
};
void files_done(struct files *f);
#define _cleanup_files_ _cleanup_(files_done)

/* Opens the point that the command's words and options name. `path` is checked first. */
enum hv_rc files_open(struct cli *cli, const char *path, struct files *f);

/* Calls `take` for each part of the answer. A part after the first one has no `file`. */
typedef enum hv_rc files_take(struct files *f, const Hv__FilesPart *part, void *user);
enum hv_rc files_ask(struct files *f, const char *path, bool fetch, files_take *take, void *user);

#endif
