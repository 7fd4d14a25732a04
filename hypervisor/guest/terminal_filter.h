/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * terminal_filter.h - passes only the console output that draws on the screen (ECMA-48).
 *
 * Allowed: text, colours, cursor movement, erasing, scrolling, line drawing, the alternate screen.
 * Dropped: all else, so also sequences that make the terminal type (reports, mouse), and that set
 * its title, clipboard, keys or size. The output holds whole sequences only, so that a viewer may
 * join between any two calls.
 */
#ifndef HV_HYPERVISOR_GUEST_TERMINAL_FILTER_H
#define HV_HYPERVISOR_GUEST_TERMINAL_FILTER_H

#include "base/base.h"

#define TERMINAL_SEQUENCE_MAX 64
/* The room that the output of `len` bytes may need. */
#define TERMINAL_FILTER_ROOM(len) ((len) + TERMINAL_SEQUENCE_MAX)

/* Initialise with {0}. */
struct terminal_filter {
	enum { TERMINAL_TEXT, TERMINAL_UTF8, TERMINAL_ESCAPE, TERMINAL_CSI, TERMINAL_STRING } state;
	char held[TERMINAL_SEQUENCE_MAX + 1]; /* the unfinished sequence, zero-terminated */
	size_t n_held;
};

/* Returns the length of the output. */
size_t terminal_filter(struct terminal_filter *f, const uint8_t *in, size_t len, uint8_t *out);

#endif
