/* SPDX-License-Identifier: GPL-2.0-or-later */
/* carry.h - what offering, receiving and dropping local files share. carry.c explains the record. */
#ifndef HV_HYPERVISOR_VM_FILES_CARRY_H
#define HV_HYPERVISOR_VM_FILES_CARRY_H

#include "hypervisor/vm_files/vm_files.h"

#include <sys/stat.h>

#define CARRIED_MAX 512 /* disks, their bases, and a whole snapshot tree */
#define ANY_MIGRATION UINT64_MAX
#define SHARING(name) HV__CARRIED_FILE__SHARING__##name

/* Returns the path of the VM's record, which stays locked until the program ends. */
char *carry_record_lock(const Hv__Carry *carry);
/* NULL: there is none of this migration. */
Hv__Carry *carry_record_read(const char *path, uint64_t migration);
/* The record of the latest migration, read without the lock; or NULL. */
Hv__Carry *carry_record_latest(const char *state_dir, const char *uuid);
void carry_record_write(const char *path, const Hv__Carry *carry);
/* Fails if another image lies on a file that a drop deletes. */
void carry_check_need(const Hv__Carry *carry);
void carry_delete_recorded(const Hv__Carry *record);

/* Notes the inode and birth time of `path` in `file`. */
struct statx carried_identify(const char *path, Hv__CarriedFile *file);
/* Has another file than the recorded one its name? */
bool carried_is_replaced(const Hv__Carry *record, const Hv__CarriedFile *file);
bool carried_is_firmware_copy(const Hv__Carry *carry, const Hv__CarriedFile *file);
/* Its name while it is being received. */
char *carried_partial(const Hv__Carry *carry, const Hv__CarriedFile *file);
/* The folder that each host has, also without the VM. */
char *carried_place(const Hv__CarriedFile *file);

/* Does it go through carry_stream.h? */
static inline bool carried_is_streamed(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	return file->layer || (carry->stopped && *file->disk);
}

#endif
