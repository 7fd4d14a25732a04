/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage.h - which of the storage that a VM needs cannot be used on a node.
 *
 * PURE. A VM needs the folders and devices that its disks are in. Each host probes them
 * (hypervisor/storage/storage.h) and tells which ones fail there; storage that no host has named
 * counts as good. What becomes of VMs on a node where their storage fails: storage_loss.h.
 */
#ifndef HV_RESOURCE_PLACEMENT_STORAGE_H
#define HV_RESOURCE_PLACEMENT_STORAGE_H

#include "resource/state/cluster_priv.h"

/* What the VM needs and the node does not have; NULL: nothing. */
const struct storage_fault *storage_fault_of(const struct vm *vm, const struct node *n);
/* NULL: the path works there. */
const struct storage_fault *storage_fault_at(const struct node *n, const char *path);
/* The same for all of its group (rule `together`) that run or are meant to. */
const struct storage_fault *storage_fault_of_group(const struct vm *vm, const struct node *n);

#endif
