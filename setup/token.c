/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/token.h"

#include "base/sha256.h"
#include "proto/wire.h"
#include "setup/address.h"

#include <gnutls/crypto.h>
#include <nettle/base64.h>
#include <stdio.h>
#include <string.h>

#define MAGIC "hv\x01"
#define MAGIC_LEN 3
#define ID_BYTES (TOKEN_ID_LEN / 2)
#define CRC_LEN 4
#define HEAD_LEN (MAGIC_LEN + ID_BYTES + TOKEN_SECRET_LEN + PKI_ID_LEN)
#define LIST_MAX (TOKEN_ADDRESSES * (HV_NAME_MAX + 1))
#define TOKEN_MAX ((size_t)HEAD_LEN + LIST_MAX + CRC_LEN + 3)
#define FIRST "aHYB" /* how each token of this version begins */
#define SITE_MAGIC "hs\x01"
#define SITE_FIRST "aHMB"

bool token_new(struct token *ret)
{
	uint8_t id[ID_BYTES];

	memset(ret, 0, sizeof(*ret));
	if (gnutls_rnd(GNUTLS_RND_KEY, ret->secret, sizeof(ret->secret)) < 0 ||
	    gnutls_rnd(GNUTLS_RND_NONCE, id, sizeof(id)) < 0)
		return false;
	for (size_t i = 0; i < sizeof(id); i++)
		snprintf(ret->id + 2 * i, 3, "%02x", id[i]);
	return true;
}

void token_hash(const void *secret, size_t len, uint8_t ret[32])
{
	sha256_of(secret, len, ret);
}

/* ---------------------------------------------------------------- writing */

static size_t put_addresses(const struct token *t, char *to)
{
	size_t len = 0;

	for (size_t i = 0; i < t->n_addresses; i++)
		len +=
		    (size_t)snprintf(to + len, LIST_MAX - len, "%s%s", i ? "," : "", t->address[i]);
	return len + 1;
}

char *token_write(const struct token *t)
{
	uint8_t bytes[TOKEN_MAX] = MAGIC, *at = bytes + MAGIC_LEN;
	char text[BASE64_ENCODE_RAW_LENGTH(TOKEN_MAX) + 1];
	struct base64_encode_ctx ctx;
	size_t len, written;
	uint32_t crc;

	if (t->for_site)
		memcpy(bytes, SITE_MAGIC, sizeof(SITE_MAGIC));
	for (size_t i = 0; i < ID_BYTES; i++) {
		const char digits[3] = {t->id[2 * i], t->id[2 * i + 1]};

		*at++ = (uint8_t)strtoul(digits, NULL, 16);
	}
	memcpy(at, t->secret, sizeof(t->secret));
	memcpy(at + sizeof(t->secret), t->ca, sizeof(t->ca));
	len = HEAD_LEN + put_addresses(t, (char *)bytes + HEAD_LEN);
	len += (3 - (len + CRC_LEN) % 3) % 3; /* so that base64 needs no '=' */
	crc = wire_crc32c(0, bytes, len);
	for (size_t i = 0; i < CRC_LEN; i++)
		bytes[len++] = (uint8_t)(crc >> (8 * i));
	base64url_encode_init(&ctx);
	written = base64_encode_update(&ctx, text, len, bytes);
	text[written] = '\0';
	gnutls_memset(bytes, 0, sizeof(bytes));
	return hv_xstrdup(text);
}

/* ---------------------------------------------------------------- reading */

static enum hv_rc bad(char **ret_why, const char *why)
{
	*ret_why = hv_xstrdup(why);
	return HV_BAD_INPUT;
}

static bool take_addresses(struct token *t, const char *list)
{
	while (*list) {
		size_t len = strcspn(list, ",");

		if (t->n_addresses == TOKEN_ADDRESSES || len > HV_NAME_MAX)
			return false;
		memcpy(t->address[t->n_addresses], list, len);
		if (!(t->for_site ? site_address_valid
				  : hv_address_valid)(t->address[t->n_addresses++]))
			return false;
		list += len + (list[len] == ',');
	}
	return t->n_addresses > 0;
}

static bool is_whole(const uint8_t *bytes, size_t len)
{
	uint32_t crc = 0;

	if (len < HEAD_LEN + 2 + CRC_LEN)
		return false;
	for (size_t i = 0; i < CRC_LEN; i++)
		crc |= (uint32_t)bytes[len - CRC_LEN + i] << (8 * i);
	return crc == wire_crc32c(0, bytes, len - CRC_LEN) && bytes[len - CRC_LEN - 1] == '\0';
}

static enum hv_rc decode(const char *text, const char *first, struct token *ret, char **ret_why)
{
	uint8_t bytes[TOKEN_MAX + 3];
	const uint8_t *at = bytes + MAGIC_LEN;
	struct base64_decode_ctx ctx;
	size_t len = sizeof(bytes), n = strlen(text);

	if (strncmp(text, first, 3) != 0) {
		*ret_why = hv_xasprintf("that is no token: one begins with '%s'", first);
		return HV_BAD_INPUT;
	}
	if (strncmp(text, first, 4) != 0)
		return bad(ret_why, "this token was made by another release of hvcluster");
	base64url_decode_init(&ctx);
	if (n > BASE64_ENCODE_RAW_LENGTH(TOKEN_MAX) ||
	    !base64_decode_update(&ctx, &len, bytes, n, text) || !is_whole(bytes, len))
		return bad(ret_why, "this is not the whole token, or a letter of it has changed");
	memset(ret, 0, sizeof(*ret));
	ret->for_site = strcmp(first, SITE_FIRST) == 0;
	for (size_t i = 0; i < ID_BYTES; i++)
		snprintf(ret->id + 2 * i, 3, "%02x", *at++);
	memcpy(ret->secret, at, sizeof(ret->secret));
	memcpy(ret->ca, at + sizeof(ret->secret), sizeof(ret->ca));
	gnutls_memset(bytes, 0, HEAD_LEN);
	if (!take_addresses(ret, (const char *)bytes + HEAD_LEN))
		return bad(ret_why, "this token names no address of the cluster");
	return HV_OK;
}

enum hv_rc token_read(const char *text, struct token *ret, char **ret_why)
{
	if (strncmp(text, SITE_FIRST, 3) == 0)
		return bad(ret_why, "this token pairs two sites, and is for 'hvcluster site pair'");
	return decode(text, FIRST, ret, ret_why);
}

enum hv_rc token_read_for_site(const char *text, struct token *ret, char **ret_why)
{
	if (strncmp(text, FIRST, 3) == 0)
		return bad(ret_why,
			   "this token adds a host to a cluster, and is for 'hvcluster join'");
	return decode(text, SITE_FIRST, ret, ret_why);
}
