/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_guest.h"

#include "base/text.h"
#include "clusterd/fence/lease/listener.h"
#include "clusterd/views/view_condition.h"
#include "clusterd/views/view_now.h"
#include "resource/controller/storage/storage_loss.h"

static const struct symptom dead = {
    QEMU_DEAD_CODE, "its QEMU has ended, and libvirt on its host does not answer", .fails = true};
static const struct symptom dead_apart = {
    QEMU_DEAD_CODE, "its QEMU has ended or stands still, and its host is apart", .fails = true};
static const struct symptom dead_here = {
    QEMU_DEAD_CODE, "it does not run on this host, and the cluster decides nothing now",
    .fails = true};
static const struct symptom dead_there = {
    QEMU_DEAD_CODE, "its host's probes say that it does not run there", .fails = true};
static const struct symptom unseen = {"unknown", "its host is neither seen nor heard from here",
				      .fails = true};
static const struct symptom unheard = {
    "unknown", "its host sends no probes, as after a boot, and the cluster decides nothing now",
    .fails = true};
static const struct symptom paused_here = {
    "paused", "it is paused, and the cluster decides nothing now", .fails = true};
static const struct symptom starved = {
    "storage-hangs", "a storage that it uses does not answer on its host", .fails = true};
/* Worst first. */
static const struct symptom others[] = {
    {QEMU_FROZEN_CODE, "its QEMU does not respond", .fails = true},
    {IO_FAILING_CODE, "it gets I/O errors from its disk", .fails = true},
    {OOM_KILLED_CODE, "its QEMU was killed lately, probably by the OOM killer", .past = true},
    {EMULATED_CODE, "it is emulated in place of KVM, and so is slow", .fails = false},
};

static bool names(const struct view *v, const struct node *n, const struct symptom *s,
		  const struct vm *vm)
{
	Hv__Condition it;

	for (size_t i = 0; n && view_condition_at(v, n, i, &it); i++)
		if (it.n_vms && strcmp(it.code, s->code) == 0)
			return texts_have(it.vms, it.n_vms, vm->name);
	return false;
}

/* Otherwise the intake reports a change within milliseconds. */
static Hv__Observed observed_here(const struct view *v, const struct vm *vm)
{
	if (vm->node != v->self || !v->seen.guests || view_decides(v))
		return HV__OBSERVED__OBSERVED_UNKNOWN;
	return v->seen.observed(v->seen.guests, vm->uuid);
}

static bool is_probed(const struct view *v, const struct vm *vm)
{
	return v->seen.probes && node_set_has(&v->seen.probed, vm->node);
}

static bool probes_miss(const struct view *v, const struct vm *vm)
{
	return is_probed(v, vm) && listener_misses(v->c, v->seen.probes, vm);
}

static const struct symptom *death_of(const struct view *v, const struct vm *vm)
{
	const struct node *n = cluster_node(v->c, vm->node);

	if (n && view_is_stalled(v) && view_node_state(v, n) == NODE_LOST &&
	    vm->state != VM_RECOVERING && vm->state != VM_FROZEN)
		return &unseen;
	if (!n || (vm->state != VM_RUNNING && vm->state != VM_PAUSED))
		return NULL;
	if (observed_here(v, vm) == HV__OBSERVED__OBSERVED_ABSENT)
		return &dead_here;
	if (v->current && node_is_spared(n) && probes_miss(v, vm))
		return &dead_apart;
	if (view_is_stalled(v) && probes_miss(v, vm))
		return &dead_there;
	if (view_is_stalled(v) && v->seen.probes && n->id != v->self && !view_hears(v, n->id))
		return &unheard;
	/* The condition outlasts its cause by some seconds, in which the VM may run again. */
	return !n->hypervisor_ok && names(v, n, &dead, vm) ? &dead : NULL;
}

bool view_vm_is_dead(const struct view *v, const struct vm *vm)
{
	return death_of(v, vm) != NULL;
}

static bool is_paused_here(const struct view *v, const struct vm *vm)
{
	return vm->state == VM_RUNNING && observed_here(v, vm) == HV__OBSERVED__OBSERVED_PAUSED;
}

enum vm_state view_vm_state(const struct view *v, const struct vm *vm)
{
	const struct symptom *death = death_of(v, vm);

	if (death)
		return death == &unseen ? VM_RECOVERING : VM_CHECKING;
	return is_paused_here(v, vm) ? VM_PAUSED : vm->state;
}

static const struct symptom *find(const struct view *v, const struct vm *vm, bool only_failures)
{
	const struct node *own = cluster_node(v->c, vm->node);
	const struct symptom *death = death_of(v, vm);

	if (death)
		return death;
	if (is_paused_here(v, vm))
		return &paused_here;
	if (vm->state == VM_RUNNING && own && storage_hangs(vm, own, false))
		return &starved;
	if (is_probed(v, vm) && listener_finds_hanging(v->c, v->seen.probes, vm))
		return &starved;
	/* In other states the VM's reason says more. */
	for (size_t i = 0; vm->state == VM_RUNNING && i < ARRAY_SIZE(others); i++) {
		const struct symptom *s = &others[i];

		if (only_failures && !s->fails)
			break;
		if (names(v, own, s, vm))
			return s;
		for (size_t k = 0; s->past && k < cluster_node_count(v->c); k++)
			if (names(v, cluster_node_at(v->c, k), s, vm))
				return s;
	}
	return NULL;
}

const struct symptom *view_symptom(const struct view *v, const struct vm *vm)
{
	return find(v, vm, false);
}

bool view_guest_fails(const struct view *v, const struct vm *vm)
{
	return find(v, vm, true) != NULL;
}

const char *view_why_immobile(const struct view *v, const struct vm *vm)
{
	const struct symptom *frozen = &others[0];

	return names(v, cluster_node(v->c, vm->node), frozen, vm) ? frozen->text : NULL;
}
