/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot_compare.h - brings a VM's snapshot tree in line with its files.
 *
 * PURE. The tree of a restored VM is as old as its backup, and files may be deleted by hand. A host
 * surveys the files, and what has happened follows from how the snapshot task works:
 *
 *   a snapshot's definition is gone    the snapshot was deleted
 *   an overlay is gone                 it was merged into the file below, or discarded by a revert
 *   an overlay is not listed           a later snapshot or revert has made it (a stranger)
 *
 * A disk's present state is a *branch*: an image that no snapshot names and nothing lies on. A disk
 * whose file is gone moves to the only branch. Where there is a choice the administrator is asked,
 * and answers with `vm overlay`. Nothing becomes removable that may hold a present state.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_SNAPSHOT_COMPARE_H
#define HV_RESOURCE_CONTROLLER_TASK_SNAPSHOT_COMPARE_H

#include "proto/snapshot.pb-c.h"
#include "resource/state/cluster.h"

/* Texts are NULL where they do not apply. */
struct snapshot_verdict {
	char *broken;		   /* why no tree fits the files; nothing else is set */
	struct snapshot_tree tree; /* as the files have it */
	char *difference;	   /* the first one */
	char *question;		   /* with the command that answers it */
	char *lost;		   /* the file of a disk that has no branch left */
	struct snapshot_move {
		char *from, *to, *format;
	} *moves; /* the definition is to name other files */
	size_t n_moves;
};
void snapshot_verdict_done(struct snapshot_verdict *v);
#define _cleanup_verdict_ _cleanup_(snapshot_verdict_done)

/* The question to a host. On the heap (proto/message.h). */
Hv__SnapshotSurvey *snapshot_survey_new(const struct snapshot_tree *t);
/* The survey comes from a host, and is checked here. *ret begins as {0}. */
void snapshot_compare(const struct vm *vm, const Hv__SnapshotSurvey *survey,
		      struct snapshot_verdict *ret);
/*
 * The verdict for a person; NULL: the records fit. *ret_remedy (malloc'ed) is the next command, and
 * stays NULL where the finding itself has it.
 */
const char *snapshot_finding(const struct vm *vm, const struct snapshot_verdict *v,
			     char **ret_remedy);
/* The snapshot that has the latest data of a lost disk. */
const char *snapshot_to_return_to(const struct snapshot_tree *t);

#endif
