/* SPDX-License-Identifier: GPL-2.0-or-later */
/* probe_wire.h - a probe as a datagram: the packed message, then its HMAC-SHA256. */
#ifndef HV_FENCE_KEEPER_PROBE_WIRE_H
#define HV_FENCE_KEEPER_PROBE_WIRE_H

#include "base/base.h"
#include "proto/probe.pb-c.h"

#define PROBE_BYTES_MAX 1232  /* fits IPv6's least MTU */
#define PROBE_LARGE_MAX 16384 /* of one with padding */
#define PROBE_MAC_BYTES 32

struct probe_key {
	uint8_t bytes[32];
};
/* Clusters that share corosync's key by mistake still get different ones. */
struct probe_key probe_key_derive(const void *corosync_key, size_t len, const char *cluster);
/* Appends the HMAC of `len` bytes, and returns the new length. */
size_t probe_sign(const struct probe_key *key, uint8_t *data, size_t len);
size_t probe_seal(const struct probe_key *key, const Hv__Probe *p, uint8_t ret[PROBE_BYTES_MAX]);
/* With padding, to exactly `len` bytes: more than PROBE_BYTES_MAX. `p` names no guests. */
void probe_seal_large(const struct probe_key *key, const Hv__Probe *p, size_t len,
		      uint8_t ret[PROBE_LARGE_MAX]);
/* NULL: it is forged or damaged. Nothing is parsed before the HMAC is checked. The caller frees. */
Hv__Probe *probe_open(const struct probe_key *key, const uint8_t *data, size_t len);

#endif
