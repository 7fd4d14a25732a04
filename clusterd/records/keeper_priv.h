/* SPDX-License-Identifier: GPL-2.0-or-later */
/* keeper_priv.h - between keeper.c, which finds out what is to be written, and queue.c, which has it written. */
#ifndef HV_CLUSTERD_RECORDS_KEEPER_PRIV_H
#define HV_CLUSTERD_RECORDS_KEEPER_PRIV_H

#include "base/child_watch.h"
#include "clusterd/records/keeper.h"
#include "clusterd/records/sites.h"

/* Orders for one program. Making them must not hold up the main loop, and a job may wait for the next program. */
#define WRITES_MAX 16
#define ORDERS_MAX 64 /* checks, which seldom write */

/* The first of a storage's queues that has a due entry is served. */
enum rank {
	RANK_CHANGE, /* the VM has changed */
	RANK_BULK,   /* all may have: after a start, or a change of a job or a storage */
	RANK_CHECK,  /* it should be there, but may get lost or damaged */
	RANK_COUNT,
	RANK_NONE = RANK_COUNT, /* another host writes there */
};

/* One site of a VM. */
struct entry {
	struct watched_vm *vm;
	struct place *place;
	char *site;
	bool is_prefix;
	bool is_named; /* by the VM's definition, though perhaps on another host */
	bool leaves;   /* the record there is to be marked, or removed; then the entry ends */
	enum rank rank;
	uint64_t due_us, serial; /* the latter tells apart two of one time */
	uint64_t behind_us;	 /* since when the record is known to differ; 0: it is not */
	uint64_t passed_us; /* when it went to another writer while it differed; 0: it did not */
	unsigned failures, misses; /* in a row: errors, and attempts that found no disk */
	bool sent;		   /* a program has its order */
	bool renewed;		   /* and the VM has changed since */
	bool unconfirmed;	   /* the record may name other disks than the VM has */
	bool awaited;		   /* a job waits for the next attempt */
	bool overrules;		   /* as in RecordOrder */
	char *foreign;		   /* the subject of its RECORD_FOREIGN; NULL: none */
};

struct watched_vm {
	char uuid[HV_UUID_LEN + 1];
	uint64_t hash, surroundings; /* at the latest look */
	uint64_t stamp, layout;	     /* of its record, and of the disks that this names */
	hv_node_id holder;	     /* of its local disks */
	uint64_t changed_us, layout_us, holder_us; /* when those three have changed; 0: not seen */
	hv_op_id waiting_op;
	uint64_t waits_until_us;
	struct entry **entries;
	size_t n_entries;
};

struct place {
	char *name;
	struct record_keeper *keeper;
	struct set queues[RANK_COUNT];
	size_t n_entries;
	bool is_unusable; /* when it was served last */
	struct child_watch writer, surveyor;
	struct entry *sent[ORDERS_MAX];
	char sent_vms[ORDERS_MAX][HV_NAME_MAX + 1];
	size_t n_sent;
	uint64_t sent_us, survey_us;
	uint64_t rest_us; /* after a failure, no program starts before then */
	char *survey;	  /* the surveyor's output, until it is read */
	char *error;	  /* the latest */
	char *raised;	  /* the subject of its RECORD_BEHIND; NULL: none */
};

struct record_keeper {
	qb_loop_t *loop;
	char *program;
	void (*wake)(void *user);
	void *user;
	struct set vms, places;
	uint64_t index, news, surroundings; /* of the state at the latest look */
	uint64_t look_us, serve_us;	    /* when these are due; 0: never */
	unsigned passes;		    /* over all VMs, that are still to be made */
	char passed[HV_UUID_LEN + 1];	    /* the present one goes on after this VM */
	bool knows_all;			    /* the first has ended */
	uint64_t serial;
};

/* ---- keeper.c */
/* A survey has found this record. */
void keeper_review(struct record_keeper *k, const struct record_moment *m, struct place *p,
		   const char *uuid, const char *site);
/* The work of an entry that `leaves` is done. It may be freed, with its VM. */
void keeper_has_left(struct record_keeper *k, struct entry *e);

/* ---- queue.c */
void places_init(struct record_keeper *k);
struct place *place_get(struct record_keeper *k, const char *name, uint64_t now_us);
void place_free(struct place *p);
/* Takes the entry out of its queue, and puts it into that one. */
void entry_queue(struct entry *e, enum rank rank, uint64_t due_us);
/*
 * May it replace another cluster's record? Until a restored VM's disks are settled, that record may be
 * newer than its definition, and a repeated `recover` needs it.
 */
static inline bool vm_claims_record(const struct vm *vm)
{
	return vm->node || (vm->restored && !vm->find_overlays);
}
void entry_set_foreign(struct entry *e, const char *vm, const char *cause);
/* When a record that is found as it should be is checked again. */
uint64_t next_check_us(const struct record_keeper *k, uint64_t now_us);
/* Would an attempt begin soon? */
bool place_answers(const struct place *p, uint64_t now_us);
/* Starts the programs that are due. Returns when to call again. */
uint64_t places_serve(struct record_keeper *k, const struct record_moment *m);

#endif
