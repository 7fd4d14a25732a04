/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * carry_send.h - sends local files at rest to a migration's target: all of a stopped VM, which is the step
 * "carry-send", or the layers of a running one.
 *
 *   vm-files carry-send <--> query-relay <--TLS--> the query CARRY_STOPPED <--> vm-files carry-receive
 */
#ifndef HV_HYPERVISOR_MIGRATION_CARRY_SEND_H
#define HV_HYPERVISOR_MIGRATION_CARRY_SEND_H

#include "hypervisor/conn.h"
#include "hypervisor/job/job.h"

/* Begins as {0}. */
struct carry_send {
	struct program *relay, *files; /* `files` is set while they are under way */
	bool sent;
};

/* Might the running guest with this XML have layers that are still to be sent? */
bool carry_send_is_due(const struct carry_send *s, const struct job *j, const char *xml);
/* `address` "": corosync's link. Both return JOB_DONE only after a failure. */
enum job_step carry_send_layers(struct carry_send *s, struct job *j, virDomainPtr d,
				const char *address);
enum job_step carry_send_follow(struct carry_send *s, struct job *j);
void carry_send_done(struct carry_send *s);

#endif
