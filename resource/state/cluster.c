/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state's life cycle and what everyone may ask of it. */
#include "resource/state/boot_certificate.h"
#include "resource/state/cluster_priv.h"
#include "fence/bmc_agent.h"
#include "fence/fence_plan.h"
#include "resource/state/device.h"
#include "resource/state/firewall.h"
#include "resource/state/nic_addresses.h"
#include "resource/state/disk_array.h"
#include "resource/state/lun.h"
#include "resource/state/network.h"
#include "resource/state/snapshot_vms.h"
#include "resource/state/state_fields.h"
#include "resource/state/zone.h"

static int timer_cmp(const void *a, const void *b)
{
	const struct vm *x = a, *y = b;

	if (x->retry_us != y->retry_us)
		return x->retry_us < y->retry_us ? -1 : 1;
	return strcmp(x->name, y->name);
}

static int uuid_cmp(const void *a, const void *b)
{
	return strcmp(((const struct vm *)a)->uuid, ((const struct vm *)b)->uuid);
}

static int op_cmp(const void *a, const void *b)
{
	const struct operation *x = a, *y = b;

	return x->id < y->id ? -1 : x->id > y->id;
}

static int ended_cmp(const void *a, const void *b)
{
	const struct operation *x = a, *y = b;

	if (x->ended_us != y->ended_us)
		return x->ended_us < y->ended_us ? -1 : 1;
	return op_cmp(a, b);
}

static int due_cmp(const void *a, const void *b)
{
	const struct operation *x = a, *y = b;

	if (x->deadline_us != y->deadline_us)
		return x->deadline_us < y->deadline_us ? -1 : 1;
	return op_cmp(a, b);
}

static int vm_cmp_task(const void *a, const void *b)
{
	hv_op_id x = ((const struct vm *)a)->task->op, y = ((const struct vm *)b)->task->op;

	return (x > y) - (x < y);
}

struct cluster *cluster_new(void)
{
	struct cluster *c = hv_xcalloc(1, sizeof(*c));

	c->written = written_new();
	set_init(&c->vms, vm_cmp_name);
	set_init(&c->by_uuid, uuid_cmp);
	given_addresses_init(c);
	set_init(&c->ready, vm_cmp_rank);
	set_init(&c->blocked, vm_cmp_rank);
	set_init(&c->movers, vm_cmp_rank);
	set_init(&c->away, vm_cmp_name);
	set_init(&c->dirty, vm_cmp_rank);
	set_init(&c->noticed, vm_cmp_name);
	set_init(&c->uneasy, vm_cmp_name);
	set_init(&c->ailing, vm_cmp_name);
	set_init(&c->tasks, vm_cmp_task);
	set_init(&c->sought, vm_cmp_name);
	set_init(&c->relocating, vm_cmp_name);
	set_init(&c->reserving, vm_cmp_rank);
	set_init(&c->timers, timer_cmp);
	set_init(&c->ops, op_cmp);
	set_init(&c->stale, op_cmp);
	set_init(&c->storage_drains, op_cmp);
	set_init(&c->backups.restores, op_cmp);
	set_init(&c->backups.prunes, op_cmp);
	set_init(&c->drops, op_cmp);
	set_init(&c->due, due_cmp);
	set_init(&c->alert_queue, alert_cmp);
	set_init(&c->ended[0], ended_cmp);
	set_init(&c->ended[1], ended_cmp);
	storages_init(c);
	backups_init(&c->backups);
	peer_sites_init(&c->sites);
	c->journal = hv_xcalloc(HV_MAX_JOURNAL, sizeof(*c->journal));
	c->journal_first = c->journal_next = 1;
	settings_load(c);
	return c;
}

static void failover_free(struct failover *f)
{
	record_clear(&record_failover, f);
	free(f);
}

static void sets_done(struct cluster *c)
{
	struct set *sets[] = {&c->vms,	     &c->by_uuid,	 &c->ready,	 &c->blocked,
			      &c->movers,    &c->dirty,		 &c->timers,	 &c->ops,
			      &c->stale,     &c->storage_drains, &c->ended[0],	 &c->ended[1],
			      &c->due,	     &c->away,		 &c->noticed,	 &c->uneasy,
			      &c->ailing,    &c->sought,	 &c->relocating, &c->tasks,
			      &c->reserving, &c->drops};

	for (size_t i = 0; i < ARRAY_SIZE(sets); i++)
		set_done(sets[i]);
}

void cluster_free(struct cluster *c)
{
	if (!c)
		return;
	for (size_t i = 0; i < c->vms.count; i++)
		vm_free(c->vms.items[i]);
	for (size_t i = 0; i < c->ops.count; i++)
		op_free(c->ops.items[i]);
	for (uint64_t id = c->journal_first; id < c->journal_next; id++)
		free(c->journal[id % HV_MAX_JOURNAL].object);
	for (size_t i = 0; i < c->n_failovers; i++)
		failover_free(c->failovers[i]);
	for (size_t i = 0; i < c->n_nodes; i++)
		node_free(c->nodes[i]);
	for (size_t i = 0; i < c->n_settings; i++) {
		record_clear(&record_option, &c->settings[i]);
	}
	for (size_t i = 0; i < c->n_rules; i++)
		rule_free(c->rules[i]);
	for (size_t i = 0; i < c->n_groups; i++)
		vm_group_free(c->groups[i]);
	for (size_t i = 0; i < DOWNTIME_PAGES; i++)
		content_unref(c->downtime_pages[i]);
	for (size_t i = 0; i < c->alert_queue.count; i++)
		alert_free(c->alert_queue.items[i]);
	set_done(&c->alert_queue);
	record_clear(&record_alerts, &c->alerts);
	record_clear(&record_roll, &c->roll);
	record_clear(&record_host_list, &c->list);
	for (size_t i = 0; i < c->n_luns; i++)
		record_clear(&record_lun, &c->luns[i]);
	free(c->luns);
	free(c->list.device_zone);
	record_clear(&record_api, &c->api);
	record_clear(&record_http_proxy, &c->proxy);
	record_clear(&record_projects, &c->projects);
	record_clear(&record_former_ties, &c->former_ties);
	firewall_done(c);
	given_addresses_done(c);
	free(c->groups);
	storages_done(c);
	boot_certificates_done(c);
	networks_done(c);
	disk_arrays_done(c);
	named_devices_done(c);
	backups_done(&c->backups);
	peer_sites_done(&c->sites);
	sets_done(c);
	written_free(c->written);
	free(c->vm_news);
	free(c->touched_vms);
	free(c->touched_ops);
	free(c->gone);
	free(c->journal);
	free(c);
}

void node_forget(struct cluster *c, struct node *n)
{
	rules_forget_node(c, n);
	storages_forget_node(c, n->id);
	luns_forget_node(c, n->id);
	verdicts_forget_node(c, n);
	for (size_t i = 0; i < c->n_nodes; i++) {
		if (c->nodes[i] != n)
			continue;
		memmove(c->nodes + i, c->nodes + i + 1, (c->n_nodes - i - 1) * sizeof(*c->nodes));
		if (n->zone)
			zones_changed(c);
		c->n_nodes--;
		c->digest -= n->hash;
		node_free(n);
		return;
	}
}

/* ---- queries */

uint64_t cluster_index(const struct cluster *c)
{
	return c->index;
}

uint64_t cluster_now_us(const struct cluster *c)
{
	return c->now_us;
}

uint64_t cluster_wall_ms(const struct cluster *c)
{
	return c->wall_ms;
}

uint64_t cluster_digest(const struct cluster *c)
{
	return c->digest + c->globals_hash;
}

uint64_t cluster_inventory(const struct cluster *c)
{
	return c->inventory;
}

uint32_t cluster_feature(const struct cluster *c)
{
	return c->feature;
}

bool cluster_barrier(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->barrier)
			return true;
	return false;
}

size_t cluster_node_count(const struct cluster *c)
{
	return c->n_nodes;
}

const struct node *cluster_node_at(const struct cluster *c, size_t i)
{
	return i < c->n_nodes ? c->nodes[i] : NULL;
}

size_t cluster_vm_count(const struct cluster *c)
{
	return c->vms.count;
}

const struct vm *cluster_vm_at(const struct cluster *c, size_t i)
{
	return i < c->vms.count ? c->vms.items[i] : NULL;
}

size_t cluster_vm_lower_bound(const struct cluster *c, const char *name)
{
	struct vm key = {.name = (char *)name};
	size_t i = set_lower(&c->vms, &key);
	const struct vm *vm = cluster_vm_at(c, i);

	return vm && strcmp(vm->name, name) == 0 ? i + 1 : i;
}

size_t cluster_node_vm_count(const struct cluster *c, hv_node_id node)
{
	const struct node *n = cluster_node(c, node);

	return n ? n->owned.count : 0;
}

const struct vm *cluster_node_vm_at(const struct cluster *c, hv_node_id node, size_t i)
{
	const struct node *n = cluster_node(c, node);

	return n && i < n->owned.count ? n->owned.items[i] : NULL;
}

size_t cluster_op_count(const struct cluster *c)
{
	return c->ops.count;
}

const struct operation *cluster_op_at(const struct cluster *c, size_t i)
{
	return i < c->ops.count ? c->ops.items[i] : NULL;
}

uint64_t cluster_journal_first(const struct cluster *c)
{
	return c->journal_first;
}

uint64_t cluster_journal_next(const struct cluster *c)
{
	return c->journal_next;
}

const struct journal_line *cluster_journal(const struct cluster *c, uint64_t id)
{
	return id >= c->journal_first && id < c->journal_next ? &c->journal[id % HV_MAX_JOURNAL]
							      : NULL;
}

size_t cluster_failover_count(const struct cluster *c)
{
	return c->n_failovers;
}

const struct failover *cluster_failover_at(const struct cluster *c, size_t i)
{
	return i < c->n_failovers ? c->failovers[i] : NULL;
}

uint32_t cluster_failovers_unseen(const struct cluster *c)
{
	return c->failovers_unseen;
}

uint32_t cluster_vms_in_state(const struct cluster *c, enum vm_state state)
{
	return (unsigned)state < STATE_COUNT_VM ? c->vms_in_state[state] : 0;
}

enum arm_state cluster_arm(const struct cluster *c)
{
	return c->arm;
}

const struct host_list *cluster_host_list(const struct cluster *c)
{
	return &c->list;
}

/* ---- unfencing */

struct fence_device *node_next_unfence(const struct node *n)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (n->devices[i]->unfence && !n->devices[i]->unfenced)
			return n->devices[i];
	return NULL;
}

bool fence_device_leaves_running(const struct fence_device *d)
{
	return d->unfence || fence_agent_cuts_storage(d->agent);
}

bool node_unfenced(const struct node *n)
{
	return !node_next_unfence(n);
}

bool cluster_must_see(const struct cluster *c, const struct node *n, uint32_t level)
{
	return c->tuning.fence_seen || (n->seen_levels & 1U << level);
}

bool cluster_watchdog_proves(const struct cluster *c, const struct node *n)
{
	return n->watch.watchdog_ms && !n->both_go_on &&
	       !cluster_must_see(c, n, FENCE_PLAN_WATCHDOG_LEVEL);
}
