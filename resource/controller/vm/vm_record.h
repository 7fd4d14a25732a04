/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_record.h - a VM and a storage as the messages that make them again, for a saved configuration and
 * for the VM's record (doc/internals/records.md). PURE. The caller frees each result.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_VM_RECORD_H
#define HV_RESOURCE_CONTROLLER_VM_VM_RECORD_H

#include "proto/record_kind.h"
#include "resource/state/cluster.h"

/* These two have the secrets. */
Hv__VmAdd *vm_add_of(const struct vm *vm);
Hv__StorageAdd *storage_add_of(const struct storage *s);
/* The instant restore that has not filled its disks yet; or NULL. */
Hv__Fill *vm_lasting_fill(const struct vm *vm);

/* Of the disks that its definition names. */
Hv__VmRecord__Role vm_record_role(const struct vm *vm);
/*
 * What the record says of the VM, and nothing of where or whether it runs now, so that no failover
 * changes it. It lacks the cluster, the index and the date, and still has the secrets.
 */
Hv__VmRecord *vm_record_of(const struct cluster *c, const struct vm *vm);
/* Takes the secrets out, and names them in `left_out`. */
void vm_record_redact(Hv__VmRecord *r);

#endif
