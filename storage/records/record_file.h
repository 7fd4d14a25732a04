/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * record_file.h - a VM's record as a file: its name and its bytes (doc/internals/records.md). No I/O.
 *
 * In a folder the name is VM_FOLDER_MARK and the UUID. In a VM folder that name also says whose folder
 * it is, so the record of any other VM has RECORD_GUEST_SUFFIX there.
 */
#ifndef HV_STORAGE_RECORDS_RECORD_FILE_H
#define HV_STORAGE_RECORDS_RECORD_FILE_H

#include "proto/ids.h"
#include "proto/message.h"
#include "proto/record_kind.h"

#define RECORD_GUEST_SUFFIX ".record"

/* False: it is not the name of a record in a folder. */
bool record_name_read(const char *name, char ret_uuid[HV_UUID_LEN + 1]);
/* For a search for images, whose time would double in a folder where each disk has its record. */
static inline bool record_is_name(const char *name)
{
	char uuid[HV_UUID_LEN + 1];

	return record_name_read(name, uuid);
}

/* The caller frees `data`. */
ProtobufCBinaryData record_file_pack(const Hv__VmRecord *r);
/* Gives `found` the record, or a fault and its text. A `found->uuid` that is set must be the record's. */
void record_file_read(ProtobufCBinaryData file, Hv__FoundRecord *found);
/* The same for a file in that folder, where it may be an empty mark. */
void record_file_read_in(const char *folder, ProtobufCBinaryData file, Hv__FoundRecord *found);
/* Drops the record that it may have. */
void record_set_fault(Hv__FoundRecord *found, Hv__FoundRecord__Fault fault, const char *text);

/* Index, date and level do not count. */
bool records_say_the_same(const Hv__VmRecord *a, const Hv__VmRecord *b);

#endif
