/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/progress_mark.h"

#include "base/clock.h"

#include <stdio.h>
#include <unistd.h>

void progress_mark(void)
{
	static _Atomic uint64_t next_us;
	uint64_t due_us = next_us, now_us = mono_us();

	if (now_us < due_us)
		return;
	next_us = now_us + HV_US_PER_S;
	if (due_us)
		dprintf(STDOUT_FILENO, "%c\r", PROGRESS_MARK);
}
