/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/nfs_release.h"

#include "base/deadline.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/fence/nfs_client.h"
#include "resource/controller/node_state.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"

#define REAP_US (30 * HV_US_PER_S) /* a server looks for expired records only now and then */

static bool any_runs(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->nfs_releases)
			return true;
	return false;
}

/* Walks the running releases. `*at` begins as 0. */
static struct operation *next_release(const struct cluster *c, size_t *at)
{
	if (!*at && !any_runs(c))
		return NULL;
	while (*at < c->ops.count) {
		struct operation *op = c->ops.items[(*at)++];

		if (op->kind == OP_NFS_RELEASE && op->state == OP_RUNNING)
			return op;
	}
	return NULL;
}

static bool is_begun(const struct cluster *c, const struct node *victim, const char *server)
{
	const struct operation *op;

	for (size_t at = 0; (op = next_release(c, &at));)
		if (op->victim == victim->id && strcmp(op->device, server) == 0)
			return true;
	return false;
}

static void begin_for(struct cluster *c, const struct node *victim, const struct storage *s,
		      uint32_t level)
{
	const struct storage_sight *mount = nfs_mount_of(s, victim->id);
	struct operation *op;

	if (!mount || is_begun(c, victim, mount->nfs_server) || nfs_obstacle(c, victim, s, level))
		return;
	op = op_begin(c,
		      &(struct op_spec){.kind = OP_NFS_RELEASE,
					.node = nfs_caller(c, victim, s),
					.victim = victim->id,
					.device = mount->nfs_server,
					.wait_us = nfs_lease_s(mount) * HV_US_PER_S,
					.deadline_us = c->now_us + NFS_RELEASE_WAIT_US},
		      NULL);
	if (op)
		op->nfs_client = hv_xstrdup(victim->nfs_client);
}

void nfs_release_begin(struct cluster *c, const struct node *victim, uint32_t level)
{
	for (size_t i = 0; victim->nfs_client && i < victim->owned.count; i++) {
		const struct vm *vm = victim->owned.items[i];

		for (size_t k = 0; vm->recover_from && k < vm->n_storage; k++)
			begin_for(c, victim, nfs_disk_storage(c, vm, k), level);
	}
}

static void end(struct cluster *c, struct operation *op, enum hv_rc rc, const char *text)
{
	_cleanup_free_ char *cause = hv_xasprintf(
	    "server %s: %s%s", op->device, *text ? text : hv_rc_text(rc),
	    rc == HV_OK || op->cancel ? "" : "; the host's VMs wait for the server's lease");
	struct node *victim = node_get(c, op->victim);
	uint64_t until_us = c->now_us + op->wait_us + REAP_US;

	if (rc != HV_OK && victim && victim->nfs_doubt_us < until_us) {
		victim->nfs_doubt_us = until_us;
		node_touch(c, victim);
	}
	journal(c, rc == HV_OK || op->cancel ? SEV_NOTICE : SEV_WARNING, "node",
		node_name(c, op->victim), "NFS locks", rc == HV_OK ? "released" : "not released",
		cause);
	op_end(c, op, rc, text);
	c->freed = true;
}

void nfs_release_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	end(c, op, res->rc, res->text);
}

void nfs_release_caller_off(struct cluster *c, const struct node *caller)
{
	struct operation *op;

	for (size_t at = 0; (op = next_release(c, &at));)
		if (op->node == caller->id)
			end(c, op, HV_NODE_LOST, "the host that was to call it is off");
}

static bool may_hit(const struct operation *op, const struct node *n)
{
	return op->victim == n->id || nfs_may_be_called(n, op->nfs_client);
}

const struct operation *nfs_release_holding(const struct cluster *c, const struct node *n)
{
	const struct operation *op;

	for (size_t at = 0; (op = next_release(c, &at));)
		if (may_hit(op, n))
			return op;
	return NULL;
}

static bool is_wanted(const struct cluster *c, const struct operation *op)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_is_member(c->nodes[i]) && may_hit(op, c->nodes[i]))
			return false;
	return c->tuning.nfs_lock_release && is_armed(c);
}

static void set_held(struct cluster *c, struct node *n, bool held)
{
	if (n->nfs_held == held)
		return;
	n->nfs_held = held;
	node_touch(c, n);
	c->freed = true;
	node_dirty_vms(c, n);
	whereabouts_node(c, n);
}

void nfs_release_settle(struct cluster *c)
{
	struct operation *op;
	bool any = false;

	for (size_t at = 0; (op = next_release(c, &at));) {
		any = true;
		if (!is_wanted(c, op))
			op_cancel(c, op);
		if (!op->deadline_us || op->deadline_us > c->now_us)
			continue;
		op->deadline_us = 0;
		op_touch(c, op);
		c->freed = true;
	}
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];

		if (n->nfs_doubt_us && n->nfs_doubt_us <= c->now_us) {
			n->nfs_doubt_us = 0;
			node_touch(c, n);
		}
		set_held(c, n, n->nfs_doubt_us || (any && nfs_release_holding(c, n)));
	}
}

uint64_t nfs_release_deadline_us(const struct cluster *c)
{
	const struct operation *op;
	uint64_t first_us = 0;

	for (size_t at = 0; (op = next_release(c, &at));)
		first_us = deadline_sooner(first_us, op->deadline_us);
	for (size_t i = 0; i < c->n_nodes; i++)
		first_us = deadline_sooner(first_us, c->nodes[i]->nfs_doubt_us);
	return first_us;
}

bool nfs_release_is_for(const struct cluster *c, const struct operation *op, const struct vm *vm)
{
	if (vm->recover_from != op->victim || vm->node)
		return false;
	for (size_t k = 0; k < vm->n_storage; k++)
		if (nfs_mounts_from(nfs_disk_storage(c, vm, k), op->victim, op->device))
			return true;
	return false;
}

bool nfs_release_awaited(const struct cluster *c, const struct vm *vm)
{
	const struct operation *op;

	for (size_t at = 0; vm->recover_from && (op = next_release(c, &at));)
		if (op->deadline_us && nfs_release_is_for(c, op, vm))
			return true;
	return false;
}
