/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs and operations in the books: one setter for every member that an index depends on. */
#include "resource/state/nic_addresses.h"
#include "resource/state/cluster_priv.h"

#include "resource/state/guest_facts.h"
#include "resource/state/state_fields.h"
#include "resource/state/stock.h"
#include "resource/state/vm_load.h"
#include "resource/state/vm_news.h"

int vm_cmp_name(const void *a, const void *b)
{
	return strcmp(((const struct vm *)a)->name, ((const struct vm *)b)->name);
}

int vm_cmp_rank(const void *a, const void *b)
{
	const struct vm *x = a, *y = b;

	if (x->priority != y->priority)
		return x->priority > y->priority ? -1 : 1;
	return strcmp(x->name, y->name);
}

/* ---- VMs */

struct vm *vm_get(struct cluster *c, const char *uuid)
{
	return (struct vm *)cluster_vm(c, uuid);
}

struct vm *vm_find_name(struct cluster *c, const char *name)
{
	return (struct vm *)cluster_vm_by_name(c, name);
}

struct vm *vm_new(void)
{
	struct vm *vm = hv_xcalloc(1, sizeof(*vm));

	vm->failback = vm->live_migration = vm->managed = true;
	vm->max_relocate = VM_RELOCATE_UNLIMITED;
	vm->restart_limit = VM_RESTART_LIMIT;
	guest_init(&vm->guest);
	return vm;
}

void vm_free(struct vm *vm)
{
	if (!vm)
		return;
	record_clear(&record_vm, vm);
	free(vm->rules);
	free(vm);
}

void vm_touch(struct cluster *c, struct vm *vm)
{
	if (vm->touched || vm->gone)
		return;
	vm->touched = true;
	if (c->n_touched_vms == c->cap_touched_vms) {
		c->cap_touched_vms = c->cap_touched_vms ? c->cap_touched_vms * 2 : 64;
		c->touched_vms =
		    hv_xrealloc(c->touched_vms, c->cap_touched_vms, sizeof(*c->touched_vms));
	}
	c->touched_vms[c->n_touched_vms++] = vm;
}

void vm_dirty(struct cluster *c, struct vm *vm)
{
	if (vm->dirty || vm->gone)
		return;
	vm->dirty = true;
	set_add(&c->dirty, vm);
}

/* In the sets that depend on state and retry_us: what must be, is made so. */
static void vm_queue(struct cluster *c, struct vm *vm)
{
	bool ready = !vm->gone && vm->state == VM_PENDING && vm->retry_us == 0 &&
		     !vm_start_held(vm) && !vm->n_sought && !vm->compare_snapshots &&
		     !vm->snapshots.half_reverted;

	if (ready == vm->ready)
		return;
	vm->ready = ready;
	if (ready)
		set_add(&c->ready, vm);
	else
		set_remove(&c->ready, vm);
}

static void node_count(struct node *n, const struct vm *vm, bool add)
{
	if (!n)
		return;
	n->mem_used_mib += add ? vm_guaranteed_mib(vm) : -vm_guaranteed_mib(vm);
	n->pages_mib[vm->pages] += add ? vm_guaranteed_mib(vm) : -vm_guaranteed_mib(vm);
	if (vm_needs_stock(vm))
		stock_count_vm(n, vm, add);
	n->vcpus_used = add ? n->vcpus_used + vm->vcpus : n->vcpus_used - vm->vcpus;
	n->vms_load_cpu += add ? vm_load_cpu(vm) : -vm_load_cpu(vm);
	n->vms_load_mib += add ? vm_load_mib(vm) : -vm_load_mib(vm);
	n->vm_count = add ? n->vm_count + 1 : n->vm_count - 1;
}

void vm_count_node(struct cluster *c, struct vm *vm, bool add)
{
	struct node *owner = node_get(c, vm->node), *target = node_get(c, vm->target);
	struct node *awaits = vm->reserved ? node_get(c, vm->reserved) : NULL;

	node_count(owner, vm, add);
	node_count(target, vm, add);
	node_count(awaits, vm, add);
	if (awaits) {
		awaits->reservations += add ? 1 : -1U;
		add ? set_add(&c->reserving, vm) : set_remove(&c->reserving, vm);
	}
	if (owner)
		add ? set_add(&owner->owned, vm) : set_remove(&owner->owned, vm);
	if (owner)
		add ? set_add(&owner->by_rank, vm) : set_remove(&owner->by_rank, vm);
	if (owner && vm->uplink.fault)
		owner->cut_off_vms += add ? 1 : -1U;
	if (target)
		add ? set_add(&target->incoming, vm) : set_remove(&target->incoming, vm);
}

static void count_stale_copy(struct node *n, const struct vm *vm, bool add)
{
	uint64_t mib = add ? vm_guaranteed_mib(vm) : -vm_guaranteed_mib(vm);

	n->stale_mem_mib += mib;
	n->pages_mib[vm->pages] += mib;
	if (vm_needs_stock(vm))
		stock_count_vm(n, vm, add);
}

void vm_count_memory(struct cluster *c, struct vm *vm, bool add)
{
	node_count(node_get(c, vm->node), vm, add);
	node_count(node_get(c, vm->target), vm, add);
	node_count(node_get(c, vm->reserved), vm, add);
	for (size_t i = 0; vm->stale_ops && i < c->stale.count; i++) {
		const struct operation *op = c->stale.items[i];
		struct node *n = node_get(c, op->node);

		if (n && strcmp(op->vm, vm->uuid) == 0)
			count_stale_copy(n, vm, add);
	}
}

void replica_index(struct cluster *c, struct vm *vm, bool add)
{
	struct node *keeper = vm->replica ? node_get(c, vm->replica->keeper) : NULL;

	if (vm->replica)
		add ? set_add(&c->sites.vms, vm) : set_remove(&c->sites.vms, vm);
	if (vm->copy)
		add ? set_add(&c->sites.copied, vm) : set_remove(&c->sites.copied, vm);
	if (keeper)
		keeper->keepers += add ? 1 : -1U;
}

bool vm_index(struct cluster *c, struct vm *vm)
{
	hv_assert(vm->name && vm->uuid);
	if (cluster_vm(c, vm->uuid) || !set_add(&c->vms, vm))
		return false;
	set_add(&c->by_uuid, vm);
	c->vms_in_state[vm->state]++;
	if (vm->state == VM_BLOCKED)
		set_add(&c->blocked, vm);
	if (vm->retry_us)
		set_add(&c->timers, vm);
	if (vm->home)
		set_add(&c->away, vm);
	if (vm->n_sought)
		set_add(&c->sought, vm);
	if (vm->relocating)
		set_add(&c->relocating, vm);
	if (vm->task)
		set_add(&c->tasks, vm);
	if (vm->backup.due)
		set_add(&c->backups.queue, vm);
	if (vm->backup.copy_due)
		set_add(&c->backups.copies, vm);
	replica_index(c, vm, true);
	given_addresses_index(c, vm, true);
	guest_index(c, vm);
	vm_queue(c, vm);
	vm_count_node(c, vm, true);
	vm_touch(c, vm);
	vm_dirty(c, vm);
	return true;
}

void vm_delete(struct cluster *c, struct vm *vm)
{
	rules_forget_vm(c, vm);
	former_vm_add(c, vm);
	projects_forget_template(c, vm->uuid);
	downtime_forget_vm(c, vm);
	storage_needs(c, vm, NULL, 0, 0);
	vm_count_node(c, vm, false);
	set_remove(&c->timers, vm);
	set_remove(&c->blocked, vm);
	set_remove(&c->movers, vm);
	set_remove(&c->away, vm);
	set_remove(&c->dirty, vm);
	set_remove(&c->noticed, vm);
	set_remove(&c->uneasy, vm);
	set_remove(&c->sought, vm);
	set_remove(&c->relocating, vm);
	set_remove(&c->backups.queue, vm);
	set_remove(&c->backups.copies, vm);
	replica_index(c, vm, false);
	given_addresses_index(c, vm, false);
	vm->gone = true;
	guest_index(c, vm);
	vm_queue(c, vm);
	set_remove(&c->vms, vm);
	set_remove(&c->by_uuid, vm);
	c->vms_in_state[vm->state]--;
	vm_news_note(c, vm, 0);
	c->digest -= vm->hash;
	c->inventory -= vm->inventory_hash;
	c->firewall.vms_hash -= vm->firewall_hash;
	if (c->n_gone == c->cap_gone) {
		c->cap_gone = c->cap_gone ? c->cap_gone * 2 : 8;
		c->gone = hv_xrealloc(c->gone, c->cap_gone, sizeof(*c->gone));
	}
	c->gone[c->n_gone++] = vm;
}

/* Full at each power of 2, as record_read.c makes it. */
void vm_nodes_add(hv_node_id **list, size_t *count, hv_node_id node)
{
	hv_assert(*count < HV_MAX_NODES);
	if ((*count & (*count - 1)) == 0)
		*list = hv_xrealloc(*list, *count ? 2 * *count : 1, sizeof(**list));
	(*list)[(*count)++] = node;
}

void vm_set_state(struct cluster *c, struct vm *vm, enum vm_state state)
{
	c->vms_in_state[vm->state]--;
	c->vms_in_state[state]++;
	if (vm->state == VM_BLOCKED)
		set_remove(&c->blocked, vm);
	if (state == VM_BLOCKED)
		set_add(&c->blocked, vm);
	vm->state = state;
	if (state != VM_PENDING && state != VM_BLOCKED)
		vm_set_reserved(c, vm, 0);
	vm_queue(c, vm);
	rules_notice(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void vm_set_retry(struct cluster *c, struct vm *vm, uint64_t retry_us)
{
	if (vm->retry_us == retry_us)
		return;
	if (vm->retry_us)
		set_remove(&c->timers, vm);
	vm->retry_us = retry_us;
	vm->too_busy = false;
	if (retry_us)
		set_add(&c->timers, vm);
	vm_queue(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void vm_set_node(struct cluster *c, struct vm *vm, hv_node_id node)
{
	if (vm->node == node)
		return;
	hv_assert(node == 0 || node_get(c, node));
	if (vm->node || (vm->reserved && vm->reserved != node))
		c->freed = true;
	if (vm->node && node)
		vm->crashes_here = 0; /* they were the other node's */
	vm->guest.own_resets = 0;     /* its next host counts its own */
	vm_count_node(c, vm, false);
	free(steal_ptr(vm->uplink.fault));
	vm->node = node;
	vm->reserved = 0;
	vm_count_node(c, vm, true);
	rules_notice(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void vm_set_target(struct cluster *c, struct vm *vm, hv_node_id target)
{
	if (vm->target == target)
		return;
	hv_assert(target == 0 || node_get(c, target));
	if (vm->target)
		c->freed = true;
	vm_count_node(c, vm, false);
	vm->target = target;
	vm_count_node(c, vm, true);
	rules_notice(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void vm_set_reserved(struct cluster *c, struct vm *vm, hv_node_id node)
{
	if (vm->reserved == node)
		return;
	if (vm->reserved)
		c->freed = true;
	vm_count_node(c, vm, false);
	vm->reserved = node;
	vm_count_node(c, vm, true);
	rules_notice(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void vm_set_home(struct cluster *c, struct vm *vm, hv_node_id home)
{
	if (vm->home == home)
		return;
	if (vm->home)
		set_remove(&c->away, vm);
	vm->home = home;
	if (home)
		set_add(&c->away, vm);
	vm_touch(c, vm);
}

void vm_set_lock(struct cluster *c, struct vm *vm, const char *reason)
{
	char *copy = reason ? hv_xstrdup(reason) : NULL;

	if (!copy && !vm->lock)
		return;
	free(vm->lock);
	vm->lock = copy;
	vm_hold_changed(c, vm);
}

void vm_hold_changed(struct cluster *c, struct vm *vm)
{
	c->freed = true;
	rules_notice(c, vm); /* who leads it does not go where it cannot come */
	vm_queue(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void vm_set_name(struct cluster *c, struct vm *vm, const char *name)
{
	/* Every set whose order depends on names. */
	struct set *sets[] = {&c->vms,	      &c->ready,   &c->blocked,	 &c->movers, &c->away,
			      &c->dirty,      &c->noticed, &c->uneasy,	 &c->ailing, &c->sought,
			      &c->relocating, &c->timers,  &c->reserving};
	bool member[ARRAY_SIZE(sets)];

	hv_assert(!vm->node && !vm->target);
	for (size_t i = 0; i < ARRAY_SIZE(sets); i++)
		member[i] = set_remove(sets[i], vm);
	free(vm->name);
	vm->name = hv_xstrdup(name);
	for (size_t i = 0; i < ARRAY_SIZE(sets); i++)
		if (member[i])
			set_add(sets[i], vm);
	if (vm->group)
		rules_group(c);
	vm_touch(c, vm);
}

void vm_set_managed(struct cluster *c, struct vm *vm, bool managed)
{
	vm->managed = managed;
	rules_notice(c, vm);
	vm_queue(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void vm_set_size(struct cluster *c, struct vm *vm, struct vm_size size)
{
	vm_count_memory(c, vm, false);
	vm->mem_mib = size.mem_mib;
	vm->vcpus = size.vcpus;
	vm->pages = (enum vm_pages)size.pages;
	vm->page_kib = size.page_kib;
	vm->next_size = (struct vm_size){0};
	vm_count_memory(c, vm, true);
	c->freed = true;
	vm_touch(c, vm);
}

void vm_set_relocating(struct cluster *c, struct vm *vm, bool relocating)
{
	if (vm->relocating == relocating)
		return;
	vm->relocating = relocating;
	relocating ? set_add(&c->relocating, vm) : set_remove(&c->relocating, vm);
}

void vm_sought_changed(struct cluster *c, struct vm *vm)
{
	if (!vm->n_sought)
		set_remove(&c->sought, vm);
	rules_notice(c, vm);
	vm_queue(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

/* The rank is what many sets are ordered by: it leaves them and comes back. */
void vm_set_priority(struct cluster *c, struct vm *vm, int32_t priority)
{
	struct node *owner = node_get(c, vm->node);
	struct set *sets[] = {&c->ready, &c->blocked,	&c->movers,
			      &c->dirty, &c->reserving, owner ? &owner->by_rank : NULL};
	bool in[ARRAY_SIZE(sets)];

	for (size_t i = 0; i < ARRAY_SIZE(sets); i++)
		in[i] = sets[i] && set_remove(sets[i], vm);
	vm->priority = priority;
	for (size_t i = 0; i < ARRAY_SIZE(sets); i++)
		if (in[i])
			set_add(sets[i], vm);
	vm_touch(c, vm);
}

/* ---- operations */

struct operation *op_get(struct cluster *c, hv_op_id id)
{
	return (struct operation *)cluster_op(c, id);
}

void op_free(struct operation *op)
{
	if (!op)
		return;
	record_clear(&record_operation, op);
	free(op);
}

void op_touch(struct cluster *c, struct operation *op)
{
	if (op->touched)
		return;
	op->touched = true;
	if (c->n_touched_ops == c->cap_touched_ops) {
		c->cap_touched_ops = c->cap_touched_ops ? c->cap_touched_ops * 2 : 64;
		c->touched_ops =
		    hv_xrealloc(c->touched_ops, c->cap_touched_ops, sizeof(*c->touched_ops));
	}
	c->touched_ops[c->n_touched_ops++] = op;
}

static void count(uint32_t *n, int sign)
{
	hv_assert(sign > 0 || *n > 0);
	*n = sign > 0 ? *n + 1 : *n - 1;
}

static bool op_is_stale(const struct operation *op, const struct vm *vm)
{
	return op->kind == OP_VM_DESTROY && (!vm || vm->op != op->id);
}

static void count_migration(struct node *n, const struct operation *op, int sign)
{
	if (!n || op->kind != OP_VM_MIGRATE)
		return;
	count(&n->migrations_running, sign);
	if (op->flags & OP_F_ENDING)
		count(&n->migrations_ending, sign);
}

/* Books of a running operation, kept in (+1) or taken out (-1). */
void op_index(struct cluster *c, struct operation *op, int sign)
{
	struct vm *vm = op->vm ? vm_get(c, op->vm) : NULL;
	struct node *n = node_get(c, op->node), *target = node_get(c, op->target);

	if (op_is_stale(op, vm)) {
		sign > 0 ? set_add(&c->stale, op) : set_remove(&c->stale, op);
		if (vm)
			count(&vm->stale_ops, sign);
		if (n)
			count(&n->stale_ops, sign);
		if (n && vm)
			count_stale_copy(n, vm, sign > 0);
	}
	if (op->kind == OP_DROP_COPY)
		sign > 0 ? set_add(&c->drops, op) : set_remove(&c->drops, op);
	if (op->kind == OP_STORAGE_DRAIN)
		sign > 0 ? set_add(&c->storage_drains, op) : set_remove(&c->storage_drains, op);
	if (op->kind == OP_RESTORE)
		sign > 0 ? set_add(&c->backups.restores, op) : set_remove(&c->backups.restores, op);
	if (op->kind == OP_PRUNE)
		sign > 0 ? set_add(&c->backups.prunes, op) : set_remove(&c->backups.prunes, op);
	if (op->kind == OP_TASK_STEP && n && !(op->flags & OP_F_READ_ONLY))
		count(&n->task_steps, sign);
	if (op_is_backup_step(op->kind) && n)
		count(&n->backup_steps, sign);
	if (op->kind == OP_NFS_RELEASE && n)
		count(&n->nfs_releases, sign);
	if (op->kind == OP_VM_START && n)
		count(&n->starts_running, sign);
	count_migration(n, op, sign);
	count_migration(target, op, sign);
	if (op->kind == OP_VM_REQUEST && op->deadline_us)
		sign > 0 ? set_add(&c->due, op) : set_remove(&c->due, op);
	if (op->kind == OP_VM_REQUEST && vm) {
		vm->request = sign > 0 ? op->id : 0;
		if (op_request(op) != REQ_MIGRATE)
			return;
		sign > 0 ? set_add(&c->movers, vm) : set_remove(&c->movers, vm);
	}
}

/* Ended operations that no one will ask for any more. */
void op_trim(struct cluster *c)
{
	static const size_t limit[2] = {ENDED_WAITABLE, ENDED_OTHER};

	for (int i = 0; i < 2; i++) {
		while (c->ended[i].count > limit[i]) {
			struct operation *op = c->ended[i].items[0];

			set_remove(&c->ended[i], op);
			set_remove(&c->ops, op);
			c->digest -= op->hash;
			op_free(op);
		}
	}
}
