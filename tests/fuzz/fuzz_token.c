/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a join token: a reason, or a token with valid addresses that reads back the same.
 * The input is tried as it is, and as the bytes of a token, with the right checksum and in base64.
 */
#include "proto/wire.h"
#include "setup/address.h"
#include "setup/token.h"

#include "tests/fuzz/fuzz.h"

#include <nettle/base64.h>
#include <string.h>

static void check(const char *text)
{
	_cleanup_free_ char *why = NULL, *written = NULL;
	struct token token, again;

	site_address_valid(text);
	if (token_read(text, &token, &why) != HV_OK) {
		hv_assert(why && *why);
		return;
	}
	hv_assert(token.n_addresses > 0 && token.n_addresses <= TOKEN_ADDRESSES);
	for (size_t i = 0; i < token.n_addresses; i++)
		hv_assert(hv_address_valid(token.address[i]));
	written = token_write(&token);
	hv_assert(token_read(written, &again, &why) == HV_OK);
	hv_assert(strcmp(token.id, again.id) == 0 && token.n_addresses == again.n_addresses);
	hv_assert(memcmp(token.secret, again.secret, sizeof(token.secret)) == 0);
	hv_assert(memcmp(token.ca, again.ca, sizeof(token.ca)) == 0);
	hv_assert(memcmp(token.address, again.address, sizeof(token.address)) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *raw = hv_xstrndup((const char *)data, size);
	_cleanup_free_ char *text = hv_xcalloc(1, BASE64_ENCODE_RAW_LENGTH(size + 4) + 1);
	uint32_t crc = wire_crc32c(0, data, size);
	const uint8_t end[] = {(uint8_t)crc, (uint8_t)(crc >> 8), (uint8_t)(crc >> 16),
			       (uint8_t)(crc >> 24)};
	struct base64_encode_ctx encoder;
	size_t len;

	check(raw);
	base64url_encode_init(&encoder);
	len = base64_encode_update(&encoder, text, size, data);
	len += base64_encode_update(&encoder, text + len, sizeof(end), end);
	base64_encode_final(&encoder, text + len);
	check(text);
	return 0;
}
