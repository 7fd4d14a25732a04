/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * salvage.h - what a VM remembers of `vm restore --salvage`. PURE.
 *
 * While that has a loss, the VM's new points are worse than its old ones, so retention rests. The record
 * ends with the next restore of the whole VM, or with `backups acknowledge`.
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_SALVAGE_H
#define HV_RESOURCE_CONTROLLER_BACKUP_SALVAGE_H

#include "resource/controller/backup/backup.h"

static inline bool salvage_has_loss(const struct vm *vm)
{
	return vm->backup.salvage.lost_bytes || vm->backup.salvage.n_lost_files;
}

/* When the VM gets the files of any restore. */
void salvage_record(struct cluster *c, struct vm *vm, const Hv__VmFiles *files);
void salvage_forget(struct cluster *c, struct vm *vm);
/* Malloc'ed. */
char *salvage_text(const struct vm *vm);
/* On the heap. NULL: there is no record. */
Hv__Salvage *salvage_message(const struct vm *vm);
/* Appends those of the order's other targets that still exist, with their secrets. `order` may be NULL. */
void salvage_targets(const struct cluster *c, const Hv__SalvageOrder *order,
		     Hv__BackupTarget ***targets, size_t *count);

#endif
