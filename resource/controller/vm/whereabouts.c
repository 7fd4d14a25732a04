/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/whereabouts.h"

#include "resource/controller/fence/fencing.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/overlay_list.h"
#include "resource/state/sought.h"

/* A host that went down as announced, with VMs that wait for it, is frozen. */
static bool may_run_it(const struct node *n)
{
	if (n->state == NODE_LOST && n->frozen)
		return false;
	return n->state != NODE_OFFLINE || whereabouts_doubtful(n);
}

void whereabouts_seek(const struct cluster *c, struct vm *vm)
{
	if (!gate_open(c, GATE_WHEREABOUTS))
		return;
	for (size_t i = 0; i < c->n_nodes; i++)
		if (may_run_it(c->nodes[i]))
			vm_nodes_add(&vm->sought, &vm->n_sought, c->nodes[i]->id);
	vm->sought_index = c->index;
	vm->sought_us = c->now_us;
}

static size_t place_of(const struct vm *vm, hv_node_id node)
{
	size_t i = 0;

	while (i < vm->n_sought && vm->sought[i] != node)
		i++;
	return i;
}

static void search_over(struct cluster *c, struct vm *vm)
{
	if (!vm->n_sought)
		return;
	vm->n_sought = 0;
	vm->sought_wish = SOUGHT_AS_ADDED;
	vm_sought_changed(c, vm);
}

/* The VM does not run on this node. */
static void answered(struct cluster *c, struct vm *vm, hv_node_id node)
{
	size_t i = place_of(vm, node);

	if (i == vm->n_sought)
		return;
	if (vm->n_sought == 1) {
		search_over(c, vm);
		return;
	}
	vm->n_sought--;
	memmove(vm->sought + i, vm->sought + i + 1, (vm->n_sought - i) * sizeof(*vm->sought));
	vm_sought_changed(c, vm);
}

void whereabouts_disown(struct cluster *c, const struct vm *vm)
{
	struct node *n = node_get(c, vm->node);

	if (!n || !gate_open(c, GATE_HEARD_OWNER))
		return;
	n->disowned_index = c->index;
	node_touch(c, n);
}

/* The node knows of all removals up to this entry. */
static void has_learned(struct cluster *c, hv_node_id node, uint64_t index)
{
	struct node *n = node_get(c, node);

	if (!n->disowned_index || index < n->disowned_index)
		return;
	n->disowned_index = 0;
	node_touch(c, n);
	for (size_t i = 0; i < c->sought.count; i++)
		vm_dirty(c, c->sought.items[i]);
}

void whereabouts_absent(struct cluster *c, const Hv__VmsAbsent *ev)
{
	const struct node *n = node_get(c, ev->node);

	if (!n || n->state != NODE_ONLINE)
		return;
	has_learned(c, n->id, ev->looked);
	for (size_t i = 0; i < ev->n_uuids; i++) {
		struct vm *vm = vm_get(c, ev->uuids[i]);

		/* A VM that was removed and added again since then is another one. */
		if (vm && vm->sought_index <= ev->looked)
			answered(c, vm, n->id);
	}
}

/* 'vm add --stopped' did not know that the VM runs; 'vm stop' is meant. */
static void leave_running(struct cluster *c, struct vm *vm, const struct node *n)
{
	_cleanup_free_ char *text = NULL;

	if (vm->intent == INTENT_STARTED || vm->sought_wish == SOUGHT_STOPPED)
		return;
	journal_why(c, SEV_WARNING, "vm", vm->name, vm_intent_name(INTENT_STOPPED),
		    vm_intent_name(INTENT_STARTED), WHY(FOUND, .subject = n->name));
	vm->intent = INTENT_STARTED;
	text = why_sentence(WHY(FOUND, .subject = n->name));
	request_end(c, vm, HV_OK, text);
}

bool whereabouts_seen(struct cluster *c, struct vm *vm, hv_node_id node, Hv__Observed observed)
{
	bool runs = observed == HV__OBSERVED__OBSERVED_RUNNING;
	const struct node *n = node_get(c, node);

	if (!vm->n_sought || vm->node)
		return false;
	/* INCOMING: somebody migrates the VM; the host where it runs afterwards will say so. */
	if ((!runs && observed != HV__OBSERVED__OBSERVED_PAUSED) || vm->removing)
		return true;
	vm->is_template = false; /* the restored backup is older than `vm untemplate` */
	projects_forget_template(c, vm->uuid);
	leave_running(c, vm, n);
	search_over(c, vm);
	if (runs) {
		vm_adopt(c, vm, node);
		return true;
	}
	vm_set_node(c, vm, node);
	vm->epoch++;
	vm_move(c, vm, VM_PAUSED,
		WHY(PAUSED_OUTSIDE, .subject = n->name, .text = "found so when it was added"));
	return true;
}

/* ---- nodes */

static void each_sought(struct cluster *c, const struct node *n,
			void (*fn)(struct cluster *c, struct vm *vm, hv_node_id node))
{
	size_t count = c->sought.count;
	_cleanup_free_ struct vm **vms = hv_xmemdup(c->sought.items, count * sizeof(*vms));

	for (size_t i = 0; i < count; i++)
		fn(c, vms[i], n->id);
}

/* The reason why the VM waits may have changed. */
static void look_again(struct cluster *c, struct vm *vm, hv_node_id node)
{
	if (place_of(vm, node) < vm->n_sought && (vm->state == VM_PENDING || vm->request))
		vm_dirty(c, vm);
}

/* A node that joins may have been off when the VM was added. */
static void ask_too(struct cluster *c, struct vm *vm, hv_node_id node)
{
	if (place_of(vm, node) < vm->n_sought || vm->n_sought == HV_MAX_NODES) {
		look_again(c, vm, node);
		return;
	}
	vm_nodes_add(&vm->sought, &vm->n_sought, node);
	vm_sought_changed(c, vm);
}

/* The node may have run the VM, and the VM may have got snapshots there, until it went off. */
static void ended(struct cluster *c, struct vm *vm, hv_node_id node)
{
	if (gate_open(c, GATE_SOUGHT_OVERLAY) && place_of(vm, node) < vm->n_sought)
		overlay_doubt(c, vm);
}

static void went_off(struct cluster *c, struct vm *vm, hv_node_id node)
{
	ended(c, vm, node);
	answered(c, vm, node);
}

void whereabouts_rebooted(struct cluster *c, const struct node *n)
{
	has_learned(c, n->id, c->index);
	if (c->sought.count)
		each_sought(c, n, ended);
}

void whereabouts_node(struct cluster *c, const struct node *n)
{
	if (!c->sought.count)
		return;
	if (n->state == NODE_JOINING)
		each_sought(c, n, ask_too);
	else
		each_sought(c, n, may_run_it(n) ? look_again : went_off);
}

void whereabouts_node_off(struct cluster *c, const struct node *n)
{
	has_learned(c, n->id, c->index);
	if (c->sought.count)
		each_sought(c, n, went_off);
}

/* ---- waiting */

bool whereabouts_held(const struct cluster *c, const struct vm *vm)
{
	return vm->n_sought && vm->sought_wish != SOUGHT_FORCED &&
	       (vm->state == VM_PENDING || vm->state == VM_STOPPED) &&
	       sought_needs_person(sought_slowest(c, vm));
}

void whereabouts_wish(struct cluster *c, struct vm *vm, enum sought_wish wish)
{
	if (!vm->n_sought)
		return;
	vm->sought_wish = wish;
	vm_sought_changed(c, vm);
}

void whereabouts_settle(struct cluster *c, struct vm *vm)
{
	bool forced = vm->sought_wish == SOUGHT_FORCED;
	uint64_t until_us = vm->sought_us + WHEREABOUTS_PATIENCE_US;
	const struct node *n = sought_slowest(c, vm), *owner = sought_former_owner(c, vm);

	if (owner && (forced || !node_reachable(owner))) {
		vm_reason(c, vm, WHY(SOUGHT_OWNER, .subject = owner->name));
		return;
	}
	if (forced && c->now_us >= until_us) {
		journal_why(c, SEV_WARNING, "vm", vm->name, "looked for", "not looked for",
			    WHY(SOUGHT_NO_MORE, .subject = n->name));
		search_over(c, vm);
		return;
	}
	if (forced)
		vm_set_retry(c, vm, until_us);
	vm_reason(c, vm,
		  sought_needs_person(n) ? WHY(SOUGHT_AWAY, .subject = n->name, .text = vm->name)
					 : WHY(SOUGHT, .subject = n->name, .text = vm->name));
}

char *whereabouts_names(const struct cluster *c, const struct vm *vm)
{
	char *names = hv_xstrdup("");

	for (size_t i = 0; i < vm->n_sought; i++) {
		char *longer =
		    hv_xasprintf("%s%s%s", names, i ? ", " : "", node_name(c, vm->sought[i]));

		free(names);
		names = longer;
	}
	return names;
}
