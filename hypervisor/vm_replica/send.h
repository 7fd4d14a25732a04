/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * send.h - the parts of "vm-replica send" (doc/internals/replica.md, "Rounds"). Every error ends it.
 *
 * The sender has one thread. Whenever it waits, it does so in send_line.c, which meanwhile takes changed
 * duties, repeats the report, and watches the scratch files.
 */
#ifndef HV_HYPERVISOR_VM_REPLICA_SEND_H
#define HV_HYPERVISOR_VM_REPLICA_SEND_H

#include "base/channel.h"
#include "hypervisor/vm_backup/vm_backup.h"
#include "hypervisor/vm_replica/send_answer.h"
#include "hypervisor/vm_replica/vm_replica.h"
#include "proto/wire.h"

#define LINE_QUESTIONS_MAX 528

struct send_disk {
	xmlNodePtr node; /* in the cluster's definition */
	const char *name;
	uint64_t bytes, blocks;
	char *layer; /* in which the bitmap was made; "": there is none that can be trusted */
	char *stamp; /* of a stopped VM's image, before it was read; NULL: the VM runs */
	const char *filled; /* its volume, if that had data when it was last read; else "" */
	bool untracked;	    /* no bitmap tells its changes since then */
	uint8_t *unsent;    /* NULL before disk_fit() */
	uint64_t unsent_count;
	const uint8_t
	    *window; /* blocks that the keeper may have otherwise than the basis's snapshot */
	uint64_t compare_from; /* unsent blocks from here on are sent only if they differ */
	bool searched;	       /* by disk_search_cut() */
	bool checked;	       /* by source_check(), in this round */
	struct nbd *from;      /* while its blocks can be read */
};

struct line {
	struct child *tunnel; /* ends when the line is closed */
	struct channel channel;
	uint64_t write_at_us; /* by the limit on bandwidth */
	/* A ring. The counts only grow: taken <= answered <= asked. */
	struct question questions[LINE_QUESTIONS_MAX];
	Hv__KeeperFrame *answers[LINE_QUESTIONS_MAX];
	uint64_t taken, answered, asked, forgotten;
};

struct sender {
	const Hv__ReplicaRun *run;
	const Hv__ReplicaDuty *duty;
	Hv__SendDuty send; /* with the changes since */
	struct source source;
	struct line line;
	struct live *open_job; /* NULL: none */
	bool yields;	       /* that job is to end for the guest's agent (pull.h) */
	bool migrates;	       /* it works for a migration's job, and gets no changed duties */
	bool follows;	       /* the keeper gets each write, so the migration may begin */
	bool guest_waits;      /* for the keeper, which therefore gets little time */
	bool arrives;	       /* as in RoundBegin */

	char *prefix;			    /* of this replication's bitmaps */
	Hv__KeeperFrame *basis;		    /* as the keeper has stored it */
	const char *snapshot;		    /* as in struct live */
	uint64_t snapshot_us, window_bytes; /* when it was taken, and what was written since */
	struct send_disk disks[FILES_MAX];
	size_t count;
	bool announced; /* the keeper knows the disks and their sizes */
	/* A *pass* goes once over all disks, so a guest that rewrites one region does not keep it there. */
	size_t pass_disk;
	uint64_t pass_block;
	unsigned passes; /* of this round */
	uint64_t round_bytes;
	struct advances advances;
	bool keeper_has_data, keeper_hashes_pages;
	uint64_t verify_at, verified_s; /* as in RoundBasis */
	const char *differs;		/* for the next RoundMark; NULL: no disk does */
	struct id files_sum;		/* of the NVRAM, TPM state and seed that the keeper has */

	Hv__ReplicaSeen seen;
	uint64_t begun_us, whole_us, reported_us;
	const char *waits_for; /* the problem, if the wait lasts; NULL: it does not wait */
	uint64_t waits_since_us;
	const char *refusal; /* what is wrong with a disk of the VM; NULL: nothing */
	bool checks;	     /* source_check() is at work */
};
#define SEND_EACH(d, s) for (struct send_disk *d = (s)->disks; d < (s)->disks + (s)->count; d++)

/* ---- send_duty.c: hypervisord */
/* Standard input is readable. At its end the job is ended, and the program. */
void duty_take(struct sender *s);
void duty_report(struct sender *s);
/* Says for what the sender waits from now on. NULL: the wait is over. */
void duty_wait(struct sender *s, const char *problem);
/* Returns when it wants to be called again. */
uint64_t duty_tick(struct sender *s);

/* ---- send_line.c: the keeper */
void line_open(struct sender *s);
/* Closes the line, if it is open, and only takes duties from then on. */
_noreturn_ void line_retire(struct sender *s);
/* Only queues the frame. */
void line_put(struct sender *s, const Hv__SenderFrame *frame);
/* False: the deadline has come first, and the rest is written later. */
bool line_flush(struct sender *s, uint64_t deadline_us);
/* The answer to the oldest question, which the caller frees. NULL: the deadline has come first. */
Hv__KeeperFrame *line_answer(struct sender *s, uint64_t deadline_us);
/* The answers to all questions so far are dropped. */
void line_forget(struct sender *s);
/* Waits for an answer as long as a merge at the copy may take, so not during the VM's turn. */
Hv__KeeperFrame *line_await(struct sender *s);
/* Waits once. Returns earlier if anything happens. */
void line_wait(struct sender *s, uint64_t deadline_us);

/* ---- send_basis.c: which blocks are unsent */
/* Takes the keeper's basis. Returns its bitmap, or "". */
const char *basis_take(struct sender *s, Hv__KeeperFrame *answer);
Hv__RoundBasis *basis_make(const struct sender *s, const char *bitmap);
/* Has a former sender read from the image as it is now? Then the basis holds without a bitmap. */
bool disk_was_begun(const struct sender *s, const struct send_disk *d);
/* The stamp that a former sender has read; "": none has, or a resync was asked for since. */
const char *disk_former_stamp(const struct sender *s, const struct send_disk *d);
/* Is it the very image of Ceph that the basis was made of? */
bool disk_had_identity(const struct sender *s, const struct send_disk *d, const char *identity);
/* Before each view of the disk. Without a `trusted` bitmap all of it is compared. */
void disk_fit(struct sender *s, struct send_disk *d, uint64_t bytes, bool trusted);
/* Marks what the exported bitmap has. */
void disk_take_changes(struct send_disk *d, const char *socket, const char *bitmap);
/* The same for an image of Ceph, whose changes also show a cut. NULL: all is unsent anyway. */
void disk_take_image(struct send_disk *d, const uint8_t *changes);
/* Once after the changes and round_announce(), as the image may have been shrunk and grown while the VM was stopped. */
void disk_search_cut(struct sender *s, struct send_disk *d);
void disk_compare_from(struct sender *s, struct send_disk *d, uint64_t first);
uint64_t unsent_bytes(const struct sender *s);

/* ---- send_blocks.c */
/* Until the deadline (0: until a backup waits), or until the line stalls. True: nothing is unsent. */
bool blocks_send(struct sender *s, uint64_t deadline_us);

/* ---- send_source.c: a damaged disk must not reach the copy */
/* Of a stopped VM's image as it is now; malloc'ed. */
char *source_stamp(struct sender *s, const struct send_disk *d);
void source_need_unchanged(struct sender *s, const struct send_disk *d);
/* Returns only if the disk is sound. */
void source_check(struct sender *s, struct send_disk *d);
/* Returns only if no disk lies on an original that has changed. */
void source_check_originals(struct sender *s);
/* For each view that is read, before a mark. Returns unless a blank image has taken the disk's place. */
void source_check_blank(struct sender *s, struct send_disk *d);
/* For a stopped VM, before disk_search_cut(). Returns unless a sound-looking image has lost its data. */
void source_check_holes(struct sender *s, struct send_disk *d);
/* The same for the blocks from `first` on, which look like a cut. */
void source_check_cut(struct sender *s, struct send_disk *d, uint64_t first);
/* The disk has zeros where the copy has data, and nothing was written there. */
_noreturn_ void source_refuse_loss(struct sender *s, const struct send_disk *d);
/* The same for a VM that was found damaged before, and whose changes are unknown. */
_noreturn_ void source_refuse_untracked(struct sender *s, const struct send_disk *d);

/* ---- send_verify.c */
/* For a block that is not unsent. Returns only if the disk has not lost it. */
void verify_not_lost(struct sender *s, struct send_disk *d, uint64_t block);
/* The same for the holes that no bitmap explains, with one question to the keeper for each. */
void verify_holes(struct sender *s, struct send_disk *d, uint64_t first, uint64_t questions);
void verify_resume(struct sender *s, const Hv__RoundBasis *basis);
/* The size of the slice for this round; 0: it has none. */
uint64_t verify_due_blocks(const struct sender *s);
/* While nothing is unsent, and all disks can be read. False: one differs, and all of it is unsent now. */
bool verify_slice(struct sender *s, uint64_t blocks);

/* ---- send.c: the steps of a round */
uint32_t round_interval_s(const struct sender *s);
/* True: the keeper wants a frozen point. */
bool round_begin(struct sender *s);
/* False: the keeper has not answered in time, so this view cannot become a point. */
bool round_begin_again(struct sender *s, uint64_t deadline_us);
void round_announce(struct sender *s);
/* Tells whoever waits for the round that it makes progress. */
void round_note_advance(struct sender *s);
/* Before blocks that the keeper's basis and its bitmap would not account for. Does not wait. */
void round_mark_ahead(struct sender *s, const char *bitmap);
/* The VM's other files as they are now. */
Hv__RoundPoint *point_make(const struct sender *s);
/* Saves the basis and reports. A point, which is freed, makes the round whole. */
void round_mark(struct sender *s, const char *bitmap, Hv__RoundPoint *point);
/* False: the deadline has come before the interval's end. */
bool round_await_next(struct sender *s, uint64_t deadline_us);
_noreturn_ void refuse_image(const struct sender *s, const struct send_disk *d, const char *why);
_noreturn_ void refuse_without_bitmap(const struct sender *s, const struct send_disk *d);

/* ---- send_migration.c. Both end the program with HV_OK when the VM can run on its copy. */
/* After a whole round and a look, with the turn: sends the guest's writes until the VM has left. */
_noreturn_ void migration_follow(struct sender *s, struct live *l);
_noreturn_ void migration_arrive(struct sender *s);

/* ---- send_overlays.c */
/* Reports that no overlay lies on the VM's disks, or fails. */
void send_find_overlays(struct sender *s);

/* ---- send_live.c, send_stopped.c */
_noreturn_ void send_live(struct sender *s, const char *bitmap);
_noreturn_ void send_stopped(struct sender *s, const char *bitmap);

#endif
