/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/target/s3_sign.h"

#include <gcrypt.h>
#include <stdio.h>

#define DIGEST_SIZE 32
#define ALGORITHM "AWS4-HMAC-SHA256"
#define SIGNED_HEADERS "host;x-amz-content-sha256;x-amz-date"

static void to_hex(const uint8_t digest[DIGEST_SIZE], char ret[S3_HASH_SIZE])
{
	for (size_t i = 0; i < DIGEST_SIZE; i++)
		snprintf(ret + 2 * i, 3, "%02x", digest[i]);
}

void s3_hash(const void *data, size_t len, char ret[S3_HASH_SIZE])
{
	uint8_t digest[DIGEST_SIZE];

	gcry_md_hash_buffer(GCRY_MD_SHA256, digest, len ? data : "", len);
	to_hex(digest, ret);
}

/* `ret` may be the key. */
static void hmac(const void *key, size_t key_len, const char *text, uint8_t ret[DIGEST_SIZE])
{
	const gcry_buffer_t parts[] = {{.data = (void *)key, .len = key_len},
				       {.data = (void *)text, .len = strlen(text)}};
	uint8_t digest[DIGEST_SIZE];

	hv_assert(gcry_md_hash_buffers(GCRY_MD_SHA256, GCRY_MD_FLAG_HMAC, digest, parts, 2) == 0);
	memcpy(ret, digest, DIGEST_SIZE);
}

char *s3_sign(const struct s3_key *key, const struct s3_signed *request)
{
	_cleanup_free_ char *day = hv_xstrndup(request->date, strlen("20130524"));
	_cleanup_free_ char *scope = hv_xasprintf("%s/%s/s3/aws4_request", day, key->region);
	_cleanup_free_ char *canonical = hv_xasprintf(
	    "%s\n%s\n%s\nhost:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n\n" SIGNED_HEADERS "\n%s",
	    request->method, request->path, request->query, request->host, request->body_hash,
	    request->date, request->body_hash);
	char hex[S3_HASH_SIZE];
	uint8_t digest[DIGEST_SIZE];

	s3_hash(canonical, strlen(canonical), hex);
	_cleanup_free_ char *text =
	    hv_xasprintf(ALGORITHM "\n%s\n%s\n%s", request->date, scope, hex);
	_cleanup_free_ char *secret = hv_xasprintf("AWS4%s", key->secret);
	const char *const chain[] = {key->region, "s3", "aws4_request", text};

	hmac(secret, strlen(secret), day, digest);
	for (size_t i = 0; i < ARRAY_SIZE(chain); i++)
		hmac(digest, sizeof(digest), chain[i], digest);
	to_hex(digest, hex);
	return hv_xasprintf(ALGORITHM " Credential=%s/%s, SignedHeaders=" SIGNED_HEADERS
				      ", Signature=%s",
			    key->id, scope, hex);
}
