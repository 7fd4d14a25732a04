/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The site goes down by 'hvcluster shutdown', or by systemd on some or all hosts, at once or in
 * turn. Hosts come back at any time, also while others still go down. clusterd's going_down runs as
 * it is.
 *
 * I3 a host powers itself off only for a command that was applied since its boot.
 * L2 systemd does not wait for clusterd for ever.
 * With --calm nothing else happens to hosts, and no watchdog may reset one (vms_watch.c).
 */
#include "resource/state/cluster_priv.h"
#include "tests/sim/vms.h"

#define STARTUP_EVERY_US (7 * SEC)
#define LONGEST_US (GOING_DOWN_MOST_US + 3600 * SEC)

static struct prng *chance(struct sim *s)
{
	return sim_stream(s, STREAM_SITE);
}

static bool is_process(const struct host *h, uint64_t incarnation)
{
	return h->power && h->proc.up && h->proc.incarnation == incarnation;
}

/* ---- systemd */

static void boot(struct sim *s, struct host *h, uint64_t arg)
{
	host_power_on(s, h);
}

static void power_goes(struct sim *s, struct host *h, uint64_t powers)
{
	if (!h->power || h->powers != powers)
		return;
	if (s->healing) {
		process_start(s, h);
		return;
	}
	host_power_off(s, h);
	sim_at(s, prng_range(chance(s), 1, prng_chance(chance(s), 500) ? 10 : 60) * SEC, boot, h,
	       0);
}

static bool holds_vms(struct mind *m)
{
	const char *why;

	for (size_t i = 0; i < cluster_vm_count(m->c); i++)
		if (intake_has(m->intake, cluster_vm_at(m->c, i)->uuid))
			return true;
	return !intake_health_ok(m->intake, &why);
}

static void clusterd_ends(struct sim *s, struct host *h, uint64_t incarnation)
{
	struct mind *m = is_process(h, incarnation) ? h->proc.mind : NULL;

	if (!m)
		return;
	if (!process_runs(h)) {
		sim_at(s, SEC, clusterd_ends, h, incarnation);
		return;
	}
	if (m->feeder && !holds_vms(m))
		feeder_give_up(m->feeder, m->c);
	process_kill(s, h);
	sim_at(s, s->healing ? MS : prng_range(chance(s), 200 * MS, 15 * SEC), power_goes, h,
	       h->powers);
}

void vms_site_systemd_stops(struct sim *s, struct host *h, uint64_t reboot)
{
	struct mind *m = process_runs(h) ? h->proc.mind : NULL;

	if (s->healing || !m || m->site.began_us)
		return;
	sim_trace(s, "host %u: systemd takes it down", h->id);
	m->site.began_us = s->now_us;
	going_down_begin(m->site.going, reboot ? NODE_REBOOTS : NODE_SHUTS_DOWN);
	mind_wake(m);
}

/* ---- what going_down does */

static uint64_t propose(void *user, const Hv__Event *ev)
{
	return mind_propose(user, ev, RL_COMMAND, 0);
}

static bool pending(void *user, uint64_t mark)
{
	return proposer_pending(((struct mind *)user)->proposer, mark);
}

static void stop(void *user, const struct vm *vm, hv_op_id job, uint32_t timeout_s)
{
	struct mind *m = user;

	sim_trace(m->s, "host %u stops %s by itself", m->h->id, vm->name);
	if (vm->state == VM_MIGRATING)
		vms_cancel(m->s, m->h, vm->op);
	mind_stop_alone(m, vm, job, timeout_s);
}

static void power_off(void *user)
{
	struct mind *m = user;

	if (vms_of(m->s)->site.order_us < m->h->powered_us)
		sim_fail(m->s, "I3: host %u follows an order from before its boot", m->h->id);
	sim_at(m->s, prng_range(chance(m->s), 10 * MS, SEC), vms_site_systemd_stops, m->h, false);
}

void mind_site_goodbye(struct mind *m)
{
	const struct node *n = cluster_node(m->c, m->h->id);
	Hv__Event ev = HV__EVENT__INIT;
	Hv__NodeGoodbye bye = HV__NODE_GOODBYE__INIT;

	if (!mind_current(m) || !n || !node_may_say_goodbye(n) || n->vm_count)
		return;
	bye.node = n->id;
	bye.incarnation = m->h->proc.incarnation;
	ev.body_case = HV__EVENT__BODY_NODE_GOODBYE;
	ev.node_goodbye = &bye;
	propose(m, &ev);
}

static void over(void *user)
{
	struct mind *m = user;

	sim_at(m->s, prng_range(chance(m->s), 20 * MS, SEC), clusterd_ends, m->h,
	       m->h->proc.incarnation);
	mind_site_goodbye(m);
}

void mind_site_start(struct mind *m, const char *boot_id)
{
	static const struct going_down_ops ops = {.propose = propose,
						  .pending = pending,
						  .stop = stop,
						  .has_vm = mind_has_vm,
						  .sees_vms = mind_sees_vms,
						  .power_off = power_off,
						  .over = over};

	if (m->s->options->site)
		m->site.going = going_down_new(m->h->id, m->h->proc.incarnation, boot_id, &ops, m);
}

void mind_site_applied(struct mind *m, uint64_t index, const Hv__Event *ev)
{
	struct site_world *w = &vms_of(m->s)->site;

	/* A process that replays its log meets the old commands again. */
	if (ev->body_case == HV__EVENT__BODY_COMMAND &&
	    ev->command->body_case == HV__COMMAND__BODY_SITE_SHUTDOWN &&
	    (index > w->order_index || mind_current(m)))
		*w = (struct site_world){index, m->s->now_us};
}

void mind_site_look(struct mind *m)
{
	if (!m->site.going)
		return;
	m->site.due_us = going_down_look(m->site.going, m->c, mind_current(m), mind_mono(m));
	if (m->site.began_us && m->s->now_us - m->site.began_us > LONGEST_US)
		sim_fail(m->s, "L2: systemd waits for clusterd on host %u for ever", m->h->id);
}

/* Named seeds and scenarios were written for the default of levels before 7. */
struct cluster *vms_site_new_cluster(const struct sim *s)
{
	struct cluster *c = cluster_new();

	if (!s->options->site) {
		setting_restore(c, "node_shutdown", "conditional");
		digest_update(c);
	}
	return c;
}

/* ---- administrators and the UPS */

static bool answers(const struct host *h)
{
	return process_runs(h) && mind_current(h->proc.mind);
}

static void shutdown_at(struct sim *s, struct host *h, uint64_t hold)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__SiteShutdown down = HV__SITE_SHUTDOWN__INIT;

	down.hold = hold;
	cmd.body_case = HV__COMMAND__BODY_SITE_SHUTDOWN;
	cmd.site_shutdown = &down;
	if (!s->healing && answers(h))
		admin_command_at(s, h, &cmd);
}

static void startup_at(struct sim *s, struct host *h, uint64_t arg)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__SiteStartup up = HV__SITE_STARTUP__INIT;

	cmd.body_case = HV__COMMAND__BODY_SITE_STARTUP;
	cmd.site_startup = &up;
	if (answers(h))
		admin_command_at(s, h, &cmd);
}

/* A site that is held is started; so is one that goes down when the run ends. */
static void look_after(struct sim *s, struct host *unused, uint64_t arg)
{
	sim_at(s, STARTUP_EVERY_US, look_after, NULL, 0);
	for (size_t i = 0; i < s->n; i++) {
		struct host *h = &s->hosts[i];
		enum site_phase phase = answers(h) ? cluster_site(h->proc.mind->c)->phase : SITE_UP;

		if (phase == SITE_HELD || (phase == SITE_GOING_DOWN && s->healing))
			startup_at(s, h, 0);
	}
}

static void on_each(struct sim *s, struct prng *r, uint64_t within_us,
		    void (*fn)(struct sim *s, struct host *h, uint64_t arg), uint64_t arg)
{
	for (size_t i = 0; i < s->n; i++)
		sim_at(s, prng_range(r, 0, within_us), fn, &s->hosts[i], arg);
}

static void one_shutdown(struct sim *s, struct host *unused, uint64_t arg)
{
	struct prng r;
	struct host *h;
	uint64_t what;
	bool variant;

	if (s->healing)
		return;
	prng_seed(&r, prng_next(chance(s)));
	h = &s->hosts[prng_range(&r, 0, s->n - 1)];
	what = prng_range(&r, 0, 99);
	variant = prng_chance(&r, 300);
	sim_at(s, prng_range(&r, 10 * SEC, 120 * SEC), one_shutdown, NULL, 0);
	if (what < 25 && sim_inject(s, "site: shutdown")) {
		shutdown_at(s, h, variant);
	} else if (what >= 25 && what < 40 && sim_inject(s, "site: shutdown on every host")) {
		on_each(s, &r, 5 * SEC, shutdown_at, variant);
	} else if (what >= 40 && what < 50 && sim_inject(s, "site: shutdown, called off")) {
		shutdown_at(s, h, variant);
		sim_at(s, prng_range(&r, 10 * MS, 5 * SEC), startup_at, h, 0);
	} else if (what >= 50 && what < 65 && sim_inject(s, "site: poweroff at once")) {
		on_each(s, &r, SEC, vms_site_systemd_stops, variant);
	} else if (what >= 65 && what < 85 && sim_inject(s, "site: poweroff in turn")) {
		on_each(s, &r, 30 * SEC, vms_site_systemd_stops, variant);
	} else if (what >= 85 && sim_inject(s, "site: one host reboots")) {
		vms_site_systemd_stops(s, h, true);
	}
}

void vms_site_setup(struct sim *s)
{
	if (!s->options->site || sim_is_scripted(s))
		return;
	sim_at(s, prng_range(chance(s), 5 * SEC, 30 * SEC), one_shutdown, NULL, 0);
	sim_at(s, STARTUP_EVERY_US, look_after, NULL, 0);
}
