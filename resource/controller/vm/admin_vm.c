/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests about VMs. */
#include "resource/controller/admin.h"
#include "resource/controller/admin_check.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/moves.h"
#include "resource/controller/vm/stop_note.h"
#include "resource/controller/task/task.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/placement/fitness.h"
#include "resource/placement/followers.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/failover.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/sought.h"

#include <stdio.h>

static struct why asked(const char *actor)
{
	return WHY(ADMIN, .subject = actor);
}

static void set_intent(struct cluster *c, struct vm *vm, enum vm_intent intent, const char *actor)
{
	if (vm->intent != intent)
		journal_why(c, SEV_INFO, "vm", vm->name, vm_intent_name(vm->intent),
			    vm_intent_name(intent), asked(actor));
	vm->intent = intent;
	rules_notice(c, vm);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

static struct answer ask(struct cluster *c, struct vm *vm, enum vm_request r, uint32_t flags,
			 uint32_t timeout_s, hv_node_id target)
{
	struct operation *op = request_begin(c, vm, r, flags, timeout_s, target);

	if (!op)
		return answer_no(HV_LIMIT, "hvcluster status",
				 "too many operations are in progress");
	return answer_ok(op->id);
}

struct answer admin_vm_add(struct cluster *c, const char *actor, const Hv__VmAdd *cmd)
{
	struct answer a = admin_vm_insert(c, actor, cmd, true);
	struct vm *vm = vm_get(c, cmd->uuid);

	if (a.rc != HV_OK)
		return a;
	if (cmd->started)
		return ask(c, vm, REQ_START, 0, 0, 0);
	/* A client that waits is told if the VM runs already. */
	return vm->n_sought ? ask(c, vm, REQ_STOP, 0, 0, 0) : answer_ok(0);
}

/* A guest that does not run cannot shut itself down: it would only be waited for. */
static struct answer refuse_paused(const struct vm *vm)
{
	char hint[256];

	snprintf(hint, sizeof(hint),
		 CMD("hvcluster vm resume %s") COMMA_OR CMD("hvcluster vm stop %s --force"),
		 vm->name, vm->name);
	return answer_no(HV_REFUSED, hint, "VM " SUBJECT " is paused: it cannot shut itself down",
			 vm->name);
}

struct answer admin_vm_remove(struct cluster *c, const char *actor, const Hv__VmRemove *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->name);
	char hint[256];

	if (!vm)
		return answer_no_vm(cmd->name);
	if (vm->state != VM_STOPPED && !cmd->stop_first && vm->managed) {
		snprintf(hint, sizeof(hint),
			 CMD("hvcluster vm stop %s --wait")
			     COMMA_OR CMD("hvcluster vm remove %s --stop"),
			 vm->name, vm->name);
		return answer_no(HV_REFUSED, hint, "VM " SUBJECT " is %s, not stopped", vm->name,
				 vm_state_name(vm->state));
	}
	if (vm->state == VM_PAUSED && vm->managed)
		return refuse_paused(vm);
	vm->removing = true;
	vm_reason(c, vm, asked(actor));
	set_intent(c, vm, INTENT_STOPPED, actor);
	return ask(c, vm, REQ_REMOVE, 0, 0, 0);
}

static struct answer refuse_removing(const struct vm *vm)
{
	return answer_no(HV_REFUSED, "hvcluster vm list", "VM " SUBJECT " is being removed",
			 vm->name);
}

/* The VM that something is asked of, unless it is about to go. */
static struct answer find_ours(struct cluster *c, const char *name, struct vm **ret)
{
	struct vm *vm = vm_find_name(c, name);

	if (!vm)
		return answer_no_vm(name);
	if (vm->removing)
		return refuse_removing(vm);
	*ret = vm;
	return answer_ok(0);
}

/* A former owner that can answer does so within the start's wait. */
static struct answer check_forced_start(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = sought_former_owner(c, vm);
	char hint[256];

	if (!n || node_reachable(n))
		return answer_ok(0);
	snprintf(hint, sizeof(hint),
		 "bring the host back" OR_ELSE
		 "switch it off, and: " CMD("hvcluster fence confirm %s"),
		 n->name);
	return answer_no(
	    HV_REFUSED, hint,
	    "VM " SUBJECT
	    " could run twice: %s owned a VM that was removed, and may still run or restart it",
	    vm->name, n->name);
}

struct answer admin_vm_start_check(const struct cluster *c, const Hv__VmStart *cmd)
{
	const struct vm *vm = cluster_vm_by_name(c, cmd->name);
	const struct node *n = cluster_node_by_name(c, cmd->node);

	return start_is_rescue(c, vm, n) ? rescue_check(c, vm, n, cmd->force) : answer_ok(0);
}

/* May it be started on this node, if one is named? NULL rc: yes. */
static struct answer check_start_node(struct cluster *c, const struct vm *vm,
				      const Hv__VmStart *cmd, hv_node_id *ret_id)
{
	const struct node *n = node_find_name(c, cmd->node);
	char text[160], hint[256];
	enum fit fit;

	if (!n)
		return answer_no_node(cmd->node);
	*ret_id = n->id;
	if (vm->node && vm->node != n->id) {
		snprintf(hint, sizeof(hint), "hvcluster vm migrate %s %s", vm->name, n->name);
		return answer_no(HV_REFUSED, hint, "VM " SUBJECT " is on %s already (%s)", vm->name,
				 node_name(c, vm->node), vm_state_name(vm->state));
	}
	fit = vm->node ? FIT_OK : placement_fit(c, vm, n, false);
	if (fit == FIT_OK || fit == FIT_BUSY || fit == FIT_AVOIDED ||
	    (fit == FIT_UNFIT && (cmd->force || fitness_bar(c, vm, n, false, NULL) == BAR_VERDICT)))
		return answer_ok(0);
	if (fit == FIT_UNFIT && fitness_bar(c, vm, n, false, NULL) != BAR_VENDOR)
		snprintf(
		    hint, sizeof(hint),
		    "if you have copied the disk there: " CMD("hvcluster vm start %s %s --force"),
		    vm->name, n->name);
	else
		snprintf(hint, sizeof(hint), "hvcluster vm start %s", vm->name);
	placement_describe(c, vm, n, fit, text, sizeof(text));
	return answer_no(fit_lacks_room(fit) ? HV_NO_CAPACITY : HV_REFUSED, hint,
			 "%s cannot take " SUBJECT ": %s", n->name, vm->name, text);
}

/* With --force, the VM's last host may have got another model of a passed-through device. */
static void name_host(struct cluster *c, struct vm *vm, hv_node_id node, bool force)
{
	if (vm->node || !gate_open(c, GATE_HOST_DEVICES))
		return;
	vm->fitness.named_host = node;
	vm_touch(c, vm);
	if (force && node && node == vm->downtime.node)
		vm_set_devices(c, vm, "");
}

struct answer admin_vm_start(struct cluster *c, const char *actor, const Hv__VmStart *cmd)
{
	struct vm *vm = NULL;
	struct answer a = find_ours(c, cmd->name, &vm);
	hv_node_id node = 0;
	char hint[128];

	if (a.rc == HV_OK && cmd->force)
		a = check_forced_start(c, vm);
	if (a.rc != HV_OK)
		return a;
	if (*cmd->node) {
		a = check_start_node(c, vm, cmd, &node);
		if (a.rc != HV_OK)
			return a;
	}
	if (vm->state == VM_PAUSED && vm->intent == INTENT_STARTED) {
		snprintf(hint, sizeof(hint), "hvcluster vm resume %s", vm->name);
		return answer_no(HV_REFUSED, hint, "VM " SUBJECT " is paused on %s", vm->name,
				 node_name(c, vm->node));
	}
	vm_forget_failures(c, vm);
	whereabouts_wish(c, vm, cmd->force ? SOUGHT_FORCED : SOUGHT_AS_ADDED);
	guest_forget_resets(c, vm);
	vm->prefer = vm->node ? 0 : node;
	name_host(c, vm, node, cmd->force);
	if (start_is_rescue(c, vm, cluster_node(c, node)))
		vm->copy->rescuer = node;
	if (node && node != vm->reserved)
		vm_set_reserved(c, vm, 0);
	if (vm->state != VM_RUNNING)
		vm_reason(c, vm, asked(actor));
	task_overrule(c, vm, INTENT_STARTED);
	set_intent(c, vm, INTENT_STARTED, actor);
	if (vm->state == VM_BLOCKED || (vm->state == VM_FROZEN && !vm->node))
		vm_move(c, vm, VM_PENDING, asked(actor));
	if (cmd->force && vendor_is_foreign(vm->saved.cpu_vendor, cluster_node(c, node)))
		return ask(c, vm, REQ_START, OP_F_CROSS, 0, node);
	return ask(c, vm, REQ_START, 0, 0, 0);
}

struct answer admin_vm_stop(struct cluster *c, const char *actor, const Hv__VmStop *cmd)
{
	struct vm *vm = NULL;
	struct answer a = find_ours(c, cmd->name, &vm);

	if (a.rc != HV_OK)
		return a;
	if (vm->state == VM_PAUSED && !cmd->force)
		return refuse_paused(vm);
	stop_note_set(c, vm, actor, cmd->reason);
	if (vm->state != VM_RECOVERING && vm->state != VM_CHECKING)
		vm_reason(c, vm, asked(actor));
	whereabouts_wish(c, vm, SOUGHT_STOPPED);
	task_overrule(c, vm, INTENT_STOPPED);
	set_intent(c, vm, INTENT_STOPPED, actor);
	return ask(c, vm, REQ_STOP, cmd->force ? OP_F_FORCE : 0, cmd->timeout_s, 0);
}

struct answer admin_check_migrate(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *start = hv_xasprintf("hvcluster vm start %s HOST", vm->name);
	struct answer a = vm->removing ? refuse_removing(vm)
				       : conflicts_check_vm(c, vm, DOES(MIGRATE), CONFLICTS_ALL);
	char hint[128];

	if (a.rc != HV_OK)
		return a;
	snprintf(hint, sizeof(hint), "hvcluster vm explain %s", vm->name);
	if (vm->state == VM_STOPPED)
		return answer_no(HV_REFUSED, start,
				 "VM " SUBJECT " is stopped: there is nothing to migrate",
				 vm->name);
	if (vm->op || vm->stale_ops)
		return answer_no(HV_BUSY, hint, "VM " SUBJECT " is %s", vm->name,
				 vm->op ? vm_state_name(vm->state)
					: "waiting until an old copy is destroyed");
	if (vm->state != VM_RUNNING && vm->state != VM_PAUSED)
		return answer_no(HV_REFUSED, hint,
				 "VM " SUBJECT
				 " is %s, only a running or paused one can be migrated",
				 vm->name, vm_state_name(vm->state));
	if (vm->intent == INTENT_STOPPED)
		return answer_no(HV_BUSY, hint, "VM " SUBJECT " is about to stop", vm->name);
	if (vm->state == VM_PAUSED && !vm->live_migration)
		return answer_no(HV_REFUSED, hint,
				 "VM " SUBJECT " is paused, and live migration is off for it",
				 vm->name);
	if (!node_reachable(cluster_node(c, vm->node)))
		return answer_no(HV_HYPERVISOR_DOWN, "hvcluster host list",
				 "%s, where it runs, cannot migrate it now: %s",
				 node_name(c, vm->node),
				 node_state_name(cluster_node(c, vm->node)->state));
	return answer_ok(0);
}

static struct answer refuse_target(const struct cluster *c, const struct vm *vm,
				   const struct node *n, enum fit fit)
{
	char text[160], hint[128];

	if (fit == FIT_HERE)
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "VM " SUBJECT " is on %s already", vm->name, n->name);
	if (fit == FIT_UNFIT && fitness_bar(c, vm, n, true, NULL) == BAR_VENDOR)
		snprintf(hint, sizeof(hint),
			 "stop the VM and start it there" OR_ELSE ADD_OPT(
			     "--force") ", with which the guest may crash");
	else
		snprintf(hint, sizeof(hint), "hvcluster vm explain %s", vm->name);
	placement_describe(c, vm, n, fit, text, sizeof(text));
	return answer_no(fit_lacks_room(fit) ? HV_NO_CAPACITY : HV_REFUSED, hint,
			 "%s cannot take " SUBJECT ": %s", n->name, vm->name, text);
}

/* An administrator who names a node overrules its earlier refusals. */
static void forget_refusals(struct cluster *c, struct vm *vm)
{
	vm->n_refused = 0;
	vm_touch(c, vm);
}

static void prepare_to_migrate(struct cluster *c, struct vm *vm, struct why why)
{
	vm_migration_reconsider(c, vm);
	vm->migrate_attempts = 0;
	vm_set_home(c, vm, 0);
	vm_reason(c, vm, why);
}

/* Those that hard rules keep together with it go along. */
static void migrate_group(struct cluster *c, struct vm *vm, hv_node_id target, uint32_t flags)
{
	for (size_t i = 0; i < vm->group->n_vms; i++) {
		struct vm *m = vm->group->vms[i];

		if (m == vm || !vm_is_up(m) || vm_goes_to(m) == target || m->removing ||
		    m->intent == INTENT_STOPPED)
			continue;
		forget_refusals(c, m);
		prepare_to_migrate(c, m, why_same(&vm->reason));
		request_begin(c, m, REQ_MIGRATE, OP_F_NAMED | flags, 0, target);
	}
}

/* A verdict may be outdated, and the move checks its target afresh. `named` may be NULL. */
static bool is_worth_asking(const struct cluster *c, const struct vm *vm, const struct node *named)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		enum fitness_bar bar = fitness_bar(c, vm, n, true, NULL);

		if ((named ? n == named : !vm->group) &&
		    placement_fit(c, vm, n, true) == FIT_UNFIT &&
		    (c->verdicts_final ? bar == BAR_COPY : fitness_bar_yields(bar)))
			return true;
	}
	return false;
}

struct answer admin_migrate_guest(struct cluster *c, const char *actor, struct vm *vm,
				  const Hv__VmMigrate *cmd)
{
	const struct node *n = *cmd->node ? node_find_name(c, cmd->node) : NULL;
	uint32_t how = cmd->save && gate_open(c, GATE_VM_SAVE) ? OP_F_SAVE : 0;
	uint32_t cross = n && cmd->force && gate_open(c, GATE_CPU_VENDOR) ? OP_F_CROSS : 0;
	hv_node_id placed = 0;
	const struct vm *left;
	struct answer a;
	enum fit fit;

	a = admin_check_migrate(c, vm);
	if (a.rc != HV_OK)
		return a;
	if (how && vm->devices)
		return answer_device_not_saved(vm, SAME_WITHOUT("--save"));
	if (how && local_place(c, vm))
		return answer_no(HV_REFUSED, SAME_WITHOUT("--save"),
				 "VM " SUBJECT
				 " has local disks, which only a live migration takes along",
				 vm->name);
	if (n)
		forget_refusals(c, vm);
	fit = n ? placement_fit(c, vm, n, true) : moves_pick_asked(c, vm, &placed);
	if (fit != FIT_OK && fit != FIT_BUSY && is_worth_asking(c, vm, n))
		fit = FIT_OK;
	if (fit == FIT_UNFIT && cross && fitness_bar(c, vm, n, true, NULL) == BAR_VENDOR)
		fit = FIT_OK;
	if (fit != FIT_OK && fit != FIT_BUSY && n)
		return refuse_target(c, vm, n, fit);
	if (fit != FIT_OK && fit != FIT_BUSY) {
		_cleanup_free_ char *text = placement_why_none(c, vm, true);

		return answer_no(HV_NO_CAPACITY, "hvcluster host list",
				 "no other host can take " SUBJECT ": %s", vm->name, text);
	}
	left = followers_stranded(c, vm, n ? n->id : placed);
	if (left)
		return answer_no(HV_REFUSED,
				 "stop that VM first, or see " QUOTED_CMD("hvcluster rule list"),
				 "VM %s must stay with " SUBJECT ", and cannot run on %s",
				 left->name, vm->name, node_name(c, n ? n->id : placed));
	prepare_to_migrate(c, vm, asked(actor));
	if (vm->group) {
		n = n ? n : node_get(c, placed);
		migrate_group(c, vm, n->id, cross);
	}
	return ask(c, vm, REQ_MIGRATE, (n ? OP_F_NAMED : 0) | how | cross, 0, n ? n->id : 0);
}

struct answer admin_vm_save(struct cluster *c, const char *actor, const Hv__VmSave *cmd)
{
	struct vm *vm = NULL;
	struct answer a = find_ours(c, cmd->name, &vm);

	if (a.rc != HV_OK || (vm->state == VM_STOPPED && vm_is_saved(vm)))
		return a;
	if (vm->state != VM_RUNNING && vm->state != VM_PAUSED)
		return answer_no(HV_REFUSED, "hvcluster vm list",
				 "VM " SUBJECT " is %s: only a running or paused VM can be saved",
				 vm->name, vm_state_name(vm->state));
	if (vm->devices)
		return answer_device_not_saved(vm, "hvcluster vm stop VM");
	if (vm->op || vm->request || vm->stale_ops || vm->intent == INTENT_STOPPED ||
	    !node_reachable(node_get(c, vm->node)))
		return answer_no(HV_BUSY, "hvcluster status",
				 "VM " SUBJECT " is busy, or its host does not answer", vm->name);
	a = ask(c, vm, REQ_SAVE, 0, 0, 0);
	if (a.rc != HV_OK)
		return a;
	stop_note_set(c, vm, actor, "");
	/* The intent changes when the file is complete: until then a failure brings the VM back. */
	vm_move(c, vm, VM_STOPPING, asked(actor));
	vm_set_relocating(c, vm, true);
	vm->departure = DEPART_SAVE;
	vm->prefer = 0;
	return a;
}

static struct answer want_paused(struct cluster *c, struct vm *vm, const char *actor, bool paused)
{
	vm->want_paused = paused;
	vm->arriving = !paused && (vm->state != VM_RUNNING || vm_is_being_paused(c, vm));
	if (vm->retry_us)
		vm_set_retry(c, vm, 0);
	vm_reason(c, vm, asked(actor));
	vm_touch(c, vm);
	vm_dirty(c, vm);
	return ask(c, vm, paused ? REQ_PAUSE : REQ_RESUME, 0, 0, 0);
}

struct answer admin_vm_pause(struct cluster *c, const char *actor, const Hv__VmPause *cmd)
{
	struct vm *vm = NULL;
	struct answer a = find_ours(c, cmd->name, &vm);

	if (a.rc != HV_OK)
		return a;
	if (vm->state != VM_RUNNING && vm->state != VM_PAUSED)
		return answer_no(HV_REFUSED, "hvcluster vm list",
				 "VM " SUBJECT " is %s, not running", vm->name,
				 vm_state_name(vm->state));
	stop_note_set(c, vm, actor, "");
	return want_paused(c, vm, actor, true);
}

struct answer admin_vm_resume(struct cluster *c, const char *actor, const Hv__VmResume *cmd)
{
	struct vm *vm = NULL;
	struct answer a = find_ours(c, cmd->name, &vm);

	if (a.rc != HV_OK)
		return a;
	if (vm->state != VM_RUNNING && vm->state != VM_PAUSED && vm->state != VM_RESUMING)
		return answer_no(HV_REFUSED, "hvcluster vm list",
				 "VM " SUBJECT " is %s, not paused", vm->name,
				 vm_state_name(vm->state));
	return want_paused(c, vm, actor, false);
}

struct answer admin_vm_reset(struct cluster *c, const char *actor, const Hv__VmReset *cmd)
{
	struct vm *vm = NULL;
	struct answer a = find_ours(c, cmd->name, &vm);
	char hint[128];

	if (a.rc != HV_OK)
		return a;
	snprintf(hint, sizeof(hint), "hvcluster vm resume %s", vm->name);
	if (vm->want_paused)
		return answer_no(HV_REFUSED, hint, "VM " SUBJECT " is paused on purpose", vm->name);
	if (vm->state != VM_RUNNING && vm->state != VM_PAUSED)
		return answer_no(HV_REFUSED, "hvcluster vm list",
				 "VM " SUBJECT " is %s: only a running VM can be reset", vm->name,
				 vm_state_name(vm->state));
	snprintf(hint, sizeof(hint), "hvcluster vm explain %s", vm->name);
	if (vm->intent == INTENT_STOPPED)
		return answer_no(HV_BUSY, hint, "VM " SUBJECT " is about to stop", vm->name);
	vm_reason(c, vm, asked(actor));
	guest_ask_reset(c, vm, true);
	vm_dirty(c, vm);
	return ask(c, vm, REQ_RESET, 0, 0, 0);
}

static struct answer find_restartable(struct cluster *c, const char *name, struct vm **ret)
{
	struct answer a = find_ours(c, name, ret);
	const struct vm *vm = *ret;
	const struct operation *op;
	char hint[128];

	if (a.rc != HV_OK)
		return a;
	snprintf(hint, sizeof(hint), "hvcluster vm explain %s", vm->name);
	if (vm->state != VM_RUNNING)
		return answer_no(HV_REFUSED, hint,
				 "VM " SUBJECT " is %s: only a running VM can restart", vm->name,
				 vm_state_name(vm->state));
	op = op_get(c, vm->op ? vm->op : vm->request);
	if (op)
		return answer_no(HV_BUSY, hint, "VM " SUBJECT " is busy: %s", vm->name,
				 op_kind_words(op_kind_name(op->kind)));
	if (!node_reachable(node_get(c, vm->node)))
		return answer_no(HV_TRY_AGAIN, hint,
				 "%s, where VM " SUBJECT " runs, does not answer now",
				 node_name(c, vm->node), vm->name);
	return a;
}

/* The VM is meant to run all the while, so it comes back whatever becomes of its host. */
struct answer admin_vm_restart(struct cluster *c, const char *actor, const Hv__VmRestart *cmd)
{
	struct vm *vm = NULL;
	struct answer a = find_restartable(c, cmd->name, &vm);

	if (a.rc != HV_OK)
		return a;
	if (vm->intent != INTENT_STARTED || vm->stale_ops || vm_held(vm))
		return answer_no(HV_BUSY, "hvcluster op list", "VM " SUBJECT " is %s", vm->name,
				 vm->intent == INTENT_STARTED ? "busy" : "about to stop");
	a = ask(c, vm, REQ_RESTART, 0, cmd->timeout_s, 0);
	if (a.rc != HV_OK)
		return a;
	vm_forget_failures(c, vm);
	vm_relocate(c, vm, asked(actor));
	vm_prefer(c, vm, vm->node);
	return a;
}

/* Nothing waits for it: the operation itself is what the client may follow. */
struct answer admin_vm_reboot(struct cluster *c, const char *actor, const Hv__VmReboot *cmd)
{
	struct vm *vm = NULL;
	struct answer a = find_restartable(c, cmd->name, &vm);
	const struct operation *op;

	if (a.rc != HV_OK)
		return a;
	op = op_begin(
	    c,
	    &(struct op_spec){
		.kind = OP_VM_REBOOT, .vm = vm, .node = vm->node, .timeout_s = vm->stop_timeout_s},
	    vm);
	if (!op)
		return answer_no(HV_LIMIT, "hvcluster status",
				 "too many operations are in progress");
	journal_why(c, SEV_NOTICE, "vm", vm->name, vm_state_name(vm->state), "rebooting",
		    asked(actor));
	return answer_ok(op->id);
}

/* The request is taken back: intent as it was before it. */
struct answer admin_vm_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	struct vm *vm = vm_get(c, op->vm);

	if (!vm)
		return answer_no(HV_NOT_FOUND, NULL, "its VM is gone");
	if (vm->task) /* its own plan counts again */
		vm->task->flags &= ~(uint32_t)TASK_OVERRULED;
	switch (op_request(op)) {
	case REQ_START:
		set_intent(c, vm, INTENT_STOPPED, actor);
		break;
	case REQ_REMOVE:
		vm->removing = false;
		break;
	case REQ_STOP:
		if (!vm->is_template)
			set_intent(c, vm, INTENT_STARTED, actor);
		break;
	case REQ_PAUSE:
		vm->want_paused = false;
		break;
	case REQ_MIGRATE:
	case REQ_SAVE:
		if (vm->op && (op_get(c, vm->op)->kind == OP_VM_MIGRATE ||
			       op_get(c, vm->op)->kind == OP_VM_SAVE))
			op_cancel(c, op_get(c, vm->op));
		break;
	case REQ_RESET:
		guest_ask_reset(c, vm, false);
		break;
	case REQ_RESTART: /* the guest has been asked to shut down, and is started again */
	case REQ_RESUME:
	case REQ_NONE:
		break;
	}
	vm_reason(c, vm, WHY(CANCELLED, .subject = actor));
	vm_touch(c, vm);
	vm_dirty(c, vm);
	request_end(c, vm, HV_CANCELLED, NULL);
	return answer_ok(0);
}
