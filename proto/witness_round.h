/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_round.h - one round of the disk witness (fence/witness.h), as packets between clusterd and
 * witness-io. PURE.
 *
 * The medium has four blocks, each with a record at its start. A round writes one block, waits until
 * that is durable, and then reads all four past every cache.
 */
#ifndef HV_PROTO_WITNESS_ROUND_H
#define HV_PROTO_WITNESS_ROUND_H

#include <stdint.h>

#define WITNESS_BLOCK 4096
#define WITNESS_BLOCKS 4
#define WITNESS_RECORD 48
#define WITNESS_NO_WRITE WITNESS_BLOCKS
#define WITNESS_SOCKET_FD 3

struct witness_request {
	uint32_t block;
	uint8_t record[WITNESS_RECORD];
};
struct witness_reply {
	uint8_t records[WITNESS_BLOCKS][WITNESS_RECORD];
};

#endif
