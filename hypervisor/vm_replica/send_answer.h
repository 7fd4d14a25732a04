/* SPDX-License-Identifier: GPL-2.0-or-later */
/* send_answer.h - checks what the keeper of a copy says to the sender. Nothing here does I/O. */
#ifndef HV_HYPERVISOR_VM_REPLICA_SEND_ANSWER_H
#define HV_HYPERVISOR_VM_REPLICA_SEND_ANSWER_H

#include "hypervisor/vm_replica/vm_replica.h"

struct question {
	Hv__KeeperFrame__BodyCase answer;
	uint32_t blocks; /* of `hashes` */
	bool pages;
};

/*
 * Returns a refusal, whose `rc` is not 0, or a well-formed answer to `q`, or else NULL. `q` is NULL if
 * nothing was asked.
 */
Hv__KeeperFrame *answer_read(const uint8_t *payload, size_t len, const struct question *q);
/* Has a sender of this link made the name, in any term? */
bool answer_names_bitmap(const char *name, const char *link);
/* See RESYNCS_DIGITS. */
uint32_t answer_bitmap_resyncs(const char *name);
/* Unpacks a disk's bits. False: they are damaged, or not one for each block. */
bool answer_unsent(const Hv__RoundDisk *disk, uint64_t blocks, uint8_t *ret_bits);

#endif
