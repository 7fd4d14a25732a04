/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replicas on other hosts in seeds with --local: their administrator, senders, keepers and chores. */
#include "tests/sim/vms_local.h"

#include "proto/host_copy.h"
#include "proto/message.h"
#include "resource/controller/replica/query.h"
#include "tests/sim/vms_images.h"

#define TICK_US (SEC / 2)

/* For the whole run, so that the checks need not follow the commands. */
static uint32_t accepted_loss_s(const struct sim *s, int k)
{
	static const uint32_t choices[] = {0, 10, 10, 20, 300};

	return choices[(s->seed + (unsigned)k) % ARRAY_SIZE(choices)];
}

static const struct vm *vm_on(struct host *h, struct sim *s, int k)
{
	return h->power && h->proc.up && mind_current(h->proc.mind)
		   ? cluster_vm(h->proc.mind->c, vms_of(s)->uuid[k])
		   : NULL;
}

static Hv__ReplicaDuty *duty_on(struct host *h, struct sim *s, int k)
{
	const struct vm *vm = vm_on(h, s, k);

	return vm ? replica_duty(h->proc.mind->c, vm, h->id) : NULL;
}

/* ---- hosts */

static void install(struct sim *s, struct host *h, int k)
{
	const struct host_copy *told = vm_on(h, s, k)->copy;
	const struct local_history *past = &vms_of(s)->local_history[k];
	struct local_copy *own = local_copy_on(s, h->id, k);
	uint64_t lost_ms =
	    past->written_us > own->round_us ? (past->written_us - own->round_us) / 1000 : 0;

	if (!past->failover_asked &&
	    (!accepted_loss_s(s, k) || lost_ms > accepted_loss_s(s, k) * 1000ULL))
		sim_fail(s, "I9: %s gets a copy that lacks %llu ms, unasked", vms_of(s)->name[k],
			 (unsigned long long)lost_ms);
	if (!told->rounds.whole && lost_ms > told->loss_ms)
		sim_fail(s, "I9: %s loses %llu ms, and %llu were said", vms_of(s)->name[k],
			 (unsigned long long)lost_ms, (unsigned long long)told->loss_ms);
	sim_trace(s, "host %u installs its copy of %s", h->id, vms_of(s)->name[k]);
	vms_of(s)->host_died[k] = false; /* an overlay that was not reported is part of the loss */
	for (size_t i = 0; s->options->snapshots && i < images_of(s, k)->n_files; i++)
		images_of(s, k)->files[i].before_failover = true;
	own->whole = true;
	local_runs(s, h->id, k);
	own->round_us = 0;
}

static void do_chores(struct sim *s, struct host *h, int k, const Hv__ReplicaDuty *duty)
{
	struct local_copy *own = local_copy_on(s, h->id, k);
	uint32_t chores = duty->keep->chores;

	if ((chores & CHORE_INSTALL) && own->round_us && own->term == duty->term)
		install(s, h, k);
	if ((chores & (CHORE_TURN | CHORE_SET_ASIDE)) && own->exists) {
		own->exists = own->whole = false;
		own->has_old_disks |= !(chores & CHORE_TURN);
		own->round_us = chores & (CHORE_TURN | CHORE_INHERIT) ? own->current_us : 0;
		own->round_serial = 0;
		own->term = duty->term;
	}
	if ((chores & CHORE_DROP) && vm_on(h, s, k)->copy->former.host == h->id)
		sim_fail(s, "I9: %s loses its former copy before the new one is whole",
			 vms_of(s)->name[k]);
	if ((chores & CHORE_DROP) || ((chores & CHORE_PRUNE) && own->term != duty->term))
		own->round_us = 0;
	own->has_old_disks &= !(chores & CHORE_DISCARD);
}

static void take_round(struct sim *s, struct local_copy *own, int k, const Hv__ReplicaDuty *keeper)
{
	for (size_t i = 0; i < s->n; i++) {
		_cleanup_message_ Hv__ReplicaDuty *duty = duty_on(&s->hosts[i], s, k);

		if (!duty || !duty->send || duty->term != keeper->term ||
		    duty->serial > keeper->serial || !local_copy_on(s, s->hosts[i].id, k)->whole)
			continue;
		own->round_us = s->now_us;
		own->round_serial = duty->serial;
		own->term = duty->term;
	}
}

static void report(struct sim *s, struct host *h, const struct local_copy *own,
		   const Hv__ReplicaDuty *duty)
{
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT, *list = &seen;
	Hv__ReplicaReport body = HV__REPLICA_REPORT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	seen.uuid = duty->uuid;
	seen.serial = duty->serial;
	seen.chores_done = duty->keep->chores != 0;
	seen.has_old_disks = own->has_old_disks;
	seen.closed = duty->keep->close;
	seen.whole = own->round_us && own->term == duty->term;
	seen.age_ms = (s->now_us - own->round_us) / 1000 + 1;
	seen.round_id = own->round_us;
	seen.round_serial = own->round_serial;
	body.vms = &list;
	body.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_REPLICA_REPORT;
	ev.replica_report = &body;
	mind_propose(h->proc.mind, &ev, RL_COMMAND, 0);
	mind_wake(h->proc.mind);
}

/* A new copy takes long, so that faults hit it. In a third of the seeds rounds are rare, so that copies are stale. */
static bool round_ends(struct sim *s, struct host *h, int k, struct prng *r)
{
	if (vm_on(h, s, k)->copy->new_copy)
		return prng_chance(r, 150);
	return s->seed % 3 || !local_copy_on(s, h->id, k)->round_serial || prng_chance(r, 20);
}

static void work(struct sim *s, struct host *h, int k, struct prng *r)
{
	_cleanup_message_ Hv__ReplicaDuty *duty = duty_on(h, s, k);
	struct local_copy *own = local_copy_on(s, h->id, k);

	if (!duty || !duty->keep || cluster_barrier(h->proc.mind->c) || !prng_chance(r, 400))
		return;
	if (duty->keep->chores)
		do_chores(s, h, k, duty);
	else if (!duty->keep->close && round_ends(s, h, k, r))
		take_round(s, own, k, duty);
	report(s, h, own, duty);
}

/* ---- the administrator */

static void ask_add(struct sim *s, struct host *h, int k, struct prng *r)
{
	const struct cluster *c = h->proc.mind->c;
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	settings.max_loss_s = accepted_loss_s(s, k);
	add.vm = vms_of(s)->name[k];
	add.site = cluster_node_at(c, prng_range(r, 0, cluster_node_count(c) - 1))->name;
	add.link = "0123456789abcdef0123456789abcdef";
	add.settings = &settings;
	cmd.body_case = HV__COMMAND__BODY_REPLICA_ADD;
	cmd.replica_add = &add;
	admin_command_at(s, h, &cmd);
}

static void ask_move(struct sim *s, struct host *h, int k, struct prng *r)
{
	const struct cluster *c = h->proc.mind->c;
	Hv__ReplicaSet body = HV__REPLICA_SET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	body.vm = vms_of(s)->name[k];
	body.to_host = cluster_node_at(c, prng_range(r, 0, cluster_node_count(c) - 1))->name;
	cmd.body_case = HV__COMMAND__BODY_REPLICA_SET;
	cmd.replica_set = &body;
	admin_command_at(s, h, &cmd);
}

static void ask_early_replacement(struct sim *s, struct host *h)
{
	Hv__SettingSet body = HV__SETTING_SET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	body.key = "copy_replace_s";
	body.value = "2";
	cmd.body_case = HV__COMMAND__BODY_SETTING_SET;
	cmd.setting_set = &body;
	admin_command_at(s, h, &cmd);
}

static void ask_switch(struct sim *s, struct host *h, int k, Hv__ReplicaSwitch__How how)
{
	Hv__ReplicaSwitch body = HV__REPLICA_SWITCH__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	char *name = vms_of(s)->name[k];

	vms_of(s)->local_history[k].failover_asked |= how == HV__REPLICA_SWITCH__HOW__UNPLANNED;
	body.how = how;
	body.vms = &name;
	body.n_vms = 1;
	cmd.body_case = HV__COMMAND__BODY_REPLICA_SWITCH;
	cmd.replica_switch = &body;
	admin_command_at(s, h, &cmd);
}

static void ask_remove(struct sim *s, struct host *h, int k)
{
	Hv__ReplicaRemove body = HV__REPLICA_REMOVE__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	body.vm = vms_of(s)->name[k];
	cmd.body_case = HV__COMMAND__BODY_REPLICA_REMOVE;
	cmd.replica_remove = &body;
	admin_command_at(s, h, &cmd);
}

/* When all is healed each replica is removed, which must leave nothing. */
static void administer(struct sim *s, struct host *h, int k, struct prng *r)
{
	const struct vm *vm = vm_on(h, s, k);
	bool copied = vm && vm->copy && vm->copy->host;
	bool moves = s->seed % 5 < 3;

	if (!vm || !prng_chance(r, 300))
		return;
	/* A copy is not removed while it is all that is left of its VM. */
	if (copied && s->healing && sim_is_gone(s, vm->copy->source) && vm->copy->rounds.whole)
		ask_switch(s, h, k, HV__REPLICA_SWITCH__HOW__UNPLANNED);
	else if (copied && (s->healing || (prng_chance(r, 5) && sim_inject(s, "replica remove"))))
		ask_remove(s, h, k);
	else if (vm->copy &&
		 (s->healing || (prng_chance(r, 20) && sim_inject(s, "replica discard"))))
		ask_switch(s, h, k, HV__REPLICA_SWITCH__HOW__DISCARD);
	else if (!s->healing && !copied && vm->node && sim_inject(s, "replica add"))
		ask_add(s, h, k, r);
	else if (copied && k % 2 && !vm->node && prng_chance(r, 200) &&
		 sim_inject(s, "replica failover"))
		ask_switch(s, h, k, HV__REPLICA_SWITCH__HOW__UNPLANNED);
	else if (copied && moves && !cluster_setting_is_set(h->proc.mind->c, "copy_replace_s"))
		ask_early_replacement(s, h);
	else if (copied && moves && prng_chance(r, 60) && sim_inject(s, "replica move"))
		ask_move(s, h, k, r);
}

static void note_writes(struct sim *s, hv_node_id host, int k)
{
	struct local_copy *own = local_copy_on(s, host, k);

	if (own->whole)
		own->current_us = s->now_us;
	if (own->whole && vms_dom(s, host, k)->state == DOM_RUNNING)
		vms_of(s)->local_history[k].written_us = s->now_us;
}

static void tick(struct sim *s, struct host *none, uint64_t arg)
{
	struct prng *r = sim_stream(s, STREAM_HYPERVISOR);

	for (int k = 0; k < VMS; k++) {
		if (!local_vm(s, k))
			continue;
		for (size_t i = 0; i < s->n; i++) {
			note_writes(s, s->hosts[i].id, k);
			work(s, &s->hosts[i], k, r);
		}
		administer(s, &s->hosts[prng_range(r, 0, s->n - 1)], k, r);
	}
	sim_at(s, TICK_US, tick, NULL, 0);
}

void local_replicas_setup(struct sim *s)
{
	if (s->options->local && s->seed % 4)
		sim_at(s, TICK_US, tick, NULL, 0);
}
