/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `quorum device add` and `remove`: what is refused. quorum_device.h carries out the rest. */
#include "base/text.h"
#include "resource/controller/admin.h"
#include "resource/controller/admin_zone.h"
#include "resource/controller/members/quorum_device.h"
#include "resource/state/level.h"

static struct answer may_add(const struct cluster *c)
{
	unsigned hosts = 0;

	if (c->list.device)
		return answer_no(HV_EXISTS, "hvcluster quorum device remove",
				 "the cluster has a quorum device already");
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->listed && n->list_votes != 1)
			return answer_no(
			    HV_REFUSED, "hvcluster quorum",
			    "host " SUBJECT
			    " has %u votes: a quorum device needs one vote for each host",
			    n->name, n->list_votes);
		hosts += n->listed;
	}
	if (hosts % 2)
		return answer_no(HV_REFUSED, "hvcluster quorum",
				 "a quorum device breaks ties between an even number of hosts, and "
				 "this cluster has %u",
				 hosts);
	return answer_ok(0);
}

struct answer admin_quorum_device(struct cluster *c, const char *actor, const Hv__QuorumDevice *cmd)
{
	const struct node *source = node_find_name(c, cmd->source), *absent;
	bool add = *cmd->witness;
	struct answer a = admin_list_prepare(c, cmd->ring);

	if (a.rc == HV_OK && add)
		a = source && source->listed ? may_add(c) : answer_no_node(cmd->source);
	if (a.rc == HV_OK)
		a = admin_check_zone(c, cmd->zone);
	if (a.rc != HV_OK)
		return a;
	if (!add && !c->list.device)
		return answer_no(HV_NOT_FOUND, "hvcluster quorum",
				 "the cluster has no quorum device");
	absent = quorum_device_absent_node(c);
	if (absent)
		return answer_no(
		    HV_TRY_AGAIN,
		    "start that host; if it is gone for good: " CMD("hvcluster host remove"),
		    "host " SUBJECT
		    " is %s: the quorum device is changed only while all hosts are online",
		    absent->name, node_state_name(absent->state));
	if (add && gate_open(c, GATE_ZONES))
		text_set_optional(&c->list.device_zone, cmd->zone);
	return answer_ok(quorum_device_begin(c, cmd->rest, source ? source->id : 0, actor));
}
