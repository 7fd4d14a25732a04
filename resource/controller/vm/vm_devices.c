/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/vm_devices.h"

#include "base/plural.h"
#include "resource/controller/admin.h"
#include "resource/controller/access/grant_check.h"
#include "resource/controller/task/fill.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/state/device.h"
#include "resource/state/journal.h"

struct answer answer_no_named_device(const char *name)
{
	return answer_no(HV_NOT_FOUND, "hvcluster device list", "there is no device " SUBJECT,
			 hv_name_valid(name) ? name : "?");
}

struct answer answer_device_not_saved(const struct vm *vm, const char *hint)
{
	return answer_no(HV_REFUSED, hint,
			 "the memory of VM " SUBJECT
			 " cannot be saved or restored while it has a device of the host",
			 vm->name);
}

/* ---- projects */

uint32_t project_device_limit(const struct project *p, const char *name)
{
	for (size_t i = 0; p && i < p->n_devices; i++) {
		_cleanup_free_ char *item = hv_xstrdup(p->devices[i]);
		uint32_t limit = device_wish_split(item, UINT32_MAX);

		if (strcmp(item, name) == 0)
			return limit;
	}
	return 0;
}

uint32_t project_device_use(const struct cluster *c, const struct project *p, const char *name)
{
	uint32_t units = 0;

	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->devices && vm->project && strcmp(vm->project, p->name) == 0)
			units += device_wished(vm->devices, name);
	}
	return units;
}

struct answer vm_devices_check_listed(const struct project *p, const char *wishes)
{
	EACH_TAG (name, wishes) {
		device_wish_split(name, 1);
		if (strcmp(name, "none") != 0 && !project_device_limit(p, name))
			return answer_not_listed(p, "device", name);
	}
	return answer_ok(0);
}

/* Only growth is refused, as with the other quotas. */
static struct answer check_quota(const struct cluster *c, const struct project *p,
				 const char *former, const char *wishes)
{
	_cleanup_free_ char *hint = p ? hv_xasprintf("hvcluster project show %s", p->name) : NULL;

	if (!p)
		return answer_ok(0);
	EACH_TAG (name, wishes) {
		uint32_t units = device_wish_split(name, 1), has = device_wished(former, name);
		uint32_t limit = project_device_limit(p, name);
		uint32_t used = limit ? project_device_use(c, p, name) : 0;

		if (limit && units > has && used + units - has > limit)
			return answer_no(HV_LIMIT, hint,
					 "project " SUBJECT
					 " would exceed its quota of device %s: it uses %u, this "
					 "needs %u more, and the limit is %u",
					 p->name, name, used, units - has, limit);
	}
	return answer_ok(0);
}

struct answer vm_devices_check_new(const struct cluster *c, const struct project *p, bool by_grant,
				   const char *wishes)
{
	struct answer a = by_grant ? vm_devices_check_listed(p, wishes) : answer_ok(0);

	return a.rc == HV_OK ? check_quota(c, p, NULL, wishes) : a;
}

void vm_devices_settle(struct cluster *c, const Hv__Command *cmd)
{
	bool creates = cmd->body_case == HV__COMMAND__BODY_VM_TASK && cmd->vm_task->create;
	struct vm *vm = creates ? vm_find_name(c, cmd->vm_task->create->name) : NULL;
	_cleanup_free_ char *wishes = NULL;
	struct answer a = answer_ok(0);

	if (!vm || !vm->devices || !vm->task)
		return;
	wishes = hv_xstrdup(vm->devices);
	vm_attribute_set(c, vm, "devices", "none");
	if (vm->tests_replica)
		return;
	if (vm->task->by_grant || vm->task->bound)
		a = vm_devices_check_new(c, cluster_project(c, vm->project), vm->task->by_grant,
					 wishes);
	if (a.rc == HV_OK)
		vm_attribute_set(c, vm, "devices", wishes);
	else
		journal(c, SEV_NOTICE, "vm", vm->name, "set", "devices=none", a.text);
	free(a.text);
	answer_drop_hint(&a);
}

/* ---- vm set */

/* NULL: the command lacks the key. */
static const char *value_in(const Hv__VmSet *cmd, const char *key)
{
	for (size_t i = cmd->n_attributes; i-- > 0;)
		if (strcmp(cmd->attributes[i]->key, key) == 0)
			return cmd->attributes[i]->value;
	return NULL;
}

static const char *wishes_after(const struct vm *vm, const Hv__VmSet *cmd)
{
	const char *value = value_in(cmd, "devices");

	if (!value)
		return vm->devices ? vm->devices : "";
	return strcmp(value, "none") == 0 ? "" : value;
}

static bool is_set_after(const Hv__VmSet *cmd, const char *key, bool before)
{
	if (value_in(cmd, key))
		return vm_attribute_value(key, value_in(cmd, key)) != 0;
	/* A site's copy may have got the value from its source, which must not bar other changes. */
	return before && value_in(cmd, "devices");
}

static struct answer check_wish(const struct cluster *c, char *wish)
{
	uint32_t units = device_wish_split(wish, 1);
	const struct named_device *d = cluster_device(c, wish);

	if (!d)
		return answer_no_named_device(wish);
	for (size_t i = 0; i < d->n_places; i++)
		if (device_addresses_units(d->places[i].addresses) >= (int32_t)units)
			return answer_ok(0);
	return answer_no(HV_NO_CAPACITY, "hvcluster device list",
			 "no host has %u unit%s of device " SUBJECT, units, plural(units), d->name);
}

struct answer vm_devices_check(const struct cluster *c, const struct vm *vm, const Hv__VmSet *cmd)
{
	const char *wishes = wishes_after(vm, cmd);
	struct answer a = answer_ok(0);

	if (*wishes && is_set_after(cmd, "offline_move", vm->saved.for_moves))
		return answer_device_not_saved(vm, "offline_move=restart");
	if (*wishes && is_set_after(cmd, "memory_floor", vm->memory_floor_mib))
		return answer_no(HV_REFUSED, "memory_floor=off",
				 "a VM with a named device cannot have dynamic memory");
	if (strcmp(wishes, vm->devices ? vm->devices : "") == 0)
		return a;
	EACH_TAG (wish, wishes)
		if (a.rc == HV_OK)
			a = check_wish(c, wish);
	if (a.rc != HV_OK)
		return a;
	if (vm_is_saved(vm) && *wishes)
		return answer_device_not_saved(vm, "start and stop the VM first");
	if (vm->node || vm->stale_ops)
		return answer_no(HV_REFUSED, "stop the VM first",
				 "the devices of VM " SUBJECT " cannot change while it runs",
				 vm->name);
	if (vm->task && !vm_fills(vm) && !vm->compare_snapshots)
		return answer_held(vm);
	return check_quota(c, cluster_project(c, vm->project), vm->devices, wishes);
}

bool vm_devices_end_live_migration(const struct vm *vm, const Hv__VmSet *cmd)
{
	return !vm->devices && *wishes_after(vm, cmd) && vm->live_migration &&
	       !value_in(cmd, "live_migration");
}

char *vm_devices_warning(const struct vm *vm, const Hv__VmSet *cmd)
{
	const char *live = value_in(cmd, "live_migration");

	if (vm_devices_end_live_migration(vm, cmd))
		return hv_xstrdup(
		    "a device cannot be migrated live, so live_migration=off: the VM is shut down "
		    "and started elsewhere when it has to leave its host");
	if (*wishes_after(vm, cmd) && live && strcmp(live, "on") == 0)
		return hv_xstrdup("a device cannot be migrated live, so the VM holds up 'host "
				  "drain' until it is stopped");
	if (vm->devices && !*wishes_after(vm, cmd) && !live && !vm->live_migration)
		return hv_xasprintf("the VM is still moved by a restart, until 'hvcluster vm set "
				    "%s live_migration=on'",
				    vm->name);
	return NULL;
}

char *vm_devices_site_warning(const struct vm *vm, const Hv__VmSet *cmd)
{
	const char *wishes = cmd ? value_in(cmd, "devices") : vm->devices;

	if (!wishes || !*wishes || strcmp(wishes, "none") == 0)
		return NULL;
	return hv_xasprintf("devices are not replicated: at the other site VM %s starts without "
			    "them, unless you run 'hvcluster vm set %s devices=%.63s' there",
			    vm->name, vm->name, wishes);
}

char *named_device_warning(const struct cluster *c, const Hv__DeviceAdd *add)
{
	EACH_TAG (model, device_model_list_valid(add->model) ? add->model : "") {
		_cleanup_free_ char *entry = hv_xasprintf("=%s:", model);

		for (size_t i = 0; i < c->vms.count; i++) {
			const struct vm *vm = c->vms.items[i];

			if (vm->fitness.devices && strstr(vm->fitness.devices, entry))
				return hv_xasprintf(
				    "VMs that have this model by its address, such as %s, do not "
				    "fail over to a named unit: remove the address with 'hvcluster "
				    "vm edit', and set devices=%.31s",
				    vm->name, add->name);
		}
	}
	return NULL;
}
