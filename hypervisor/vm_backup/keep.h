/* SPDX-License-Identifier: GPL-2.0-or-later */
/* keep.h - a job on the points of one repository. */
#ifndef HV_HYPERVISOR_VM_BACKUP_KEEP_H
#define HV_HYPERVISOR_VM_BACKUP_KEEP_H

#include "hypervisor/vm_backup/vm_backup.h"

struct keeping {
	const Hv__BackupRun *run;
	struct repo *repo;
	struct points points;
	Hv__BackupResult *result;
};

/* ---- keep.c */
/* Adds to the result's text. */
void say(struct keeping *k, const char *fmt, ...) _printf_(2, 3);
/* Also counts them for the result, as they were found. */
void load_points(struct keeping *k);
/* Has this cluster made the point? */
bool is_own(const struct keeping *k, const struct point *p);
/* Why no older point may expire now; NULL: they may. Needs the ledger. */
const char *why_points_stay(struct keeping *k);
/* Ends work under the exclusive lock: merges index files, and saves the ledger. */
void tidy_up(struct keeping *k);

/* ---- keep_prune.c */
/* True: there is no repository, and the result is complete. */
bool prune_finds_nothing(struct keeping *k, struct store *s);
/* The verb PRUNE. */
void prune_by_hand(struct keeping *k);
/* Puts into the result by how much the repository has shrunk. */
void note_freed(struct keeping *k, uint64_t former_bytes);

#endif
