/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * migration_paths.h - finds out whether the other hosts answer in the migration network, and raises the
 * condition MIGRATION_PATH for those that do not.
 *
 * Migrations and copies fall back to corosync's link by themselves, so no decision depends on this.
 */
#ifndef HV_CLUSTERD_BACKGROUND_MIGRATION_PATHS_H
#define HV_CLUSTERD_BACKGROUND_MIGRATION_PATHS_H

#include "resource/state/cluster.h"

#define PATH_TRY_US (4 * HV_US_PER_S)
#define PATH_REST_US (20 * HV_US_PER_S) /* after a success: each costs the other host a process */
#define PATH_FAILURES 3 /* join-server needs some seconds to listen on a new address */

/* All zero at first. */
struct migration_path {
	char *node, *address;
	bool connecting; /* on `fd` */
	int fd;
	unsigned failures; /* in a row */
	uint64_t next_us;
};

struct migration_paths {
	struct migration_path to[HV_MAX_NODES];
};

/* Call about once a second. Neither blocks. `address` NULL: the path is no longer used. */
void migration_paths_look(struct migration_paths *p, const struct cluster *c, hv_node_id self,
			  uint64_t now_us);
void migration_path_look(struct migration_path *p, const char *node, const char *address,
			 unsigned port, uint64_t now_us);
void migration_paths_done(struct migration_paths *p);

#endif
