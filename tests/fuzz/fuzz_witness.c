/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any bytes as the disk witness's records, also with right checksums: a lease needs the peer's record without a mark. */
#include "fence/witness.h"
#include "proto/wire.h"

#include "tests/fuzz/fuzz.h"

#include <endian.h>
#include <string.h>

static void judge(const struct witness_reply *reply)
{
	struct witness w = {.id = 7, .self = 1, .peer = 2, .shared_epoch = 8, .mark = 9};
	bool there = false, marked = false;
	struct witness_request request;

	for (size_t i = WITNESS_BLOCKS / 2; i < WITNESS_BLOCKS; i++) {
		struct witness_record r;

		if (!witness_record_unpack(reply->records[i], &r))
			continue;
		witness_record_pack(&r, request.record);
		hv_assert(memcmp(request.record, reply->records[i], WITNESS_RECORD) == 0);
		there |= r.id == w.id && r.node == w.peer && r.count;
		marked |= r.id == w.id && r.node == w.peer && r.mark > w.shared_epoch;
	}
	for (uint64_t now_us = HV_US_PER_S; now_us <= 3 * HV_US_PER_S; now_us += HV_US_PER_S) {
		hv_assert(witness_begin(&w, now_us, &request));
		hv_assert(request.block < WITNESS_BLOCKS / 2 || request.block == WITNESS_NO_WRITE);
		witness_end(&w, reply, now_us);
		hv_assert(!witness_works(&w, now_us));
	}
	hv_assert((w.from_us != 0) == (there && !marked));
	hv_assert(!w.won || w.from_us);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct witness_reply reply = {0};

	if (size)
		memcpy(&reply, data, size < sizeof(reply) ? size : sizeof(reply));
	judge(&reply);
	for (size_t i = 0; i < WITNESS_BLOCKS; i++) {
		uint32_t sum =
		    htole32(wire_crc32c(0, reply.records[i], WITNESS_RECORD - sizeof(sum)));

		memcpy(reply.records[i] + WITNESS_RECORD - sizeof(sum), &sum, sizeof(sum));
	}
	judge(&reply);
	return 0;
}
