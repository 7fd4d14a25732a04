/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The digest of the state: the sum of one hash per object, so that a step rehashes what it touched
 * and nothing else. It finds replicas that have drifted apart; it is no defence against someone who
 * wants a collision. The journal has no part in it, nor has any sentence: releases that word a
 * change differently agree.
 */
#include "resource/state/cluster_priv.h"
#include "resource/state/firewall.h"
#include "resource/state/lun.h"
#include "resource/state/snapshot_vms.h"
#include "resource/state/state_fields.h"
#include "resource/state/vm_news.h"

/* Two objects of different kinds that hold the same are not the same. */
enum { SEED_NODE = 1, SEED_VM, SEED_OP, SEED_FAILOVER, SEED_CLUSTER, SEED_RULE, SEED_LUN };

static uint64_t hash_node(const struct node *n)
{
	return record_hash(SEED_NODE, &record_node, n);
}

static uint64_t hash_vm(const struct vm *vm)
{
	return record_hash(SEED_VM, &record_vm, vm);
}

uint64_t vm_hash_for_forecast(const struct vm *vm)
{
	struct vm rest = *vm;
	const struct host_copy *k = vm->copy;
	uint64_t h;

	rest.n_replica = rest.n_copy = 0;
	h = record_mix(hash_vm(&rest), vm_start_barred(vm));
	if (!k)
		return h;
	h = record_mix(record_mix(h, k->host), k->max_loss_s);
	return record_mix(record_mix(h, k->covered), k->rounds.whole);
}

static uint64_t hash_inventory(const struct vm *vm)
{
	uint64_t h = record_hash_bytes(vm->managed, vm->uuid, HV_UUID_LEN);

	for (size_t i = 0; i < vm->n_storage; i++)
		h = record_hash_bytes(h, vm->storage[i], strlen(vm->storage[i]));
	return h;
}

static uint64_t hash_op(const struct operation *op)
{
	return record_hash(SEED_OP, &record_operation, op);
}

static uint64_t hash_rule(const struct rule *r)
{
	return record_hash(SEED_RULE, &record_rule, r);
}

/* VMs are hashed each for itself: of a thousand that recover, one changes in a step. */
static uint64_t hash_failover_cached(struct failover *f)
{
	uint64_t h = record_hash(SEED_FAILOVER, &record_failover, f);

	for (size_t i = 0; i < f->n_vms; i++) {
		if (!f->vms[i].hash)
			f->vms[i].hash = record_hash(0, &record_failover_vm, &f->vms[i]);
		h = record_mix(h, f->vms[i].hash);
	}
	return h;
}

static uint64_t hash_failover(const struct failover *f)
{
	uint64_t h = record_hash(SEED_FAILOVER, &record_failover, f);

	for (size_t i = 0; i < f->n_vms; i++)
		h = record_mix(h, record_hash(0, &record_failover_vm, &f->vms[i]));
	return h;
}

static uint64_t hash_globals(const struct cluster *c)
{
	uint64_t h = record_hash(SEED_CLUSTER, &record_cluster, c);

	for (size_t i = 0; i < c->n_settings; i++)
		h = record_hash(record_mix(h, i), &record_option, &c->settings[i]);
	return h;
}

/* Begins with 0, so that a cluster without projects and grants adds nothing. */
static uint64_t hash_projects(const struct cluster *c)
{
	return record_hash(0, &record_projects, &c->projects);
}

static uint64_t hash_former_ties(const struct cluster *c)
{
	return record_hash(0, &record_former_ties, &c->former_ties);
}

static uint64_t hash_firewall(const struct cluster *c)
{
	return record_hash(0, &record_firewall, &c->firewall);
}

static uint64_t hash_lun(const struct lun *l)
{
	return record_hash(SEED_LUN, &record_lun, l);
}

static uint64_t hash_luns_cached(struct cluster *c)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < c->n_luns; i++) {
		if (!c->luns[i].hash)
			c->luns[i].hash = hash_lun(&c->luns[i]);
		sum += c->luns[i].hash;
	}
	return sum;
}

static void renew(struct cluster *c, uint64_t *old, uint64_t new)
{
	c->digest += new - *old;
	*old = new;
}

static void renew_vm(struct cluster *c, struct vm *vm)
{
	uint64_t inventory = hash_inventory(vm), hash = hash_vm(vm);

	vm_news_note(c, vm, hash);
	renew(c, &vm->hash, hash);
	vm->forecast_hash = vm->replica || vm->copy ? vm_hash_for_forecast(vm) : vm->hash;
	c->inventory += inventory - vm->inventory_hash;
	vm->inventory_hash = inventory;
	c->firewall.vms_hash -= vm->firewall_hash;
	vm->firewall_hash = firewall_vm_hash(vm);
	c->firewall.vms_hash += vm->firewall_hash;
}

void digest_update(struct cluster *c)
{
	for (size_t i = 0; i < c->n_touched_vms; i++) {
		struct vm *vm = c->touched_vms[i];

		vm->touched = false;
		if (vm->gone)
			continue;
		renew_vm(c, vm);
		snapshot_vm_changed(c, vm);
	}
	for (size_t i = 0; i < c->n_touched_ops; i++) {
		c->touched_ops[i]->touched = false;
		renew(c, &c->touched_ops[i]->hash, hash_op(c->touched_ops[i]));
	}
	for (size_t i = 0; i < c->n_nodes; i++) {
		if (c->nodes[i]->touched)
			renew(c, &c->nodes[i]->hash, hash_node(c->nodes[i]));
		c->nodes[i]->touched = false;
	}
	for (size_t i = 0; i < c->n_failovers; i++) {
		if (c->failovers[i]->touched)
			renew(c, &c->failovers[i]->hash, hash_failover_cached(c->failovers[i]));
		c->failovers[i]->touched = false;
	}
	for (size_t i = 0; i < c->n_rules; i++) {
		if (c->rules[i]->touched)
			renew(c, &c->rules[i]->hash, hash_rule(c->rules[i]));
		c->rules[i]->touched = false;
	}
	if (c->projects.touched)
		renew(c, &c->projects.hash, hash_projects(c));
	c->projects.touched = false;
	if (c->former_ties.touched)
		renew(c, &c->former_ties.hash, hash_former_ties(c));
	c->former_ties.touched = false;
	if (c->firewall.touched)
		renew(c, &c->firewall.hash, hash_firewall(c));
	c->firewall.touched = false;
	renew(c, &c->luns_hash, hash_luns_cached(c));
	c->n_touched_vms = c->n_touched_ops = 0;
	c->globals_hash = hash_globals(c);
}

uint64_t digest_full(const struct cluster *c)
{
	uint64_t sum = hash_globals(c) + hash_projects(c) + hash_former_ties(c) + hash_firewall(c);

	for (size_t i = 0; i < c->vms.count; i++)
		sum += hash_vm(c->vms.items[i]);
	for (size_t i = 0; i < c->ops.count; i++)
		sum += hash_op(c->ops.items[i]);
	for (size_t i = 0; i < c->n_nodes; i++)
		sum += hash_node(c->nodes[i]);
	for (size_t i = 0; i < c->n_failovers; i++)
		sum += hash_failover(c->failovers[i]);
	for (size_t i = 0; i < c->n_rules; i++)
		sum += hash_rule(c->rules[i]);
	for (size_t i = 0; i < c->storages.count; i++)
		sum += storage_hash(c->storages.items[i]);
	for (size_t i = 0; i < c->n_luns; i++)
		sum += hash_lun(&c->luns[i]);
	return sum;
}

static uint64_t figures_of(const struct set *vms)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < vms->count; i++) {
		const struct vm *vm = vms->items[i];

		sum += vm->hash - vm->forecast_hash;
	}
	return sum;
}

/* A field that is added later counts unless it is taken out here, which errs on the safe side. */
uint64_t cluster_forecast_stamp(const struct cluster *c)
{
	_cleanup_free_ struct cluster *rest = hv_xmemdup(c, sizeof(*c));
	uint64_t sum = c->digest - c->projects.hash - c->former_ties.hash - c->luns_hash;

	rest->index = rest->now_us = rest->wall_ms = rest->test_us = rest->test_op = 0;
	rest->origin_ms = rest->admitted_index = 0;
	rest->failovers_unseen = 0;
	rest->balance_us = rest->balance_op = rest->restless_us = 0;
	rest->downtime = (struct downtime){0};
	rest->alerts = (struct alerts){0};
	rest->protection = (struct protection_note){0};
	rest->backups = (struct backups){0};
	rest->sites = (struct peer_sites){0};
	rest->api = (struct api){0};
	sum += hash_globals(rest);
	sum -= figures_of(&c->sites.vms) + figures_of(&c->sites.copied);
	for (size_t i = 0; i < c->ops.count; i++)
		sum -= ((const struct operation *)c->ops.items[i])->hash;
	for (size_t i = 0; i < c->n_failovers; i++)
		sum -= c->failovers[i]->hash;
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node n = *c->nodes[i];

		n.seen_incarnation = n.seen_seq = n.origin_ms = 0;
		n.n_devices = n.other_load_mib = 0;
		n.memory_warned = false;
		sum += record_mix(hash_node(&n), node_unfenced(c->nodes[i])) - n.hash;
	}
	return sum;
}
