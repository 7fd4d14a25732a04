/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fail.h - errors in a helper program, which end it. Whoever has started it cleans up. */
#ifndef HV_BASE_FAIL_H
#define HV_BASE_FAIL_H

#include "base/base.h"
#include "proto/rc.h"

/* Prints the message; the exit status is `rc`. */
_noreturn_ void fail(enum hv_rc rc, const char *fmt, ...) _printf_(2, 3);
/* The end of fail(), with the cleaned message. Each program and each fuzzer has its own. */
_noreturn_ void fail_exit(enum hv_rc rc, const char *text);
/* Fails with "cannot VERB PATH" and errno. */
_noreturn_ void fail_errno(const char *verb, const char *path);

#endif
