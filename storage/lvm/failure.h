/* SPDX-License-Identifier: GPL-2.0-or-later */
/* failure.h - what an errno means on a shared LUN, whose folder can tell a program no more than that. */
#ifndef HV_STORAGE_LVM_FAILURE_H
#define HV_STORAGE_LVM_FAILURE_H

/* Cause and next step for the program that has `said` this. Malloc'ed; NULL: it is not about a LUN. */
char *lun_failure_text(char *const argv[], const char *said);

#endif
