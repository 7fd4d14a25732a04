/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_files.h - the files of a copy on another host of the cluster (doc/internals/host-replica.md).
 *
 * The copy is in a folder of its own in each local storage, never at the VM's paths, so nothing can
 * start on it by mistake. Its keeper gets a definition that names those files.
 */
#ifndef HV_HYPERVISOR_VM_REPLICA_HOST_FILES_H
#define HV_HYPERVISOR_VM_REPLICA_HOST_FILES_H

#include "hypervisor/vm_replica/keep.h"
#include "proto/host_copy.h"

/* A disk, NVRAM, firmware state or seed on local storage. */
struct host_file {
	char *own, *copy, *old; /* its path as the VM's, in the copy, and among the old disks */
	bool is_disk;
	bool is_raw; /* what looks like a header is the guest's data */
	bool stays;  /* at `own`, because another image needs it */
};
struct host_files {
	struct host_file *at;
	size_t count;
};
#define HOST_FILES_EACH(f, files)                                                                  \
	for (const struct host_file *f = (files)->at; f < (files)->at + (files)->count; f++)

/* Fails if a storage of theirs is not mounted. */
struct host_files host_files_of(const Hv__ReplicaDuty *duty);
void host_files_done(struct host_files *files);
/* Makes the folder of that file, if it is missing. */
void host_make_folder(const char *path, const char *uuid);
/* Renames durably. A missing file has been moved already, or the VM has never had it. */
void host_move(const char *from, const char *to, const char *uuid);
/* The user of the question's files, malloc'ed, or NULL. vm-files searches, because a storage may hang. */
char *host_ask_need(const Hv__NeedQuestion *q);
/* The innermost local storage that holds the file, or NULL. */
const char *host_storage_of(const Hv__KeepDuty *keep, const char *path);
/* `prefix`: HOST_COPY_FOLDER or OLD_DISKS_FOLDER. */
char *host_folder(const Hv__ReplicaDuty *duty, const char *storage, const char *prefix);

/* Both do nothing for a copy at another site. The first replaces the duty's definition with the copy's. */
void host_redirect(Hv__ReplicaDuty *duty);
/* The folder that has the keeper's state; NULL: none has. */
char *host_home(const Hv__ReplicaDuty *duty);

/* host_chores.c. Returns the exit status. */
int host_do_chores(const Hv__ReplicaRun *run);

#endif
