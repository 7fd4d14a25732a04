/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_list.h - the replicated part of a restore of many VMs, which its operation holds. PURE. */
#ifndef HV_RESOURCE_STATE_RESTORE_LIST_H
#define HV_RESOURCE_STATE_RESTORE_LIST_H

#include "resource/state/cluster.h"

#define RESTORES_MAX 8	       /* at a time */
#define RESTORE_RUNS_MAX 32    /* that are remembered */
#define RESTORE_PAGES_MAX 7168 /* of all restores together; each is a content */
#define RESTORE_PAGE_ITEMS 256

enum restore_stage {
	RESTORE_PLANNED,
	RESTORE_RESTORING,  /* `op` is the task */
	RESTORE_TEMPLATING, /* `op` is the task that makes it a template, once that has begun */
	RESTORE_RESTORED,   /* and is to start */
	RESTORE_STARTING,   /* `op` is the request */
	RESTORE_OVER,
};

struct restore_item {
	/* as in RestoreItem; NULL for an empty text */
	char *name, *uuid, *target, *point, *host, *after;
	uint64_t point_wall_ms, bytes;
	bool replaces, as_template, start, ran_here;
	uint32_t rc;
	char *text;

	uint32_t turn;	     /* lower comes first */
	uint32_t page, task; /* with a point: where its task is */
	enum restore_stage stage;
	hv_op_id op;
	uint32_t tries, waits; /* tasks that were interrupted; refusals in a row that may pass */
	uint64_t retry_us;
	uint64_t wall_ms; /* a `vm stop` after this date calls the start off */
	uint64_t changed_index;
	bool restored, earlier, runs; /* as in RestoreItemInfo */
	char *warning;
};

struct restore_page {
	struct content *tasks; /* RestoreTasks; NULL: the place is free */
};

struct restore_list {
	char *actor;
	/* as in BackupRestore */
	char *run, *off;
	bool recovery;
	uint64_t since_index, bytes_per_s;
	uint32_t parallel;

	bool complete;		    /* a last page has come */
	uint64_t page_due_us;	    /* a further page is awaited until then; 0: none is */
	uint32_t steps;		    /* changes so far */
	struct restore_item *items; /* ascending UUID */
	size_t n_items;
	struct restore_page *pages;
	size_t n_pages;
};

/* Tells a repeated command which VMs were restored since its first time. */
struct restore_run {
	char *name;
	uint64_t since_index;
};

const char *restore_stage_name(enum restore_stage stage);

#endif
