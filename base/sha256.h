/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sha256.h - the hash of bytes that are all in memory. */
#ifndef HV_BASE_SHA256_H
#define HV_BASE_SHA256_H

#include <nettle/sha2.h>

static inline void sha256_of(const void *data, size_t len, uint8_t ret[SHA256_DIGEST_SIZE])
{
	struct sha256_ctx sha;

	sha256_init(&sha);
	sha256_update(&sha, len, data);
	sha256_digest(&sha, SHA256_DIGEST_SIZE, ret);
}

#endif
