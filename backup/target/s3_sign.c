/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/target/s3_sign.h"

#include "base/text.h"

#include <gcrypt.h>
#include <nettle/base64.h>
#include <nettle/md5.h>
#include <stdio.h>

#define DIGEST_SIZE 32
#define ALGORITHM "AWS4-HMAC-SHA256"
#define SIGNED_HEADERS "host;x-amz-content-sha256;x-amz-date"

static void to_hex(const uint8_t digest[DIGEST_SIZE], char ret[S3_HASH_SIZE])
{
	_cleanup_free_ char *hex = hex_of(digest, DIGEST_SIZE);

	memcpy(ret, hex, S3_HASH_SIZE);
}

void s3_hash(const void *data, size_t len, char ret[S3_HASH_SIZE])
{
	uint8_t digest[DIGEST_SIZE];

	gcry_md_hash_buffer(GCRY_MD_SHA256, digest, len ? data : "", len);
	to_hex(digest, ret);
}

/* libgcrypt has no MD5 in FIPS mode. */
void s3_md5(const void *data, size_t len, char ret[S3_MD5_SIZE])
{
	uint8_t digest[MD5_DIGEST_SIZE];
	struct md5_ctx md5;

	md5_init(&md5);
	md5_update(&md5, len, len ? data : "");
	md5_digest(&md5, sizeof(digest), digest);
	base64_encode_raw(ret, sizeof(digest), digest);
	ret[S3_MD5_SIZE - 1] = '\0';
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
	const char *names = request->body_md5 ? "content-md5;" SIGNED_HEADERS : SIGNED_HEADERS;
	_cleanup_free_ char *md5 = request->body_md5
				       ? hv_xasprintf("content-md5:%s\n", request->body_md5)
				       : hv_xstrdup("");
	_cleanup_free_ char *canonical =
	    hv_xasprintf("%s\n%s\n%s\n%shost:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n\n%s\n%s",
			 request->method, request->path, request->query, md5, request->host,
			 request->body_hash, request->date, names, request->body_hash);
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
	return hv_xasprintf(ALGORITHM " Credential=%s/%s, SignedHeaders=%s, Signature=%s", key->id,
			    scope, names, hex);
}
