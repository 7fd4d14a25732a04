/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * local_disks.h - VMs with files on a storage of the kind `local`, of which each host has its own.
 *
 * PURE. Such a VM starts only on the host whose files count (fitness_disk_host()). A live migration
 * *carries* the files to its target (controller/vm/carry.h). There is no such storage while
 * GATE_LOCAL_STORAGE is closed.
 */
#ifndef HV_RESOURCE_PLACEMENT_LOCAL_DISKS_H
#define HV_RESOURCE_PLACEMENT_LOCAL_DISKS_H

#include "resource/state/cluster_priv.h"

/* The VM's first place on local storage, media aside; NULL: none. */
const char *local_place(const struct cluster *c, const struct vm *vm);
/* Is that place unusable on this host? */
bool local_storage_is_lacking(const struct cluster *c, const struct vm *vm, const struct node *n);
/* All such places, also those of media if there is another. Borrowed. Returns their number. */
size_t local_places(const struct cluster *c, const struct vm *vm, char *ret[HV_MAX_VM_STORAGE]);
/* The host with the VM's local files. NULL: there is no VM, no such file, or the host is not online. */
const struct node *local_host(const struct cluster *c, const struct vm *vm);
/* Its name, also while it is away; or NULL. */
const char *local_host_name(const struct cluster *c, const struct vm *vm);
bool local_path(const struct cluster *c, const char *path);
/* Do the two hosts show the same folder? */
bool local_is_shared(const struct storage *s, hv_node_id a, hv_node_id b);
bool local_shares_folder(const struct cluster *c, const struct vm *vm, hv_node_id a, hv_node_id b);

/* Why the files of a VM cannot be carried to the host; NULL: they can. */
const char *local_hindrance(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Is the move worth copying disks: was it asked for, or is it part of a host's maintenance? */
bool local_move_is_wanted(const struct cluster *c, const struct vm *vm, const struct node *n);
/* A host receives one VM's disks at a time, or each VM would count on the same free space. */
bool local_host_receives(const struct cluster *c, const struct node *n);
/* Has the host yet to delete the VM's former files, or to move them away? */
bool local_host_has_remains(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Must the VM wait until the host has deleted its former copy, or has received another VM's disks? */
bool local_host_is_busy(const struct cluster *c, const struct vm *vm, const struct node *n);

#endif
