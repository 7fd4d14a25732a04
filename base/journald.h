/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * journald.h - a target for libqb's log that writes to the systemd journal, with fields.
 *
 * Not for pure code: a library of its own, for the daemons.
 */
#ifndef HV_BASE_JOURNALD_H
#define HV_BASE_JOURNALD_H

#include "base/base.h"

struct journald_field {
	const char *name, *value; /* an empty value is left out */
};

/*
 * Call after qb_log_init(). Returns the target, not yet enabled; `fallback` unless systemd has
 * connected standard error to the journal. `identifier` is kept.
 */
int journald_target(const char *identifier, int fallback);
/* Lines that this thread logs get these fields, until the next call. The array is kept. */
void journald_set_fields(const struct journald_field *fields, size_t count);

#endif
