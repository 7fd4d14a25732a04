/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text.h - makes a guest's text safe for terminals, logs and JSON. A web page must still escape it.
 *
 * Control characters, invalid UTF-8 and characters that reorder text become U+FFFD. Results have at
 * most `max` bytes, and are malloc'ed.
 */
#ifndef HV_HYPERVISOR_GUEST_TEXT_H
#define HV_HYPERVISOR_GUEST_TEXT_H

#include "base/base.h"

bool guest_char_safe(uint32_t c);
/* A single line, which ends in "..." if it was cut. NULL counts as "". */
char *guest_text(const char *raw, size_t max);
/* Keeps newlines and tabs. A zero follows the `len` bytes. Sets *cut if text was left out. */
char *guest_lines(const char *raw, size_t len, size_t max, bool *cut);

#endif
