/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node says of itself: its size, what it runs, whether its hypervisor layer answers. */
#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/vm/guest_health.h"
#include "resource/controller/storage/lun_claims.h"
#include "resource/controller/fence/member_fence.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/fence/node_reset.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/node_state.h"
#include "resource/controller/maintenance/site_shutdown.h"
#include "resource/controller/storage/storage_loss.h"
#include "resource/controller/storage/storage_shown.h"
#include "resource/controller/fence/unfence.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/setup.h"
#include "resource/state/stock.h"
#include "resource/state/storage_list.h"

#define EARLIER "an earlier decision"

static void set_text(char **s, const char *text)
{
	char *copy = hv_xstrndup(text ? text : "", HV_TEXT_MAX);

	free(*s);
	*s = copy;
}

/* Has the host run without a break since it reported last? */
static bool same_boot(const struct node *n, const char *boot_id)
{
	return n->boot_id && *n->boot_id && strcmp(n->boot_id, boot_id) == 0;
}

/*
 * Absence proves no arrival any more: the VM may have run on, and ended with the host. Of an
 * outdated copy no one may make the VM.
 */
static void migrations_rebooted(struct cluster *c, struct node *n)
{
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];
		struct operation *op = vm->op ? op_get(c, vm->op) : NULL;

		if (op && op->kind == OP_VM_MIGRATE && op->node == n->id) {
			op->flags |= OP_F_REBOOTED;
			op_touch(c, op);
		}
	}
}

void node_report(struct cluster *c, const Hv__NodeReport *ev)
{
	struct node *n = node_get(c, ev->node);
	bool rebooted;

	if (!node_is_member(n) || (ev->incarnation_seen && ev->incarnation_seen != n->incarnation))
		return;
	if (n->fence_wanted && !member_fence_is_unasked(c, n) && same_boot(n, ev->boot_id) &&
	    node_want_fence(c, n, WHY(FENCE_ASKED, .subject = n->name, .text = EARLIER)))
		return;
	node_reset_notice(c, n, ev);
	n->fence_wanted = n->fence_forced = false;
	rebooted = !same_boot(n, ev->boot_id);
	if (rebooted) {
		unfence_due(c, n);
		fence_trust_ask_anew(c, n);
	} else {
		fence_trust_cleared(c, n);
	}
	if (n->leaving != NODE_STAYS && rebooted)
		node_shutdown_returned(c, n);
	if (rebooted) {
		site_node_booted(c, n);
		migrations_rebooted(c, n);
		whereabouts_rebooted(c, n);
		storage_forget(n); /* it will say so anew */
	}
	if (n->storage_boot)
		storage_boot(c, n, ev->boot_id);
	luns_node_boot(c, n, ev->boot_id);
	set_text(&n->boot_id, ev->boot_id);
	if (*ev->version)
		set_text(&n->version, ev->version);
	if (ev->list_version && gate_open(c, GATE_NODE_LIST))
		n->list_version = ev->list_version;
	n->mem_mib = ev->mem_mib;
	n->huge_mib = gate_open(c, GATE_HUGE_PAGES) ? ev->huge_mib : 0;
	n->cpus = ev->cpus;
	vm_reconcile(c, n, ev, rebooted);
	n->inventory_known = ev->inventory_known;
	n->hypervisor_ok = ev->inventory_known;
	set_text(&n->health_text, ev->inventory_known ? "" : "it cannot tell what runs");
	node_touch(c, n);
	c->freed = true;
	if (n->state == NODE_JOINING) {
		n->never_online = false;
		node_move(c, n, NODE_ONLINE, node_reset_or(n, WHY(REPORTED, .subject = n->name)));
		vm_retry_given_up(c);
		storage_await_news(c);
	}
	if (n->frozen && n->leaving == NODE_STAYS && n->inventory_known) {
		node_shutdown_thaw(c, n, true);
		n->deadline_us = 0;
	}
	node_dirty_vms(c, n);
}

void node_health(struct cluster *c, const Hv__HostHealth *ev)
{
	struct node *n = node_get(c, ev->node);
	bool changed;

	if (!node_is_member(n))
		return;
	changed = n->hypervisor_ok != ev->hypervisor_ok;
	if (changed)
		journal_why(c, ev->hypervisor_ok ? SEV_NOTICE : SEV_WARNING, "node", n->name,
			    n->hypervisor_ok ? "hypervisor up" : "hypervisor down",
			    ev->hypervisor_ok ? "hypervisor up" : "hypervisor down",
			    ev->hypervisor_ok
				? WHY(REPORTED, .subject = n->name)
				: WHY(HYPERVISOR_DOWN, .subject = n->name, .text = ev->text));
	n->hypervisor_ok = ev->hypervisor_ok;
	if (!n->hypervisor_ok)
		guest_node_blind(c, n);
	set_text(&n->health_text, ev->text);
	if (ev->storage_told)
		storage_seen(c, n, ev->bad_storage, ev->n_bad_storage);
	if (ev->setup)
		fence_trust_host_uuid(c, n, ev->setup->host_uuid);
	setup_set(c, n, ev->setup);
	if (ev->stock && gate_open(c, GATE_STOCK))
		stock_take_report(c, n, ev->stock);
	if (ev->more_uncopied && ev->setup && gate_open(c, GATE_COPY_EVENT)) {
		_cleanup_free_ char *text = setup_uncopied_text(&n->setup);

		journal(c, SEV_WARNING, "node", n->name, "firmware", "not copied", text);
	}
	if (ev->mem_mib) {
		n->mem_mib = ev->mem_mib;
		n->huge_mib = gate_open(c, GATE_HUGE_PAGES) ? ev->huge_mib : 0;
	}
	if (ev->cpus)
		n->cpus = ev->cpus;
	node_touch(c, n);
	c->freed = true;
	node_dirty_vms(c, n);
	whereabouts_node(c, n);
}
