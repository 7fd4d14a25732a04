/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hashes.h - the hashes by which sender and keeper compare a range of a disk. */
#ifndef HV_HYPERVISOR_VM_REPLICA_HASHES_H
#define HV_HYPERVISOR_VM_REPLICA_HASHES_H

#include "backup/nbd.h"
#include "hypervisor/vm_replica/vm_replica.h"

/*
 * *ret is valid until the next call. False: some blocks cannot be read. Their hashes match no data, so a
 * sender replaces them.
 */
bool hashes_read(struct nbd *disk, const Hv__RoundRange *range, Hv__RoundHashes *ret);

#endif
