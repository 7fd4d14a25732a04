/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * deletion.h - why a volume or file may be deleted, and not set aside (trash.h).
 *
 * Each deleting verb takes a reason. It changes nothing at run time: it makes the caller decide, and
 * tests/structure/check allows the last three only in the files that it names.
 */
#ifndef HV_STORAGE_DELETION_H
#define HV_STORAGE_DELETION_H

enum deletion {
	DELETE_SCRATCH,	 /* a work file, or a result that is unfinished or used up */
	DELETE_NO_DATA,	 /* nothing of a guest: a mark, a record, an empty folder */
	DELETE_MERGED,	 /* an overlay whose data is in its base now */
	DELETE_COPIED,	 /* the data is elsewhere, too: a move's source, or a mere copy */
	DELETE_OFFERED,	 /* the trash has had its turn (hypervisor/trash/step.c) */
	DELETE_TRASH,	 /* the trash's own */
	DELETE_FOR_GOOD, /* may be the only state, and the trash does not take it */
};

#endif
