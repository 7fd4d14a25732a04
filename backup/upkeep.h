/* SPDX-License-Identifier: GPL-2.0-or-later */
/* upkeep.h - frees the room of what no point needs, and finds and removes damage. */
#ifndef HV_BACKUP_UPKEEP_H
#define HV_BACKUP_UPKEEP_H

#include "backup/point.h"
#include "backup/repo/pack.h"

/* ---- prune.c */
/* As dir_mark_all(). The ledger learns which are whole. */
void points_mark(struct repo *r, const struct points *points);
/* Estimates the waste that the removal of a point will leave. */
void prune_expect(struct repo *r, const struct points *points, const struct point *going);
/* Is there enough waste, or too little known, to make reading the index and all trees worth it? */
bool prune_is_due(struct repo *r, const struct points *points);
/* The unfinished backups whose data a prune leaves. */
enum { KEEP_OWN_BASIS = 1 << 0, KEEP_FOREIGN_BASES = 1 << 1 };
/*
 * prune() and repack() need the exclusive lock.
 * Returns NULL, or why nothing was removed (static): what a point needs cannot be told while there
 * is damage that no verification has confirmed.
 */
const char *prune(struct repo *r, const struct points *points, unsigned bases);
/* Counts the bytes that prune() would free. Loads the index, needs no lock, writes nothing. */
const char *prune_preview(struct repo *r, const struct points *points, unsigned bases,
			  uint64_t *ret_bytes);
/*
 * Copies the whole blobs of these packs into new ones, and removes the packs. With `used_only` it
 * takes the blobs that dir_mark() has marked, and leaves a pack alone in which one of them is damaged.
 */
void repack(struct repo *r, const uint32_t *packs, size_t count, bool used_only);

/* ---- verify.c */
/* All 0: to the end, with the usual notes. */
struct verify_limits {
	uint64_t slice_us; /* after which it ends unfinished, if it can note its place */
	size_t note_packs; /* after which the place is noted at the latest */
	bool continues;	   /* a place counts even if it was noted weeks ago */
};
struct verification {
	size_t damaged_files;
	size_t lost_points; /* whose own file was damaged, and is removed */
	uint64_t
	    resumed_s; /* the beginning of the verification that this one has gone on with; else 0 */
	bool unfinished; /* then only the next two are set */
	uint64_t place;	 /* the beginning of the next pack's id */
	uint32_t permille;
};
/*
 * Reads all of the repository, which must not be locked yet. Damaged data is removed, so that the next
 * backup stores it again, and the points that lack something are marked. *ret has the points.
 * Fails, and removes nothing, if most files read as damaged or if one has another key.
 */
struct verification verify(struct repo *r, struct verify_limits limits, struct points *ret);
/* Reads all packs of a freshly loaded index, and sets `damaged` in the blobs of those that are. Writes nothing. */
void verify_blobs(struct repo *r);

#endif
