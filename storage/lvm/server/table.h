/* SPDX-License-Identifier: GPL-2.0-or-later */
/* table.h - a catalog in memory: what makes one valid, finding and changing its rows. No I/O. */
#ifndef HV_STORAGE_LVM_SERVER_TABLE_H
#define HV_STORAGE_LVM_SERVER_TABLE_H

#include "base/size.h"
#include "base/summed.h"
#include "proto/lun_place.h"
#include "proto/message.h"
#include "storage/lvm/label.h"
#include "storage/room.h"

#include <sys/param.h>

/* The catalog's volume: label and witness, a block for each volume's date, two copies of the table, small files. */
#define DATES_AT (4 * HV_MIB)
#define TABLES_AT (8 * HV_MIB)
#define TABLE_BYTES (8 * HV_MIB)
#define BLOBS_AT (TABLES_AT + 2 * TABLE_BYTES)
#define OWN_MIN_BYTES (64 * HV_MIB)
#define OWN_NAME "catalog"

#define SMALL_MAX (2 * HV_MIB)
#define LVM_METADATA_MAX (64 * HV_MIB)
#define MAX_ENTRIES 20000
#define TOP_FOLDER 1
#define GROUP_LEN 30 /* "hv" and hexadecimal digits */

extern const struct summed_kind table_kind, table_copy_kind;

bool group_valid(const char *group);
/* Why nothing may rely on the table, such as an extent with two owners. NULL: it is valid. */
const char *table_fault(const Hv__LunCatalog *t);

/* NULL: there is none. */
Hv__LunEntry *table_entry(const Hv__LunCatalog *t, uint64_t number);
Hv__LunEntry *table_child(const Hv__LunCatalog *t, uint64_t parent, const char *name);
/* `path` counts from the top folder. */
Hv__LunEntry *table_resolve(const Hv__LunCatalog *t, const char *path);
Hv__LunVolume *table_volume(const Hv__LunCatalog *t, uint64_t number);
bool table_is_empty(const Hv__LunCatalog *t, uint64_t folder);
/* Is the entry `folder`, or below it? */
bool table_lies_in(const Hv__LunCatalog *t, uint64_t number, uint64_t folder);
/* Its file was deleted, or has never got it. */
bool table_is_unused(const Hv__LunCatalog *t, const Hv__LunVolume *v);
/* 0 for NULL. */
uint64_t table_capacity(const Hv__LunVolume *v);
uint64_t table_bytes(const Hv__LunCatalog *t);
/* With unused volumes, which are removed before a lack of room counts. */
uint64_t table_free_bytes(const Hv__LunCatalog *t);
/* Of the volumes below a folder. */
uint64_t table_bytes_in(const Hv__LunCatalog *t, uint64_t folder);
struct space table_space(const Hv__LunCatalog *t);

Hv__LunEntry *table_add_entry(Hv__LunCatalog *t, uint64_t parent, const char *name);
void table_drop_entry(Hv__LunCatalog *t, uint64_t number);
/* Without extents. There must be fewer than LUN_MAX_VOLUMES. */
void table_add_volume(Hv__LunCatalog *t, uint64_t number);
void table_drop_volume(Hv__LunCatalog *t, uint64_t number);
/* Takes its extents away. */
void table_clear_volume(Hv__LunVolume *v);
/* Leaves a file the first `bytes` of its volume, in whole extents. Its length stays, by which others know that it is unchanged. */
void table_cut_file(Hv__LunCatalog *t, uint64_t number, uint64_t bytes);
/* Does `now` have the first `bytes` of `then`, in the same extents? */
bool table_volume_keeps(const Hv__LunVolume *now, const Hv__LunVolume *then, uint64_t bytes);
/* A place that no blob of `t` uses, and that leaves `spare` bytes at the end. 0: there is none. */
uint64_t table_blob_place(const Hv__LunCatalog *t, uint64_t bytes, uint64_t spare);

/*
 * survey.c: takes over what LVM has allocated, from the lines of SURVEY_FIELDS, which it changes. A volume may
 * only be larger there. Returns how LVM contradicts the table (malloc'ed), which is then unusable; or NULL.
 */
#define SURVEY_FIELDS "pv_uuid,pv_pe_count,pvseg_start,pvseg_size,seg_start_pe,lv_name"
char *survey_merge(Hv__LunCatalog *t, char *report);
/* LVM's UUID of a LUN, which so tells whose LUN it is. Malloc'ed. */
char *survey_uuid(const char *group, size_t lun);

#endif
