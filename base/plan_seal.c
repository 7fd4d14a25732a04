/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/plan_seal.h"

#include "base/text.h"
#include "proto/message.h"

#include <nettle/hmac.h>
#include <nettle/memops.h>
#include <sys/random.h>

ProtobufCBinaryData plan_seal_key(void)
{
	static uint8_t key[SHA256_DIGEST_SIZE];
	static ssize_t got;

	if (!got)
		got = getrandom(key, sizeof(key), 0);
	hv_assert(got == (ssize_t)sizeof(key));
	return (ProtobufCBinaryData){sizeof(key), key};
}

static char *seal_of(ProtobufCBinaryData key, const char *xml, const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__VmFiles *fixed = message_copy(&files->base);
	uint8_t digest[SHA256_DIGEST_SIZE];
	struct hmac_sha256_ctx hmac;
	ProtobufCBinaryData packed;

	message_set(&fixed->seal, "");
	fixed->start = fixed->stop_first = fixed->instant = false;
	if (fixed->backup)
		fixed->backup->bytes_per_s = 0;
	if (fixed->replacement) {
		fixed->replacement->deletes_snapshots = false;
		xml = "";
	}
	packed = message_pack(&fixed->base);
	hmac_sha256_set_key(&hmac, key.len, key.data);
	hmac_sha256_update(&hmac, strlen(xml) + 1, (const uint8_t *)xml);
	hmac_sha256_update(&hmac, packed.len, packed.data);
	hmac_sha256_digest(&hmac, sizeof(digest), digest);
	free(packed.data);
	return hex_of(digest, sizeof(digest));
}

void plan_seal(ProtobufCBinaryData key, const char *xml, Hv__VmFiles *files)
{
	_cleanup_free_ char *seal = seal_of(key, xml, files);

	message_set(&files->seal, seal);
}

bool plan_seal_holds(const char *xml, const Hv__VmFiles *files)
{
	_cleanup_free_ char *seal = seal_of(plan_seal_key(), xml, files);

	if (files->replacement && strcmp(xml, files->replacement->xml) != 0)
		return false;
	return strlen(files->seal) == strlen(seal) && memeql_sec(files->seal, seal, strlen(seal));
}
