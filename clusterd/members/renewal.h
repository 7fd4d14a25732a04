/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * renewal.h - runs pki-renew at the start, and whenever the wall clock has moved by some hours. It
 * needs no quorum, so a host whose certificate has ended while it was off recovers.
 */
#ifndef HV_CLUSTERD_MEMBERS_RENEWAL_H
#define HV_CLUSTERD_MEMBERS_RENEWAL_H

#include "base/child.h"

/* Begins as {0}. */
struct renewal {
	struct child *child;
	uint64_t began_wall_ms;
	uint64_t retry_us, pause_us; /* 0: the latest run has succeeded */
};

/* Call once a second. The program is beside hypervisord. */
void renewal_look(struct renewal *r, const char *hypervisord);
void renewal_done(struct renewal *r);

#endif
