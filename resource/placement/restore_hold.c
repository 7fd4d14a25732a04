/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/restore_hold.h"

#define VERB(name) HV__BACKUP_WORK__VERB__##name

size_t restore_item_place(const struct restore_list *l, const char *uuid)
{
	size_t low = 0, high = l->n_items;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (strcmp(l->items[middle].uuid, uuid) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct restore_item *restore_item_find(const struct restore_list *l, const char *uuid)
{
	size_t at = restore_item_place(l, uuid);

	return at < l->n_items && strcmp(l->items[at].uuid, uuid) == 0 ? &l->items[at] : NULL;
}

const struct operation *restore_recovery(const struct cluster *c)
{
	for (size_t i = 0; i < c->backups.restores.count; i++) {
		const struct operation *op = c->backups.restores.items[i];

		if (op->restore->recovery)
			return op;
	}
	return NULL;
}

/* A VM whose plan or restore has failed stays held, since its administrator learns of that only at the end. */
bool restore_item_is_owed(const struct restore_list *l, const struct restore_item *it,
			  const struct vm *vm)
{
	return (it->point || it->replaces) && !it->restored &&
	       !(vm && vm->restored_index > l->since_index);
}

const struct operation *restore_holder(const struct cluster *c, const char *uuid)
{
	for (size_t i = 0; i < c->backups.restores.count; i++) {
		const struct operation *op = c->backups.restores.items[i];
		const struct restore_item *it = restore_item_find(op->restore, uuid);

		if (it && restore_item_is_owed(op->restore, it, cluster_vm(c, uuid)))
			return op;
	}
	return restore_recovery(c);
}

const char *restore_hold(const struct cluster *c, const char *uuid)
{
	const struct operation *op = restore_holder(c, uuid);

	if (!op)
		return NULL;
	return op->restore->recovery ? RECOVERY_HOLDS
				     : "'backups restore' has yet to restore the VM";
}

/* A backup or copy by hand has no retention, and may be wanted before the disks are replaced. */
const char *restore_hold_of_run(const struct cluster *c, const struct backup_run *run)
{
	bool stores =
	    run->verb == VERB(READ) || run->verb == VERB(COMMIT) || run->verb == VERB(COPY);
	/* Stored configurations have a retention, too. */
	bool removes = run->verb == VERB(FORGET) || run->verb == VERB(PRUNE) ||
		       run->verb == VERB(CONFIGURATION);

	return c->backups.restores.count && (removes || (stores && *run->job))
		   ? restore_hold(c, run->uuid)
		   : NULL;
}

const char *restore_user_of_target(const struct cluster *c, const char *target)
{
	for (size_t i = 0; i < c->backups.restores.count; i++) {
		const struct operation *op = c->backups.restores.items[i];

		for (size_t k = 0; k < op->restore->n_items; k++) {
			const struct restore_item *it = &op->restore->items[k];

			if (it->stage == RESTORE_PLANNED && it->target &&
			    strcmp(it->target, target) == 0)
				return it->name;
		}
	}
	return NULL;
}
