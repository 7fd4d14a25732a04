/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_array.h - the iSCSI arrays that all hosts log in to. PURE. */
#ifndef HV_RESOURCE_STATE_DISK_ARRAY_H
#define HV_RESOURCE_STATE_DISK_ARRAY_H

#include "proto/portal.h"

struct disk_array {
	char *name;
	char **portals;
	size_t n_portals;
	char **targets; /* none: all */
	size_t n_targets;
	char *user, *secret; /* of CHAP; NULL: none */
	uint64_t index;	     /* of its latest change */
};

struct cluster;
size_t cluster_array_count(const struct cluster *c);
const struct disk_array *cluster_array_at(const struct cluster *c, size_t i); /* ascending name */
/* NULL: there is none. */
struct disk_array *cluster_array(const struct cluster *c, const char *name);
/* Of the latest change of any array; 0: there never was one. */
uint64_t cluster_arrays_index(const struct cluster *c);
/* The command that would add it. The caller frees. */
Hv__ArrayAdd *disk_array_command(const struct disk_array *a);

/* ---- for the brain alone */

struct disk_array *disk_array_make(struct cluster *c, const char *name);
void disk_array_delete(struct cluster *c, struct disk_array *a);
void disk_arrays_done(struct cluster *c);

#endif
