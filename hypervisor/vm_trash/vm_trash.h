/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_trash.h - VMs in the trash (storage/trash.h): the verbs "trash-VERB" of vm-files, of which vm-replica
 * has a part. An error ends the program. Returned texts are malloc'ed.
 */
#ifndef HV_HYPERVISOR_VM_TRASH_VM_TRASH_H
#define HV_HYPERVISOR_VM_TRASH_VM_TRASH_H

#include "hypervisor/vm_files/vm_files.h"
#include "storage/trash.h"

#define TRASH_NO_ITEM SIZE_MAX

/* ---- entry.c */
/* The job's date, which has gone on since the first call. */
uint64_t entry_now_ms(const Hv__TrashJob *job);
uint64_t entry_expires_ms(const Hv__TrashPart *part);
size_t entry_item(const Hv__TrashPart *part, const char *name);
/* The item of a disk, which may be a snapshot of its volume. */
size_t entry_item_of_disk(const Hv__TrashPart *part, xmlNodePtr disk);
bool entry_is(const Hv__TrashPart *part, const char *kind);
/* As clients see this part. */
Hv__TrashEntry *entry_shown(const Hv__TrashPart *part);
/* Leaves an event for clusterd. */
void entry_tell(const Hv__TrashJob *job, const Hv__TrashPart *part, const char *what, bool early,
		const char *text);
/* Keeps this host watching the place, also if the cluster forgets it. 0: no longer. */
void entry_watch_until(const Hv__TrashJob *job, const char *place, uint64_t until_ms);

/* ---- bases.c */
struct base_fault {
	const char *base;	      /* borrowed from the part; NULL: all bases are as they were */
	char entry[TRASH_ID_LEN + 1]; /* not "": the base is in this entry, and can come back */
	bool swaps;		      /* that entry is a former state of its VM */
};
/* `written` are bases that count as changed. */
struct base_fault bases_check(const Hv__TrashPart *part, char *const *written, size_t n_written);
/* NULL: there is no fault. */
char *bases_problem(struct base_fault fault);

/* ---- put.c */
/* Prepares an entry and sets aside, as the job says. Returns a sentence for the answer, or "". */
char *trash_put(const Hv__TrashJob *job);
/* After a failure: the VM gets its files back. */
void trash_put_undo(const Hv__TrashJob *job);
/* Prepares the entry for the state that a swap replaces, or fails. */
void trash_keep(const Hv__TrashJob *job);

/* ---- sweep.c */
/* Deletes the oldest entries while the place is short of room. False: it still is. */
bool trash_make_room(const Hv__TrashJob *job, const char *place);
/* Lets entries expire, and watches the room while that is scarce. Prints "PAUSE_MS BYTES". */
void trash_sweep(const Hv__TrashJob *job);
/* Of the job's place. The last two return what they have deleted. */
Hv__TrashList *trash_show(const Hv__TrashJob *job);
Hv__TrashList *trash_empty(const Hv__TrashJob *job);
Hv__TrashList *trash_review(const Hv__TrashJob *job);
/* Deletes the part. False: another host has changed its state. */
bool trash_drop(const Hv__TrashJob *job, Hv__TrashPart *part);

/* ---- definition.c */
const char *move_target(const Hv__TrashMove *move);
/* Gives a definition of the VM or of a snapshot the new names and identity. Always the same result. */
void definition_follow(xmlDocPtr doc, const Hv__TrashReturn *back);
char *definition_of_snapshot_item(const Hv__TrashPart *part, size_t item,
				  const Hv__TrashReturn *back);

/* ---- plan.c and take.c: the way back */
/* The entry of the job's query, if it can come back. */
Hv__TrashPart *trash_asked(const Hv__TrashJob *job);
Hv__TrashPlan *trash_plan(const Hv__TrashJob *job);
void trash_take(const Hv__TrashJob *job);
void trash_take_undo(const Hv__TrashJob *job);
/* After the switch of a swap: the firmware state, and the volumes that are overwritten. */
void trash_install(const Hv__TrashJob *job);
void trash_take_end(const Hv__TrashJob *job);
/* A removed disk goes to its former place. */
Hv__TrashDisk *trash_put_back(const Hv__TrashJob *job);

#endif
