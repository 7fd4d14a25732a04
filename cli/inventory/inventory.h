/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inventory.h - all states of VMs that can be found, by UUID: in the storages' records, the trash,
 * replicas and restore points.
 *
 *     _cleanup_inventory_ struct inventory all = {.words = &uuid, .n_words = 1};
 *     struct found_state taken = state_of_point(point, target);
 *
 *     inventory_read(cli, &all);
 *     inventory_tell_newer(cli, inventory_find(&all, uuid), &taken);
 *     inventory_tell_unread(cli, &all);
 *
 * The inventory has only what the caller may see: for an owner, no records and no replicas.
 */
#ifndef HV_CLI_INVENTORY_INVENTORY_H
#define HV_CLI_INVENTORY_INVENTORY_H

#include "cli/cli.h"
#include "cli/inventory/found_records.h"
#include "cli/inventory/state.h"

enum inventory_source {
	INVENTORY_RECORDS = 1 << 0,
	INVENTORY_TRASH = 1 << 1,
	INVENTORY_REPLICAS = 1 << 2,
	INVENTORY_POINTS = 1 << 3,
};

struct inventory_vm {
	const char *uuid;
	const struct found_state *states; /* latest date first; no damaged point is among them */
	size_t n_states;
};

/* Begins zeroed, but for the first part. */
struct inventory {
	const char *const *words; /* UUIDs, and names that a VM has or had; none: all VMs */
	size_t n_words;
	unsigned skips;			 /* the sources that are not asked */
	bool is_patient;		 /* else a place that does not answer is given seconds */
	bool with_taken;		 /* also the records that this cluster has replaced */
	Hv__StorageAdd *const *storages; /* are searched too, although the cluster lacks them */
	size_t n_storages;
	Hv__RbdImage *const *pools; /* the ways to those of them that need one */
	size_t n_pools;

	struct inventory_vm *vms; /* ascending UUID */
	size_t n_vms;
	const Hv__FoundRecord **faulty; /* records that are no states: unreadable, or displaced */
	size_t n_faulty;
	char **unread; /* a sentence for each place that has not answered */
	size_t n_unread;

	/* private */
	struct found_state *states;
	size_t n_states, room;
	ProtobufCMessage **owned;
	size_t n_owned;
	struct found_records records;
};
void inventory_done(struct inventory *inv);
#define _cleanup_inventory_ _cleanup_(inventory_done)

/* Asks all sources, and reports nothing. */
void inventory_read(struct cli *cli, struct inventory *inv);
/* Adds a state that the caller has from elsewhere, before inventory_read(). */
void inventory_add(struct inventory *inv, struct found_state state);

/* NULL: no state of it was found. */
const struct inventory_vm *inventory_find(const struct inventory *inv, const char *uuid);
/* Had it this name in one of its states? */
bool inventory_vm_was_called(const struct inventory_vm *vm, const char *name);

/*
 * The next state after `after` (NULL: the first) that is newer than `taken`, or may be; NULL: no more.
 * With `taken` NULL, as for blank disks, all are newer. Left out are the disks that the cluster's VM has
 * now, all points but the newest, and all but one record of the same disks. `vm` may be NULL.
 */
const struct found_state *inventory_next_newer(const struct inventory_vm *vm,
					       const struct found_state *taken,
					       const struct found_state *after);
/* Warns of one state: "a newer state of VM X exists: ...; get it with COMMAND". */
void inventory_tell(struct cli *cli, const struct found_state *s, const struct found_state *taken);
/* Warns of each that inventory_next_newer() gives, and returns their number. */
size_t inventory_tell_newer(struct cli *cli, const struct inventory_vm *vm,
			    const struct found_state *taken);
/* Warns of the places that have not answered. */
void inventory_tell_unread(struct cli *cli, const struct inventory *inv);

/* ---- for sources.c */
/* Keeps a message until inventory_done(), and returns it. */
void *inventory_own(struct inventory *inv, void *message);
/* Sorts the states into `vms`, and drops those VMs that no word means. */
void inventory_arrange(struct inventory *inv);

#endif
