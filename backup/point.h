/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * point.h - the points of a repository. Each is a snapshot of restic, with our facts in its tags.
 *
 * A point whose facts change gets a new snapshot with a higher revision, and then loses the former.
 */
#ifndef HV_BACKUP_POINT_H
#define HV_BACKUP_POINT_H

#include "backup/repo/repo.h"

#define POINT_ID_DIGITS 8

struct point {
	struct id file, tree;
	json_t *snapshot;	/* NULL: the file is damaged */
	Hv__BackupPoint *facts; /* NULL: it is damaged, not ours, or outdated */
	uint64_t revision;
	bool outdated; /* a change was interrupted, and has left this former revision */
	bool removed;
};

struct points {
	struct point *at; /* oldest first */
	size_t count;
	bool knows_removals;
	uint64_t removals; /* as BackupCensus.removed */
};
#define POINTS_EACH(p, points)                                                                     \
	for (struct point *p = (points)->at; p && p < (points)->at + (points)->count; p++)

void points_load(struct repo *r, struct points *ret);
/* Side by side, into `count` elements of `ret`. A repository that is NULL has no points. */
void points_load_many(struct store *s, struct repo *const *repos, size_t count, struct points *ret);
void points_done(struct points *points);
#define _cleanup_points_ _cleanup_(points_done)
/* By its id, or by a beginning that no other has. NULL: there is none. */
struct point *points_find(const struct points *points, const char *id);

/* Takes `facts`, and sets their id if they have none. The same draft always gives the same point. */
struct point *point_add(struct repo *r, struct points *points, Hv__BackupPoint *facts,
			const struct id *tree);
/* Stores the changed facts. */
void point_update(struct repo *r, struct point *p);
/* With its outdated revisions. */
void point_remove(struct repo *r, struct points *points, struct point *p);

/*
 * Counts this cluster's points. Each removal is first counted on the target, so a job that is killed or
 * repeated never looks like a loss. With `unreadable`, a damaged snapshot counts as one of them.
 */
Hv__BackupCensus *points_census(struct repo *r, struct points *points, bool unreadable);

/* NULL: the snapshot is not one of ours. */
Hv__BackupPoint *point_parse(const json_t *snapshot, uint64_t *ret_revision);

#endif
