/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/members/node_replace.h"

#include "fence/bmc_agent.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/state/device.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/network.h"
#include "resource/state/sought.h"

struct node *node_replace_find(struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->replaces && strcmp(c->nodes[i]->replaces, name) == 0)
			return c->nodes[i];
	return node_find_name(c, name);
}

struct answer node_replace_check(const struct node *old)
{
	_cleanup_free_ char *hint = NULL;

	if (node_is_member(old) || old->in_ring || old->apart.leased) {
		hint = hv_xasprintf("on a host of the cluster: " CMD(
					"hvcluster host drain %s --wait") "; then power %s off",
				    old->name, old->name);
		return answer_no(HV_REFUSED, hint,
				 "host " SUBJECT
				 " is running: only a host that is off can be replaced",
				 old->name);
	}
	if (old->state == NODE_OFFLINE && !old->frozen && !whereabouts_doubtful(old))
		return answer_ok(0);
	hint = hv_xasprintf("make sure that it is off; then, on a host of the cluster: " CMD(
				"hvcluster fence confirm %s"),
			    old->name);
	return answer_no(HV_REFUSED, hint, "host " SUBJECT " is not proven off", old->name);
}

/* Test results are about the old machine. */
static void forget_tests(struct fence_device *d)
{
	free(steal_ptr(d->test_text));
	d->tested = d->unfenced = d->off_heard = d->unsure = false;
	d->same_uuid = d->took_host = false;
	d->test_wall_ms = d->test_us = d->said_us = 0;
	d->test_rc = d->doubt = d->other = 0;
	d->n_paths = 0;
}

/* Agents such as fence_sbd and fence_scsi address a host by its node name. */
static void rename_target(struct fence_device *d, const char *from, const char *to)
{
	for (size_t i = 0; i < d->n_options; i++) {
		struct option *o = &d->options[i];
		bool target = strcmp(o->key, "plug") == 0 || strcmp(o->key, "port") == 0 ||
			      strcmp(o->key, "nodename") == 0;

		if (!target || strcmp(o->value, from) != 0)
			continue;
		free(o->value);
		o->value = hv_xstrdup(to);
	}
}

static void pass_devices(struct cluster *c, struct node *old, struct node *successor,
			 const Hv__NodeJoin *cmd)
{
	for (size_t i = 0; i < old->n_devices; i++) {
		struct fence_device *d = old->devices[i];

		if (!cmd->keep_devices || fence_agent_is_bmc(d->agent)) {
			journal(c, SEV_NOTICE, "fence device of", old->name, d->name, "none",
				"the machine is replaced");
			fence_device_free(d);
			continue;
		}
		forget_tests(d);
		rename_target(d, old->name, cmd->name);
		successor->devices[successor->n_devices++] = d;
		fence_trust_new(c, successor, d);
	}
	old->n_devices = 0;
	successor->seen_levels = old->seen_levels;
}

void node_replace_pass_on(struct cluster *c, struct node *old, struct node *successor,
			  const Hv__NodeJoin *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("by %s, node %u", cmd->name, successor->id);

	hv_assert(!old->listed && !successor->n_devices);
	journal(c, SEV_NOTICE, "node", old->name, node_state_name(old->state), "replaced", cause);
	rules_replace_node(c, old->id, successor->id);
	storages_replace_host(c, old->name, cmd->name);
	networks_replace_host(c, old->name, cmd->name);
	named_devices_replace_host(c, old->name, cmd->name);
	for (size_t i = 0; i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		if (vm->home == old->id)
			vm_set_home(c, vm, successor->id);
	}
	pass_devices(c, old, successor, cmd);
	if (gate_open(c, GATE_REPLACE_ZONE))
		successor->zone = steal_ptr(old->zone);
	free(steal_ptr(old->replaces));
	successor->replaces = hv_xstrdup(cmd->replaces);
	node_touch(c, old);
	node_touch(c, successor);
}
