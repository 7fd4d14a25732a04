/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pump.h - copies bytes both ways, until one end has closed and all that it wrote is delivered.
 *
 * A full end never stops the other direction. An end that takes no more is still read to its end,
 * because its last words may tell why.
 */
#ifndef HV_BASE_PUMP_H
#define HV_BASE_PUMP_H

#include "base/base.h"

#include <sys/types.h>

struct pump_end {
	int fd; /* is polled; a socket, unless both functions are given */
	/* As read(2) and write(2) that do not block. NULL: the socket's. */
	ssize_t (*read)(void *user, void *data, size_t len);
	ssize_t (*write)(void *user, const void *data, size_t len);
	void *user;
};

struct pump {
	struct pump_end a, b;
	uint32_t stall_ms;	   /* an end that takes nothing for so long is given up; 0: never */
	bool (*go_on)(void *user); /* is asked each second; may be NULL */
	void *user;
};

/* If both have ended, the result names `a`. */
enum pump_result { PUMP_A_ENDED, PUMP_B_ENDED, PUMP_GIVEN_UP };
enum pump_result pump_run(const struct pump *p);

#endif
