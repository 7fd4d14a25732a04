/* SPDX-License-Identifier: GPL-2.0-or-later */
/* log.h - hvcluster-api's lines on standard error. None may hold a token. */
#ifndef HV_API_DAEMON_LOG_H
#define HV_API_DAEMON_LOG_H

#include "base/base.h"

void log_line(const char *fmt, ...) _printf_(1, 2);
/* For what clients can cause: at most LOG_LINES_MAX lines within LOG_LINES_S. */
void log_limited(const char *fmt, ...) _printf_(1, 2);

#endif
