/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync_text.h - reads and writes lines of corosync.conf, for the files corosync_*.c. PURE. */
#ifndef HV_SETUP_COROSYNC_TEXT_H
#define HV_SETUP_COROSYNC_TEXT_H

#include "base/base.h"

enum line_kind { NOTHING, OPENS, SETS, CLOSES, STRANGE };

/* Cuts a line, in place, into a key (or a section's name) and a value (or what follows the brace). */
enum line_kind line_split(char *line, char **ret_key, char **ret_value);

/* Goes through a text line by line, and knows the sections that the line is in. */
struct cursor {
	const char *line; /* with its newline; set it to the text to begin */
	size_t len;
	char *copy, *key, *value;
	enum line_kind kind;
	unsigned depth; /* a section's first and last line count as inside */
	bool in_quorum, in_device, in_net, in_totem, in_interface;
};
/* False at the end of the text, where the cursor holds no memory any more. */
bool cursor_advance(struct cursor *c);

/* A growing text; the caller frees `text`. */
struct writer {
	char *text;
	size_t len, cap;
};
void writer_put(struct writer *w, const char *s, size_t len);
void writer_printf(struct writer *w, const char *fmt, ...) _printf_(2, 3);

#endif
