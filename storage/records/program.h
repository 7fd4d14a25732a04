/* SPDX-License-Identifier: GPL-2.0-or-later */
/* program.h - the parts of vm-records. An error ends the program (base/fail.h). */
#ifndef HV_STORAGE_RECORDS_PROGRAM_H
#define HV_STORAGE_RECORDS_PROGRAM_H

#include "base/fail.h"
#include "base/text.h"
#include "storage/records/record_file.h"

/* Of plain folders; VM folders are searched one level deeper. A survey only tidies, and comes every few minutes. */
#define SEARCH_DEPTH 32
#define SURVEY_DEPTH 4
#define TOO_DEEP "its folders are nested too deeply"

/* Names of records. */
struct record_names {
	unsigned depth; /* to which the place is searched */
	char **at;
	size_t n_at;
	char *gap; /* why a part of the place was not searched; NULL: all was */
};

/* What a site holds for one VM. */
struct site {
	const char *name;
	char *file;		/* of the record, whether or not there is one */
	Hv__FoundRecord *found; /* NULL: there is none */
	bool has_disk;
	uint64_t version; /* the kind's own */
};

/* What differs between a folder and a pool. */
struct record_verbs {
	void (*list)(const Hv__RecordJob *job, struct record_names *ret);
	/* Returns the first of the files, as record_read_in_folder() does. The others are likely to follow. */
	Hv__FoundRecord *(*read)(const Hv__RecordJob *job, char *const *files, size_t count);
	/* Fills in the site of an order. `disks` are the VM's there. */
	void (*look)(const Hv__RecordJob *job, size_t order, char *const *disks, size_t n_disks,
		     struct site *site);
	/* Leaves nothing behind if the disks are deleted meanwhile. */
	void (*put)(const Hv__RecordJob *job, const struct site *site, const Hv__VmRecord *r);
	/* For a record without disks. */
	void (*drop)(const Hv__RecordJob *job, const struct site *site);
};
extern const struct record_verbs folder_records, pool_records;
extern const struct record_verbs lun_records; /* has only the first two */

/* Around the search of an export that is no storage yet. False: this host cannot try it. */
bool nfs_records_enter(const Hv__RecordJob *job);
void nfs_records_leave(const Hv__RecordJob *job);

void records_write(const struct record_verbs *verbs, Hv__RecordJob *job);

#endif
