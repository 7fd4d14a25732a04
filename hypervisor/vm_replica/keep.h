/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * keep.h - the parts of the keeper of a copy (doc/internals/replica.md, "The copy's files").
 *
 * Each disk has up to two overlays: `round` takes the blocks of the open round, and `layer` below it
 * has the whole rounds that the disk lacks. The stored state names a step before the step begins, and
 * each step can be repeated, so an error may end the program anywhere: the next keeper goes on.
 */
#ifndef HV_HYPERVISOR_VM_REPLICA_KEEP_H
#define HV_HYPERVISOR_VM_REPLICA_KEEP_H

#include "hypervisor/vm_backup/vm_backup.h"
#include "hypervisor/vm_replica/vm_replica.h"
#include "proto/replicakept.pb-c.h"
#include "storage/room.h"

#define KEEP_DISKS_MAX (2 * (size_t)FILES_MAX) /* with those that were removed while it is held */
#define KEEP_BEAT_MS 30000		       /* between reports while a tool works */
#define KEEP_TABLES_BYTES (4ULL << 20)	       /* for an image's tables and the state */

enum level { LEVEL_DISK, LEVEL_LAYER, LEVEL_ROUND };

/* One sender's connection. */
struct session {
	int fd; /* -1: there is none */
	uint64_t serial;
	Hv__RoundDisks *disks;
	Hv__RoundFiles *files;		  /* of the latest point that had them */
	bool changed;			  /* the next point is not that of an idle round */
	bool asked_frozen;		  /* at the beginning of the latest round */
	bool hears_merging;		  /* as in RoundHello */
	bool is_last;			  /* as in RoundBegin */
	uint32_t credit_disk;		  /* disks may share a storage, so only one has credit */
	uint64_t credit;		  /* room_credit() */
	uint64_t begun_ms, begun_date_ms; /* by CLOCK_BOOTTIME and the wall clock; 0: never */
	struct server servers[FILES_MAX]; /* as `disks`; without a `program` it does not run */
};

struct keeper {
	const Hv__ReplicaRun *run;
	const Hv__ReplicaDuty *duty;
	Hv__KeptCopy *copy;
	char *home;		  /* the folder of the stored state */
	uint64_t aged_ms;	  /* CLOCK_BOOTTIME at which the ages in `copy` were right */
	uint64_t hold_ms;	  /* mono_ms() since which the duty says `hold`; 0: it does not */
	bool freeze_tried;	  /* in a whole round since then */
	char *problem;		  /* with the latest sender; NULL: none */
	struct advances advances; /* reported during the first copy */
	char *move_problem;	  /* NULL: none */
	uint32_t move_codes;	  /* of that problem (proto/code_list.h) */
	uint64_t move_retry_ms;
	struct session session;
};
#define KEPT_EACH(d, copy)                                                                         \
	for (Hv__KeptDisk **d##_at = (copy)->disks, *d;                                            \
	     d##_at && d##_at != (copy)->disks + (copy)->n_disks && (d = *d##_at); d##_at++)

/* ---- keep.c */
void keep_report(struct keeper *k);

/* ---- keep_check.c: a sender's frames. Each returns why it is refused, malloc'ed; or NULL. */
char *check_hello(const Hv__ReplicaDuty *duty, const Hv__ReplicaCaller *caller,
		  const Hv__RoundHello *hello);
char *check_frame(const struct session *s, const Hv__SenderFrame *frame);
/* The bytes of a range that has passed. */
uint64_t range_bytes(const struct session *s, const Hv__RoundRange *range);
/* False: the data is damaged, or has not `len` bytes. */
bool blocks_unpack(ProtobufCBinaryData data, void *ret, size_t len);
/* NULL: there is none of that name. */
const Hv__RoundDisk *round_disk(const Hv__RoundDisks *disks, const char *name);

/* ---- keep_session.c */
/* Carries out a frame, which it may take parts of. False: the session has ended. */
bool session_take(struct keeper *k, Hv__SenderFrame *frame);
/* `text` is for the sender and the report, unless `rc` is HV_OK. */
void session_end(struct keeper *k, enum hv_rc rc, const char *text);
void sender_refuse(int fd, enum hv_rc rc, const char *text);
/* Makes all blocks durable, and closes the disks. */
void session_rest(struct session *s);
/* Tells a sender that may be waiting for its next round that the merge makes progress. */
void session_tell_merging(struct keeper *k);

/* ---- keep_copy.c: the steps */
/* Reads the state, and finishes the step that it names. */
void copy_open(struct keeper *k);
/* Holds, releases or closes, as the duty asks. */
void copy_follow(struct keeper *k);
/* The same for a new duty, whose definition may be new too. */
void copy_take_duty(struct keeper *k);
/* Stores the state, with what the files are like now. */
void copy_store(struct keeper *k);
/* The round's definition, or else the duty's. `r` may be NULL. */
const char *copy_definition(const struct keeper *k, const Hv__KeptRound *r);
/* Stores that the round is whole. */
void copy_seal(struct keeper *k, Hv__RoundPoint *point);
/* Between rounds: makes the definition for disks with new paths. The small files go to `home`, unless that is NULL. */
void copy_take_paths(struct keeper *k, const char *home);
/* Finishes the steps that the state names. */
void copy_merge(struct keeper *k);

/* ---- keep_disks.c: the list of disks */
/* Gives each disk of the session its file and its size. */
void copy_prepare(struct keeper *k);
/* The sender has to compare that disk. */
void copy_drop_basis(Hv__KeptCopy *copy, const char *name);
Hv__KeptDisk *disks_add(Hv__KeptCopy *copy, const char *name, const char *path);
bool disks_is_announced(const struct keeper *k, const Hv__KeptDisk *d);
/* Delete the disks that were made for an abandoned round, and the disks that the VM has lost. */
void disks_remove_fresh(struct keeper *k);
void disks_remove_gone(struct keeper *k);
/* The path of a disk that only this VM writes to, malloc'ed; NULL: it is no such disk. */
char *disks_own_file(xmlNodePtr disk);
/* An unused path on the disk's storage. */
char *disks_new_path(const struct keeper *k, const Hv__RoundDisk *disk);

/* ---- keep_damage.c: are the files as the keeper has left them? */
/* Both note in the state what the files are like now. */
void damage_note_disks(const struct keeper *k);
void damage_note_small_files(const struct keeper *k, const char *xml);
/* Fails if another program has changed a file. Call it before a store, which would hide the change. */
void copy_need_untouched(const struct keeper *k);
/* For a state that was just read or begun: takes from it all that the files do not bear out. */
void damage_examine(struct keeper *k);
/* The sender has verified the disk, and compares it now. */
void damage_take_difference(const struct keeper *k, Hv__KeptDisk *d);
/* Is the disk's overlay of that level gone or cut short? */
bool damage_took_overlay(const struct keeper *k, const Hv__KeptDisk *d, enum level level);
/* When a sender is there: deletes a suspect disk that a comparison cannot repair. */
void damage_clear(struct keeper *k, Hv__KeptDisk *d);
/* The damage (static) of the copy's file `path`, which is now at `now`; or NULL. `copy` may be NULL. */
const char *damage_of_file(const Hv__KeptCopy *copy, const char *path, const char *now,
			   bool is_disk);
bool damage_is_only_date(const char *what);

/* ---- keep_arrival.c: a VM that migrates to its copy */
/* Before a tool opens the disk: takes it from the VM's QEMU, if that waits here for its last writes. */
void arrival_free_disk(const struct keeper *k, const Hv__KeptDisk *d);
/* Fails unless the VM can run on the copy's disks now. */
void arrival_check(const struct keeper *k);

/* ---- keep_turn.c: the basis after a migration to the copy's host */
/* After arrival_check(): the disks get the basis's bitmap. It is removed if rounds go on. */
void turn_add_bitmap(struct keeper *k);
void turn_remove_bitmaps(struct keeper *k);
/* For the chore: `file` becomes the copy, and is or reads like the disk `own` that the VM has left. */
void turn_note(const char *file, const char *own);
/* For a new state of a host copy, which has no basis yet. */
void turn_take_basis(struct keeper *k);

/* ---- keep_move.c: disks that change their storage */
/* When a whole round is merged: begins, advances or ends the moves. */
void move_after_round(struct keeper *k);
bool move_has_slice(const struct keeper *k);
void move_slice(struct keeper *k);
/* The overlay of that level has gone into the disk. */
void move_merge(struct keeper *k, Hv__KeptDisk *d, enum level level);
void move_abandon(struct keeper *k, Hv__KeptDisk *d);
/* For a new state: takes over the files that `former` (may be NULL) had yet to delete. */
void move_inherit_leftovers(struct keeper *k, const Hv__KeptCopy *former);
void move_delete_leftovers(struct keeper *k);

/* ---- keep_state.c */
/* NULL: it is missing or damaged. Fails on one of a later release. */
Hv__KeptCopy *state_read(const char *path);
char *state_path(const struct keeper *k, const char *folder, const char *suffix);
/* The folder in which a keeper with this definition looks. */
char *state_home(const struct keeper *k, const char *xml);
/* As state_read(), with the ages as of now. */
Hv__KeptCopy *state_load(struct keeper *k);
void state_store(struct keeper *k);
void state_age(struct keeper *k);
/* The mark says that the disks may not fit each other or the duty's definition. It outlives a lost state. */
void state_mark_torn(const struct keeper *k, bool torn);
bool state_is_torn(const struct keeper *k);
/* Deletes the state and the mark in a folder that is no longer `home`. */
void state_leave(const struct keeper *k, const char *folder);

/* ---- keep_layers.c: the image files */
void level_delete(const struct keeper *k, const Hv__KeptDisk *d, enum level level,
		  enum deletion reason);
/* Makes the file and its name durable, if it exists. */
void level_sync(const struct keeper *k, const Hv__KeptDisk *d, enum level level);
/* The size of the highest file up to that level; 0: there is none. */
uint64_t level_bytes(const struct keeper *k, const Hv__KeptDisk *d, enum level level);
/* Makes the file if it is missing, and gives it this size. */
void level_make(const struct keeper *k, const Hv__KeptDisk *d, enum level level, uint64_t bytes);
/* Moves the file's contents, if it exists, one level down. */
void level_merge(struct keeper *k, Hv__KeptDisk *d, enum level level);
/* Where the disk's blocks are written. */
enum level level_for_blocks(const struct keeper *k, const Hv__KeptDisk *d);
/* For QEMU: the file with all below it. */
char *level_image(const struct keeper *k, const Hv__KeptDisk *d, enum level level);
/* Fails if `bytes` of the disk's blocks would take from the reserve. Returns room_credit(). */
uint64_t level_take_room(const struct keeper *k, const Hv__KeptDisk *d, uint64_t bytes);
/* Fails unless the storages have room to merge all overlays. */
void levels_check_room(const struct keeper *k);

/* ---- keep_verbs.c: a copy lies in a folder or in a pool. Names are malloc'ed. */
struct keep_verbs {
	char *(*disk_path)(const char *folder, const char *name);
	char *(*seed_path)(const char *folder, const char *uuid);
	char *(*nvram_path)(const char *folder);
	char *(*overlay_path)(const struct keeper *k, const Hv__KeptDisk *d, const char *word);

	bool (*exists)(const char *path, enum level level);
	/* Also true if this host cannot tell. Takes any disk_path(). */
	bool (*may_exist)(const Hv__KeepDuty *grant, const char *path);
	/* Of one that exists. */
	uint64_t (*bytes)(const char *path, enum level level);
	uint64_t (*allocated)(const char *path, enum level level);
	/* Unless it is `needed`, a pool is asked only now and then, and tells nothing in between. */
	struct space (*space)(const char *path, bool needed);
	/* Fails without room to merge the disk's overlays. *sum is 0 for the first disk, and the kind's own. */
	void (*check_room)(const struct keeper *k, const Hv__KeptDisk *d, uint64_t *sum);

	void (*make)(const struct keeper *k, const Hv__KeptDisk *d, enum level level,
		     uint64_t bytes);
	/* Durable. A missing one is no error. */
	void (*remove)(const char *path, enum deletion reason);
	/* A move's next file; and a disk or small file that a move has left. */
	void (*discard)(const struct keeper *k, const char *path);
	void (*discard_leftover)(const struct keeper *k, const char *path);

	/* NULL: it is not needed, or not possible. */
	void (*check_new)(const char *path);
	void (*prepare)(const struct keeper *k, const char *path);
	void (*before_merge)(const char *path);
	void (*move)(const char *from, const char *to);
	void (*remove_remains)(const char *path,
			       enum deletion reason); /* of one that seems absent */
	void (*check_tables)(const char *path);
	void (*forget)(const char *path);
};
extern const struct keep_verbs keep_in_folder, keep_in_pool;
const struct keep_verbs *keep_verbs_at(const char *path);

char *level_path(const struct keeper *k, const Hv__KeptDisk *d, enum level level);
bool level_exists(const struct keeper *k, const Hv__KeptDisk *d, enum level level);
uint64_t level_allocated(const struct keeper *k, const Hv__KeptDisk *d, enum level level);
bool disk_exists(const char *path);
/* After another program may have changed it. */
void disk_forget(const char *path);
void keep_need_room(const struct keeper *k, const char *path, struct space space, uint64_t bytes,
		    const char *work);
/* Waits for a tool, which must succeed. Frees `p`. */
void keep_finish(struct program *p, const char *verb, const Hv__KeptDisk *d);

/* ---- keep_folder.c */
/* Deletes an empty folder of the VM. */
void disks_tidy_folder(const struct keeper *k, const char *folder);

/* ---- keep_pool.c: images of Ceph, whose paths are "rbd:POOL/IMAGE" */
/* NULL: there is no such image. Of an overlay only `bytes` is known. */
const struct volume_facts *pooled_look(const char *image, enum level level);
void pooled_put_seed(const struct keeper *k, const char *image, ProtobufCBinaryData seed);

/* ---- keep_places.c: folders, and the small files. A pool has no folders: there one only names images. */
/* The VM's folder on the granted storage of that name; "": the default. */
char *place_folder(const Hv__KeepDuty *grant, const char *storage, const char *name,
		   const char *link);
/* Does this host see the storage of the folder, which itself may be missing? */
bool place_is_mounted(const Hv__KeepDuty *grant, const char *folder);
/* Makes the folder of that file if it is missing. Fails if its storage is not mounted. */
void place_prepare(const struct keeper *k, const char *path);
/* For a new disk; or, with a NULL `storage`, for NVRAM and seed. */
char *place_new_folder(const struct keeper *k, const char *storage);
/* Writes the state's NVRAM, TPM state and seed where this definition has them. */
void place_small_files(const struct keeper *k, const char *xml);
/* Deletes the NVRAM of the former definition from the VM's own folder, if `xml` has none. */
void place_drop_nvram(const struct keeper *k, const char *former_xml, const char *xml);
/* Dates the copy of NVRAM and TPM state now, so that no host's older file wins. */
void place_renew_firmware(const char *xml);

/* ---- keep_definition.c */
struct arrival {
	const char *xml; /* the other site's */
	const char *own; /* this site's; "": it has none yet */
	const char *uuid, *name;
	const Hv__KeepDuty *grant;
	Hv__ReplicaMap *const *bridges;
	size_t n_bridges;
	const Hv__KeptCopy *copy; /* its disks with `bytes` are the round's */
	bool has_seed;
	const char *folder;    /* for a new NVRAM or seed */
	bool changed_sites;    /* the VM has had a failover, so it may be on its way back */
	char *const *remapped; /* as in RoundFiles */
	size_t n_remapped;
	bool moves; /* NVRAM and seed go to `folder`, even if `own` has them */
};
/* This site's definition for the other site's. NULL: it is `own`. Fails on one that is not safe. */
char *definition_adopt(const struct arrival *a);
bool definition_same(const char *a, const char *b);
Hv__KeptDisk *copy_disk_named(const Hv__KeptCopy *copy, const char *name);
bool is_skipped(const Hv__KeepDuty *grant, const char *disk);
/* The first definition. Writes nothing. */
char *definition_plan(const Hv__ReplicaOffer *offer, const Hv__KeepDuty *grant);

#endif
