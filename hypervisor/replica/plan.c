/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The host query that makes a copy's definition of another site's offer, in a process of its own. */
#include "base/child.h"
#include "hypervisor/query/query.h"
#include "hypervisor/task/files.h"

#define POLL_MS 200

enum hv_rc query_replica_plan(struct query *q, const Hv__ReplicaPlanQuery *request,
			      Hv__ReplicaPlan *reply)
{
	_cleanup_free_ char *path = child_program("vm-replica");
	ProtobufCBinaryData input = message_pack(&request->base);
	_cleanup_program_ struct program *p =
	    program_start((const char *const[]){path, "plan", NULL}, input.data, input.len);
	_cleanup_message_ Hv__ReplicaPlan *plan = NULL;

	free(input.data);
	while (!program_wait(p, POLL_MS))
		if (query_abandoned(q))
			return query_fail(q, HV_CANCELLED, NULL, "cancelled");
	if (program_error(p))
		return query_fail(q, vm_files_failure(p), NULL, "%s", program_error(p));
	plan = vm_files_output(p, reply->base.descriptor);
	if (!plan)
		return query_fail(q, HV_PROTOCOL, NULL,
				  "the output of vm-replica is not understood");
	message_set(&reply->xml, plan->xml);
	return HV_OK;
}
