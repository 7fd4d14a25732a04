/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/fail.h"

#include "base/utf8.h"

#include <errno.h>
#include <string.h>

void fail(enum hv_rc rc, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	fail_exit(rc, utf8_clean(text)); /* messages quote untrusted archives */
}

void fail_errno(const char *verb, const char *path)
{
	fail(HV_IO, "cannot %s %s: %s", verb, path, strerror(errno));
}
