/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * loss.h - finds in a bucket's versions when its backups were destroyed.
 *
 * Packs and snapshots come and go, but a repository's config is written once. So the loss is the
 * time at which most configs were deleted or overwritten.
 */
#ifndef HV_BACKUP_REPO_LOSS_H
#define HV_BACKUP_REPO_LOSS_H

#include "backup/repo/store.h"

#define LOCAL_DATE_MAX 48
/* Follows the message about data that a view lacks. */
#define VIEW_LACKS                                                                                 \
	". This target shows a date: the versions may have expired, or the damage may have begun " \
	"before it, so try other dates with --as-of"

/* Sentences with the date and the next step (malloc'ed). NULL: none is known, or the view is from before it. */
char *loss_text(struct store *s);

/* As --as-of reads it, and then this host's time zone. */
const char *local_date(uint64_t time_s, char ret[LOCAL_DATE_MAX]);

#endif
