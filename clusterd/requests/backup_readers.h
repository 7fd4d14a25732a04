/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup_readers.h - clients that read a snapshot of the state piece by piece: backup and restore.
 *
 * A client's snapshot stays as it is while the cluster goes on. Domain XML is shared, not copied.
 */
#ifndef HV_CLUSTERD_REQUESTS_BACKUP_READERS_H
#define HV_CLUSTERD_REQUESTS_BACKUP_READERS_H

#include "clusterd/views/views.h"

#define BACKUP_READERS_MAX 8

struct backup_readers {
	struct backup_reader {
		uint64_t client; /* 0: a free place */
		struct image *image;
	} items[BACKUP_READERS_MAX];
};

/* Like a view (views.h). The snapshot is dropped when its last piece was read. */
enum hv_rc backup_readers_read(struct backup_readers *s, uint64_t client, const struct view *v,
			       const Hv__SnapshotRequest *req, Hv__ControlResponse *r);
void backup_readers_drop(struct backup_readers *s, uint64_t client);
void backup_readers_done(struct backup_readers *s);

#endif
