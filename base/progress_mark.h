/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * progress_mark.h - a helper program tells its parent that its remainder has shrunk (stall.h).
 *
 * The percentage that it prints cannot do that: one percent of 16 TiB takes four hours at 100 Mbit/s.
 * storage/program.h takes the marks out of the output.
 */
#ifndef HV_BASE_PROGRESS_MARK_H
#define HV_BASE_PROGRESS_MARK_H

#define PROGRESS_MARK '+' /* followed by a carriage return */

/* Prints a mark once a second at most, and none in the first second. Any thread. */
void progress_mark(void);

#endif
