/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_shown.h - what hosts have shown of the storages, and which marker is a storage's.
 *
 * PURE. A marker proves that a folder is shared if two hosts show it, or one does on a network or
 * cluster file system. Of several such markers a new storage takes the one in a folder with files,
 * then one on such a file system, then the one that most hosts show.
 * Without any the storage is not shared: each host has its own folder,
 * as with ISO images that were copied to all.
 *
 * A storage keeps its marker while a member shows it. If none does, it takes another shared one from
 * a host that had the former. So a marker that was deleted, or a new file server, stops no failover,
 * and bare mount points on all hosts are still not taken for the storage.
 */
#ifndef HV_RESOURCE_CONTROLLER_STORAGE_STORAGE_SHOWN_H
#define HV_RESOURCE_CONTROLLER_STORAGE_STORAGE_SHOWN_H

#include "resource/state/cluster_priv.h"

void storage_shown(struct cluster *c, hv_node_id node, const Hv__StorageShown *ev);
/* The node runs in this boot. What it has shown in another one no longer counts. */
void storage_boot(struct cluster *c, struct node *n, const char *boot_id);
/* After the members have changed. */
void storages_judge(struct cluster *c);
/* Ends the wait of new storages for the hosts' first looks. */
void new_storages_settle(struct cluster *c);
uint64_t new_storages_deadline_us(const struct cluster *c);

#endif
