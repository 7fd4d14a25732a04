/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file_call.h - single calls on files of VMs, made by storage-probe.
 *
 * A thread of hypervisord that made them itself would hang as long as the storage does, and its job
 * with it. Any thread but the main loop's.
 */
#ifndef HV_HYPERVISOR_STORAGE_FILE_CALL_H
#define HV_HYPERVISOR_STORAGE_FILE_CALL_H

#include "base/base.h"
#include "storage/deletion.h"

/* NAME, word, seconds that it may take (DELETE: without progress), and what it does or returns */
#define FILE_CALLS(X)                                                                              \
	X(LINK_MODE, "link-mode", 20)	    /* st_mode; a link is not followed */                  \
	X(MODE, "mode", 20)		    /* st_mode */                                          \
	X(LOCKED, "locked", 20)		    /* 1 if a process has locked a part of the file */     \
	X(FREE_BYTES, "free", 20)	    /* only for a hypervisord of 0.17.0 */                 \
	X(DISK_BYTES, "disk-bytes", 5)	    /* the guest's, of a regular qcow2 file; else 0 */     \
	X(SUBCLUSTERS, "subclusters", 20)   /* 1 for such a file with subclusters */               \
	X(USED_BYTES, "used-bytes", 20)	    /* on its storage */                                   \
	X(COPIED_BYTES, "copied-bytes", 20) /* with the holes, if its storage hides them */        \
	X(DEVICE, "device", 20)		    /* st_dev */                                           \
	X(DATE, "date", 20)		    /* of its last write, in ns; 0: no regular file */     \
	X(UNDATE, "undate", 20)		    /* makes DATE 0 until the next write */                \
	X(UNCACHE, "uncache", 300)	    /* see uncache_path() */                               \
	X(DELETE, "delete", 300) /* and syncs its folder; only a missing folder gives ENOENT */    \
	X(SYNC, "sync", 300)	 /* the file and its folder */

enum file_call {
#define X(NAME, word, seconds) FILE_##NAME,
	FILE_CALLS(X)
#undef X
};

/*
 * False: errno, which is ETIMEDOUT if the storage does not answer; the call may then still take
 * effect. `ret` may be NULL.
 */
bool file_call(enum file_call call, const char *path, uint64_t *ret);
struct job;
/* The only way to FILE_DELETE. Its progress counts as that of the job, which may be NULL. */
bool file_call_delete(const char *path, struct job *j, enum deletion reason);
/* The path with its links resolved, or as it is. Malloc'ed. NULL: the storage does not answer. */
char *file_real_path(const char *path);

#endif
