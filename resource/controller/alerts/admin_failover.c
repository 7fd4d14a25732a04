/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `report acknowledge`. */
#include "resource/controller/admin.h"
#include "resource/state/journal.h"

#include <stdio.h>

static void tell(struct cluster *c, const char *actor, const char *which)
{
	journal_why(c, SEV_NOTICE, "failover", which, "", "acknowledged",
		    WHY(ADMIN, .subject = actor));
}

struct answer admin_failover_acknowledge(struct cluster *c, const char *actor,
					 const Hv__FailoverAcknowledge *cmd)
{
	bool found = !cmd->id;

	for (size_t i = 0; i < c->n_failovers; i++) {
		struct failover *f = c->failovers[i];
		char number[24];

		found = found || f->id == cmd->id;
		if (!f->unacknowledged || (cmd->id && f->id != cmd->id))
			continue;
		f->unacknowledged = false;
		f->touched = true;
		snprintf(number, sizeof(number), "%llu", (unsigned long long)f->id);
		tell(c, actor, number);
	}
	if (!found)
		return answer_no(HV_NOT_FOUND, "hvcluster report failover --all",
				 "there is no failover %llu (any more)",
				 (unsigned long long)cmd->id);
	if (!cmd->id && c->failovers_unseen) {
		c->failovers_unseen = 0;
		tell(c, actor, "");
	}
	return answer_ok(0);
}
