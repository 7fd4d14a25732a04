/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The task "move": takes a VM's volumes to another storage, one after the other. PURE.
 * (*): changes the definition.
 *
 *   first         check, begin, hosts
 *   running VM    copy, switch (*), resume, drop
 *   stopped VM    copy (*), drop
 *   on failure    abort, undo
 *
 * A disk's snapshots are copied in its step "copy" (move_layers.h), and "drop" is repeated for each file.
 * Until the definition names the new volume the old one has all the guest's writes, because the guest
 * is paused from before the pivot until then. So the VM may die in any step. That ends the move: a
 * failover does not wait for a copy.
 */
#include "base/text.h"
#include "proto/code_list.h"
#include "proto/message.h"
#include "proto/moved_volume.h"
#include "resource/controller/admin.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/task/move_layers.h"
#include "resource/placement/fitness.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#define CHECK "move-check"
#define BEGIN "move-begin"
#define HOSTS "move-hosts"
#define COPY "move-copy"
#define SWITCH "move-switch"
#define RESUME "move-resume"
#define ABORT "move-abort"
#define DROP "move-drop"
#define UNDO "move-undo"
/* For a volume that may be its host's own: elsewhere the name may be another disk's. */
#define DROP_OWN "move-drop-own"
#define UNDO_OWN "move-undo-own"
#define PREPARES (STEP_CANCELLABLE | STEP_YIELDS)
#define SLOW_S 3600 /* for measuring or deleting a large file */

/* clang-format off */
static const struct task_step steps[] = {
	{CHECK, PREPARES | STEP_ON_NAMED_HOST, .next = BEGIN, .on_interrupt = TASK_END, .timeout_s = SLOW_S},
	{BEGIN, PREPARES | STEP_ON_NAMED_HOST, .next = HOSTS, .on_error = UNDO, .on_interrupt = UNDO},
	{HOSTS, PREPARES | STEP_ON_EVERY_HOST, .next = COPY, .on_error = UNDO, .on_interrupt = UNDO, .timeout_s = 30},
	{COPY, PREPARES | STEP_ON_NAMED_HOST, .next = SWITCH, .on_error = ABORT, .on_interrupt = UNDO, .timeout_s = STEP_LONG_S},
	{SWITCH, STEP_PAUSES, .next = RESUME, .on_error = ABORT, .on_interrupt = UNDO},
	{RESUME, STEP_PAUSES, .next = DROP, .on_error = DROP, .on_interrupt = DROP},
	{ABORT, STEP_PAUSES, .next = UNDO, .on_error = ABORT, .on_interrupt = UNDO},
	{DROP, STEP_YIELDS, .timeout_s = SLOW_S, .optional = true},
	{DROP_OWN, STEP_YIELDS | STEP_ON_NAMED_HOST, .timeout_s = SLOW_S, .optional = true},
	{UNDO, STEP_YIELDS, .timeout_s = SLOW_S},
	{UNDO_OWN, STEP_YIELDS | STEP_ON_NAMED_HOST, .timeout_s = SLOW_S},
};
/* clang-format on */

/* ---- admission */

static bool has_both_ends(const struct cluster *c, const struct vm *vm, const Hv__DiskMove *d,
			  const struct node *n)
{
	const struct storage *target = cluster_storage_of(c, d->place);

	if (target && !storage_standing_usable(storage_standing(target, n)))
		return false;
	if (vm->node)
		return n->id == vm->node;
	/* Fitness ties a VM only to its disks, not to its NVRAM or seed. */
	for (size_t i = 0; i < d->n_volumes; i++)
		if (!d->volumes[i]->from_shared && fitness_disk_host(vm) &&
		    fitness_disk_host(vm) != n->id)
			return false;
	return node_reachable(n) && !n->in_transit && !n->said_goodbye &&
	       !fitness_lacks_storage(c, vm, n) && !fitness_lacks_disk(c, vm, n);
}

/* Of a VM that has never run, only the hosts' verdicts say where its local disks are. */
static unsigned rank_of(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return (fitness_of(c, vm, n, NULL) != FITNESS_UNFIT ? 4U : 0) +
	       (node_takes_vms(n) ? 2U : 0) + (n->id == fitness_disk_host(vm) ? 1U : 0);
}

/* The host that copies; 0: none can. */
static hv_node_id choose_host(const struct cluster *c, const struct vm *vm, const Hv__DiskMove *d)
{
	const struct node *best = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (has_both_ends(c, vm, d, n) &&
		    (!best || rank_of(c, vm, n) > rank_of(c, vm, best)))
			best = n;
	}
	return best ? best->id : 0;
}

/* The copy's host keeps each file in the storage that the VM has it in. */
static struct answer check_copy(const struct cluster *c, const struct vm *vm, const Hv__DiskMove *d)
{
	_cleanup_free_ char *remove = hv_xasprintf(
	    "another local storage, or " QUOTED_CMD("hvcluster replica remove %s --wait"),
	    vm->name);
	const struct storage *target = cluster_storage_of(c, d->place);
	const struct node *n = cluster_node(c, vm_copy_host(vm));

	if (!n)
		return answer_ok(0);
	if (!target || storage_kind_has(target->kind, CAN_SHARE))
		return answer_no(HV_REFUSED, remove,
				 "VM " SUBJECT
				 " has a replica on %s, so its disks stay on local storage: after "
				 "a failover a shared disk would be newer than the replica",
				 vm->name, n->name);
	if (!node_reachable(n) || !storage_standing_usable(storage_standing(target, n)))
		return answer_no(HV_REFUSED, remove,
				 "%s, which has the replica of VM " SUBJECT
				 ", is away or lacks storage " SUBJECT,
				 n->name, vm->name, target->name);
	if (vm->copy->former.host || (copy_chores(vm, n->id) & CHORES_OF_LEAVING))
		return answer_no(HV_BUSY, "hvcluster replica list",
				 "the replica of VM " SUBJECT " is still being set up on %s",
				 vm->name, n->name);
	return answer_ok(0);
}

static struct answer admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			   const void *data)
{
	const Hv__DiskMove *d = data;
	struct answer a;

	if (!gate_open(c, GATE_DISK_MOVE))
		return answer_closed(gate_level(GATE_DISK_MOVE), gate_what(GATE_DISK_MOVE));
	if (!d->n_volumes || d->at || *cmd->other)
		return answer_no(HV_BAD_INPUT, NULL, "the request to move a disk is malformed");
	a = conflicts_check_vm(c, vm, DOES(MOVE_DISKS), CONFLICTS_LATE);
	if (a.rc == HV_OK)
		a = check_copy(c, vm, d);
	if (a.rc != HV_OK)
		return a;
	if (choose_host(c, vm, d))
		return move_layers_check(c, vm, d);
	if (vm->node)
		return answer_no(HV_REFUSED,
				 QUOTED_CMD("hvcluster storage list") ", and migrate the VM first",
				 "%.255s cannot be used on %s, where VM " SUBJECT " runs", d->place,
				 node_name(c, vm->node), vm->name);
	return answer_no(
	    HV_REFUSED,
	    QUOTED_CMD("hvcluster storage list") OR_ELSE "go by way of a shared storage",
	    "no host has both the disks of VM " SUBJECT " and %.255s", vm->name, d->place);
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__DiskMove *d = task_data(vm, &hv__disk_move__descriptor);

	vm->task->named = choose_host(c, vm, d);
	return next;
}

/* ---- an NVRAM that waits for the next start */

static void defer_nvram(struct vm *vm, const Hv__DiskMove *d, const Hv__MovedVolume *v)
{
	struct nvram_move *m = &vm->nvram_move;

	text_set_optional(&m->from, v->from);
	text_set_optional(&m->to, v->to);
	text_set_optional(&m->place, d->place);
	text_set_optional(&m->former_firmware, v->former_firmware);
	text_set_optional(&m->new_firmware, v->new_firmware);
	m->from_shared = v->from_shared;
	m->shared = d->shared;
	m->asks_hosts = d->asks_hosts && !d->shared;
	m->keep_old = d->keep_old;
}

static void forget_nvram(struct vm *vm)
{
	const Hv__DiskMove no_move = HV__DISK_MOVE__INIT;
	const Hv__MovedVolume no_volume = HV__MOVED_VOLUME__INIT;

	defer_nvram(vm, &no_move, &no_volume);
}

static bool is_deferred(const struct vm *vm, const Hv__MovedVolume *v)
{
	return vm->nvram_move.to && strcmp(vm->nvram_move.to, v->to) == 0;
}

/* ---- the outcome in words */

static void add_words(struct vm_task *t, char *words)
{
	_cleanup_free_ char *taken = words, *before = t->text;
	_cleanup_free_ char *all =
	    hv_xasprintf("%s%s%s", before ? before : "", before ? "; " : "", taken);

	t->text = hv_xstrndup(all, HV_TEXT_MAX);
}

/* `words` name a file that should be gone, and come first if the text has no room at its end. */
static void add_leftover(const struct cluster *c, struct vm_task *t, char *words)
{
	bool leads = gate_open(c, GATE_CODES) && t->text &&
		     strlen(t->text) + strlen("; ") + strlen(words) > HV_TEXT_MAX;
	char *rest = leads ? steal_ptr(t->text) : NULL;

	t->codes |= codes_at_level(c, CODE_LEFTOVER);
	add_words(t, words);
	if (rest)
		add_words(t, rest);
}

static const char *finish(const struct cluster *c, struct vm *vm, const Hv__DiskMove *d)
{
	for (size_t i = 0; i < d->n_volumes; i++) {
		const Hv__MovedVolume *v = d->volumes[i];

		if (v->at_next_start && !vm->task->rc) {
			defer_nvram(vm, d, v);
			add_words(vm->task, hv_xstrdup("nvram follows at the VM's next start"));
			continue;
		}
		if (!v->switched) {
			if (is_deferred(vm, v)) /* a success would begin the move again at once */
				task_fail(vm, HV_FAILED, "the NVRAM was not copied");
			add_words(vm->task,
				  hv_xasprintf("%s stays where it was%s", v->device,
					       is_deferred(vm, v) ? " until the next start" : ""));
			continue;
		}
		add_words(vm->task, hv_xasprintf("%s is now %s", v->device, v->to));
		if (d->keep_old || v->is_lun)
			add_words(vm->task, hv_xasprintf("%s is kept", v->from));
		else if (v->drop_rc)
			add_leftover(c, vm->task,
				     hv_xasprintf("%s is kept (%s)", v->from,
						  v->drop_rc == HV_REFUSED
						      ? "something else needs it"
						      : "it could not be checked or deleted"));
	}
	return TASK_END;
}

/* ---- choosing the next step */

static bool is_step(const char *step, const char *name)
{
	return step && strcmp(step, name) == 0;
}

/* A VM is tied to a local disk from this entry on, not only when a host has checked its definition. */
static void switched(struct cluster *c, struct vm *vm, Hv__DiskMove *d)
{
	const Hv__MovedVolume *v = d->volumes[d->at];

	journal(c, SEV_NOTICE, "vm", vm->name, "disk", "moved", v->to);
	for (size_t i = 0; i < vm->n_storage; i++)
		if (v->kind == HV__MOVED_VOLUME__KIND__DISK &&
		    strcmp(vm->storage[i], d->place) == 0)
			vm->fitness.disk_places |= 1U << i;
	if (!vm->node && !d->shared)
		vm->fitness.disk_host = vm->task->node;
	/* A pivot that was reported as failed has happened after all. */
	vm->task->rc = HV_OK;
	free(steal_ptr(vm->task->text));
	vm->task->codes = 0;
	if (vm_copy_host(vm) && move_outdates_copy(c, v))
		copy_begin_term(c, vm, vm_copy_host(vm));
	if (d->replans_nvram)
		forget_nvram(vm);
	if (gate_open(c, GATE_MOVE_LAYERS) && !move_layers_record(c, vm, v)) {
		task_fail(vm, HV_PROTOCOL, "a host has sent a malformed result");
		d->keep_old = true;
	}
}

/* Each file is checked on its own, so that a linked clone keeps only the layers that it lies on. */
static const char *dropped(const struct vm *vm, Hv__DiskMove *d, enum hv_rc rc)
{
	Hv__MovedVolume *v = d->volumes[d->at];

	if (rc != HV_OK && (!v->drop_rc || rc != HV_REFUSED)) {
		v->drop_rc = rc;
		if (v->n_layers) /* the answer names the highest file that stays */
			message_set(&v->from, moved_next_drop(v));
	}
	if (v->n_layers)
		hv__moved_layer__free_unpacked(v->layers[--v->n_layers], NULL);
	if (v->n_layers && !d->keep_old && (rc == HV_OK || rc == HV_REFUSED))
		return DROP;
	d->at++;
	return vm->task->rc ? TASK_END : COPY;
}

/* Chooses among the variants of the step `next`. */
static const char *route(const struct cluster *c, struct vm *vm, const Hv__DiskMove *d,
			 const char *next)
{
	if (task_ends(next) || d->at >= d->n_volumes || d->volumes[d->at]->at_next_start)
		return finish(c, vm, d);
	if (is_step(next, HOSTS) && !d->asks_hosts)
		return COPY;
	if (is_step(next, DROP) && !d->volumes[d->at]->from_shared)
		return DROP_OWN;
	if (is_step(next, UNDO) || (is_step(next, ABORT) && !vm->node))
		return d->shared ? UNDO : UNDO_OWN;
	return next;
}

static const char *result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__DiskMove *d = task_data(vm, &hv__disk_move__descriptor);
	Hv__MovedVolume *v = d->at < d->n_volumes ? d->volumes[d->at] : NULL;

	if (!v)
		return TASK_END;
	/* The check gives HV_TRY_AGAIN if the VM has another NVRAM file by now. */
	if (is_deferred(vm, v) &&
	    (rc == HV_CANCELLED || (rc == HV_TRY_AGAIN && task_at(vm, CHECK))))
		forget_nvram(vm);
	if (task_at(vm, HOSTS) && rc == HV_OK)
		d->shared = true;
	if (v->switched && (task_at(vm, COPY) || task_at(vm, SWITCH))) {
		switched(c, vm, d);
		next = task_at(vm, COPY) ? DROP : RESUME;
	}
	/* wrong_host() refuses too, and knows of no other user. */
	if (task_at(vm, DROP) || task_at(vm, DROP_OWN))
		next = dropped(vm, d, is_step(next, TASK_END) ? HV_NODE_LOST : rc);
	if ((task_at(vm, UNDO) || task_at(vm, UNDO_OWN)) && rc != HV_OK)
		add_leftover(c, vm->task,
			     hv_xasprintf("delete %s%s on %s, if it is left", v->to,
					  v->n_layers ? " with the copies of its snapshots" : "",
					  node_name(c, vm->task->named)));
	task_set_data(vm, &d->base);
	return route(c, vm, d, next);
}

static const char *interrupted(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__DiskMove *d = task_data(vm, &hv__disk_move__descriptor);
	size_t n = d->n_volumes;

	if (n && d->volumes[n - 1]->at_next_start)
		n--;
	if (n && !d->volumes[n - 1]->switched)
		task_fail(vm, HV_TRY_AGAIN,
			  "the VM or its host has ended during the move: repeat the command");
	return route(c, vm, d, next);
}

static char *wrong_host(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	_cleanup_task_data_ Hv__DiskMove *d = task_data(vm, &hv__disk_move__descriptor);

	if (n->id == vm->task->named || !(vm->task->flags & STEP_ON_NAMED_HOST) ||
	    (d->shared && !task_at(vm, DROP_OWN)))
		return NULL;
	return hv_xasprintf("the VM has left %s, which has files of the move",
			    node_name(c, vm->task->named));
}

const struct task_kind task_move = {
    .name = "move",
    .data = &hv__disk_move__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .asks_need = true,
    .admit = admit,
    .begin = begin,
    .result = result,
    .interrupted = interrupted,
    .wrong_host = wrong_host,
};
