/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command.h - the system's own programs, as an administrator would run them.
 *
 *     if (command_run(ARGV("systemctl", "restart", "corosync"), &why) != HV_OK) ...
 */
#ifndef HV_SETUP_COMMAND_H
#define HV_SETUP_COMMAND_H

#include "base/base.h"
#include "proto/rc.h"

#define ARGV(...) ((const char *const[]){__VA_ARGS__, NULL})

/* HV_FAILED unless its exit status is 0: *ret_why has the command and what it said last. */
enum hv_rc command_run(const char *const argv[], char **ret_why);
/* What it prints, cut to fit, without the last line's end; its complaints are dropped. False: it failed. */
bool command_ask(const char *const argv[], char *ret, size_t size);
/* Is the unit "active", "enabled", "failed"? */
bool unit_is(const char *state, const char *unit);

#endif
