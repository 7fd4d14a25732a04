/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * trash.h - volumes that are set aside on their own storage, in place of being deleted.
 *
 * An *entry* is one discarded state of a VM. It has a *part* in each place that has some of its *items*.
 * The storages alone know the entries, so a host can free room without a quorum. Hosts exclude each other
 * by trash_mark(): whoever deletes a part or brings it back changes its state first.
 *
 * For helper programs: an error ends the program. Each verb can be repeated.
 */
#ifndef HV_STORAGE_TRASH_H
#define HV_STORAGE_TRASH_H

#include "proto/trash_kind.h"
#include "proto/trashkept.pb-c.h"
#include "storage/room.h"

#define TRASH_STATE(NAME) HV__TRASH_PART__STATE__##NAME

/* The place whose trash can take `name` without a copy; `places` are the storages. Malloc'ed; NULL: none. */
char *trash_place_for(const char *name, char *const *places, size_t count);
/* Fills in `small` and the sizes from the storage. False: the item does not exist. */
bool trash_describe(Hv__TrashItem *item);
/* Also works when the storage is full. */
struct space trash_space(const char *place);

struct trash_traits {
	uint64_t lag_min_ms;   /* until the storage's figures show a deletion */
	uint64_t pause_min_ms; /* between looks at its room */
	bool may_hide;	       /* what a host does not find may only be out of its sight */
};
struct trash_traits trash_traits_at(const char *place);

/* Oldest first. A part that cannot be read has only its ID, its state and a `problem`. */
Hv__TrashParts *trash_list(const char *place);
/* NULL: the place has no such part. */
Hv__TrashPart *trash_find(const char *place, const char *id);
/* Replaces a part that is only prepared. */
void trash_add(const Hv__TrashPart *part, const Hv__TrashRecord *record);
Hv__TrashRecord *trash_record(const Hv__TrashPart *part);
/* Atomic. False: another host has changed the state since `part` was read. */
bool trash_mark(Hv__TrashPart *part, Hv__TrashPart__State state, uint64_t since_ms);

/* The item's name in the trash. Malloc'ed. */
char *trash_name(const Hv__TrashPart *part, size_t item);
bool trash_has(const Hv__TrashPart *part, size_t item);
/* Do the item's bases decide whether its entry can come back? */
bool trash_needs_base(const Hv__TrashPart *part, size_t item);
/* Does this base outside of the trash still fit its overlay? */
bool trash_base_is_unchanged(const Hv__TrashItem *base);
/* Is there such a volume or small file? */
bool trash_name_exists(const char *name, bool small);
/* Both rename, and overwrite nothing. A reverted state's snapshot is kept as a thin clone. A missing source is no error. */
void volume_set_aside(const char *name, const Hv__TrashPart *part, size_t item);
void volume_bring_back(const Hv__TrashPart *part, size_t item, const char *name);

/* With CAN_SNAPSHOT, for the volume of a stopped VM. The name of a snapshot with this suffix. Malloc'ed. */
char *trash_snapshot_name(const char *volume, const char *suffix);
/* Replaces a snapshot of that name. */
void trash_take_snapshot(const char *snapshot);
/* Gives the volume the item's size and data. It keeps its snapshots. */
void trash_copy_over(const Hv__TrashPart *part, size_t item, const char *volume);

/* For a part that is GONE: the first deletes its items and its record, the second the rest. */
void trash_clear(const Hv__TrashPart *part);
void trash_forget(const Hv__TrashPart *part);

#endif
