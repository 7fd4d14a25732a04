/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_list.h - lists of storage: what a VM needs, what fails on a node.
 *
 * PURE. Paths are absolute, or pools of libvirt (HV_POOL); lists ascend, and no path comes twice.
 */
#ifndef HV_RESOURCE_STATE_STORAGE_LIST_H
#define HV_RESOURCE_STATE_STORAGE_LIST_H

#include "resource/state/cluster_priv.h"

bool storage_path_valid(const char *path);
bool storage_place_valid(const char *place); /* the same, or a pool of Ceph */
bool storage_paths_valid(char *const *paths, size_t count);
bool storage_list_valid(Hv__StorageSeen *const *list, size_t count);
bool storage_faults_ascend(const struct node *n);
bool storage_sights_valid(Hv__StorageSight *const *list, size_t count);
bool overlays_valid(Hv__Overlay *const *list, size_t count);

/* What fails on a node, instead of what was known: copied. */
void storage_set(struct node *n, Hv__StorageSeen *const *list, size_t count);
void storage_forget(struct node *n);

#endif
