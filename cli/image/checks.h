/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * checks.h - what `image add` checks of a new image: its name, its checksum and its first bytes.
 *
 * No I/O. A returned text is the cause of a refusal, malloc'ed; NULL: there is none.
 */
#ifndef HV_CLI_IMAGE_CHECKS_H
#define HV_CLI_IMAGE_CHECKS_H

#include "base/base.h"

#include <gnutls/gnutls.h>

#define IMAGE_HEAD_BYTES 65536 /* has an ISO's volume descriptors */
#define CHECKSUM_DIGITS_MAX 128

struct checksum {
	gnutls_digest_algorithm_t algorithm;
	char hex[CHECKSUM_DIGITS_MAX + 1]; /* in lower case */
};
/*
 * Takes the digits alone, "sha256:DIGITS", or a line as sha256sum, BSD or Get-FileHash print it. Of a
 * list such as SHA256SUMS it takes the line of the file `name`.
 */
char *checksum_parse(const char *text, const char *name, struct checksum *ret);

/* The last part of a URL's path, with its %XX decoded. Malloc'ed. */
char *image_name_of_url(const char *url);
char *image_check_new_name(const char *name);

/*
 * `head` has the first IMAGE_HEAD_BYTES of an image of `size` bytes, filled up with zeros. A `verified`
 * image has its publisher's checksum, so it may be an unusual one.
 */
char *image_check_head(const char *name, const uint8_t *head, uint64_t size, bool verified);
bool image_is_web_page(const uint8_t *head);

#endif
