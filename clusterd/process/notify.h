/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * notify.h - tells the service manager how we are (sd_notify(3)): READY, STATUS, STOPPING,
 * WATCHDOG. Without a service manager all of it does nothing.
 */
#ifndef HV_CLUSTERD_PROCESS_NOTIFY_H
#define HV_CLUSTERD_PROCESS_NOTIFY_H

#include "base/base.h"

#include <qb/qbloop.h>

struct notify;
struct notify *notify_new(qb_loop_t *loop);
void notify_ready(struct notify *n);
/* Sent only if the text differs from the last one. */
void notify_status(struct notify *n, const char *fmt, ...) _printf_(2, 3);
/* Extends the unit's TimeoutStopSec for as long as the main loop runs. */
void notify_keep_stopping(struct notify *n);
void notify_stopping(struct notify *n);
void notify_free(struct notify *n);

#endif
