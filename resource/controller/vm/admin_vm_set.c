/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Attributes of VMs: administrators' requests. */
#include "resource/controller/admin.h"
#include "resource/controller/admin_check.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/network/network.h"
#include "resource/controller/vm/memory_bounds.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

/* All or none: every pair is looked at before the first is stored. */
struct answer admin_check_attributes(const struct cluster *c, Hv__KeyValue *const *pairs, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const Hv__KeyValue *kv = pairs[i];
		const char *help = NULL;
		enum hv_rc rc = vm_attribute_check(kv->key, kv->value, &help);

		if (rc == HV_NOT_FOUND)
			return answer_no(rc, "hvcluster help vm set",
					 "a VM has no attribute " SUBJECT, kv->key);
		if (rc != HV_OK)
			return answer_no(rc, "hvcluster help vm set",
					 TYPED("%s") ": " SUBJECT " is not a valid value: %s",
					 kv->key, kv->value, help);
		if (c->feature < vm_attribute_level(kv->key))
			return answer_closed(vm_attribute_level(kv->key), kv->key);
	}
	return answer_ok(0);
}

static void set_pair(struct cluster *c, const char *actor, struct vm *vm, const Hv__KeyValue *kv)
{
	_cleanup_free_ char *what = NULL;

	if (attribute_is_tags(kv->key) || !vm_attribute_set(c, vm, kv->key, kv->value))
		return;
	/* Notes stay out of events, which reach the system's log. */
	what = attribute_is_label(kv->key) ? hv_xstrdup(kv->key)
					   : hv_xasprintf("%s=%.400s", kv->key, kv->value);
	journal_why(c, SEV_NOTICE, "vm", vm->name, "set", what, WHY(ADMIN, .subject = actor));
}

/* In one step, so that a VM that changes from one job's tag to another's is never without a job. */
static void set_tags(struct cluster *c, const char *actor, struct vm *vm, const Hv__VmSet *cmd)
{
	_cleanup_free_ char *tags = tags_after_all(vm->tags, cmd->attributes, cmd->n_attributes);
	_cleanup_free_ char *what = hv_xasprintf("tags=%s", *tags ? tags : "none");

	if (strcmp(tags, vm->tags ? vm->tags : "") == 0)
		return;
	journal_why(c, SEV_NOTICE, "vm", vm->name, "set", what, WHY(ADMIN, .subject = actor));
	vm_set_tags(c, vm, tags);
}

struct answer admin_vm_set_check(struct cluster *c, const Hv__VmSet *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->name);
	_cleanup_draft_ struct vm draft = {0};
	struct answer a;

	if (!vm)
		return answer_no_vm(cmd->name);
	a = admin_check_attributes(c, cmd->attributes, cmd->n_attributes);
	if (a.rc == HV_OK && gate_open(c, GATE_DYNAMIC_MEMORY))
		a = memory_bounds_check(c, vm, cmd);
	if (a.rc == HV_OK)
		a = vm_devices_check(c, vm, cmd);
	if (a.rc == HV_OK)
		a = tagging_check(c, vm, cmd->attributes, cmd->n_attributes);
	if (a.rc == HV_OK)
		a = nic_addresses_check_set(c, vm, cmd);
	firewall_draft_set(vm, cmd, &draft);
	return a.rc == HV_OK ? firewall_check_named(c, vm, &draft) : a;
}

struct answer admin_vm_set(struct cluster *c, const char *actor, const Hv__VmSet *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->name);
	_cleanup_draft_ struct vm draft = {0};

	firewall_draft_set(vm, cmd, &draft);
	firewall_note_left(c, vm, &draft);
	if (vm_devices_end_live_migration(vm, cmd))
		set_pair(c, actor, vm, &(Hv__KeyValue){.key = "live_migration", .value = "off"});
	for (size_t i = 0; i < cmd->n_attributes; i++)
		set_pair(c, actor, vm, cmd->attributes[i]);
	set_tags(c, actor, vm, cmd);
	c->freed = true;
	return answer_ok(0);
}

/* Where and as it is: that must be clear, and must not be about to change. */
static bool lockable(const struct vm *vm)
{
	bool calm = vm->state == VM_RUNNING || vm->state == VM_PAUSED || vm->state == VM_STOPPED;
	bool meant = (vm->intent == INTENT_STOPPED) == (vm->state == VM_STOPPED);

	return calm && meant && !vm->op && !vm->request && !vm->removing;
}

struct answer admin_vm_lock(struct cluster *c, const char *actor, const Hv__VmLock *cmd)
{
	_cleanup_free_ char *explain = hv_xasprintf("hvcluster vm explain %s", cmd->name);
	_cleanup_free_ char *unlock = hv_xasprintf("hvcluster vm unlock %s", cmd->name);
	struct vm *vm = vm_find_name(c, cmd->name);
	_cleanup_free_ char *text = NULL;
	bool lock = *cmd->reason;

	if (!vm)
		return answer_no_vm(cmd->name);
	if (lock && vm->lock)
		return answer_no(HV_REFUSED, unlock, "VM " SUBJECT " is locked already: %s",
				 vm->name, vm->lock);
	if (!lock) {
		vm_unlock(c, vm, WHY(ADMIN, .subject = actor));
		return answer_ok(0);
	}
	if (!lockable(vm))
		return answer_no(HV_BUSY, explain,
				 "VM " SUBJECT " is %s: it can be locked when that is over",
				 vm->name, vm_state_name(vm->state));
	text = hv_xasprintf("locked: %s", cmd->reason);
	journal_why(c, SEV_NOTICE, "vm", vm->name, "unlocked", text, WHY(ADMIN, .subject = actor));
	vm_set_lock(c, vm, cmd->reason);
	return answer_ok(0);
}
