/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/uplink_loss.h"

#include "resource/controller/moves.h"
#include "resource/controller/vm/vm_machine.h"

#define REST_US (60 * HV_US_PER_S)
#define REST_MAX_US (32 * REST_US)
#define CALM_US (3600 * HV_US_PER_S) /* after a rest: the next one is short again */

/* A migration leaves the node's list as it is until it arrives. */
static void leave(struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < n->by_rank.count; i++) {
		struct vm *vm = n->by_rank.items[i];

		if (vm->uplink.fault && vm->state == VM_RUNNING &&
		    !moves_rest_until(c, vm->uplink.rest_us))
			moves_leave(c, vm, WHY(UPLINK_LEFT, .text = vm->uplink.fault));
	}
}

/* A drain moves what is on its node by itself. */
void uplink_loss_settle(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && c->tuning.uplink_evacuates; i++)
		if (c->nodes[i]->cut_off_vms && node_takes_vms(c->nodes[i]))
			leave(c, c->nodes[i]);
}

void uplink_loss_migrated(struct cluster *c, struct vm *vm)
{
	struct vm_uplink *u = &vm->uplink;

	if (!u->fault && vm->reason.code != REASON_UPLINK_LEFT)
		return;
	u->moves = c->now_us < u->rest_us + CALM_US ? u->moves + 1 : 1;
	u->rest_us = c->now_us + backoff_us(REST_US, REST_MAX_US, u->moves);
	vm_touch(c, vm);
}

static char *outlook(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *why = NULL;
	enum fit fit;

	if (vm->target)
		return hv_xasprintf("it is moving to %s", node_name(c, vm->target));
	if (!c->tuning.uplink_evacuates)
		return hv_xstrdup("it stays, because the setting uplink_loss is 'stay'");
	if (!vm->live_migration)
		return hv_xstrdup("it stays, because it cannot migrate live");
	if (vm->state != VM_RUNNING || vm_held(vm))
		return hv_xstrdup("it stays while it is paused, locked, unmanaged or busy");
	if (vm->uplink.rest_us > c->now_us)
		return hv_xasprintf(
		    "it has just left another failed uplink, and stays for up to %llu s",
		    (unsigned long long)((vm->uplink.rest_us - c->now_us) / HV_US_PER_S));
	fit = placement_pick(c, vm, true, &(hv_node_id){0});
	if (fit == FIT_OK || fit == FIT_BUSY)
		return hv_xstrdup("it waits for its migration");
	why = placement_why_none(c, vm, true);
	return hv_xasprintf("no other host can take it: %s", why);
}

char *uplink_loss_text(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *next = vm->uplink.fault ? outlook(c, vm) : NULL;

	return next
		   ? hv_xasprintf("it is cut off from its network (%s); %s", vm->uplink.fault, next)
		   : NULL;
}
