/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * via_copy.h - the sender of a migration to the host of the VM's copy (doc/internals/host-replica.md).
 *
 * The job *owes* the target the guest's writes, until it has delivered the last one or has left the disks
 * to libvirt. RUN_DIR/replica/UUID.moved then names the job, for a hypervisord that gets it again.
 */
#ifndef HV_HYPERVISOR_MIGRATION_VIA_COPY_H
#define HV_HYPERVISOR_MIGRATION_VIA_COPY_H

#include "hypervisor/conn.h"
#include "hypervisor/job/job.h"
#include "storage/program.h"

struct via_copy {
	bool owes;
	struct program *sender; /* the owner frees it */
	unsigned failures;
	uint64_t start_ms, give_up_ms;
	char why[HV_TEXT_MAX / 2];	 /* of the latest failure */
	char note[HV_TEXT_MAX / 2 + 64]; /* for the job's answer: what was sent */
	bool source_damaged;		 /* says `why`; whole disks would replace the good copy */
};

/* Both are borrowed. */
void via_copy_init(const char *uri, const char *run_dir);
void via_copy_begin(struct via_copy *v, const struct job *j);
/* Before libvirt's call. False: ask again. True without `owes`: libvirt is to copy the whole disks. */
bool via_copy_is_ready(struct via_copy *v, struct job *j, virDomainPtr d);
/* Do the guest's writes no longer reach the target? */
bool via_copy_is_broken(const struct via_copy *v);
/* After the VM has left. Ends the job, with HV_OK if the target has all writes. */
enum job_step via_copy_deliver(struct via_copy *v, struct job *j);
/* The VM stays: ends the sender, and its jobs in QEMU. */
void via_copy_stop(struct via_copy *v, virDomainPtr d);

#endif
