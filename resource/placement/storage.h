/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage.h - which hosts have a storage, and so may get the VMs that need it.
 *
 * PURE. A host has a storage when it has shown so (state/storage.h), and no fault is known there.
 * A *fault* is a place that has hung or given errors for some seconds (hypervisor/storage/storage.h).
 * Only a fault makes running VMs leave (controller/storage/storage_loss.h): they have their files open,
 * whatever is at the path now. While GATE_STORAGES is closed there are no storages, and only faults
 * count.
 */
#ifndef HV_RESOURCE_PLACEMENT_STORAGE_H
#define HV_RESOURCE_PLACEMENT_STORAGE_H

#include "resource/state/cluster_priv.h"

/* clang-format off */
#define STORAGE_STANDINGS(X) \
	/*NAME      word        usable  text */ \
	X(SHOWN,    "shown",    true,   "") \
	X(LOCAL,    "local",    true,   "the folder is this host's own: no other host sees its marker") \
	X(ASSUMED,  "assumed",  true,   "it counts as before the upgrade, without the marker that the others see") \
	X(WAITING,  "waiting",  false,  "the hosts have not all looked at it yet") \
	X(DIFFERS,  "differs",  false,  "the folder lacks the storage's marker: is the storage mounted?") \
	X(FAILS,    "fails",    false,  "it cannot be read") \
	X(EXCLUDED, "excluded", false,  "the host is not among the storage's hosts")
/* clang-format on */
enum storage_standing {
#define X(NAME, ...) STANDING_##NAME,
	STORAGE_STANDINGS(X)
#undef X
};

enum storage_standing storage_standing(const struct storage *s, const struct node *n);
bool storage_standing_usable(enum storage_standing standing);
const char *storage_standing_word(enum storage_standing standing);
const char *storage_standing_text(const struct storage *s, const struct node *n);
/* The storage that this sight of the node is of; NULL: none, or one that has been changed since. */
const struct storage *storage_looked_at(const struct cluster *c, const struct node *n,
					const Hv__StorageSight *seen);

/* The place that the VM needs and the node does not have, and why (may be NULL); NULL: none. */
const char *storage_lacking(const struct cluster *c, const struct vm *vm, const struct node *n,
			    const char **ret_why);
/* The same for all of its group (rule `together`) that run or are meant to. */
const char *storage_lacking_group(const struct cluster *c, const struct vm *vm,
				  const struct node *n, const char **ret_why);
/* How many of the cluster's storages does the node not have? */
uint32_t storage_count_lacking(const struct cluster *c, const struct node *n);
/* Is a storage that the VM needs only for other hosts? */
bool storage_excludes(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Would the VM start there with an empty drive? */
bool storage_lacks_medium(const struct cluster *c, const struct vm *vm, const struct node *n);
/* The storage of a file's folder; NULL: none. */
const struct storage *storage_of_path(const struct cluster *c, const char *path);
/* The storage of one of these files that the node does not have; NULL: none. */
const struct storage *storage_lacking_files(const struct cluster *c, char *const *paths,
					    size_t count, const struct node *n);
/* Is it not known yet whether the node has a storage of the VM or its group? */
bool storage_awaited(const struct cluster *c, const struct vm *vm, const struct node *n);
/* Does each place of the VM's disks pass the test? False if it has local disks, or none. */
typedef bool storage_test(const struct storage *s, const char *place, const void *user);
bool storage_disks_pass(const struct cluster *c, const struct vm *vm, storage_test *test,
			const void *user);
/* Has one online host shown them all? */
bool storage_is_reached(const struct cluster *c, const struct vm *vm);

/* A fault at a place of the VM; NULL: none. */
const struct storage_fault *storage_fault_of(const struct vm *vm, const struct node *n);
/* NULL: the path works there. */
const struct storage_fault *storage_fault_at(const struct node *n, const char *path);

/* Is the host reachable, and can it use the storage? `s` may be NULL. */
bool storage_works_on(const struct storage *s, const struct node *n);
/* The host for work on a shared storage that no VM's host has to do. `s` may be NULL. */
hv_node_id storage_caretaker(const struct cluster *c, const struct storage *s);

#endif
