/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * target.h - asks the target of a move whether it can run the VM (can_run.h), from the VM's host.
 *
 * A target that does not answer is no obstacle: its query port may be closed while migrations work.
 * Only a VM with local disks needs the answer (migration/carry.h), one whose disks the target must open first,
 * and a filtered one.
 */
#ifndef HV_HYPERVISOR_COMPAT_TARGET_H
#define HV_HYPERVISOR_COMPAT_TARGET_H

#include "hypervisor/conn.h"
#include "hypervisor/job/job.h"
#include "hypervisor/xml/tree.h"
#include "proto/compat.pb-c.h"

/* The path of query-relay, malloc'ed. */
char *target_relay_program(void);
/* Names it to the helper programs. Before the first thread. */
void target_relay_export(void);
/* Does the guest get its host's CPU, which its XML does not describe? */
bool target_cpu_is_hosts(xmlDocPtr doc);
/*
 * The <cpu> of a guest that runs here, malloc'ed. NULL also for a CPU that libvirt rejects on this very
 * host: the comparison is of no use then.
 */
char *target_running_cpu(virConnectPtr v, const char *xml);
/* Asks the hosts in parallel, and appends a target for each to `answer`. `cancel` may be NULL. */
void target_ask(const Hv__CanRunQuery *needs, char *const *nodes, size_t count,
		const atomic_bool *cancel, Hv__MoveCheckAnswer *answer);
/* The question, with the offer of local files. *ret_why: as from carry_offer(). */
Hv__CanRunQuery *target_needs(const struct job *j, virDomainPtr d, uint64_t migration,
			      char **ret_why);
/* Asks once, and only if the job says so. False: the job is finished, and the VM untouched. */
bool target_accepts(struct job *j, virConnectPtr v);
/* The same before each call of a migration. *ret_carry: the files that the target has made, if any. */
bool target_prepares(struct job *j, virConnectPtr v, bool via_copy, Hv__Carry **ret_carry);

#endif
