/* SPDX-License-Identifier: GPL-2.0-or-later */
/* state.h - one state of a VM's data, wherever it lies, and the order of two. No I/O. */
#ifndef HV_CLI_INVENTORY_STATE_H
#define HV_CLI_INVENTORY_STATE_H

#include "base/base.h"
#include "proto/backup.pb-c.h"
#include "proto/record_kind.h"
#include "proto/trash.pb-c.h"
#include "proto/vmbackup.pb-c.h"

enum state_kind {
	STATE_DISKS, /* those that the VM had last, by their record */
	STATE_LEFT,  /* disks that stayed when it was removed, or went on from others */
	STATE_COPY,  /* a replica, on a host or at a site */
	STATE_TRASH,
	STATE_POINT,
	STATE_SAVED, /* its definition in a saved configuration, which has no data */
};

/* All is borrowed. Texts are "" if they are not known, and may come from anybody who can write there. */
struct found_state {
	enum state_kind kind;
	const char *uuid, *name;
	const char *cluster_id, *cluster;
	uint64_t index;	  /* of that cluster's log; 0: not known */
	uint64_t wall_ms; /* when it was saved, recorded or discarded */
	/* At most one of these is set. */
	const Hv__FoundRecord *found;
	const Hv__TrashEntry *entry;
	const Hv__BackupPoint *point;
	const char *place; /* a point's target, or the host or site of a replica without `found` */
	const char *host;  /* that has `found` on a local storage; else NULL */
	const char *present; /* the name of the cluster's VM of this UUID; NULL: there is none */
	bool is_in_use;	     /* that VM has these disks, or sends to this replica now */
	bool
	    is_taken; /* this cluster has replaced the record, and `found` has its present definition */
};

/* `found` has a record. */
struct found_state state_of_record(const Hv__FoundRecord *found);
struct found_state state_of_entry(const Hv__TrashEntry *entry);
struct found_state state_of_point(const Hv__BackupPoint *point, const char *target);
struct found_state state_of_saved(const Hv__Backup *backup);

enum state_order { STATE_OLDER, STATE_SAME, STATE_NEWER, STATE_UNKNOWN };
/*
 * How `a` stands to `b`. States of two clusters have no order, since either may have begun with an old
 * state of the other. Disks are newer than the points that were made of them, whatever their record's
 * index is: a guest's writes renew no record.
 */
enum state_order state_order(const struct found_state *a, const struct found_state *b);

/* Both are malloc'ed, and fit for a terminal. "restore point 0123abcd of 2026-11-05 14:30:00 on nas" */
char *state_words(const struct found_state *s);
/* The command that brings it back. */
char *state_command(const struct found_state *s);

#endif
