/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The audit entry of an access to a guest. The access is a host query, sent after this entry. */
#include "resource/controller/admin.h"
#include "resource/state/journal.h"

struct answer admin_guest_access(struct cluster *c, const char *actor, const Hv__GuestAccess *cmd)
{
	_cleanup_free_ char *cause = NULL;

	if (!cluster_vm_by_name(c, cmd->name))
		return answer_no_vm(cmd->name);
	cause = hv_xasprintf("%s requested %s", actor, cmd->what);
	journal(c, SEV_NOTICE, "vm", cmd->name, "", "guest access", cause);
	return answer_ok(0);
}
