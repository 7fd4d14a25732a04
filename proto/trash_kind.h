/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash_kind.h - names that all users of the trash (storage/trash.h) share. PURE. */
#ifndef HV_PROTO_TRASH_KIND_H
#define HV_PROTO_TRASH_KIND_H

#include "base/base.h"

#include <string.h>

/* TrashEntry.kind */
#define TRASH_VM "vm"
#define TRASH_DISK "disk"
#define TRASH_REPLACED "replaced" /* by a restore in place */
#define TRASH_REVERTED "reverted"
#define TRASH_COPY "copy" /* on another host; also the old disks from before a failover */

#define TRASH_ID_LEN 10
#define TRASH_FOLDER ".hvcluster-trash"
#define TRASH_IMAGE "hvcluster-trash-" /* begins the names in a storage without folders */
/* In a host's state directory: the events that clusterd has yet to log, and the places that have entries. */
#define TRASH_NEWS "trash-news"
#define TRASH_PLACES "trash-places"

#define TRASH_OFF_TEXT                                                                             \
	"The trash is off, so commands delete at once. Turn it on: hvcluster settings set "        \
	"trash_days 3"

static inline bool trash_id_valid(const char *id)
{
	return strspn(id, "0123456789abcdef") == TRASH_ID_LEN && !id[TRASH_ID_LEN];
}

#endif
