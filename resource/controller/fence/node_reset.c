/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/node_reset.h"

#include "resource/controller/vm/outage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

void node_expect_boot(struct cluster *c, struct node *n, bool expected)
{
	n->boot_expected = expected && gate_open(c, GATE_UNCLEAN_ENDS);
	node_touch(c, n);
}

static struct why why_reset(const struct node *n, Hv__ResetBy by)
{
	if (by == HV__RESET_BY__RESET_WATCHDOG)
		return WHY(HOST_WATCHDOG, .subject = n->name);
	if (by == HV__RESET_BY__RESET_SELF_FENCE)
		return WHY(HOST_SELF_FENCED, .subject = n->name);
	return WHY(HOST_REBOOTED, .subject = n->name);
}

void node_reset_notice(struct cluster *c, struct node *n, const Hv__NodeReport *ev)
{
	bool booted =
	    n->boot_id && *n->boot_id && *ev->boot_id && strcmp(n->boot_id, ev->boot_id) != 0;
	bool expected = n->boot_expected || n->leaving != NODE_STAYS;
	struct why why = why_reset(n, ev->reset_by);

	node_expect_boot(c, n, !booted && n->leaving != NODE_STAYS);
	if (!booted || expected || !gate_open(c, GATE_UNCLEAN_ENDS))
		return;
	journal_why(c, SEV_WARNING, "node", n->name, "host", "reset", why);
	reason_copy(&n->reason, why, c->now_us);
	for (size_t i = 0; i < n->owned.count; i++)
		outage_explain_loss(c, n->owned.items[i], why);
}

struct why node_reset_or(const struct node *n, struct why otherwise)
{
	enum reason_code code = n->reason.code;

	if (code == REASON_HOST_REBOOTED || code == REASON_HOST_WATCHDOG ||
	    code == REASON_HOST_SELF_FENCED)
		return (struct why){.code = code, .subject = n->name};
	return otherwise;
}
