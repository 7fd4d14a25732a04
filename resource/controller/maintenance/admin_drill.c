/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request for a drill, and what forbids one. */
#include "proto/message.h"
#include "resource/controller/admin.h"
#include "resource/controller/maintenance/drill.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/members/list_change.h"
#include "resource/placement/fitness.h"

static char *device_objection(const struct node *n)
{
	if (!n->n_devices)
		return hv_xasprintf("%s has no fence device", n->name);
	for (size_t i = 0; i < n->n_devices && n->devices[i]->level == n->devices[0]->level; i++) {
		const struct fence_device *d = n->devices[i];

		if (d->said != SAID_ON || d->off_heard || d->doubt || d->unsure || d->other)
			return hv_xasprintf("fence device '%s' is not known to be that of %s: see "
					    "'hvcluster fence test %s'",
					    d->name, n->name, n->name);
		if (d->unfence)
			return hv_xasprintf("fence device '%s' does not switch the power of %s, so "
					    "the drill could not bring that back",
					    d->name, n->name);
	}
	return NULL;
}

static char *watchdog_objection(const struct cluster *c, const struct node *n)
{
	if (!n->watch.watchdog_ms)
		return hv_xasprintf("%s feeds no watchdog%s", n->name,
				    n->n_devices ? "" : ", and has no fence device");
	if (!cluster_watchdog_proves(c, n) || list_distrusts_time(c))
		return hv_xasprintf("the watchdog of %s does not count as a proof in this cluster",
				    n->name);
	return NULL;
}

/* A running VM with a replica leaves in the drain. Disks from before a failover have its last writes. */
static char *disk_objection(const struct cluster *c, const struct node *n, const struct vm *vm)
{
	for (size_t i = 0; vm->copy && i < vm->copy->n_holders; i++)
		if (vm->copy->holders[i].node == n->id && vm->copy->holders[i].has_old_disks)
			return hv_xasprintf(
			    "%s keeps the old disks of vm %s from before a failover: "
			    "'hvcluster replica discard %s', if they are not needed",
			    n->name, vm->name, vm->name);
	if (fitness_disk_host(vm) != n->id || !fitness_may_have_local_disk(c, vm) ||
	    (vm->node && vm->copy && vm->copy->covered))
		return NULL;
	if (!vm->copy)
		return hv_xasprintf("%s has the only copy of a disk of vm %s", n->name, vm->name);
	if (vm->node)
		return hv_xasprintf("%s has the disks of vm %s, whose replica could not take over: "
				    "see 'hvcluster replica list %s'",
				    n->name, vm->name, vm->name);
	return hv_xasprintf("%s has the disks of vm %s, which a drain moves to its replica only "
			    "while it runs: start that VM, or migrate it",
			    n->name, vm->name);
}

static char *host_objection(const struct cluster *c, const struct node *n, bool by_watchdog)
{
	if (c->n_nodes < 2)
		return hv_xasprintf("%s is the cluster's only host", n->name);
	if (n->quarantined)
		return hv_xasprintf("%s is in quarantine", n->name);
	if (n->update_open)
		return hv_xasprintf("the update program of %s may still run", n->name);
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];
		char *objection =
		    drill_has_made(&c->roll, vm->uuid) ? NULL : disk_objection(c, n, vm);

		if (objection)
			return objection;
	}
	return by_watchdog ? watchdog_objection(c, n) : device_objection(n);
}

static bool has_vms_at_work(const struct cluster *c)
{
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if ((vm->node || vm->task) && !drill_has_made(&c->roll, vm->uuid))
			return true;
	}
	return false;
}

/* Two swapped outlets both say "on". */
static char *wiring_objection(const struct cluster *c, const struct node *n, const struct drill *d)
{
	if (d->by_watchdog || d->trust_wiring || (d->hosts_idle && !has_vms_at_work(c)))
		return NULL;
	for (size_t i = 0; i < n->n_devices && n->devices[i]->level == n->devices[0]->level; i++)
		if (!fence_trust_is_own(c, n, n->devices[i]))
			return hv_xasprintf(
			    "fence device '%s' is not known to be that of %s, by its "
			    "UUID or by an earlier fence, and could switch off "
			    "another host with its guests",
			    n->devices[i]->name, n->name);
	return NULL;
}

char *drill_objection(const struct cluster *c, const struct node *n, const struct drill *d)
{
	char *objection = host_objection(c, n, d->by_watchdog);

	return objection ? objection : wiring_objection(c, n, d);
}

static struct answer judge(const struct cluster *c, const struct node *n, const struct drill *d)
{
	_cleanup_free_ char *objection = roll_obstacle(c), *no_watchdog = NULL, *hint = NULL;

	objection = objection ? objection : host_objection(c, n, d->by_watchdog);
	if (objection)
		return answer_no(HV_REFUSED, "hvcluster status", "%s; nothing was changed",
				 objection);
	objection = wiring_objection(c, n, d);
	if (!objection)
		return answer_ok(0);
	no_watchdog = watchdog_objection(c, n);
	hint = hv_xasprintf(
	    "%scheck its address and cables, then: " CMD("hvcluster drill %s --trust-wiring"),
	    no_watchdog ? "" : OPT("--by") " watchdog" OR_ELSE, n->name);
	return answer_no(HV_REFUSED, hint, "%s; nothing was changed", objection);
}

static void take_order(struct drill *d, const Hv__Drill *cmd)
{
	ProtobufCBinaryData packed = message_pack(&cmd->base);

	d->order = content_new(packed.data, packed.len);
	free(packed.data);
	for (; d->n_vms < cmd->n_vms; d->n_vms++) {
		const Hv__DrillVm *vm = cmd->vms[d->n_vms];

		d->vms[d->n_vms] = (struct drill_vm){.storage = hv_xstrdup(vm->storage),
						     .uuid = hv_xstrdup(vm->create->create->uuid)};
	}
}

struct answer admin_drill(struct cluster *c, const char *actor, const Hv__Drill *cmd)
{
	struct node *n = node_find_name(c, cmd->node);
	Hv__RollOptions options = {.host_timeout_s = cmd->host_timeout_s};
	Hv__Roll roll = {.n_nodes = 1, .dry_run = cmd->dry_run, .options = &options};
	struct drill d = {.trust_wiring = cmd->trust_wiring, .hosts_idle = cmd->hosts_idle};
	struct answer a;

	if (!n)
		return answer_no_node(cmd->node);
	d.by_watchdog = cmd->way == HV__DRILL_WAY__DRILL_BY_WATCHDOG ||
			(cmd->way == HV__DRILL_WAY__DRILL_AS_FENCED && !n->n_devices);
	a = c->roll.state == ROLL_RUNNING ? answer_ok(0) : judge(c, n, &d);
	if (a.rc != HV_OK)
		return a;
	roll.nodes = &n->name;
	a = roll_prepare(c, &roll);
	if (a.rc != HV_OK)
		return a;
	c->roll.drill = d;
	take_order(&c->roll.drill, cmd);
	roll_run(c, actor);
	return answer_ok(c->roll.op);
}
