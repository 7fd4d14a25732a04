/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_backup.h - the parts of the program vm-backup (main.c). Every error ends it. */
#ifndef HV_HYPERVISOR_VM_BACKUP_VM_BACKUP_H
#define HV_HYPERVISOR_VM_BACKUP_VM_BACKUP_H

#include "backup/basis.h"
#include "backup/upkeep.h"
#include "hypervisor/vm_files/vm_files.h"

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
/* Ends the program if the scratch files of libvirt's job run out of room. */
extern atomic_bool watch_scratch;

/* ---- read.c: the verb READ */
struct reading {
	const Hv__BackupRun *run;
	struct disk_writer writer;
	xmlDocPtr doc;
	Hv__BackupBasis *former;
	Hv__BackupBasis *disks; /* all that the point is to have */
	Hv__BackupDraft *draft;
	Hv__FirmwareState *firmware;
	char note[HV_TEXT_MAX];
};
Hv__BackupResult *read_vm(const Hv__BackupRun *run);
/* Does this <disk> go into the point? */
bool is_stored(const struct reading *r, xmlNodePtr disk);
/* Adds a disk with everything unread. */
Hv__BasisDisk *add_disk(struct reading *r, const char *name, uint64_t bytes);
/* Is `path` the layer in which the disk's bitmap was made? `d` may be NULL. */
bool is_bitmap_origin(const Hv__BasisDisk *d, const char *path);

/* ---- read_live.c, read_stopped.c: both fill in `disks`, `firmware`, and time and consistency */
void read_live(struct reading *r);
void read_stopped(struct reading *r);

/* ---- server.c: qemu-nbd, for a disk that no VM has open */
struct server {
	struct program *program;
	char *folder, *socket;
	struct nbd nbd;
};
/* Takes no lock, so the VM may start meanwhile. `bitmap` is exported too, unless it is NULL. */
void server_start_reading(struct server *s, const Hv__BackupRun *run, xmlNodePtr disk,
			  const char *bitmap);
void server_start_writing(struct server *s, const Hv__BackupRun *run, const char *name,
			  const char *path);
void server_stop(struct server *s, bool written);

/* ---- keep.c: the other verbs of a BackupWork */
Hv__BackupResult *keep_points(const Hv__BackupRun *run);

/* ---- list.c */
Hv__BackupList *list_points(struct store *s, const char *vm);

/* ---- restore.c */
Hv__BackupPlan *restore_plan(const Hv__BackupRun *run);
void restore_files(const Hv__BackupRun *run);

#endif
