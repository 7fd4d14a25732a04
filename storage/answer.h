/* SPDX-License-Identifier: GPL-2.0-or-later */
/* answer.h - does the storage of a volume without a path answer on this host? Any thread. */
#ifndef HV_STORAGE_ANSWER_H
#define HV_STORAGE_ANSWER_H

#include "base/base.h"

/* The storage of a disk's source in libvirt's XML. Malloc'ed; NULL: this host knows no such one. */
char *answer_place_of(const char *protocol, const char *name);
/*
 * Reads from it by a program, and waits for that without limit. True only if the program says that
 * its time is over: one that cannot run, or hangs on the system disk, is no evidence.
 */
bool answer_is_overdue(const char *place);

#endif
