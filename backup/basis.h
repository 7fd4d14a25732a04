/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * basis.h - where the next backup of a running VM begins: what has been read of its disks, and the
 * dirty bitmap that has noted each write since. A basis that is lost costs only a full read.
 */
#ifndef HV_BACKUP_BASIS_H
#define HV_BACKUP_BASIS_H

#include "backup/disk.h"

/* This cluster's; an empty one if there is none, or if it is damaged. */
Hv__BackupBasis *basis_load(struct repo *r);
/* All that it names must be durable. */
void basis_save(struct repo *r, const Hv__BackupBasis *basis);
void basis_remove(struct repo *r);
/* NULL: it has no such disk. */
Hv__BasisDisk *basis_disk(const Hv__BackupBasis *basis, const char *name);
/* As dir_mark(), for what an unfinished backup has stored. */
void basis_mark(struct repo *r);
/* The same for other clusters, unless they have not saved theirs for a month. */
void basis_mark_foreign(struct repo *r);

enum basis_owner { BASIS_NONE, BASIS_OWN, BASIS_FOREIGN };
/* For the name of a file in a repository's folder "hvcluster". */
enum basis_owner basis_owner_of(const struct store *s, const char *name);

#endif
