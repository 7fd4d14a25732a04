/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ledger.h - what earlier jobs have found whole in a repository, so that a job's cost follows its change.
 *
 * A tree is *whole* if each blob below it is in a pack. The ledger has a sum over the names and sizes of
 * all packs and index files, and *holds* only while the listings give that sum. Otherwise the job begins
 * with an empty ledger and the complete index. So a ledger that is lost or stale costs only time.
 */
#ifndef HV_BACKUP_REPO_LEDGER_H
#define HV_BACKUP_REPO_LEDGER_H

#include "backup/repo/pack.h"

/* In place of index_load(), for a writer. If the ledger holds, the index may lack chunks. */
void ledger_open(struct repo *r);
/* All blobs must be flushed. Saves the index too. A small repository has no stored ledger. */
void ledger_save(struct repo *r);
/* Makes the next job look at everything. */
void ledger_remove(struct repo *r);
/* For a prune: forgets all that dir_mark() has not found used and whole. */
void ledger_keep_marked(struct repo *r);

/* The rest is for any thread. A segment's `mask` has a bit for each chunk that is not all zeros; else it is NULL. */
bool ledger_has(struct repo *r, enum ledger_part part, const struct id *id, struct id *ret_mask);
void ledger_add(struct repo *r, enum ledger_part part, const struct id *id, const struct id *mask);
/* As packer_add(), for data that comes again in each backup. */
struct id ledger_store(struct packer *to, const void *data, size_t len);

#endif
