/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_record.h - what a host writes to the disk witness. PURE. Numbers are little-endian.
 *
 *     0 "hvwitns1"    8 id    12 node    16 count    24 echo    32 mark    40 flags    44 CRC-32C
 */
#ifndef HV_FENCE_WITNESS_RECORD_H
#define HV_FENCE_WITNESS_RECORD_H

#include "base/base.h"
#include "proto/witness_round.h"

/* Unknown flags are ignored. */
#define WITNESS_READY 1U       /* its corosync runs, so it could go on alone */
#define WITNESS_UPLINK_LOST 2U /* a guest cannot reach its network */
#define WITNESS_YIELDS 4U      /* its VMs matter less (resource/controller/fence/fence_delay.h) */

struct witness_record {
	uint32_t id; /* of the witness: it stands for the cluster and the storage */
	uint32_t node;
	uint64_t count;
	uint64_t echo; /* the peer's latest count that it has read */
	uint64_t mark; /* the epoch in which it has given the peer up; 0: it has not */
	uint32_t flags;
};

void witness_record_pack(const struct witness_record *r, uint8_t ret[WITNESS_RECORD]);
/* False: the bytes are no record. */
bool witness_record_unpack(const uint8_t bytes[WITNESS_RECORD], struct witness_record *ret);

#endif
