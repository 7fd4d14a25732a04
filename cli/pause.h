/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pause.h - the only sleep of the commands. A loop that asks clusterd uses await.h instead. */
#ifndef HV_CLI_PAUSE_H
#define HV_CLI_PAUSE_H

#include <stdbool.h>
#include <stdint.h>

/* `ms`, or what is left until `deadline_ms` if that is less. A deadline is of mono_ms(); 0: none. */
unsigned pause_length(unsigned ms, uint64_t deadline_ms);
/* Sleeps that long, so the last try falls on the deadline. False: the deadline had passed. */
bool pause_within(unsigned ms, uint64_t deadline_ms);

#endif
