/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * slow_unlink.h - deletes a file, which takes many minutes for terabytes in small extents.
 *
 * The remainder (stall.h) is what the file system has in use. Cutting the file in steps would show more,
 * but would destroy the data for its other hard links, and for a process that has it open.
 */
#ifndef HV_BASE_SLOW_UNLINK_H
#define HV_BASE_SLOW_UNLINK_H

/* As unlink(). Calls `advanced` in the caller's thread for each progress. */
int slow_unlink(const char *path, void (*advanced)(void));

#endif
