/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * source.h - a VM's disks as vm-backup and vm-replica read them. Every error ends the program.
 *
 * A running VM is read in short jobs of libvirt. Each job serves the disks by NBD as they were at its
 * beginning, tells what has changed since the job before, and begins a new bitmap:
 *
 *   live_connect, then for each job: live_look, live_find_bitmap, live_try_turn, live_begin, live_end
 *
 * The caller saves the new bitmap's name with each disk's `layer`, and only then calls live_tidy().
 */
#ifndef HV_HYPERVISOR_VM_BACKUP_SOURCE_H
#define HV_HYPERVISOR_VM_BACKUP_SOURCE_H

#include "hypervisor/backup/pull.h"
#include "hypervisor/guest/freeze.h"
#include "hypervisor/vm_files/vm_files.h"

#include <jansson.h>

#define LIVE_JOB_MS 10000
/* A guest may write faster than its disks are read. After so many passes a job runs to its end. */
#define LIVE_PASSES_MAX 3
#define LIVE_LITTLE_BYTES (128ULL << 20) /* so much is read in the job that begins under a freeze */
#define LIVE_TURN_POLL_MS 20
#define LIVE_CHANGES "changes" /* the bitmap that a job exports */

/* ---- source.c */
struct source {
	xmlDocPtr doc; /* the cluster's definition */
	char *const *skipped;
	size_t n_skipped;
};
/* Is this <disk> read? */
bool source_has(const struct source *s, xmlNodePtr disk);
/* Why it cannot be read, as words that follow "disk vda"; NULL: it can. */
const char *source_obstacle(xmlNodePtr disk, bool live);
/* For a stopped VM. `origin` is the layer in which the bitmap was made. */
bool source_has_bitmap(xmlNodePtr disk, const char *bitmap, const char *origin);

/* ---- source_live.c */
/* The pointers are valid until the next look. */
struct live_disk {
	const char *name, *layer; /* the top one */
	xmlNodePtr top;
	uint64_t bytes;
	bool tracked;	  /* it can have a bitmap */
	bool incremental; /* it has the latest one, which can be trusted */
	uint64_t changed_bytes;
};
struct live {
	/* Set by the caller, who may change the bitmap before the first job. */
	const struct source *source;
	enum pull_user user;
	char *prefix, *bitmap; /* of the caller's bitmaps; the latest */

	virDomainPtr domain;
	char *folder, *socket; /* of the scratch files; of the job */
	int turn;
	bool had_turn;
	json_t *nodes;
	xmlDocPtr doc;
	struct live_disk disks[FILES_MAX];
	size_t count;
};
#define LIVE_EACH(d, l) for (struct live_disk *d = (l)->disks; d < (l)->disks + (l)->count; d++)

void live_connect(struct live *l, const char *uri, const char *uuid);
/* Before each job, because somebody may change the VM with virsh between two. */
void live_look(struct live *l);
/* Sets `incremental` and `changed_bytes`. `origin` is the layer in which the bitmap was made. */
void live_find_bitmap(const struct live *l, struct live_disk *d, const char *origin);
/* False: another program's job is open. */
bool live_try_turn(struct live *l);

struct live_job {
	bool all;    /* also the disks that are not tracked */
	bool freeze; /* needs freeze_init() */
	uint32_t freeze_timeout_s;
	/* Results: */
	uint64_t time_s;
	bool frozen;
	struct not_frozen cause;
};
void live_begin(struct live *l, struct live_job *job);
/* Ends the job, and the turn. */
void live_end(struct live *l);
/* Removes the bitmaps that had this prefix at the last look, but for the latest. */
void live_tidy(const struct live *l, const char *prefix);

#endif
