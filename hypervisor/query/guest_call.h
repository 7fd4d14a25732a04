/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_call.h - limits the calls of host queries that a guest or its QEMU can make hang.
 *
 * Each such call occupies one of libvirtd's 20 workers. Without a limit, viewers who ask a hung
 * guest could occupy them all, and the host would count as failed.
 */
#ifndef HV_HYPERVISOR_QUERY_GUEST_CALL_H
#define HV_HYPERVISOR_QUERY_GUEST_CALL_H

#include "hypervisor/guest/agent.h"
#include "hypervisor/query/query.h"

#define GUEST_CALLS_MAX 4 /* on a host; one for each VM */

/* Waits some seconds for a slot. After HV_OK, call guest_call_end(). */
enum hv_rc guest_call_begin(struct query *q);
void guest_call_end(const struct query *q);
/* agent_call() in a slot. A failure is recorded with query_fail(). */
enum hv_rc guest_call_agent(struct query *q, const char *command, json_t *arguments, json_t **ret);

#endif
