/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/lease/last_host.h"

#include "resource/controller/fence/disk_witness.h"
#include "resource/state/level.h"

#include <string.h>

static const struct operation *latest_proof(const struct cluster *c, const struct node *n)
{
	for (size_t i = cluster_op_count(c); i-- > 0;) {
		const struct operation *op = cluster_op_at(c, i);

		if (op->kind == OP_FENCE && op->victim == n->id && op->state == OP_DONE &&
		    (op->flags & OP_F_FINAL) && !(op->flags & OP_F_POWER_ON))
			return op;
	}
	return NULL;
}

/* The device may have been changed since the proof, which tells its kind from level 20 on. */
static bool ends_boot(const struct node *n, const struct operation *proof)
{
	for (size_t i = 0; i < n->n_devices && !(proof->flags & OP_F_RUNS_ON); i++)
		if (strcmp(n->devices[i]->name, proof->device) == 0)
			return !fence_device_leaves_running(n->devices[i]);
	return false;
}

static enum last_host judge_proof(const struct cluster *c, const struct rl_status *s,
				  const struct node *peer)
{
	const struct operation *proof = latest_proof(c, peer);

	if (peer->reason.code == REASON_CONFIRMED)
		return LAST_HOST_SURE;
	if (proof && (proof->flags & OP_F_VACANT))
		return s->peer_unseen ? LAST_HOST_PEER_UNSEEN : LAST_HOST_SURE;
	if (proof && ((proof->flags & OP_F_WATCHDOG) || ends_boot(peer, proof)))
		return LAST_HOST_SURE;
	return LAST_HOST_PEER_RUNS;
}

enum last_host last_host_judge(const struct cluster *c, const struct rl_status *s,
			       hv_node_id *ret_peer)
{
	const struct node *peer;

	if (s->n_members != 1 || !s->minority || s->barrier || cluster_barrier(c))
		return LAST_HOST_NOT;
	peer = disk_witness_peer(c, s->members[0]);
	if (!peer)
		return LAST_HOST_NO_PAIR;
	if (!gate_open(c, GATE_DIRECT_LEASE))
		return LAST_HOST_OLD_LEVEL;
	*ret_peer = peer->id;
	return s->leads_alone ? LAST_HOST_SURE : judge_proof(c, s, peer);
}

struct rl_alone last_host_found(const struct rl_alone *note, const struct lease_orders *o)
{
	return o->unrivalled ? *note : (struct rl_alone){0};
}

bool last_host_write(const struct rl_status *s, const struct binding *b, struct lease_orders *o)
{
	if (s->alone.epoch || !o->unrivalled || binding_won(b))
		return false;
	o->unrivalled = false;
	return true;
}
