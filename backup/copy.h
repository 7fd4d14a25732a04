/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copy.h - copies what a tree needs into a repository with another key. For one thread. */
#ifndef HV_BACKUP_COPY_H
#define HV_BACKUP_COPY_H

#include "backup/repo/pack.h"

/*
 * Copies the blobs that `to` lacks or has as damaged, and checks each against its id. Afterwards they are
 * durable and in an index file. False: one of them is missing or damaged in `from`.
 *
 * `like` may be NULL, or a tree that is whole in `to`: the parts that both have are then not looked at.
 */
bool copy_tree(struct repo *from, struct repo *to, const struct id *tree, const struct id *like);

#endif
