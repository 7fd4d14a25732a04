/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_backup.h - the parts of the program vm-backup (main.c). Every error ends it. */
#ifndef HV_HYPERVISOR_VM_BACKUP_VM_BACKUP_H
#define HV_HYPERVISOR_VM_BACKUP_VM_BACKUP_H

#include "backup/basis.h"
#include "backup/upkeep.h"
#include "hypervisor/vm_backup/source.h"
#include "proto/code_list.h"

/* The files of a point, beside a folder for each disk. doc/internals/backup.md describes them. */
#define POINT_FORMAT 1
#define POINT_MANIFEST "hvcluster-vm.json"
#define POINT_XML "domain.xml"

#define CLOCK_SLACK_S 3600 /* a point that is further in the future comes from a wrong clock */

/* ---- main.c */
/* The target of the run. */
struct store *open_target(const Hv__BackupRun *run, bool create);
/* Opens the VM's repository. Its lock is removed if the program fails. */
struct repo *open_repo(struct store *s, const char *uuid, bool create);
/* The folder of the scratch files while libvirt's job is open. The program ends if it gets full. */
extern const char *_Atomic scratch_folder;
/* The file of that job's turn (pull.h). The program ends if it hangs while a replica waits there. */
extern atomic_int held_turn;
/* The mark of the VM's agent (pull.h), or NULL. The program ends if that job is to yield. */
extern const char *_Atomic agent_mark;

/* ---- read.c: the verb READ */
struct reading {
	const Hv__BackupRun *run;
	struct disk_writer writer;
	xmlDocPtr doc;
	struct source source;
	xmlNodePtr seed; /* the <disk> of the seed that is in the point */
	Hv__BackupBasis *former;
	Hv__BackupBasis *disks; /* all that the point is to have */
	Hv__BackupDraft *draft;
	Hv__FirmwareState *firmware;
	json_t *attributes;
	bool bad_original; /* nothing that was read may go into a basis */
	char note[HV_TEXT_MAX];
	uint32_t codes;		  /* of the note, which may be cut short */
	char damage[HV_TEXT_MAX]; /* the warning for the first damaged disk */
};
Hv__BackupResult *read_vm(const Hv__BackupRun *run);
/* Does this <disk> go into the point? */
bool is_stored(const struct reading *r, xmlNodePtr disk);
void add_note(struct reading *r, const char *text, const char *disk);
void add_warning(struct reading *r, const char *text, const char *disk);
/* Adds a disk with everything unread. */
Hv__BasisDisk *add_disk(struct reading *r, const char *name, uint64_t bytes);

/* ---- read_damage.c */
/* These fail for a damaged disk, unless the backup is a full one. */
void judge_originals(struct reading *r);
void judge_disk(struct reading *r, xmlNodePtr disk);
void find_cuts(struct reading *r, Hv__BasisDisk *d, struct nbd *from);
/* After the point is stored. A raw file or an image of Ceph has no tables that would tell. */
void find_emptied(struct reading *r, const struct id *top);
/* Puts what they have found into the draft and the note. */
void note_damage(struct reading *r);

/* ---- read_live.c, read_stopped.c: both fill in `disks`, `firmware`, and time and consistency */
void read_live(struct reading *r);
void read_stopped(struct reading *r);

/* ---- server.c: qemu-nbd or rbd-volume, for a disk that no VM has open. `id` names the folder of its socket. */
struct server {
	struct program *program;
	char *folder, *socket;
	struct nbd nbd;
};
/* Fails in one line if the disk's file is missing, for which qemu-nbd needs four. */
void server_need_file(xmlNodePtr disk);
/* Takes no lock, so the VM may start meanwhile. `bitmap` is exported too, unless it is NULL. */
void server_start_reading(struct server *s, const char *run_dir, const char *id, xmlNodePtr disk,
			  const char *bitmap);
/* `path` is that of a qcow2 image, or "json:" and a block node. */
void server_start_writing(struct server *s, const char *run_dir, const char *id, const char *name,
			  const char *path);
void server_stop(struct server *s, bool written);

/* ---- keep.c: the other verbs of a BackupWork */
Hv__BackupResult *keep_points(const Hv__BackupRun *run);
/* Applies a retention that was lowered, for which a full target would never get its next point. */
void make_room(const Hv__BackupRun *run);
/* Is it this cluster's, undamaged, of sound disks, and not from a wrong clock? */
bool is_good_point(const Hv__BackupRun *run, const struct point *p);

/* ---- last_good.c: the latest point that was made of sound disks */
#define LAST_GOOD_NOTE "the last before a disk was found damaged"
/* NULL: there is none. */
struct point *last_good_point(const Hv__BackupRun *run, const struct points *points);
void last_good_pin(struct repo *r, struct point *p);
/*
 * For a new `tree` with a disk that is smaller or empty. Pins a job's point if the VM's definition and
 * its set of disks are the same, and `disk` (NULL: any) differs. True: it has got the pin.
 */
bool last_good_pin_if_changed(struct repo *r, struct point *p, const struct id *tree,
			      const char *disk);

/* ---- keep_prune.c */
/* The bytes and points that the query's PRUNE would remove. */
Hv__BackupWaste *prune_waste(const Hv__BackupRun *run);

/* ---- usage.c */
/* Adds what is known about room to the result of a job. `r` may be NULL. */
void usage_tell(struct store *s, struct repo *r, Hv__BackupResult *result);
/* The same for the repositories that the work does not name as known. */
void usage_survey(struct store *s, const Hv__BackupWork *work, Hv__BackupResult *result);
Hv__BackupUsage *usage_read(struct store *s);

/* ---- copy.c: the verb COPY, up to its retention */
/* Returns the repository that has got the copies, with a shared lock. *ret has all its points. */
struct repo *copy_points(const Hv__BackupRun *run, struct points *ret, Hv__BackupResult *result);

/* ---- configuration.c */
/* Stores the cluster's configuration, and fills in the run's work for a COMMIT. */
struct repo *configuration_store(const Hv__BackupRun *run);
Hv__BackupConfiguration *configuration_read(const Hv__BackupRun *run);

/* ---- list.c */
Hv__BackupList *list_points(struct store *s, const char *vm,
			    const char *only); /* BackupQuery.uuids */
/* As after contents_load_lists(). */
struct opened {
	struct repo *repo;
	struct points points;
};
/* Gives the query's point, and in the zeroed *ret its repository, which is mostly read only once for both. */
Hv__BackupPoint *list_and_choose(struct store *s, const Hv__BackupQuery *q, struct opened *ret);
/* Of all VMs, without the points that a later one of the same cluster makes needless. `until_s` may be 0. */
Hv__BackupList *list_latest_points(struct store *s, uint64_t until_s);

/* ---- inventory.c */
Hv__BackupInventory *inventory_read(const Hv__BackupRun *run);

/* ---- contents.c */
struct contents {
	struct repo *repo;
	json_t *top, *manifest;
	const Hv__SalvageOrder *salvage; /* NULL: damage ends the program */
	bool lacks_manifest;		 /* it is made from the trees, and has no attributes */
};
/* `lock`: takes a reader's lock. */
struct contents open_point(struct store *s, const char *uuid, const char *id, bool lock);
/* The same in two steps, between which a salvage is prepared. */
void contents_load_lists(struct repo *r, bool lock, struct points *ret);
void contents_open(struct contents *c, const struct points *points, const char *id);
/* In a salvage `data` is NULL if the file is lost. */
struct bytes point_file(const struct contents *c, const char *name);
/* The disk's entry in the manifest; NULL: it is not in the point. */
const json_t *stored_disk(const struct contents *c, const char *name);
Hv__BasisDisk *point_disk(const struct contents *c, const char *name);

/* ---- salvage.c */
/* Makes the run's other targets fallbacks of the repository. Does nothing if `order` is NULL. */
void salvage_begin(struct contents *c, const Hv__BackupRun *run, const Hv__SalvageOrder *order);
/* Stand-ins for a point's lost manifest and definition. */
json_t *salvage_manifest(const struct contents *c);
struct bytes salvage_definition(const struct contents *c, const Hv__BackupPoint *point);
/* Adds the `lost` chunks of these segments to one disk's report. */
void salvage_note(Hv__Salvage *report, const Hv__BasisDisk *d, const uint8_t *lost, size_t first,
		  size_t end);
void salvage_add(Hv__Salvage *all, const Hv__Salvage *of_disk);
/* Fails if something is lost, unless the order accepts that. */
void salvage_check(const Hv__SalvageOrder *order, const Hv__Salvage *report);

/* ---- point_server.c */
/*
 * Serves each disk read-only by NBD, under its name, from threads of its own. Returns when the socket
 * listens. A damaged chunk is EIO for the request that needs it. An idle server counts as activity.
 */
void point_serve(const struct contents *c, const char *socket_path);
/* Since the server has had a client, or was started. 0: it has one now. */
uint64_t point_server_idle_us(void);

/* ---- files.c: the verb "files" */
void serve_files(const Hv__BackupRun *run);

/* ---- fill_server.c */
/* Returns in a child, before any thread is made. The parent ends when the child listens or has failed. */
void fill_server_detach(void);
void fill_server_run(const Hv__BackupRun *run);

/* ---- restore.c */
/* The query's `point`, or else the newest that is not damaged, if possible of sound disks. */
Hv__BackupPoint *choose_point(const Hv__BackupList *list, const Hv__BackupQuery *q);
bool restores_disk(const struct contents *c, const Hv__BackupQuery *q, const char *target);
Hv__BackupSource *point_source(const struct contents *c, const Hv__BackupPoint *point,
			       const char *target);
Hv__BackupPlan *restore_plan(const Hv__BackupRun *run);

/* ---- restore_files.c */
/* Has a disk a checkpoint? Then an outage ends the program with RESTORE_WAITS. */
extern atomic_bool restore_has_work;
/* NULL: it is no salvage. */
Hv__Salvage *restore_files(const Hv__BackupRun *run);

/* ---- restore_folder.c */
/* The file's folder, or the parent of a VM's own folder. Malloc'ed. */
char *folder_above(const char *file);
/* The parent of the new folder of a restore in place, unless one is named. Malloc'ed. */
char *folder_in_place(const struct contents *c, const Hv__BackupQuery *q);
struct kept;
bool is_in_storage_of(const struct kept *k, const char *folder);

/* ---- restore_skipped.c: the disks that are not in the point. Texts are malloc'ed. */
/* The plan's XML with their sources in `present`, as snapshot_xml_with_present_disks() gives it. */
char *skipped_as_in(const Hv__VmPlan *plan, const char *present, char **ret_gone);
/* For a VM that the cluster no longer has. `then` is the point's definition. */
void skipped_follow_removal(Hv__BackupPlan *answer, const char *then);

/* ---- restore_template.c */
/* The new definition `xml`, with a template's disks at their present paths. Malloc'ed. */
char *template_plan(Hv__BackupPlan *answer, const Hv__BackupQuery *q, const char *xml);
void template_make_folders(const Hv__VmPlan *plan);

/* ---- restore_places.c */
/* plan_place() for the portable `doc`, with each disk in its own place. `then_xml` is the point's. */
void places_plan(const struct contents *c, const Hv__BackupQuery *q, const char *then_xml,
		 xmlDocPtr doc, Hv__BackupPlan *answer);
/* Fills in the answer's `disks` from the VM's definition after the restore. */
void places_list(Hv__BackupPlan *answer, const char *xml);

/* ---- replace.c. The new definition is in the plan's Replacement. */
Hv__BackupPlan *replace_plan(const Hv__BackupRun *run);
/* NULL: the plan has no new file for this disk. */
const Hv__NewFile *file_of_disk(const Hv__VmFiles *files, const char *target);

#endif
