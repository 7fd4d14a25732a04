/* SPDX-License-Identifier: GPL-2.0-or-later */
/* device add, set and remove. A device may name hosts that have not joined yet, as in a restored configuration. */
#include "resource/controller/admin_device.h"

#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/state/device.h"
#include "resource/state/journal.h"
#include "resource/state/stock.h"

#define ALL_DEVICES "hvcluster device list"

static struct answer check_other(const Hv__DeviceAdd *cmd, const struct named_device *other)
{
	if (other->kind == stock_kind_of_device(cmd->name))
		return answer_no(HV_EXISTS, "another name",
				 "this name has the same checksum as " SUBJECT, other->name);
	for (size_t i = 0; i < cmd->n_places; i++)
		EACH_TAG (its, named_device_addresses(other, cmd->places[i]->node))
			EACH_TAG (own, cmd->places[i]->addresses)
				if (device_addresses_meet(own, its))
					return answer_no(HV_EXISTS, ALL_DEVICES,
							 "%s on %s belongs to device " SUBJECT
							 " already",
							 its, cmd->places[i]->node, other->name);
	return answer_ok(0);
}

static struct answer check_users(const Hv__DeviceAdd *cmd, const struct node *n)
{
	int64_t left = 0;

	for (size_t i = 0; i < cmd->n_places; i++)
		if (strcmp(cmd->places[i]->node, n->name) == 0)
			left = device_addresses_units(cmd->places[i]->addresses);
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];

		left -= device_wished(vm->devices, cmd->name);
		if (left < 0)
			return answer_no(HV_REFUSED, "stop or migrate that VM first",
					 "%s would keep too few units of device " SUBJECT
					 " for its VMs, such as " SUBJECT,
					 n->name, cmd->name, vm->name);
	}
	return answer_ok(0);
}

static struct answer check_add(const struct cluster *c, const Hv__DeviceAdd *cmd)
{
	const char *fault = *cmd->model ? named_device_fault(cmd) : "a device needs a model";
	const struct named_device *old = cluster_device(c, cmd->name);
	struct answer a = answer_ok(0);

	if (fault)
		return answer_no(HV_BAD_INPUT, "hvcluster help device add", "%s", fault);
	if (old && !cmd->replaces)
		return answer_no(HV_EXISTS, "hvcluster help device set",
				 "there is a device " SUBJECT " already", cmd->name);
	if (!old && c->n_devices >= NAMED_DEVICES_MAX)
		return answer_no(HV_LIMIT, ALL_DEVICES,
				 "the cluster has the maximum of %d named devices",
				 NAMED_DEVICES_MAX);
	for (size_t i = 0; i < c->n_devices && a.rc == HV_OK; i++)
		if (&c->devices[i] != old)
			a = check_other(cmd, &c->devices[i]);
	for (size_t i = 0; old && i < c->n_nodes && a.rc == HV_OK; i++)
		a = check_users(cmd, c->nodes[i]);
	return a;
}

struct answer admin_device_add(struct cluster *c, const char *actor, const Hv__DeviceAdd *cmd)
{
	struct answer a = check_add(c, cmd);

	if (a.rc != HV_OK)
		return a;
	journal_why(c, SEV_NOTICE, "device", cmd->name, "",
		    cluster_device(c, cmd->name) ? "changed" : "added",
		    WHY(ADMIN, .subject = actor));
	named_device_put(c, cmd);
	stock_trim(c);
	return a;
}

static const struct vm *first_user(const struct cluster *c, const struct named_device *d)
{
	for (size_t i = 0; i < c->vms.count; i++)
		if (device_wished(cluster_vm_at(c, i)->devices, d->name))
			return cluster_vm_at(c, i);
	return NULL;
}

static void remove_device(struct cluster *c, const struct named_device *d)
{
	projects_forget_device(c, d->name);
	named_device_delete(c, d);
	stock_trim(c);
}

struct answer admin_device_remove(struct cluster *c, const char *actor, const Hv__DeviceRemove *cmd)
{
	const struct named_device *d = cluster_device(c, cmd->name);
	const struct vm *user = d ? first_user(c, d) : NULL;

	if (!d)
		return answer_no_named_device(cmd->name);
	if (user)
		return answer_no(
		    HV_REFUSED, QUOTED_CMD("hvcluster vm set VM devices=none") " first",
		    "VMs still ask for device " SUBJECT ", such as " SUBJECT, d->name, user->name);
	journal_why(c, SEV_NOTICE, "device", d->name, "", "removed", WHY(ADMIN, .subject = actor));
	remove_device(c, d);
	return answer_ok(0);
}

static void remove_place(struct cluster *c, const struct named_device *d, const char *host)
{
	_cleanup_message_ Hv__DeviceAdd *add = named_device_command(d, NULL);
	size_t kept = 0;

	for (size_t i = 0; i < add->n_places; i++)
		if (strcmp(add->places[i]->node, host) == 0)
			message_freep(&add->places[i]);
		else
			add->places[kept++] = add->places[i];
	add->n_places = kept;
	named_device_put(c, add);
	stock_trim(c);
}

void named_devices_remove_host(struct cluster *c, const char *host)
{
	_cleanup_free_ char *cause = hv_xasprintf("%s has left the cluster", host);

	for (size_t i = c->n_devices; i-- > 0;) {
		const struct named_device *d = &c->devices[i];
		bool last = d->n_places == 1;

		if (!*named_device_addresses(d, host) || (last && first_user(c, d)))
			continue;
		journal(c, SEV_NOTICE, "device", d->name, "", last ? "removed" : "changed", cause);
		if (last)
			remove_device(c, d);
		else
			remove_place(c, d, host);
	}
}
