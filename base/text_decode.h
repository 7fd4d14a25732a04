/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text_decode.h - text files as editors save them.
 *
 * *data is malloc'ed and zero-terminated, and *len does not count the zero. The functions replace
 * both, and overwrite what they free: the text may be a secret. Bytes that are no text stay as they
 * are, so the caller still checks for zero bytes.
 */
#ifndef HV_BASE_TEXT_DECODE_H
#define HV_BASE_TEXT_DECODE_H

#include "base/base.h"

#include <string.h>

/* The length of UTF-8's byte-order mark at the beginning of `text`; 0: there is none. */
static inline size_t text_mark_len(const char *text)
{
	return strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}

/* Before text_decode(): has it a byte-order mark or wide characters? Then no declaration in it counts. */
bool text_shows_encoding(const char *data, size_t len);
/* Converts UTF-16 and UTF-32 to UTF-8, and drops the byte-order mark. */
void text_decode(char **data, size_t *len);
/* The same; then reads what is not UTF-8 as Windows-1252, and turns CRLF and CR into LF. */
void text_normalize(char **data, size_t *len);
/*
 * After text_decode(): converts a text from the encoding that it declares. Valid UTF-8 under the name of a
 * single-byte encoding stays, as an editor has saved it.
 */
void text_decode_as(const char *encoding, char **data, size_t *len);
/* The same for XML. */
void text_decode_xml(char **data, size_t *len);

#endif
