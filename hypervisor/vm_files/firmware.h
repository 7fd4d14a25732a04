/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firmware.h - a VM's firmware state: its NVRAM, and the state of its emulated TPM.
 *
 * libvirt keeps the TPM's state, and the NVRAM of most VMs, on the host's own disk, and swtpm before
 * 0.8 cannot migrate a state that is shared. So these files stay local, and one file beside the VM's
 * disks, or an object in their Ceph pool, has a copy of them. Each host brings the copy up to date when
 * its files change (hypervisor/running/firmware_watch.h), and puts it in place before each start.
 *
 * The copy counts, with these exceptions. A local file replaces its part of the copy
 *  - while the guest runs with it;
 *  - if the guest ran with it last, and has written to it since the copy;
 *  - if the guest ran with it, the copy could not be written, and is still the same (FIRMWARE_AHEAD);
 *  - if it is newer, and this host has never offered it or the part was only found, too. Files from
 *    before the VM was in the cluster, or from release 0.4.0, get in this way.
 *
 * An NVRAM that a former VM of the same name has left never counts.
 *
 * A local file that loses is kept as FILE.replaced if this host has never offered it or has failed to,
 * and before it is overwritten if it is newer or the first.
 */
#ifndef HV_HYPERVISOR_VM_FILES_FIRMWARE_H
#define HV_HYPERVISOR_VM_FILES_FIRMWARE_H

#include "hypervisor/definition/firmware_files.h"
#include "storage/small_file.h"
#include "hypervisor/vm_files/util.h"

#define FIRMWARE_KINDS 3

/* ---- firmware_state.c: the file, which doc/internals/formats.md describes */
/*
 * `path` may name an object (small_file.h). A file in KEPT_SPARE_FOLDER stands in for it until its pool keeps
 * files (storage/rbd/pools.h). NULL: there is no such file.
 */
Hv__FirmwareState *firmware_state_read(const char *path);
void firmware_state_write(const char *path, const Hv__FirmwareState *state);
void firmware_state_delete(const char *path);
/* The path or its kept_firmware_file(), whichever is written now. Malloc'ed. */
char *firmware_state_place(const char *path);
/* For such a place, with the version of small_file.h. */
Hv__FirmwareState *firmware_state_load(const char *place, uint64_t *ret_version);
bool firmware_state_store(const char *place, const Hv__FirmwareState *state, uint64_t version);
/* False: it is missing or damaged. */
bool firmware_state_is_sound(const char *place);
/* NULL if there is none. `state` may be NULL. */
Hv__FirmwarePart *firmware_part(const Hv__FirmwareState *state, Hv__FirmwarePart__Kind kind);
/* Replaces the part of this kind with one that has a copy of the data, as of now. */
Hv__FirmwarePart *firmware_part_set(Hv__FirmwareState *state, Hv__FirmwarePart__Kind kind,
				    ProtobufCBinaryData data);
/* By the clock that dates files. */
uint64_t firmware_now_s(void);
bool firmware_same(ProtobufCBinaryData a, ProtobufCBinaryData b);

/* ---- firmware_local.c: this host's files */
/* Sets `nvram_local` if an NVRAM outside libvirt's folder is on the host's own disk. True: it was set. */
bool firmware_find_local(Hv__FirmwareFiles *files);
/* A regular file that is not empty. */
bool firmware_is_plain(const char *path, struct stat *ret);
/* Keeps the local file as FILE.replaced, unless it has the part's data. */
void firmware_set_aside(const Hv__FirmwareFiles *files, const Hv__FirmwarePart *part);
/* Gives the local file the part's data, or removes it if there is none. */
void firmware_put_local(const Hv__FirmwareFiles *files, const Hv__FirmwarePart *part);
/* Is the NVRAM as another VM of this name has left it, which was renamed or removed since? */
bool firmware_is_foreign(const Hv__FirmwareJob *job);
void firmware_note_owner(const Hv__FirmwareJob *job);
/* A note of fixed length in the state directory. A failure of the host's own disk is ignored. */
void firmware_mark_write(const char *path, const char *text);
/* Also what was set aside. */
void firmware_delete_local(const Hv__FirmwareFiles *files, Hv__FirmwarePart__Kind kind);

/* ---- firmware.c. Each carries out the verb of its name; what it prints is for the administrator. */
void firmware_sync(const Hv__FirmwareJob *job);
/* Prints FIRMWARE_IN_PLACE as soon as the VM may start, whether or not the rest succeeds; then a warning. */
void firmware_start(const Hv__FirmwareJob *job);
/* Before a migration to this host: makes a missing NVRAM, which the guest then overwrites. */
void firmware_expect(const Hv__FirmwareJob *job);
/* Makes a missing shared NVRAM from its template, where libvirt cannot. */
void firmware_provide(const Hv__FirmwareJob *job);
void firmware_snapshot(const Hv__FirmwareJob *job);
/* A snapshot right before a revert: a repeated step must not take the reverted state. */
void firmware_former(const Hv__FirmwareJob *job);
void firmware_check(const Hv__FirmwareJob *job);
void firmware_revert(const Hv__FirmwareJob *job);
/* Its second half: the stopped VM gets the parts that `then` has. That may be NULL. */
void firmware_go_back(const Hv__FirmwareJob *job, const Hv__FirmwareState *then);
/* Merges the former copy into the new one, and keeps both: the VM may not get its new definition. */
void firmware_precede(const Hv__FirmwareJob *job);
/* The next start takes the template of the NVRAM. */
void firmware_blank(const Hv__FirmwareJob *job);
void firmware_delete(const Hv__FirmwareJob *job);
/* The latest state of a stopped VM, with a shared NVRAM too. A part that is missing has no data. */
Hv__FirmwareState *firmware_latest(const char *xml, const char *state_dir);
/* The latest NVRAM, malloc'ed; empty: the VM has none yet. Fails if only `last_host` has it. */
ProtobufCBinaryData firmware_nvram_read(const Hv__FirmwareJob *job);
/* Replaces that of a stopped VM atomically. */
void firmware_nvram_write(const Hv__FirmwareJob *job, ProtobufCBinaryData nvram);

/* ---- firmware_carry.c: clone, export and import have each part as a plain file */
void firmware_list(xmlDocPtr doc, Hv__VmFiles *files);
const char *firmware_file_name(Hv__FirmwarePart__Kind kind);
bool firmware_is_file(const Hv__NewFile *file);
/* Writes a part of this VM to `path`. False: nothing was written. */
bool firmware_extract(const Hv__FirmwareState *state, const Hv__NewFile *file, const char *path);
/* Goes before each remark of one run. */
const char *firmware_remark_separator(void);
/* Prints which parts have no data. */
void firmware_tell_missing(const Hv__FirmwareState *state);
/* Turns the plain files of local parts in the new VM's folder into its copy. */
void firmware_adopt(const Hv__VmPlan *plan);

#endif
