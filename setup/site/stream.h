/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stream.h - carries a sender's rounds and its keeper's answers between a socket and the line. */
#ifndef HV_SETUP_SITE_STREAM_H
#define HV_SETUP_SITE_STREAM_H

#include "setup/join_wire.h"

#define SITE_DEAD_S 30

/*
 * Copies bytes both ways, until one side has ended and all that it wrote is delivered, or until the
 * other host has been silent for SITE_DEAD_S. A side that only reads nothing is waited for.
 * `allowed` (may be NULL) is asked each second, and ends the stream at once by returning false.
 */
void site_stream(struct join_wire *w, int fd, bool (*allowed)(void *user), void *user);

#endif
