/* SPDX-License-Identifier: GPL-2.0-or-later */
/* in_folder.h - VMs' records in a folder, for helper programs. No link is followed to a record. */
#ifndef HV_STORAGE_RECORDS_IN_FOLDER_H
#define HV_STORAGE_RECORDS_IN_FOLDER_H

#include "storage/records/record_file.h"

/* With its faults, and the facts of the disks beside it. NULL: there is no such file. */
Hv__FoundRecord *record_read_in_folder(const char *path);
/*
 * After the deletion of disks: drops the VM's record in the folder if none of its disks is left there.
 * In the VM's own folder the empty mark stays. Never fails, since clusterd repeats it.
 */
void record_tidy_folder(const char *folder, const char *uuid);
/* Calls record_tidy_folder() for each record that names this deleted disk, whose VM is unknown. */
void record_tidy_beside(const char *disk);
/* Deletes the VM's mark or record, and what a writer has begun there. */
void record_clear_folder(const char *folder, const char *uuid);

#endif
