/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/migration_link.h"

#include "base/subnet.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"

static char *address_of(const struct node *n, const char *subnet)
{
	return n ? subnet_find(subnet, n->setup.addresses) : NULL;
}

char *migration_address(const struct cluster *c, hv_node_id from, hv_node_id to)
{
	const char *subnet = cluster_setting(c, MIGRATION_NETWORK);
	_cleanup_free_ char *own = address_of(cluster_node(c, from), subnet);
	_cleanup_free_ char *other = own ? address_of(cluster_node(c, to), subnet) : NULL;

	/* A wide subnet may cover an address that each host has, such as virbr0's. */
	return other && (from == to || strcmp(own, other) != 0) ? steal_ptr(other) : NULL;
}

bool migration_network_lacking(const struct node *n, const char *subnet)
{
	_cleanup_free_ char *address = address_of(n, subnet);

	return !address && subnet_valid(subnet) && n->setup.addresses && *n->setup.addresses;
}

const struct node *migration_setting_refuser(const struct cluster *c, const char *key,
					     const char *value)
{
	for (size_t i = 0; strcmp(key, MIGRATION_NETWORK) == 0 && i < c->n_nodes; i++)
		if (c->nodes[i]->state == NODE_ONLINE &&
		    migration_network_lacking(c->nodes[i], value))
			return c->nodes[i];
	return NULL;
}

uint32_t migration_mib_per_s(const struct cluster *c)
{
	return c->tuning.migration_mib_per_s;
}

bool migration_goes_ahead(const struct cluster *c)
{
	return c->tuning.migrate_ahead && gate_open(c, GATE_MIGRATE_AHEAD);
}

bool migration_slot_is_free(const struct cluster *c, const struct node *n)
{
	return n->migrations_running < c->tuning.migrate_parallel ||
	       (n->migrations_running == c->tuning.migrate_parallel &&
		n->migrations_ending == n->migrations_running && migration_goes_ahead(c));
}

static bool end_is_awaited(const struct cluster *c, const struct operation *op)
{
	const struct node *n = cluster_node(c, op->node);

	return n && (n->admin == NODE_DRAINING || n->going) &&
	       n->owned.count > n->migrations_running && migration_goes_ahead(c);
}

bool migration_ending_is_news(const struct cluster *c, const struct operation *op, bool ending)
{
	return op->kind == OP_VM_MIGRATE && ending != !!(op->flags & OP_F_ENDING) &&
	       (!ending || end_is_awaited(c, op));
}

void migration_note_ending(struct cluster *c, hv_node_id proposer, const Hv__MigrationEnding *ev)
{
	struct operation *op = op_get(c, ev->op);

	if (!op || op->kind != OP_VM_MIGRATE || op->state != OP_RUNNING || op->node != proposer ||
	    !gate_open(c, GATE_MIGRATE_AHEAD))
		return;
	op_index(c, op, -1);
	op->flags = ev->ending ? op->flags | OP_F_ENDING : op->flags & ~(uint32_t)OP_F_ENDING;
	op_index(c, op, +1);
	op_touch(c, op);
}
