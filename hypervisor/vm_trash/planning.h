/* SPDX-License-Identifier: GPL-2.0-or-later */
/* planning.h - shared by plan.c and plan_swap.c, which plan an entry's way back. */
#ifndef HV_HYPERVISOR_VM_TRASH_PLANNING_H
#define HV_HYPERVISOR_VM_TRASH_PLANNING_H

#include "hypervisor/vm_trash/vm_trash.h"

struct planning {
	const Hv__TrashQuery *asked;
	const Hv__TrashPart *part;
	const Hv__TrashRecord *record;
	Hv__TrashReturn *back;
	Hv__TrashPlan *answer;
	bool *present;	  /* for each item: it is in the trash */
	bool resumes;	  /* or at its former name, where an interrupted restore has left it */
	const char *stem; /* of new folders and images: "web1-3f2a91c0" */
	xmlDocPtr now;	  /* of a swap: the VM's present definition; else NULL */
	bool with_snapshots, in_place;
	bool edited; /* the definition is no longer the entry's */
};

#define REMARK(p, ...) MESSAGE_APPEND((p)->answer, remarks, hv_xasprintf(__VA_ARGS__))

/* ---- plan.c */
/* `disk` is NULL for a file that is no disk's own. */
Hv__TrashMove *planning_move(struct planning *p, size_t item, xmlNodePtr disk);

/* ---- plan_swap.c */
/* Refuses an entry that is no former state or disk, and lists the snapshots' files that have stayed. */
void swap_begin(struct planning *p);
/* For a disk of the entry's definition that the entry does not have. False: it is to be taken out. */
bool swap_keeps_disk(struct planning *p, xmlNodePtr disk);
/* For a reverted state's disk, in place of planning_move(). NULL: it overwrites the VM's volume. */
const Hv__TrashMove *swap_move_layers(struct planning *p, size_t item, xmlNodePtr disk);
/* The definition that a removed disk returns to, with that disk. The caller frees. */
xmlDocPtr swap_with_disk(struct planning *p);
/* Takes the plan's XML for the replacement, and lists what goes to the trash. */
void swap_end(struct planning *p);

#endif
