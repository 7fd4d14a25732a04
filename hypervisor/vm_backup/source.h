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
#include "hypervisor/vm_backup/image.h"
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
/*
 * May this disk replace a copy, or push out a point? HV_OK; or with *ret_why (malloc'ed) HV_CORRUPT,
 * or HV_IO and errno if it cannot be judged. Only qcow2 files and devices have tables that tell.
 */
enum hv_rc source_judge(xmlNodePtr disk, bool live, char **ret_why);
/*
 * The same for the original of an imported disk, which has no tables that tell. It is quick, and is due
 * after each reading, too. Only the cluster's definition has the right note, and libvirt's has not.
 */
enum hv_rc source_judge_original(xmlNodePtr disk, bool live, char **ret_why);
/* What no table tells, but a comparison with the copy or the former point does. With the disk's name. */
#define SOURCE_LOST_DATA                                                                           \
	"disk %s is damaged: it reads zeros where it had data that the guest has not changed"
/* For a stopped VM. `origin` is the layer in which the bitmap was made. */
bool source_has_bitmap(xmlNodePtr disk, const char *bitmap, const char *origin);
/* "POOL/IMAGE" if the disk is a whole raw image of Ceph; else NULL. */
const char *source_image(xmlNodePtr disk);
/* For a stopped VM: the changes of such an image since the basis; else NULL. The caller frees. */
uint8_t *source_image_changes(xmlNodePtr disk, uint64_t bytes, const char *bitmap,
			      const char *origin);

/* ---- source_live.c */
struct live_image {
	struct volume_facts facts;
	uint64_t bytes;
	char *trouble;	  /* why it is not tracked; "": it is; NULL: not known yet */
	bool prepared;	  /* it has the next bitmap and snapshot */
	uint8_t *changes; /* since the former job or basis; NULL: not known */
	uint8_t
	    *window; /* where the latest job may differ from its snapshot; NULL: there was no job */
};
/* The pointers are valid until the next look. */
struct live_disk {
	const char *name, *layer; /* the top one */
	xmlNodePtr top;
	const json_t *node;
	struct live_image *image; /* NULL: it is none of Ceph */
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
	char digits[8];	       /* with which the random part of their names begins */
	bool tracks_images;
	char *
	    snapshot; /* the former bitmap after which the images' snapshots are named; NULL: `bitmap` */
	bool
	    keeps_snapshot; /* the next job takes none, and adds to the window. Not for the first job */
	char **others;	    /* prefixes of other targets, whose snapshots stay */
	size_t n_others;

	virDomainPtr domain;
	char *folder, *socket; /* of the scratch files; of the job */
	char *agent_mark; /* see pull.h; never freed. NULL: the VM has no channel for an agent */
	int turn;
	bool had_turn, had_job;
	char *next; /* the bitmap that the next job begins */
	struct live_image images[FILES_MAX];
	json_t *nodes;
	xmlDocPtr doc;
	struct live_disk disks[FILES_MAX];
	size_t count;
};
#define LIVE_EACH(d, l) for (struct live_disk *d = (l)->disks; d < (l)->disks + (l)->count; d++)

void live_connect(struct live *l, const char *uri, const char *uuid);
/* Before each job, because somebody may change the VM with virsh between two. */
void live_look(struct live *l);
/*
 * Sets `incremental` and `changed_bytes`; for an image also `tracked` and `layer`. `origin` is the layer
 * in which the bitmap was made. No live_tidy() may follow before the job.
 */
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
/* In a job, for an incremental disk: sets the bit of each chunk that has changed. */
void live_mark_changes(const struct live *l, const struct live_disk *d, uint32_t chunk_bytes,
		       uint8_t *bits);
/* Ends the job, and the turn. */
void live_end(struct live *l);
/* Removes the bitmaps that had this prefix at the last look, but for the latest. */
void live_tidy(const struct live *l, const char *prefix);

/* ---- source_image.c, for source_live.c */
void live_image_find(const struct live *l, struct live_disk *d, const char *origin);
/* Before a job begins, and right after that. */
void live_images_prepare(struct live *l);
void live_images_take(struct live *l);
void live_images_tidy(const struct live *l);

#endif
