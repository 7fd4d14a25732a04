/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * history.h - the files of `clusterd --history` (proto/log.proto, HistoryRecord): read, and copied
 * without secrets.
 *
 * The files can be read while clusterd runs, because they are only appended to. An incomplete frame
 * at the end of a file is still being written, and is left out.
 */
#ifndef HV_CLI_DEBUG_HISTORY_H
#define HV_CLI_DEBUG_HISTORY_H

#include "base/base.h"
#include "proto/ids.h"
#include "proto/image.h"
#include "proto/log.pb-c.h"
#include "proto/rc.h"
#include "proto/redact.h"

/* The start of a stretch with its whole state, or an entry. Borrowed. */
struct history_item {
	const Hv__HistoryStart *start; /* or NULL */
	const struct image *state;     /* its contents are `missing` ones; NULL: the empty state */
	const Hv__HistoryEntry *entry; /* or NULL */
};
/* False ends the reading. */
typedef bool (*history_fn)(void *user, const struct history_item *item);

/*
 * Reads `path`: a file, or a folder with *.history files, in the order of their names. HV_OK,
 * HV_IO, HV_NOT_FOUND (no such file, or a folder without any), HV_CORRUPT (another kind of file, or
 * damaged; what came before was read). *ret_why (malloc'ed) explains.
 */
enum hv_rc history_read(const char *path, history_fn fn, void *user, char **ret_why);

/*
 * Copies the history at `from` into one file `to` (0600), without secrets: they are
 * redacted (proto/redact.h), and added to `secrets`.
 * *ret_entries: the number of entries.
 */
enum hv_rc history_export(const char *from, const char *to, struct secrets *secrets,
			  uint64_t *ret_entries, char **ret_why);

#endif
