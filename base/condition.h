/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * condition.h - the conditions (condition_list.h) that this process has raised. Any thread.
 *
 * A condition is a level: raising or clearing it again changes nothing, and flapping is harmless,
 * because clusterd/mirrors/condition_mirror.h damps it. The caller does not log. The subject is the name of
 * a VM or another thing, or "" for the host; all subjects of a row are reported as one condition.
 */
#ifndef HV_BASE_CONDITION_H
#define HV_BASE_CONDITION_H

#include "base/base.h"
#include "proto/condition_list.h"
#include "proto/log.pb-c.h"

/* The format gives the cause, which may be empty. */
_printf_(3, 4) void condition_raise(enum condition_id id, const char *subject, const char *fmt,
				    ...);
/* `subject` NULL: all. */
void condition_clear(enum condition_id id, const char *subject);
/* Raises the row with this cause, or clears it if that is NULL. */
void condition_set(enum condition_id id, const char *subject, const char *cause);
/* Notes what a raised subject was judged by, such as the hash of a definition. */
void condition_stamp(enum condition_id id, const char *subject, uint64_t stamp);
/* Clears the subjects for which `gone` is true. That function must not call into this module. */
void condition_clear_if(enum condition_id id,
			bool (*gone)(const char *subject, uint64_t stamp, const void *user),
			const void *user);

/* The raised conditions, in the table's order. The caller frees with message_freep(). */
Hv__Conditions *conditions_raised(void);
bool condition_same(const Hv__Condition *a, const Hv__Condition *b);

#endif
