/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/outage.h"

#include "resource/state/guest_facts.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define UNOBSERVED_MIN_MS 3000 /* an ordinary change of membership is without quorum for less */

/* ---- time */

static uint64_t elapsed(uint64_t from, uint64_t to)
{
	return to > from ? to - from : 0;
}

void outage_advance_clock(struct cluster *c, const Hv__Event *ev, uint64_t wall_ms)
{
	struct downtime *d = &c->downtime;
	uint64_t wall_gap_ms = elapsed(d->wall_ms, wall_ms), unobserved_ms;

	if (!d->wall_ms || !wall_ms)
		return;
	d->wall_ms = wall_ms;
	if (ev->body_case != HV__EVENT__BODY_VIEW)
		return;
	unobserved_ms = ev->view->outage_ms;
	if (is_cold_start(c, ev->view)) {
		d->standstill_ms +=
		    elapsed(elapsed(c->now_us, ev->at_us) / HV_US_PER_MS, wall_gap_ms);
		unobserved_ms = wall_gap_ms;
	}
	if (unobserved_ms > wall_gap_ms)
		unobserved_ms = wall_gap_ms;
	for (size_t i = 0; i < c->n_nodes && unobserved_ms >= UNOBSERVED_MIN_MS; i++) {
		c->nodes[i]->unobserved_ms += unobserved_ms;
		node_touch(c, c->nodes[i]);
	}
}

/* ---- classification */

static bool is_up(const struct vm *vm)
{
	if (vm->state == VM_RUNNING)
		return !vm->guest.trouble && !guest_hangs(&vm->guest);
	/* These two states do not say whether the guest runs. */
	return (vm->state == VM_MIGRATING || vm->state == VM_CHECKING) && !vm->downtime.ongoing;
}

/* Of a VM that is not up. */
static enum outage_phase phase_of(const struct vm *vm)
{
	switch (vm->state) {
	case VM_RUNNING:
		return OUTAGE_GUEST;
	case VM_STOPPING:
		return OUTAGE_STOPPING;
	case VM_STOPPED:
		return OUTAGE_STOPPED;
	case VM_PAUSED:
		return OUTAGE_PAUSED;
	case VM_FROZEN:
		return OUTAGE_FROZEN;
	case VM_RECOVERING:
		return OUTAGE_FENCING;
	case VM_PENDING:
		return OUTAGE_PLACEMENT;
	case VM_BLOCKED:
		return OUTAGE_BLOCKED;
	case VM_FAILED:
		return OUTAGE_FAILED;
	case VM_STARTING:
		return OUTAGE_STARTING;
	case VM_RESUMING:
	case VM_MIGRATING:
	case VM_CHECKING:
		break;
	}
	return vm->downtime.ongoing ? vm->downtime.ongoing->phase : OUTAGE_SWITCHOVER;
}

/* Does a failure keep the VM down? */
static bool has_failed(struct cluster *c, const struct vm *vm)
{
	enum reason_code code = vm->reason.code;

	if (vm->intent == INTENT_STOPPED)
		return false;
	if (code == REASON_NEEDS && vm->reason.subject) {
		const struct vm *needed = vm_find_name(c, vm->reason.subject);

		return needed && needed->downtime.ongoing && !needed->downtime.ongoing->planned;
	}
	if (vm->state == VM_STOPPING)
		return code == REASON_PREEMPTED || code == REASON_STORAGE_LEFT ||
		       code == REASON_LOG_LOST || code == REASON_BAD_LINK ||
		       code == REASON_MIGRATION_FAILED;
	if (vm->state == VM_PAUSED)
		return !vm->want_paused && !vm->arriving && code != REASON_TASK;
	if (vm->state == VM_PENDING)
		return code == REASON_CRASHED || code == REASON_START_FAILED ||
		       code == REASON_MIGRATION_FAILED;
	if (vm->state == VM_RECOVERING) /* a frozen VM passes this state when its node is back */
		return code != REASON_NODE_RETURNED;
	return vm->state == VM_RUNNING || vm->state == VM_BLOCKED || vm->state == VM_FAILED;
}

/* A planned outage turns unplanned by a failure, an unplanned one planned by `vm stop`. */
static bool is_planned(struct cluster *c, const struct vm *vm)
{
	if (vm->intent == INTENT_STOPPED)
		return true;
	if (has_failed(c, vm))
		return false;
	if (vm->downtime.ongoing)
		return vm->downtime.ongoing->planned;
	/* From running straight to pending: the VM ended without being asked to. */
	return vm->state != VM_PENDING || vm->reason.code == REASON_GUEST_STOPPED;
}

static struct why cause_of(const struct cluster *c, const struct vm *vm)
{
	if (vm->state == VM_RECOVERING && vm->intent == INTENT_STARTED)
		return WHY(NODE_LOST, .subject = node_name(c, vm->node));
	if (vm->state == VM_RUNNING && !vm->guest.trouble)
		return WHY(GUEST_SILENT, .subject = node_name(c, vm->node),
			   .number = vm->guest.heartbeat_s);
	return why_same(&vm->reason);
}

/* ---- recording */

static void set_cause(struct outage *o, struct why why)
{
	_cleanup_free_ char *subject = why.subject ? hv_xstrndup(why.subject, HV_NAME_MAX) : NULL;

	reason_set(&o->reason, why.code, subject, NULL, why.number, 0);
}

static void enter_phase(struct cluster *c, struct vm *vm, enum outage_phase phase)
{
	struct outage *o = vm->downtime.ongoing;
	uint64_t now_ms = downtime_clock_ms(c, c->now_us);

	o->phase_ms[o->phase] += elapsed(o->phase_began_ms, now_ms);
	o->phase = phase;
	o->phase_began_ms = now_ms;
	vm_touch(c, vm);
}

static void begin(struct cluster *c, struct vm *vm, bool planned, enum outage_phase phase)
{
	struct outage *o = hv_xcalloc(1, sizeof(*o));

	o->began_wall_ms = c->downtime.wall_ms;
	o->planned = planned;
	o->node = hv_xstrdup(node_name(c, vm->downtime.node));
	o->phase = phase;
	o->phase_began_ms = downtime_clock_ms(c, c->now_us);
	set_cause(o, cause_of(c, vm));
	vm->downtime.ongoing = o;
	vm->downtime.n_ongoing = 1;
	vm_touch(c, vm);
	if (!planned && c->alerts.n_programs) {
		_cleanup_free_ char *cause = why_sentence(cause_of(c, vm));

		alert_vm(c, vm, SEV_ERROR, "up", "down", cause);
	}
}

/* The VM's host was lost, and has come back with the VM still running. */
static bool ran_all_along(const struct vm *vm)
{
	const struct outage *o = vm->downtime.ongoing;

	return vm->state == VM_RUNNING && vm->node == vm->downtime.node &&
	       o->phase == OUTAGE_FENCING && o->phase_ms[OUTAGE_FENCING] == outage_duration_ms(o);
}

static void alert_end(struct cluster *c, const struct vm *vm, uint64_t ms)
{
	_cleanup_free_ char *cause = NULL;

	if (!is_up(vm)) {
		alert_vm(c, vm, SEV_NOTICE, "down", "stopped", "the VM is no longer meant to run");
		return;
	}
	cause = hv_xasprintf("%s on %s after %llu.%llu s",
			     ran_all_along(vm) ? "found still running" : "running",
			     node_name(c, vm->node), (unsigned long long)ms / 1000,
			     (unsigned long long)ms % 1000 / 100);
	alert_vm(c, vm, SEV_NOTICE, "down", "up", cause);
}

static void end(struct cluster *c, struct vm *vm)
{
	struct outage *o = vm->downtime.ongoing;

	enter_phase(c, vm, o->phase);
	if (!o->planned && c->alerts.n_programs)
		alert_end(c, vm, outage_duration_ms(o));
	if (outage_duration_ms(o) && !ran_all_along(vm)) {
		o->phase = 0;
		o->phase_began_ms = 0;
		downtime_append(c, vm, o);
	}
	record_clear(&record_outage, o);
	free(steal_ptr(vm->downtime.ongoing));
	vm->downtime.n_ongoing = 0;
}

static void update_down(struct cluster *c, struct vm *vm)
{
	struct vm_downtime *d = &vm->downtime;
	enum outage_phase phase = phase_of(vm);
	bool planned = is_planned(c, vm);

	if (!d->ongoing) {
		const struct node *n = node_get(c, d->node);

		begin(c, vm, planned, phase);
		d->ongoing->unobserved_ms = n ? n->unobserved_ms : 0;
	} else if (d->ongoing->planned != planned) {
		end(c, vm);
		begin(c, vm, planned, phase);
	} else if (d->ongoing->phase != phase) {
		enter_phase(c, vm, phase);
	} else if (vm->guest.trouble && d->ongoing->reason.code == REASON_PAUSED_OUTSIDE) {
		/* A host reports the pause first, and its cause afterwards. */
		set_cause(d->ongoing, cause_of(c, vm));
		vm_touch(c, vm);
	}
}

void outage_update(struct cluster *c, struct vm *vm)
{
	struct vm_downtime *d = &vm->downtime;

	if (!c->downtime.wall_ms || vm->gone || (!d->number && vm->state != VM_RUNNING))
		return;
	if (!d->number) {
		d->number = c->downtime.last_number = c->downtime.last_number % UINT32_MAX + 1;
		d->since_wall_ms = c->downtime.wall_ms;
		d->node = vm->node;
		vm_touch(c, vm);
	}
	if (!is_up(vm)) {
		update_down(c, vm);
		return;
	}
	if (d->ongoing)
		end(c, vm);
	if (vm->node && (vm->fitness.disk_host || vm->fitness.named_host)) {
		vm->fitness.disk_host = vm->fitness.named_host = 0;
		vm_touch(c, vm);
	}
	if (d->node != vm->node) {
		d->node = vm->node;
		vm_touch(c, vm);
	}
}

void outage_began_at(struct cluster *c, struct vm *vm, uint64_t at_us)
{
	struct outage *o = vm->downtime.ongoing;
	uint64_t ms = elapsed(at_us, c->now_us) / HV_US_PER_MS;

	if (!o || o->phase != OUTAGE_SWITCHOVER)
		return;
	o->phase_ms[OUTAGE_SWITCHOVER] += ms;
	o->began_wall_ms = elapsed(ms, o->began_wall_ms);
	vm_touch(c, vm);
}

void outage_explain_loss(struct cluster *c, struct vm *vm, struct why why)
{
	struct outage *o = vm->downtime.ongoing;

	if (!o || o->reason.code != REASON_NODE_LOST)
		return;
	set_cause(o, why);
	vm_touch(c, vm);
}

void outage_settle(struct cluster *c, const Hv__Event *ev)
{
	if (!gate_open(c, GATE_DOWNTIME))
		return;
	if (!c->downtime.wall_ms && ev->wall_ms) { /* the gate has just opened */
		c->downtime.wall_ms = ev->wall_ms;
		for (size_t i = 0; i < c->vms.count; i++)
			outage_update(c, c->vms.items[i]);
	}
	for (size_t i = 0; i < c->n_touched_vms; i++)
		outage_update(c, c->touched_vms[i]);
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];

		if (n->unobserved_ms && n->state != NODE_JOINING && n->state != NODE_MANAGER_DOWN) {
			n->unobserved_ms = 0;
			node_touch(c, n);
		}
	}
}

bool is_cold_start(struct cluster *c, const Hv__View *view)
{
	for (size_t i = 0; i < view->n_members; i++) {
		const struct node *n = node_get(c, view->members[i]->node);

		if (n && n->incarnation == view->members[i]->incarnation)
			return false;
	}
	return true;
}
