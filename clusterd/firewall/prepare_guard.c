/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the NIC that guard= and addresses= are for, and warns of addresses that will not work. */
#include "clusterd/firewall/prepare.h"
#include "clusterd/network/nic_facts.h"
#include "proto/message.h"
#include "resource/controller/firewall/firewall.h"

#define UNTOLD_BYTES 200

static bool has_address(const struct name_list *list, const char *text)
{
	struct ip_address wanted, one;

	for (size_t i = 0; i < list->count && ip_read(text, &wanted); i++)
		if (ip_read(list->at[i], &one) && ip_same_prefix(&one, &wanted, ip_bits(&one)))
			return true;
	return false;
}

/* One of the addresses that another NIC on the same bridge has in this VM; NULL: none. */
static const char *shared_with(const struct cluster *c, const struct vm *vm,
			       const struct vm_nic *nic, const struct name_list *addresses)
{
	const struct vm_nics *nics = firewall_nics_of(c, vm);
	_cleanup_nic_guards_ struct nic_guards guards = {0};

	nic_guards_read(&vm->firewall, &guards);
	for (size_t i = 0; i < nics->count; i++) {
		const struct vm_nic *other = &nics->at[i];

		if (strcmp(other->bridge, nic->bridge) != 0 || strcmp(other->mac, nic->mac) == 0)
			continue;
		for (size_t k = 0; k < addresses->count; k++)
			if (has_address(&nic_guards_get(&guards, other->mac)->addresses,
					addresses->at[k]))
				return addresses->at[k];
	}
	return NULL;
}

static void warn_of_addresses(const struct cluster *c, const struct vm *draft,
			      const struct vm_nic *nic, struct command_plan *plan)
{
	_cleanup_nic_guards_ struct nic_guards guards = {0};
	const struct nic_guard *entry;

	nic_guards_read(&draft->firewall, &guards);
	entry = nic_guards_get(&guards, nic->mac);
	if (entry->addresses.count && !(entry->guards & GUARD_ADDRESS))
		command_plan_warn(plan,
				  hv_xstrdup("the guest can still use other addresses, because the "
					     "NIC lacks the guard 'address': give guard=on"));
	for (size_t i = 0; entry->addresses.count && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const char *address =
		    vm->firewall.nics ? shared_with(c, vm, nic, &entry->addresses) : NULL;

		if (address) {
			command_plan_warn(plan,
					  hv_xasprintf("VM %s has %s on the same network, which is "
						       "right only for a shared address",
						       vm->name, address));
			return;
		}
	}
}

void untold_addresses_add(const struct cluster *c, const struct vm *vm, const struct vm *draft,
			  struct buffer *list)
{
	_cleanup_vm_facts_ struct vm_facts facts = {0};
	_cleanup_nic_guards_ struct nic_guards later = {0};

	vm_facts_read_with(c, firewall_nics_of(c, vm), vm, &facts);
	nic_guards_read(&draft->firewall, &later);
	for (const struct vm_nic *nic = facts.nics->at; nic < facts.nics->at + facts.nics->count;
	     nic++) {
		_cleanup_nic_facts_ struct nic_facts n =
		    nic_facts_of(&facts, nic->mac, nic->bridge);
		const struct nic_guard *guard = nic_guards_get(&later, nic->mac);

		if ((n.guards & GUARD_ADDRESS) || !(guard->guards & GUARD_ADDRESS) ||
		    guard->addresses.count || !n.given.count || n.net->subnets.dhcp ||
		    name_list_has(&nic->given, n.given.at[0]))
			continue;
		if (list->len < UNTOLD_BYTES)
			buffer_join(list, ", ", "%s of VM %s", n.given.at[0], vm->name);
		else if (list->data[list->len - 1] != '.')
			buffer_printf(list, " ...");
	}
}

void warn_of_untold_addresses(const struct buffer *list, struct command_plan *plan)
{
	if (list->len)
		command_plan_warn(
		    plan,
		    hv_xasprintf("the guards allow only the cluster's address, which no DHCP "
				 "server tells the guest: %s. A guest that uses another one is "
				 "cut off until 'hvcluster nic set VM NIC ip=ADDRESS'",
				 list->data));
}

/* Without guard->nic the NIC is the one that only `planned` has. The brain refuses malformed values. */
static enum hv_rc complete(const struct cluster *c, const struct vm *vm,
			   const struct vm_nics *planned, Hv__NicGuard *guard,
			   struct command_plan *plan)
{
	const struct vm_nics *present = firewall_nics_of(c, vm);
	const struct vm_nic *nic = *guard->nic ? vm_nics_find(planned, guard->nic) : NULL;
	_cleanup_draft_ struct vm draft = {0};
	_cleanup_buffer_ struct buffer untold = {0};
	_cleanup_free_ char *fault = NULL;

	for (size_t i = 0; !*guard->nic && i < planned->count; i++)
		if (!vm_nics_find(present, planned->at[i].mac))
			nic = &planned->at[i];
	if (!nic) {
		command_plan_text(plan, "VM " SUBJECT " has no interface " SUBJECT_CUT(40),
				  vm->name, guard->nic);
		command_plan_hint(plan, "hvcluster nic list %s", vm->name);
		return HV_NOT_FOUND;
	}
	message_set(&guard->nic, nic->mac);
	texts_set(&guard->macs, &guard->n_macs, NULL, 0);
	for (size_t i = 0; i < present->count; i++)
		MESSAGE_APPEND(guard, macs, hv_xstrdup(present->at[i].mac));
	firewall_draft(vm, &draft);
	fault = nic_guards_change(&draft.firewall, guard);
	if (!fault) {
		warn_of_addresses(c, &draft, nic, plan);
		untold_addresses_add(c, vm, &draft, &untold);
		warn_of_untold_addresses(&untold, plan);
	}
	return firewall_binds(c, &draft) ? firewall_refuse_nics(vm->name, planned, plan) : HV_OK;
}

enum hv_rc prepare_nic_guard(const struct cluster *c, Hv__NicGuard *guard,
			     struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, guard->name);

	return vm ? complete(c, vm, firewall_nics_of(c, vm), guard, plan) : HV_OK;
}

void nic_guard_take_settings(const struct vm *vm, Hv__VmChange *change, Hv__VmTask *task)
{
	_cleanup_message_ Hv__NicGuard *guard = MESSAGE_NEW(nic_guard);
	size_t kept = 0;

	if (strcmp(change->verb, "nic add") != 0 && strcmp(change->verb, "nic set") != 0)
		return;
	message_set(&guard->name, vm->name);
	message_set(&guard->nic, change->device);
	for (size_t i = 0; i < change->n_settings; i++) {
		Hv__KeyValue *s = change->settings[i];
		char **value = strcmp(s->key, "guard") == 0	  ? &guard->guard
			       : strcmp(s->key, "addresses") == 0 ? &guard->addresses
								  : NULL;

		if (value && *s->value) {
			message_set(value, s->value);
			message_freep(&s);
		} else {
			change->settings[kept++] = s;
		}
	}
	if (kept < change->n_settings && !task->nic_guard)
		task->nic_guard = steal_ptr(guard);
	change->n_settings = kept;
}

enum hv_rc prepare_task_guard(const struct cluster *c, Hv__VmTask *task, const char *xml,
			      struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	_cleanup_doc_ xmlDocPtr doc = task->nic_guard || vm->firewall.nics ? tree_read(xml) : NULL;
	_cleanup_vm_nics_ struct vm_nics planned = vm_nics_of(doc);

	if (task->nic_guard)
		return gate_open(c, GATE_FIREWALL)
			   ? complete(c, vm, &planned, task->nic_guard, plan)
			   : command_refuse_closed(c, GATE_FIREWALL, plan);
	if (planned.count && planned.count > firewall_nics_of(c, vm)->count)
		command_plan_warn(plan,
				  hv_xstrdup("the new NIC has the guards and addresses of all the "
					     "VM's NICs, until an administrator uses 'nic set'"));
	return HV_OK;
}
