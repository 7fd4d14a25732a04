/* SPDX-License-Identifier: GPL-2.0-or-later */
/* wording_mark.h - what wording.c and wording_message.c share. */
#ifndef HV_PROTO_WORDING_MARK_H
#define HV_PROTO_WORDING_MARK_H

#include "proto/wording.h"

#define MARK '\x1f'
#define MARK_LEN 2
#define PART_LAST 0xbf /* later releases may have more kinds */

static inline bool is_kind(uint32_t kind)
{
	return kind >= PART_WORDS && kind <= PART_LAST;
}

/* In place, for a text that must declare nothing. Returns `text`. */
char *wording_disarm(char *text);

#endif
