/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The questions of roll.h: whether hosts are well, and the roll in words. */
#include "base/plural.h"
#include "resource/controller/members/list_change.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/maintenance/roll_ceph.h"
#include "resource/controller/maintenance/roll_tied.h"
#include "resource/placement/fitness.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

bool roll_is_step(const struct operation *op)
{
	return op->kind == OP_ROLL_CHECK || op->kind == OP_ROLL_UPDATE ||
	       op->kind == OP_ROLL_REBOOT;
}

bool roll_is_late(const struct cluster *c)
{
	return c->roll.deadline_us && c->now_us >= c->roll.deadline_us;
}

uint64_t roll_deadline_us(const struct cluster *c)
{
	const struct roll *r = &c->roll;

	if (r->still)
		return 0;
	return r->timer_us && r->timer_us < r->deadline_us ? r->timer_us : r->deadline_us;
}

static const struct node *current_node(const struct cluster *c)
{
	const struct roll_host *h = roll_current(&c->roll);

	return h ? cluster_node(c, h->node) : NULL;
}

/* ---- health */

static char *trouble_of(const struct cluster *c, const struct node *n)
{
	bool ours = c->roll.state == ROLL_RUNNING && n == current_node(c);

	if (n->state != NODE_ONLINE)
		return hv_xasprintf("%s is %s", n->name, node_state_name(n->state));
	if (!n->hypervisor_ok || !n->inventory_known)
		return hv_xasprintf("libvirt on %s does not answer", n->name);
	if (n->log_lost_us)
		return hv_xasprintf("the disk of %s does not take the cluster's log", n->name);
	if (n->leaving != NODE_STAYS && !(ours && c->roll.phase == ROLL_REBOOTING))
		return hv_xasprintf("%s is about to go down", n->name);
	if (n->drain_op && !(ours && c->roll.phase == ROLL_DRAINING))
		return hv_xasprintf("%s is being drained", n->name);
	/* Not its claims on LUNs, which end a moment after the last VM has left. */
	if (ours && n->admin == NODE_MAINTENANCE &&
	    (n->owned.count || n->incoming.count || n->stale_ops || node_has_steps(n)) &&
	    c->roll.phase < ROLL_STAGING)
		return hv_xasprintf("a VM is on %s, although that is in maintenance", n->name);
	return NULL;
}

char *roll_obstacle(const struct cluster *c)
{
	char *trouble = NULL;

	if (c->list.change != LIST_STILL)
		return list_text(c);
	for (size_t i = 0; i < c->n_nodes && !trouble; i++)
		if (c->nodes[i]->configured)
			trouble = trouble_of(c, c->nodes[i]);
	return trouble ? trouble : roll_ceph_obstacle(c);
}

/* A folder without a marker may be one host's own. */
static bool lacks(const struct storage *s, const struct node *n)
{
	enum storage_standing standing = storage_standing(s, n);

	return (s->marker || !storage_kind_has(s->kind, CAN_SHARE)) &&
	       standing != STANDING_EXCLUDED && !storage_standing_usable(standing);
}

static uint32_t storages_lacking(const struct cluster *c, const struct node *n)
{
	uint32_t count = 0;

	for (size_t i = 0; i < cluster_storage_count(c); i++)
		count += lacks(cluster_storage_at(c, i), n);
	return count;
}

static char *storage_text(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (lacks(s, n))
			return hv_xasprintf("%s lacks the storage %s: %s", n->name, s->place,
					    storage_standing_text(s, n));
	}
	return NULL;
}

/* A drain takes local disks along, so their VMs tell nothing of the host. */
static bool tells_fitness(const struct cluster *c, const struct vm *vm)
{
	return vm->intent == INTENT_STARTED && !fitness_may_have_local_disk(c, vm);
}

void roll_note_health(struct cluster *c, const struct node *n)
{
	struct roll_turn *t = &c->roll.turn;

	t->storages_lacking = storages_lacking(c, n);
	t->unfit_limit = gate_open(c, GATE_ROLL_FITNESS);
	for (size_t i = 0; t->unfit_limit && i < c->vms.count; i++) {
		const char *verdict = vm_verdict(c->vms.items[i], n);

		/* A VM that is not checked yet may have been unfit all along. */
		t->unfit_limit += tells_fitness(c, c->vms.items[i]) && (!verdict || *verdict);
	}
}

/* Else the next host's VMs would count as tied, and be shut down for the same update. */
static char *unfit_text(const struct cluster *c, const struct node *n)
{
	size_t count = 0;

	for (size_t i = 0; c->roll.turn.unfit_limit && i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];
		const char *verdict = vm->fitness.n_unfit ? vm_verdict(vm, n) : NULL;

		if (verdict && *verdict && tells_fitness(c, vm) &&
		    ++count == c->roll.turn.unfit_limit)
			return hv_xasprintf("%s can start fewer VMs than before, and not vm %s: %s",
					    n->name, vm->name, verdict);
	}
	return NULL;
}

char *roll_unhealthy(const struct cluster *c, const struct node *n)
{
	const struct roll_turn *t = &c->roll.turn;
	char *trouble = trouble_of(c, n);

	if (trouble)
		return trouble;
	if (!node_unfenced(n) || n->nfs_held)
		return hv_xasprintf("%s is not unfenced", n->name);
	if (t->had_watchdog && cluster_watchdogs_on(c) && !n->watch.watchdog_ms)
		return hv_xasprintf("%s does not feed its watchdog", n->name);
	return storages_lacking(c, n) > t->storages_lacking ? storage_text(c, n) : unfit_text(c, n);
}

char *roll_unstarted(const struct cluster *c, const struct node *n)
{
	const struct vm *vm = n->admin == NODE_ACTIVE ? roll_tied_down(c, n) : NULL;

	return vm ? hv_xasprintf("vm %s has not started again", vm->name) : NULL;
}

/* `roll continue` has a new operation, and so goes on despite a VM that is down already. */
static bool went_down_in_roll(const struct cluster *c, const struct vm *vm)
{
	const struct operation *op = vm->downtime.ongoing ? cluster_op(c, c->roll.op) : NULL;

	return op && vm->intent == INTENT_STARTED && !c->roll.drill.order &&
	       vm->downtime.ongoing->began_wall_ms >= op->wall_ms &&
	       gate_open(c, GATE_ROLL_FITNESS);
}

char *roll_failed_start(const struct cluster *c)
{
	const struct roll *r = &c->roll;

	for (size_t i = 0; r->at && i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		for (size_t k = 0; k < vm->n_avoid && went_down_in_roll(c, vm); k++)
			for (const struct roll_host *h = r->hosts; h < r->hosts + r->at; h++)
				if (h->node == vm->avoid[k] && h->outcome == ROLL_HOST_DONE)
					return hv_xasprintf(
					    "vm %s has failed to start on %s, which "
					    "was just updated",
					    vm->name, h->name);
	}
	return NULL;
}

char *roll_starting(const struct cluster *c)
{
	for (size_t i = 0; c->roll.at && c->vms_in_state[VM_STARTING] && i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->state == VM_STARTING && went_down_in_roll(c, vm))
			return hv_xasprintf("vm %s is still starting", vm->name);
	}
	return NULL;
}

/* A host that is still to be checked before the first drain will answer for itself. */
bool roll_doubts_vote(const struct cluster *c, const struct node *n)
{
	const struct roll *r = &c->roll;

	for (size_t i = r->checked; r->phase == ROLL_CHECKING && i < r->n_hosts; i++)
		if (r->hosts[i].node == n->id)
			return false;
	return n->update_open;
}

/* ---- words */

bool roll_has_acted(const struct roll *r)
{
	return r->at || r->turn.unsure || r->turn.updated;
}

static char *waits_for(const struct cluster *c, const struct node *n)
{
	switch (c->roll.phase) {
	case ROLL_CHECKING:
	case ROLL_WAITING:
	case ROLL_DRAINED:
		return roll_obstacle(c);
	case ROLL_VERIFYING:
	case ROLL_RETURNING:
		return roll_unhealthy(c, n);
	case ROLL_RESUMING:
		return roll_unstarted(c, n);
	case ROLL_FORECASTING:
	case ROLL_DRAINING:
	case ROLL_UPDATING:
	case ROLL_REBOOTING:
	case ROLL_STAGING:
	case ROLL_CONFIRMING:
	case ROLL_STRIKING:
	case ROLL_RECOVERING:
	case ROLL_CLEANING:
		break;
	}
	return NULL;
}

static char *running_text(const struct cluster *c)
{
	const struct roll *r = &c->roll;
	const struct node *n = current_node(c);
	_cleanup_free_ char *wait = n ? waits_for(c, n) : NULL;
	bool left = n && r->phase == ROLL_UPDATING && n->state != NODE_ONLINE &&
		    n->state != NODE_MANAGER_DOWN;

	return hv_xasprintf(
	    "%s%s%s %s%s%s%s", r->drill.fault ? r->drill.fault : "", r->drill.fault ? "; " : "",
	    n ? n->name : "a host",
	    left ? "has left during its update, and is waited for" : roll_phase_meaning(r->phase),
	    !wait	     ? ""
	    : r->drill.order ? "; the drill waits, because "
			     : "; the rolling update waits, because ",
	    wait ? wait : "",
	    r->ending ? "; the rolling update is cancelled, and ends with this host" : "");
}

static char *passed_text(const struct roll *r)
{
	const char *way =
	    r->drill.by_watchdog ? "reset by its watchdog" : "switched off by its fence device";
	size_t tested = 0;

	if (r->dry_run)
		return hv_xasprintf("%s could be drained and %s; nothing was changed",
				    r->hosts[0].name, way);
	if (!r->drill.n_vms)
		return hv_xasprintf(
		    "%s was %s, and is back; no VM was tested, for lack of a shared storage",
		    r->hosts[0].name, way);
	for (size_t i = 0; i < r->drill.n_vms; i++)
		tested += r->drill.vms[i].running_us != 0;
	return hv_xasprintf("%s was %s, and is back; a VM failed over on %zu of %zu storage%s",
			    r->hosts[0].name, way, tested, r->drill.n_vms, plural(r->drill.n_vms));
}

static char *done_text(const struct roll *r)
{
	unsigned done = 0, rebooted = 0, left = 0;
	_cleanup_free_ char *rest = NULL;

	if (r->dry_run)
		return hv_xstrdup("every host could be updated; nothing was changed");
	for (size_t i = 0; i < r->n_hosts; i++) {
		done += r->hosts[i].outcome == ROLL_HOST_DONE;
		rebooted += r->hosts[i].rebooted;
		left += r->hosts[i].reboot_left;
	}
	if (r->reboot == HV__ROLL_REBOOT__REBOOT_ONLY)
		return hv_xasprintf("%u of %zu hosts rebooted, without updates", rebooted,
				    r->n_hosts);
	rest = left ? hv_xasprintf(", %u still to be rebooted", left) : hv_xstrdup("");
	return hv_xasprintf("%u of %zu host%s updated, %u rebooted%s", done, r->n_hosts,
			    plural(r->n_hosts), rebooted, rest);
}

/* The host that a roll which has ended has left in maintenance; NULL: none. */
static const struct node *left_drained(const struct cluster *c)
{
	const struct roll *r = &c->roll;
	const struct node *n = r->at < r->n_hosts ? cluster_node(c, r->hosts[r->at].node) : NULL;

	return r->turn.drained && n && n->admin != NODE_ACTIVE ? n : NULL;
}

static char *end_text(const struct cluster *c)
{
	const struct roll *r = &c->roll;
	const struct node *left = left_drained(c);
	const char *cause = r->cause ? r->cause : hv_rc_text(r->rc);

	if (r->rc == HV_OK)
		return r->drill.order ? passed_text(r) : done_text(r);
	if (left)
		return hv_xasprintf("%s; %s stays in maintenance", cause, left->name);
	if (r->drill.order)
		return hv_xasprintf("%s%s", cause,
				    r->drill.struck_us		? ""
				    : r->phase == ROLL_CHECKING ? "; nothing was changed"
								: "; no host was taken away");
	return hv_xasprintf("%s%s", cause, roll_has_acted(r) ? "" : "; no host was updated");
}

/* Takes `text`. A drill keeps only its first fault, which may be another than this one. */
static char *with_vms_left(const struct cluster *c, char *text)
{
	const struct drill *d = &c->roll.drill;
	_cleanup_free_ char *before = text;
	const struct vm *first = NULL;
	size_t count = 0;

	for (const struct drill_vm *it = d->vms; it < d->vms + d->n_vms; it++) {
		const struct vm *vm = it->made || it->deleting ? cluster_vm(c, it->uuid) : NULL;

		first = first ? first : vm;
		count += vm != NULL;
	}
	if (!first)
		return steal_ptr(before);
	if (count == 1)
		return hv_xasprintf("%s; the drill has left vm %s", before, first->name);
	return hv_xasprintf("%s; the drill has left vm %s and %zu more", before, first->name,
			    count - 1);
}

char *roll_text(const struct cluster *c)
{
	_cleanup_free_ char *text = NULL;

	if (c->roll.state == ROLL_NONE)
		return hv_xstrdup("there has been no rolling update");
	if (c->roll.state == ROLL_RUNNING)
		return running_text(c);
	text = with_vms_left(c, end_text(c));
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		const struct vm *vm = n->admin != NODE_ACTIVE ? roll_tied_down(c, n) : NULL;

		if (vm)
			return hv_xasprintf("%s; VMs that are tied to %s, such as %s, stay down "
					    "until it is resumed",
					    text, n->name, vm->name);
	}
	return steal_ptr(text);
}

char *roll_hint(const struct cluster *c)
{
	const struct roll *r = &c->roll;
	const struct node *left = left_drained(c);

	if (r->state == ROLL_STOPPED)
		return hv_xstrdup("remove the cause, then 'hvcluster roll continue'; "
				  "'hvcluster roll cancel' gives up");
	if (r->state != ROLL_RUNNING && left)
		return hv_xasprintf("see that %s is sound, then 'hvcluster host resume %s'",
				    left->name, left->name);
	return NULL;
}

char *roll_resume_warning(const struct cluster *c, const char *node)
{
	const struct roll *r = &c->roll;
	const struct node *n = cluster_node_by_name(c, node);
	bool has_turn = n && r->at < r->n_hosts && r->hosts[r->at].node == n->id;

	if (!n || !(n->update_open || (has_turn && r->turn.unsure)))
		return NULL;
	if (!n->update_open && r->drill.order)
		return hv_xstrdup("its drill has ended before the host was seen to be healthy");
	return hv_xstrdup(
	    "its update or reboot by a rolling update has not ended well, and may still be under "
	    "way: a restart of corosync there would cost its VMs, and the quorum while another "
	    "host is down");
}

const char *roll_broken(const struct cluster *c)
{
	const struct roll *r = &c->roll;
	const struct operation *op = cluster_op(c, r->op), *step = cluster_op(c, r->step_op);

	if ((r->state == ROLL_RUNNING) != (op && op->state == OP_RUNNING))
		return "a rolling update runs without its operation, or the other way round";
	if (r->step_op && (r->state != ROLL_RUNNING || !step || step->state != OP_RUNNING))
		return "a rolling update's step is not in progress";
	if (!r->drill.order && (r->drill.n_vms || r->phase >= ROLL_STAGING))
		return "a drill lacks its command";
	if (r->state == ROLL_RUNNING && !roll_current(r))
		return "a rolling update runs without a host";
	return NULL;
}
