/* SPDX-License-Identifier: GPL-2.0-or-later */
/* text_digest.h - a fingerprint of a text. Pure. */
#ifndef HV_PROTO_TEXT_DIGEST_H
#define HV_PROTO_TEXT_DIGEST_H

#include "base/base.h"
#include "base/text.h"
#include "proto/image.h"

#include <string.h>

/* The text's content name (image.h) in hexadecimal. Malloc'ed. */
static inline char *text_digest(const char *text)
{
	struct content *c = content_new(text, strlen(text));
	char *hex = hex_of(c->name, CONTENT_NAME_LEN);

	content_unref(c);
	return hex;
}

#endif
