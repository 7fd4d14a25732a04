/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a node does by itself without quorum: clusterd's guard in the rack. */
#include "tests/sim/vms.h"
#include "tests/sim/vms_probes.h"

#define GUARDS_US SEC

void mind_stop_alone(void *mind, const struct vm *vm, hv_op_id job, uint32_t timeout_s)
{
	struct mind *m = mind;
	struct operation op = {.id = job,
			       .kind = OP_VM_STOP,
			       .state = OP_RUNNING,
			       .vm = vm->uuid,
			       .node = m->h->id,
			       .attempt = 1,
			       .timeout_s = timeout_s};

	vms_call(m, &op);
}

static void boot(struct sim *s, struct host *h, uint64_t arg)
{
	host_power_on(s, h);
}

static void reset(struct sim *s, struct host *h, uint64_t powers)
{
	if (!h->power || h->powers != powers)
		return;
	sim_trace(s, "host %u resets itself", h->id);
	vms_of(s)->self_resets[h->id - 1]++;
	host_power_off(s, h);
	sim_at(s, SEC, boot, h, 0);
}

/* Not before it has been without quorum for as long as the setting says. */
static void check_not_early(struct mind *m)
{
	uint64_t grace_us, since_us = m->lost_us ? m->lost_us : m->s->now_us;

	cluster_quorum_loss(m->c, &grace_us);
	if (m->s->now_us - since_us < grace_us * 9 / 10)
		sim_fail(m->s, "I7: host %u resets itself after %llu ms without quorum", m->h->id,
			 (unsigned long long)((m->s->now_us - since_us) / MS));
}

/* Not from within the process that it ends. */
static void guard_reset(void *user)
{
	struct mind *m = user;

	check_not_early(m);
	sim_at(m->s, 2 * SEC, reset, m->h, m->h->powers);
}

bool mind_has_vm(void *mind, const char *uuid)
{
	return intake_has(((struct mind *)mind)->intake, uuid);
}

bool mind_sees_vms(void *mind)
{
	const char *why;

	return intake_health_ok(((struct mind *)mind)->intake, &why);
}

static const struct quorum_loss_ops ops = {.stop = mind_stop_alone,
					   .reset = guard_reset,
					   .has_vm = mind_has_vm,
					   .sees_vms = mind_sees_vms};

static bool restart(void *mind, const struct vm *vm, Hv__HvJob job)
{
	struct mind *m = mind;
	struct operation op = {.id = job.id,
			       .kind = OP_VM_START,
			       .state = OP_RUNNING,
			       .vm = vm->uuid,
			       .node = m->h->id,
			       .attempt = job.attempt,
			       .timeout_s = job.timeout_ms / 1000};

	coverage_add(&m->s->result->coverage, "restart in place", 1);
	vms_call(m, &op);
	vms_dom(m->s, m->h->id, vms_find(m->s, vm->uuid))->finds_overlays = job.find_overlays;
	return true;
}

static void cancel_restart(void *mind, hv_op_id job)
{
	struct mind *m = mind;

	vms_cancel(m->s, m->h, job);
}

void mind_guard_start(struct mind *m)
{
	static const struct own_guests_ops own_ops = {restart, cancel_restart};

	m->guard = quorum_loss_new(&ops, m);
	m->own_guests = own_guests_new(m->intake, &own_ops, m);
}

void mind_own_guests_look(struct mind *m)
{
	const struct own_guests_now now = {
	    .c = m->c,
	    .self = m->h->id,
	    .incarnation = m->h->proc.incarnation,
	    .now_us = mind_mono(m),
	    .current = mind_current(m),
	    .barrier = rl_status(m->h->proc.log)->barrier,
	    .leased = mind_current(m) || probes_lease_holds(m->s, m->h),
	    .going_down = going_down_has_begun(m->site.going),
	    .hypervisor_up = !vms_of(m->s)->hyper[m->h->id - 1].hvd_down};

	m->own_guests_due_us = own_guests_look(m->own_guests, &now);
}

static void votes_again(struct sim *s, struct host *h, uint64_t incarnation)
{
	if (process_runs(h) && h->proc.incarnation == incarnation)
		host_votes_again(s, h);
}

/*
 * I6 without a watchdog: whoever is to reset itself without quorum does it, if its clusterd has run
 * all the time and knows what runs there.
 */
static bool must_go(struct sim *s, const struct host *h, uint64_t *ret_grace_us)
{
	const struct mind *m = process_runs(h) ? h->proc.mind : NULL;

	if (!m || mind_current(m) || probes_lease_holds(s, h) ||
	    quorum_loss_policy(m->c) != SELFGUARD_SELF_FENCE)
		return false;
	cluster_quorum_loss(m->c, ret_grace_us);
	for (int k = 0; k < VMS; k++)
		if (vms_dom(s, h->id, k)->state == DOM_RUNNING && !vms_dom(s, h->id, k)->stray &&
		    cluster_vm(m->c, vms_of(s)->uuid[k]) &&
		    intake_has(m->intake, vms_of(s)->uuid[k]))
			return true;
	return false;
}

static void look_at_guards(struct sim *s, struct host *unused, uint64_t arg)
{
	sim_at(s, GUARDS_US, look_at_guards, NULL, 0);
	for (size_t i = 0; i < s->n; i++) {
		struct host *h = &s->hosts[i];
		uint64_t *since_us = &vms_of(s)->must_go_us[i], grace_us = 0;

		if (!must_go(s, h, &grace_us) || *since_us < h->proc.started_us)
			*since_us = s->now_us;
		else if (s->now_us - *since_us > grace_us * 11 / 10 + 10 * SEC)
			sim_fail(s, "I6: host %u runs VMs %llu ms after it has lost quorum", h->id,
				 (unsigned long long)((s->now_us - *since_us) / MS));
	}
}

void vms_guard_setup(struct sim *s)
{
	if (!s->scenario)
		sim_at(s, GUARDS_US, look_at_guards, NULL, 0);
}

void mind_guard_look(struct mind *m)
{
	bool ignoring = quorum_loss_policy(m->c) == SELFGUARD_IGNORE;

	if (mind_current(m))
		m->lost_us = 0;
	else if (!m->lost_us)
		m->lost_us = m->s->now_us;
	m->guard_due_us = quorum_loss_reconcile(
	    m->guard, m->c, mind_current(m) || probes_lease_holds(m->s, m->h), mind_mono(m));
	if (ignoring == m->ignoring)
		return;
	m->ignoring = ignoring;
	sim_at(m->s, 0, votes_again, m->h, m->h->proc.incarnation);
}

void mind_told_votes(struct mind *m, bool *quorate, uint32_t *quorum)
{
	selfguard_quorum(m->ignoring ? SELFGUARD_IGNORE : SELFGUARD_FREEZE, quorate, quorum);
}
