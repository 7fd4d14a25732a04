/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshots.h - snapshots of the state that clients read piece by piece, for backup and restore.
 *
 * A client's snapshot stays as it is while the cluster goes on. Domain XML is shared, not copied.
 */
#ifndef HV_CLUSTERD_REQUESTS_SNAPSHOTS_H
#define HV_CLUSTERD_REQUESTS_SNAPSHOTS_H

#include "clusterd/requests/views.h"

#define SNAPSHOTS_MAX 8

struct snapshots {
	struct client_snapshot {
		uint64_t client; /* 0: a free place */
		struct image *image;
	} items[SNAPSHOTS_MAX];
};

/* Like a view (views.h). The snapshot is dropped when its last piece was read. */
enum hv_rc snapshots_read(struct snapshots *s, uint64_t client, const struct view *v,
			  const Hv__SnapshotRequest *req, Hv__ControlResponse *r);
void snapshots_drop(struct snapshots *s, uint64_t client);
void snapshots_done(struct snapshots *s);

#endif
