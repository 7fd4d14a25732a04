/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/daemon/log.h"

#include "api/daemon/limits.h"
#include "base/clock.h"

#include <stdio.h>

_printf_(1, 0) static void write_line(const char *fmt, va_list ap)
{
	_cleanup_free_ char *text = hv_xvasprintf(fmt, ap);

	fprintf(stderr, "hvcluster-api: %s\n", text);
}

void log_line(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	write_line(fmt, ap);
	va_end(ap);
}

void log_limited(const char *fmt, ...)
{
	static uint64_t until_ms, lines;
	va_list ap;

	if (mono_ms() >= until_ms) {
		until_ms = mono_ms() + LOG_LINES_S * 1000ULL;
		lines = 0;
	}
	if (lines++ == LOG_LINES_MAX)
		log_line("further lines about clients are left out for up to %d s", LOG_LINES_S);
	if (lines > LOG_LINES_MAX)
		return;
	va_start(ap, fmt);
	write_line(fmt, ap);
	va_end(ap);
}
