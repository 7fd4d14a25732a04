/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What must hold of the state after every step. Each line here is a rule of a VM's life or of the
 * books. */
#include "resource/brain.h"
#include "resource/state/job_index.h"
#include "resource/state/lun.h"
#include "resource/state/network.h"
#include "resource/state/prune_list.h"
#include "resource/state/restore_list.h"
#include "resource/state/storage_drain.h"

#include "proto/tags.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/vm/guest_plan.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/task/task_kind.h"
#include "resource/controller/fence/watchdog.h"
#include "resource/placement/rule.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/guest_facts.h"
#include "resource/state/vm_memory.h"

#define MUST(cond, what)                                                                           \
	do {                                                                                       \
		if (!(cond))                                                                       \
			return what;                                                               \
	} while (0)

static bool state_has_owner(enum vm_state s)
{
	switch (s) {
	case VM_STOPPED:
	case VM_PENDING:
	case VM_FAILED:
	case VM_BLOCKED:
		return false;
	case VM_STARTING:
	case VM_RUNNING:
	case VM_MIGRATING:
	case VM_RESUMING:
	case VM_STOPPING:
	case VM_RECOVERING:
	case VM_PAUSED:
	case VM_CHECKING:
	case VM_FROZEN: /* without one it waits for vm->prefer */
		break;
	}
	return true;
}

/* What a frozen VM waits for. */
static const struct node *frozen_for(const struct cluster *c, const struct vm *vm)
{
	return cluster_node(c, vm->node ? vm->node : vm->prefer);
}

static const char *check_vm_op(const struct cluster *c, const struct vm *vm)
{
	const struct operation *op = cluster_op(c, vm->op);

	if (!vm->op) {
		MUST((vm->state != VM_STARTING || vm->lock_wait_us) && vm->state != VM_MIGRATING,
		     "a VM that starts or migrates has no operation");
		return NULL;
	}
	MUST(op && op->state == OP_RUNNING, "a VM's operation is not in progress");
	MUST(op->vm && strcmp(op->vm, vm->uuid) == 0, "a VM's operation is another VM's");
	MUST(op_kind_info(op->kind)->states & 1U << vm->state,
	     "a VM's operation does not suit its state");
	MUST(op->node == vm->node,
	     "a VM's operation is carried out by another host than its owner");
	MUST(op->kind != OP_VM_MIGRATE || op->target == vm->target,
	     "a migration's target is not the VM's");
	MUST(op->kind != OP_VM_START || vm->stale_ops == 0 || op->cancel || cluster_barrier(c),
	     "a VM starts while an old copy may exist");
	return NULL;
}

static const char *check_guest(const struct vm *vm)
{
	const struct guest *g = &vm->guest;
	bool up = vm->state == VM_RUNNING || vm->state == VM_PAUSED;

	MUST(up || guest_has_no_facts(g), "something is known of a guest that is not up");
	MUST(!g->idle || g->heartbeat == HV__GUEST_HEARTBEAT__HEARTBEAT_LOST,
	     "a guest is idle that is not silent");
	MUST(g->n_resets <= GUEST_RESETS_MAX, "a guest's resets are too many to remember");
	for (size_t i = 1; i < g->n_resets; i++)
		MUST(g->resets_us[i - 1] <= g->resets_us[i], "a guest's resets are not in order");
	MUST(vm->ails == guest_ails(vm), "what ails a guest was not noticed");
	return NULL;
}

static const char *check_vm(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->node), *t = cluster_node(c, vm->target);

	MUST((vm->node != 0) == state_has_owner(vm->state) || vm->state == VM_FROZEN,
	     "owner and state of a VM contradict each other");
	MUST(!vm->node || n, "a VM's owner is no host");
	MUST(!vm->reserved || (cluster_node(c, vm->reserved) &&
			       (vm->state == VM_PENDING || vm->state == VM_BLOCKED)),
	     "room is kept for a VM that does not wait, or on no host");
	MUST(!vm->target || t, "a VM's target is no host");
	MUST(!vm->target || vm->state == VM_MIGRATING || vm->state == VM_CHECKING,
	     "a VM that does not migrate has a target");
	MUST(vm->state != VM_MIGRATING || (vm->target && vm->target != vm->node),
	     "a migrating VM has no target");
	MUST(!vm->carry || vm->target, "a VM's disks are copied to no target");
	MUST(!vm->via_copy || vm->carry, "a VM goes via its copy without a migration");
	MUST(!vm->n_sought || !vm->node, "a VM is looked for, and has an owner");
	for (size_t i = 0; i < vm->n_sought; i++)
		MUST(cluster_node(c, vm->sought[i]), "a VM is looked for on a host that is none");
	MUST(!vm->seen_on || vm->state == VM_CHECKING,
	     "a copy was seen and its owner is not asked");
	if (n) {
		bool lost = n->state == NODE_LOST || n->state == NODE_FENCING;

		MUST(n->state != NODE_OFFLINE, "a host that is proven off owns a VM");
		MUST(!lost || vm->state == VM_RECOVERING || vm->state == VM_FROZEN,
		     "a VM of a lost host is not recovering");
		MUST(vm->state != VM_RECOVERING || n->state != NODE_ONLINE,
		     "a VM recovers from a host that has reported");
	}
	MUST(vm->state != VM_FROZEN || (vm->roll_host && !vm->node) ||
		 (frozen_for(c, vm) && frozen_for(c, vm)->frozen),
	     "a VM is frozen for a host that is not waited for");
	MUST(vm->state != VM_FAILED || vm->retry_us || vm->given_up,
	     "a failed VM is not tried again");
	MUST(!vm->given_up || vm->state == VM_FAILED, "a VM is given up and has not failed");
	MUST(!vm_is_saved(vm) || !vm_is_up(vm), "a VM may run and still has saved memory");
	MUST(!vm->relocating || vm->state == VM_STOPPING,
	     "a VM is moved by stop and start and does not stop");
	MUST(vm->state == VM_RUNNING || vm->state == VM_STOPPED || vm->reason.code != REASON_NONE,
	     "a VM is not where it should be, without a reason");
	MUST(!vm->is_template || (vm->intent == INTENT_STOPPED && vm->state != VM_STARTING),
	     "a template is started");
	return check_guest(vm) ? check_guest(vm) : check_vm_op(c, vm);
}

static const char *check_task(const struct cluster *c, const struct vm *vm)
{
	const struct vm_task *t = vm->task;
	const struct task_kind *kind = task_kind_find(t->kind);
	const struct operation *op = cluster_op(c, t->op), *step = cluster_op(c, t->step_op);
	const struct vm *other = cluster_vm(c, t->other);

	MUST(kind && task_step_find(kind, t->step), "a task's kind or step is not known");
	MUST(op && op->state == OP_RUNNING && op->kind == OP_VM_TASK, "a task has no operation");
	MUST(!t->step_op || (step && step->state == OP_RUNNING && step->kind == OP_TASK_STEP &&
			     step->node == t->node),
	     "a task's step is not in progress");
	MUST(!t->other || (other && (t->shares_other || other->held_by_task == t->op)),
	     "a task's second VM is not held");
	MUST(!vm_held_outside(vm) && !vm->removing &&
		 (!vm->target || (!step && (t->flags & TASK_LETS_MOVE))),
	     "a VM with a task is locked, removed or migrated");
	MUST(!step || vm->state != VM_STARTING, "a VM starts while a step works on it");
	return NULL;
}

static const char *check_node(const struct cluster *c, const struct node *n)
{
	const struct operation *fence = cluster_op(c, n->fence_op),
			       *drain = cluster_op(c, n->drain_op),
			       *leave = cluster_op(c, n->leaving_op),
			       *unfence = cluster_op(c, n->unfence_op);
	uint64_t mem = 0, stale_mem = 0;

	MUST((n->state == NODE_FENCING) == (n->fence_op != 0),
	     "fencing without an operation, or the other way round");
	MUST(!n->fence_op || (fence && fence->state == OP_RUNNING && fence->kind == OP_FENCE &&
			      fence->victim == n->id && fence->node != n->id),
	     "a host's fence operation is not one");
	MUST(!n->unfence_op ||
		 (unfence && unfence->state == OP_RUNNING && unfence->kind == OP_FENCE &&
		  unfence->victim == n->id && unfence->flags & OP_F_UNFENCE),
	     "a host's unfencing is not one");
	MUST(!n->braked || n->state == NODE_LOST, "the brake holds a host that is not lost");
	MUST(!n->log_lost_us || node_is_member(n), "who is no member is to keep the log");
	MUST(!n->quarantined || n->n_fences, "a host is in quarantine that was never fenced");
	MUST(!fence || !(fence->flags & OP_F_WATCHDOG) || (watchdog_counts(n) && fence->wait_us),
	     "time is waited for, and is no proof");
	MUST(!n->watch.watchdog_ms || n->away_index || c->watchdog_generation % 2 == 0,
	     "a member's watchdog counts while watchdogs are not in force");
	MUST(!node_is_member(n) || !n->away_index, "a member is away");
	MUST(!n->apart.leased || n->away_index, "a member is apart");
	MUST(!n->apart.spared || n->apart.leased, "a host is spared that was given up");
	MUST(!n->drain_op || (drain && drain->state == OP_RUNNING && drain->kind == OP_NODE_DRAIN &&
			      drain->target == n->id),
	     "a host's drain operation is not one");
	MUST(!n->leaving_op || (leave && leave->state == OP_RUNNING &&
				leave->kind == OP_NODE_SHUTDOWN && leave->target == n->id),
	     "a host's announced shutdown is not one");
	MUST(!n->leaving_op || n->leaving != NODE_STAYS,
	     "the operation of a shutdown that is not announced");
	MUST(!n->going || n->leaving != NODE_STAYS, "a host is going down unannounced");
	MUST(!n->off_order || c->site.phase == SITE_GOING_DOWN,
	     "a host is ordered off, and the site is not going down");
	MUST(!n->drain_op || n->admin == NODE_DRAINING,
	     "a drain operation of a host that is not drained");
	MUST(!n->barrier || n->state == NODE_LOST || n->state == NODE_FENCING ||
		 n->state == NODE_MANAGER_DOWN,
	     "a barrier of a host that is not lost");
	MUST(n->state != NODE_OFFLINE || (!n->owned.count && !n->stale_ops && !node_has_steps(n)),
	     "a host that is proven off may run something");
	for (size_t i = 0; i < n->owned.count; i++)
		mem += vm_guaranteed_mib(n->owned.items[i]);
	for (size_t i = 0; i < n->incoming.count; i++)
		mem += vm_guaranteed_mib(n->incoming.items[i]);
	for (size_t i = 0; i < c->reserving.count; i++)
		if (((const struct vm *)c->reserving.items[i])->reserved == n->id)
			mem += vm_guaranteed_mib(c->reserving.items[i]);
	for (size_t i = 0; i < c->stale.count; i++) {
		const struct operation *op = c->stale.items[i];
		const struct vm *vm = cluster_vm(c, op->vm);

		stale_mem += op->node == n->id && vm ? vm_guaranteed_mib(vm) : 0;
	}
	MUST(mem == n->mem_used_mib && stale_mem == n->stale_mem_mib &&
		 n->pages_mib[PAGES_UNKNOWN] + n->pages_mib[PAGES_SMALL] +
			 n->pages_mib[PAGES_HUGE] ==
		     mem + stale_mem &&
		 n->by_rank.count == n->owned.count &&
		 n->owned.count + n->incoming.count + n->reservations == n->vm_count,
	     "a host's books are wrong");
	return NULL;
}

static bool drain_has_its_move(const struct cluster *c, const struct operation *op)
{
	const struct operation *move = cluster_op(c, op->drain->move);

	if (!op->drain->move)
		return !op->cancel;
	return move && move->kind == OP_VM_TASK && move->state == OP_RUNNING &&
	       move->parent == op->id;
}

static bool restore_is_sound(const struct cluster *c, const struct restore_list *l)
{
	for (size_t i = 0; i < l->n_items; i++) {
		const struct restore_item *it = &l->items[i];
		const struct operation *child = cluster_op(c, it->op);
		bool starts = it->stage == RESTORE_STARTING;

		if (i && strcmp(it[-1].uuid, it->uuid) >= 0)
			return false;
		if ((it->op || starts || it->stage == RESTORE_RESTORING) &&
		    (!child || child->state != OP_RUNNING ||
		     child->kind != (starts ? OP_VM_REQUEST : OP_VM_TASK)))
			return false;
	}
	return true;
}

static const char *check_op(const struct cluster *c, const struct operation *op)
{
	const struct vm *vm;

	if (op->state != OP_RUNNING)
		return NULL;
	vm = op->vm ? cluster_vm(c, op->vm) : NULL;
	MUST(op->kind != OP_VM_REQUEST || (vm && vm->request == op->id),
	     "a request is not its VM's");
	MUST(op->kind != OP_VM_REQUEST || op->deadline_us, "a request may be waited for for ever");
	MUST(op->kind != OP_BALANCE || c->balance_op == op->id, "a balancing is not the cluster's");
	MUST(op->kind != OP_STORAGE_DRAIN || drain_has_its_move(c, op),
	     "a storage's drain has lost its move");
	MUST(op->kind != OP_RESTORE || restore_is_sound(c, op->restore),
	     "a restore's list is out of order, or has lost a task");
	MUST(op->kind != OP_PRUNE || cluster_backup_target(c, op->prune->target),
	     "a prune has lost its target");
	MUST((op->kind == OP_SITE_SHUTDOWN) == (op->id == c->site.op),
	     "the site's shutdown is not its operation");
	MUST(op->kind != OP_VM_TASK || (vm && vm->task && vm->task->op == op->id),
	     "a task is not its VM's");
	MUST(op->kind != OP_TASK_STEP || (vm && vm->task && vm->task->step_op == op->id),
	     "a step is not its task's");
	MUST(op->kind != OP_DROP_COPY || !vm || vm->node != op->node,
	     "the disks of a VM's owner are deleted as an unused copy");
	if ((op_kind_info(op->kind)->traits & OP_ASIDE) && op->kind != OP_DROP_COPY) {
		const struct backup_run *run = cluster_backup_run_of(c, op->id);

		MUST(run && strcmp(run->uuid, op->vm) == 0 &&
			 op->id == (op->kind == OP_BACKUP ? run->op : run->step_op),
		     "an operation of a backup is not its run's");
	}
	MUST(op->kind != OP_NFS_RELEASE || op->nfs_client, "a release of locks names no client");
	MUST(!roll_is_step(op) || op->id == c->roll.step_op, "a step is not the roll's");
	MUST(op->kind != OP_VM_DESTROY || vm, "a copy of a VM that is not there is destroyed");
	MUST(op->kind != OP_VM_DESTROY || vm->op == op->id || vm->node != op->node,
	     "an owner's copy is destroyed as a stale one");
	MUST(!(op_kind_info(op->kind)->traits & OP_HAS_NODE) || op->node,
	     "an operation has no executor");
	return NULL;
}

static const char *check_books(const struct cluster *c)
{
	const struct operation *balance = cluster_op(c, c->balance_op);
	uint32_t in_state[STATE_COUNT_VM] = {0};
	size_t ailing = 0;

	for (size_t i = 0; i < c->vms.count; i++) {
		in_state[((const struct vm *)c->vms.items[i])->state]++;
		ailing += ((const struct vm *)c->vms.items[i])->ails;
	}
	MUST(!c->balance_op ||
		 (balance && balance->kind == OP_BALANCE && balance->state == OP_RUNNING),
	     "the cluster's balancing is not one");
	MUST(ailing == c->ailing.count, "the ailing are counted wrongly");
	MUST(memcmp(in_state, c->vms_in_state, sizeof(in_state)) == 0,
	     "the VMs are counted wrongly");
	MUST(c->by_uuid.count == c->vms.count && c->blocked.count == in_state[VM_BLOCKED],
	     "an index has lost a VM");
	return NULL;
}

static size_t count_rules_of(const struct cluster *c, const struct vm *vm)
{
	size_t count = 0;

	for (size_t i = 0; i < c->n_rules; i++)
		for (size_t k = 0; k < c->rules[i]->n_vms; k++)
			count += c->rules[i]->members[k] == vm;
	return count;
}

static bool in_its_group(const struct vm *vm)
{
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++)
		if (vm->group->vms[i] == vm)
			return true;
	return !vm->group;
}

static const char *check_rules(const struct cluster *c)
{
	size_t uneasy = 0;

	for (size_t i = 0; i < c->n_rules; i++) {
		const struct rule *r = c->rules[i];

		MUST(rule_is_complete(r), "a rule has too few VMs or hosts, or too many");
		MUST(!i || strcmp(c->rules[i - 1]->name, r->name) < 0,
		     "the rules are not in order");
		for (size_t k = 0; k < r->n_vms; k++)
			MUST(r->members[k] == cluster_vm(c, r->vms[k]),
			     "a rule's VM is not its VM");
		for (size_t k = 0; r->tags && k < r->n_vms; k++)
			MUST(tags_have_any(r->members[k]->tags, r->tags),
			     "a rule's VM lacks its tag");
		for (size_t k = 0; k < r->n_nodes; k++)
			MUST(cluster_node(c, r->nodes[k].node), "a rule's host is no host");
	}
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		MUST(vm->n_rules == (c->n_rules ? count_rules_of(c, vm) : 0),
		     "a VM's list of rules is wrong");
		MUST(vm->uneasy == rules_uneasy(c, vm), "what a VM's rules want was not noticed");
		MUST(in_its_group(vm), "a VM is not in its group");
		uneasy += vm->uneasy;
	}
	MUST(uneasy == c->uneasy.count && c->noticed.count == 0, "the uneasy are counted wrongly");
	return NULL;
}

static const char *check_storages(const struct cluster *c)
{
	size_t places = 0, users = 0;

	for (size_t i = 0; i < c->vms.count; i++)
		places += ((const struct vm *)c->vms.items[i])->n_storage;
	for (size_t i = 0; i < c->storages.count; i++) {
		const struct storage *s = c->storages.items[i];

		MUST(s->users || !s->automatic, "no VM needs an automatic storage");
		users += s->users;
	}
	MUST(users == places || c->places_without_storage,
	     "the users of storages are counted wrongly");
	return NULL;
}

static const char *check_backup_run(const struct cluster *c, const struct backup_run *run)
{
	const struct operation *op = cluster_op(c, run->op), *step = cluster_op(c, run->step_op);
	bool reads = run->verb == HV__BACKUP_WORK__VERB__READ;

	MUST(cluster_backup_run(c, run->uuid) == run, "a VM's backups have two writers");
	MUST(*run->target && cluster_backup_target(c, run->target), "a backup has no target");
	MUST(run->source ? cluster_backup_target(c, run->source) != NULL
			 : run->verb != HV__BACKUP_WORK__VERB__COPY,
	     "a copy has no source");
	MUST(op && op->state == OP_RUNNING && op->kind == OP_BACKUP, "a backup has no operation");
	if (!run->step_op) {
		MUST(run->give_up_us, "a backup may wait for ever");
		MUST(!reads || cluster_vm(c, run->uuid), "a backup waits for a VM that is gone");
		return NULL;
	}
	MUST(step && step->state == OP_RUNNING && step->node == run->node &&
		 cluster_node(c, run->node) &&
		 step->kind == (reads ? OP_BACKUP_READ : OP_BACKUP_KEEP),
	     "a backup's step is not in progress");
	MUST(step->cancel || !backup_step_outdated(c, run), "a backup does not give way");
	return NULL;
}

static const char *check_backup_room(const struct cluster *c)
{
	const struct backups *b = &c->backups;
	uint64_t bytes[BACKUP_TARGETS_MAX] = {0};

	for (size_t i = 0; i < b->n_waiting; i++) {
		const struct backup_run *run = &b->waiting[i];
		const struct operation *op = cluster_op(c, run->op);

		MUST(*run->target && cluster_backup_target(c, run->target) &&
			 (!run->source || cluster_backup_target(c, run->source)),
		     "a waiting backup has no target");
		MUST(op && op->state == OP_RUNNING && op->kind == OP_BACKUP && !run->step_op &&
			 run->give_up_us,
		     "a waiting backup has a step, no operation or no end");
		MUST(run->verb != HV__BACKUP_WORK__VERB__READ || cluster_vm(c, run->uuid),
		     "a backup waits for a VM that is gone");
	}
	for (size_t i = 0; i < b->n_removed_jobs; i++)
		MUST(*b->removed_jobs[i].target &&
			 cluster_backup_target(c, b->removed_jobs[i].target),
		     "a removed job has points on no target");
	for (size_t i = 0; i < b->n_removed; i++) {
		const struct backup_target *t = cluster_backup_target(c, b->removed[i].target);

		MUST(t && *b->removed[i].target, "a removed VM has backups on no target");
		bytes[t - b->targets] += b->removed[i].bytes;
	}
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm_backup *v = &((const struct vm *)c->vms.items[i])->backup;

		for (size_t k = 0; k < v->n_records; k++)
			bytes[cluster_backup_target(c, v->records[k].target) - b->targets] +=
			    v->records[k].bytes;
	}
	for (size_t i = 0; i < b->n_targets; i++)
		MUST(bytes[i] == b->targets[i].room.own_bytes,
		     "the bytes on a backup target are counted wrongly");
	return NULL;
}

static const char *check_backups(const struct cluster *c)
{
	const struct backups *b = &c->backups;
	const char *bad = NULL;
	uint64_t jobs = 0, copying = 0;
	size_t due = 0, copies = 0;

	for (size_t i = 0; i < b->n_jobs; i++) {
		MUST(*b->jobs[i].target && cluster_backup_target(c, b->jobs[i].target),
		     "a backup job has no target");
		MUST(!(jobs & backup_job_bit(&b->jobs[i])), "two backup jobs have one bit");
		MUST(!b->jobs[i].copy_to || cluster_backup_target(c, b->jobs[i].copy_to),
		     "a backup job copies to no target");
		jobs |= backup_job_bit(&b->jobs[i]);
		copying |= b->jobs[i].copy_to ? backup_job_bit(&b->jobs[i]) : 0;
	}
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm_backup *v = &((const struct vm *)c->vms.items[i])->backup;
		uint64_t covering = jobs_covering(c, c->vms.items[i]);

		MUST(!((v->named | v->excluded | v->summarized) & ~jobs) &&
			 !((v->due | v->unmet) & ~covering) && !(v->overdue & ~v->unmet),
		     "a VM owes a backup to a job that does not cover it");
		for (size_t k = 0; k < v->n_records; k++)
			MUST(cluster_backup_target(c, v->records[k].target),
			     "a VM has backups on no target");
		MUST(!((v->copy_due | v->copy_unmet) & ~(copying & covering)) &&
			 !(v->copy_overdue & ~v->copy_unmet),
		     "a VM owes a copy to a job that makes none of it");
		due += v->due != 0;
		copies += v->copy_due != 0;
	}
	MUST(due == b->queue.count && copies == b->copies.count,
	     "the queue of backups has lost a VM");
	for (size_t i = 0; !bad && i < b->n_runs; i++)
		bad = check_backup_run(c, &b->runs[i]);
	return bad ? bad : check_backup_room(c);
}

static const char *check_replica(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	const struct operation *op = cluster_op(c, r->op), *own = cluster_op(c, vm->op);

	MUST(!vm_start_barred(vm) || !own || own->kind != OP_VM_START || own->cancel ||
		 cluster_barrier(c),
	     "a VM starts that another site may run");
	MUST(!r->op ||
		 (op && op->kind == OP_REPLICA && op->state == OP_RUNNING && op->done < op->total),
	     "a replica's operation is not one");
	MUST(!r->keeper || cluster_node(c, r->keeper), "a copy's keeper is no host");
	MUST(!r->keeper || r->releasing || role_receives(r->role) || cluster_barrier(c),
	     "a VM that is no copy is kept");
	MUST(!r->sender || !vm_replica(vm) ||
		 (role_sends(r->role) && site_is_paired(cluster_peer_site_by_ca(c, r->ca))),
	     "a VM is sent that is no source, or to no site");
	MUST(!r->held || (r->hold && r->keeper), "a copy is held by no keeper");
	return NULL;
}

static const char *check_host_copy(const struct cluster *c, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;
	const struct operation *op = cluster_op(c, k->rounds.op);

	MUST(!vm->replica && k->host != k->source, "a VM has two replicas, or one on its own host");
	MUST(k->host ? k->former.host != k->host : !k->former.host && !k->new_copy,
	     "a former copy has no successor");
	MUST(k->host || k->phase != COPY_CLOSING, "a VM fails over to no copy");
	MUST(!k->rounds.op || (op && op->kind == OP_REPLICA && op->state == OP_RUNNING),
	     "a host copy's operation is not one");
	return NULL;
}

static const char *check_replicas(const struct cluster *c)
{
	const char *bad = NULL;
	size_t keepers = 0;

	for (size_t i = 0; !bad && i < c->sites.vms.count; i++) {
		const struct vm *vm = c->sites.vms.items[i];

		keepers += vm->replica->keeper != 0;
		bad = check_replica(c, vm);
	}
	for (size_t i = 0; !bad && i < c->sites.copied.count; i++)
		bad = check_host_copy(c, c->sites.copied.items[i]);
	for (size_t i = 0; i < c->n_nodes; i++)
		keepers -= c->nodes[i]->keepers;
	MUST(bad || !keepers, "the keepers are counted wrongly");
	return bad;
}

static const char *check_project(const struct cluster *c, const struct project *p)
{
	MUST(p == c->projects.items || strcmp(p[-1].name, p->name) < 0,
	     "the projects are not in order");
	for (size_t i = 0; i < p->n_networks; i++)
		MUST(cluster_network(c, p->networks[i]), "a project lists a network that is gone");
	for (size_t i = 0; i < p->n_storages; i++)
		MUST(cluster_storage_by_name(c, p->storages[i]),
		     "a project lists a storage that is gone");
	for (size_t i = 0; i < p->n_backup_targets; i++)
		MUST(cluster_backup_target(c, p->backup_targets[i]),
		     "a project lists a target that is gone");
	for (size_t i = 0; i < p->n_templates; i++) {
		const struct vm *vm = cluster_vm(c, p->templates[i]);

		MUST(vm && vm->is_template, "a project lists a template that is gone");
	}
	return NULL;
}

static const char *check_projects(const struct cluster *c)
{
	const struct projects *all = &c->projects;
	const char *bad = NULL;

	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		MUST(!vm->project || cluster_project(c, vm->project), "a VM's project is gone");
	}
	for (size_t i = 0; i < all->n_former; i++) {
		const struct former_vm *f = &all->former[i];

		MUST(!i || strcmp(f[-1].uuid, f->uuid) < 0, "the former VMs are not in order");
		MUST(!cluster_vm(c, f->uuid) && cluster_project(c, f->project),
		     "a former VM is in the cluster, or its project is gone");
	}
	for (size_t i = 0; !bad && i < all->n_items; i++)
		bad = check_project(c, &all->items[i]);
	return bad;
}

const char *brain_check_quick(const struct cluster *c)
{
	const char *bad = check_books(c);

	if (!bad)
		bad = check_rules(c);
	if (!bad)
		bad = check_storages(c);
	if (!bad)
		bad = luns_check(c);
	if (!bad)
		bad = roll_broken(c);
	if (!bad)
		bad = check_backups(c);
	if (!bad)
		bad = check_replicas(c);
	if (!bad)
		bad = check_projects(c);
	for (size_t i = 0; !bad && i < c->n_nodes; i++)
		bad = check_node(c, c->nodes[i]);
	for (size_t i = 0; !bad && i < c->vms.count; i++)
		bad = check_vm(c, c->vms.items[i]);
	for (size_t i = 0; !bad && i < c->tasks.count; i++)
		bad = check_task(c, c->tasks.items[i]);
	for (size_t i = 0; !bad && i < c->ops.count; i++)
		bad = check_op(c, c->ops.items[i]);
	return bad;
}

const char *brain_check(const struct cluster *c)
{
	const char *bad = brain_check_quick(c);

	if (!bad && digest_full(c) != cluster_digest(c))
		bad = "the digest was not kept up to date";
	return bad;
}
