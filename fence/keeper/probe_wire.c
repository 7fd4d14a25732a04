/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/probe_wire.h"

#include <nettle/hmac.h>
#include <nettle/memops.h>
#include <string.h>

static void mac_of(const void *key, size_t key_len, const void *data, size_t len,
		   uint8_t ret[PROBE_MAC_BYTES])
{
	struct hmac_sha256_ctx ctx;

	hmac_sha256_set_key(&ctx, key_len, key);
	hmac_sha256_update(&ctx, len, data);
	hmac_sha256_digest(&ctx, PROBE_MAC_BYTES, ret);
}

struct probe_key probe_key_derive(const void *corosync_key, size_t len, const char *cluster)
{
	_cleanup_free_ char *purpose = hv_xasprintf("hvcluster probes 1 %s", cluster);
	struct probe_key key = {0};

	mac_of(corosync_key, len, purpose, strlen(purpose), key.bytes);
	return key;
}

size_t probe_sign(const struct probe_key *key, uint8_t *data, size_t len)
{
	mac_of(key->bytes, sizeof(key->bytes), data, len, data + len);
	return len + PROBE_MAC_BYTES;
}

size_t probe_seal(const struct probe_key *key, const Hv__Probe *p, uint8_t ret[PROBE_BYTES_MAX])
{
	hv_assert(hv__probe__get_packed_size(p) + PROBE_MAC_BYTES <= PROBE_BYTES_MAX);
	return probe_sign(key, ret, hv__probe__pack(p, ret));
}

void probe_seal_large(const struct probe_key *key, const Hv__Probe *p, size_t len,
		      uint8_t ret[PROBE_LARGE_MAX])
{
	static uint8_t zeros[PROBE_LARGE_MAX];
	Hv__Probe large = *p;

	hv_assert(len > PROBE_BYTES_MAX && len <= PROBE_LARGE_MAX && !p->n_guests);
	/* The field's own length takes two bytes, before and after the correction. */
	large.padding = (ProtobufCBinaryData){PROBE_BYTES_MAX / 2, zeros};
	large.padding.len += len - PROBE_MAC_BYTES - hv__probe__get_packed_size(&large);
	hv_assert(hv__probe__get_packed_size(&large) + PROBE_MAC_BYTES == len);
	probe_sign(key, ret, hv__probe__pack(&large, ret));
}

Hv__Probe *probe_open(const struct probe_key *key, const uint8_t *data, size_t len)
{
	uint8_t mac[PROBE_MAC_BYTES];

	if (len < sizeof(mac) || len > PROBE_LARGE_MAX)
		return NULL;
	len -= sizeof(mac);
	mac_of(key->bytes, sizeof(key->bytes), data, len, mac);
	return memeql_sec(mac, data + len, sizeof(mac)) ? hv__probe__unpack(NULL, len, data) : NULL;
}
