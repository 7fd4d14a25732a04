/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/fence/watchdog/feeder.h"

#define LOOKS_A_TOKEN 2
#define WARN_AFTER_TOKENS 2 /* each new epoch interrupts the lease until a heartbeat is back */
#define OPEN_AGAIN_US (5 * HV_US_PER_S)

struct feeder {
	struct feeder_config cfg; /* its timing is what is wanted */
	struct timing used;	  /* but for device_ms, which is not the feeder's choice */
	uint32_t asked_ms;	  /* of the device, which has made used.watchdog_ms of it */
	uint32_t refused_ms;	  /* a timeout that the device cannot hold */
	bool running; /* the device, perhaps since the process before: the log may have `used` */
	struct feeder_record recorded;
	struct feeder_ops ops;
	void *user;
	hv_node_id self;
	uint64_t incarnation;
	struct selfguard_lease lease;
	bool open, retiring;
	bool stuck;	    /* the device refused to be closed */
	bool hungry;	    /* the device is open, and the lease ended a while ago */
	uint64_t leased_us; /* when the lease was last seen to be valid */
	uint64_t fed_us, tried_us;
	uint64_t mark;
	uint32_t witness; /* to be reported */
};

/* The log has no figures of a device that is stopped. */
static void choose_freely(struct feeder *f)
{
	if (f->running)
		return;
	f->used = f->cfg.timing;
	f->used.outage_ms = 0;
	f->asked_ms = f->used.watchdog_ms;
	f->refused_ms = 0;
}

struct feeder *feeder_new(const struct feeder_config *cfg, const struct feeder_ops *ops, void *user)
{
	struct feeder *f = hv_xcalloc(1, sizeof(*f));

	f->cfg = *cfg;
	f->ops = *ops;
	f->user = user;
	choose_freely(f);
	return f;
}

void feeder_free(struct feeder *f)
{
	free(f);
}

void feeder_set_both_go_on(struct feeder *f, bool both_go_on)
{
	f->cfg.both_go_on = both_go_on;
}

void feeder_set_device_ms(struct feeder *f, uint32_t device_ms)
{
	f->cfg.timing.device_ms = device_ms;
}

void feeder_set_timeouts(struct feeder *f, uint64_t token_us, uint64_t left_us)
{
	f->cfg.token_us = token_us;
	f->cfg.left_us = left_us;
}

void feeder_set_figures(struct feeder *f, uint32_t lease_ms, uint32_t watchdog_ms)
{
	f->cfg.timing.lease_ms = lease_ms;
	f->cfg.timing.watchdog_ms = watchdog_ms;
	f->refused_ms = 0;
	choose_freely(f);
}

struct timing feeder_figures(const struct feeder *f)
{
	return f->used;
}

void feeder_set_self(struct feeder *f, hv_node_id self, uint64_t incarnation)
{
	f->self = self;
	f->incarnation = incarnation;
}

void feeder_retire(struct feeder *f, bool retire)
{
	f->retiring = retire;
}

bool feeder_is_open(const struct feeder *f)
{
	return f->open;
}

enum feeder_trouble feeder_trouble(const struct feeder *f)
{
	if (f->stuck)
		return FEEDER_STUCK;
	if (f->hungry)
		return FEEDER_HUNGRY;
	return f->tried_us && !f->open ? FEEDER_CLOSED : FEEDER_WELL;
}

static uint64_t lease_us(const struct feeder *f)
{
	return f->used.lease_ms * HV_US_PER_MS;
}

static uint64_t feed_every_us(const struct feeder *f)
{
	return f->used.watchdog_ms * HV_US_PER_MS / TIMING_FEEDS;
}

static void try_to_open(struct feeder *f, uint64_t now_us)
{
	if (f->tried_us && now_us - f->tried_us < OPEN_AGAIN_US)
		return;
	f->tried_us = now_us;
	f->open = f->ops.open(f->user, f->asked_ms, &f->used.watchdog_ms);
	f->running = f->running || f->open;
	f->fed_us = now_us;
}

static void inherit(struct feeder *f, const struct feeder_record *r)
{
	f->running = true;
	f->used.watchdog_ms = f->asked_ms = r->asked_ms;
	f->used.lease_ms = r->lease_ms;
	f->used.outage_ms = f->cfg.timing.outage_ms = r->outage_ms;
}

void feeder_adopt(struct feeder *f, const struct feeder_record *r, uint32_t watchdog_ms)
{
	inherit(f, r);
	f->used.watchdog_ms = watchdog_ms;
	f->recorded = *r;
	f->open = true;
	f->fed_us = 0;
}

void feeder_resume(struct feeder *f, const struct feeder_record *r, uint64_t now_us)
{
	uint64_t feeds_us = ((uint64_t)r->lease_ms + r->outage_ms) * HV_US_PER_MS;
	bool valid = r->from_us && r->from_us <= now_us && now_us - r->from_us < feeds_us;

	if (r->from_us) {
		inherit(f, r);
		f->lease.held_us = valid ? r->from_us : 0;
	}
	if (valid)
		try_to_open(f, now_us);
}

static void keep_record(struct feeder *f)
{
	/* After a suspension no lease is held, but shorter figures must still reach the record. */
	struct feeder_record r = {f->lease.held_us ? f->lease.held_us : f->recorded.from_us,
				  f->asked_ms, f->used.lease_ms, f->used.outage_ms};
	const struct feeder_record *was = &f->recorded;

	if (!f->open || (r.from_us == was->from_us && r.asked_ms == was->asked_ms &&
			 r.lease_ms == was->lease_ms && r.outage_ms == was->outage_ms))
		return;
	f->recorded = r;
	f->ops.record(f->user, &r);
}

/* ---- the figures that are aimed at */

static bool holds_wanted_lease(const struct feeder *f, uint32_t watchdog_ms)
{
	struct timing t = f->cfg.timing;

	t.watchdog_ms = watchdog_ms;
	return watchdog_ms >= t.lease_ms + TIMING_FEED_MARGIN_MS && timing_in_range(&t);
}

static uint32_t timeout_to_ask_ms(const struct feeder *f)
{
	return f->cfg.timing.watchdog_ms == f->refused_ms ? f->asked_ms : f->cfg.timing.watchdog_ms;
}

struct timing feeder_goal(const struct feeder *f)
{
	struct timing t = f->cfg.timing;

	t.watchdog_ms = f->used.watchdog_ms;
	if (timeout_to_ask_ms(f) > f->asked_ms)
		t.watchdog_ms = timing_longest_timeout_ms(&t);
	if (t.lease_ms > f->used.lease_ms && !holds_wanted_lease(f, t.watchdog_ms))
		t.lease_ms = f->used.lease_ms;
	return t;
}

/* ---- what the cluster knows of the watchdog */

static bool in_flight(const struct feeder *f)
{
	return f->mark && f->ops.pending(f->user, f->mark);
}

bool feeder_is_telling(const struct feeder *f)
{
	return in_flight(f);
}

static Hv__NodeWatchdog report(const struct feeder *f)
{
	Hv__NodeWatchdog w = HV__NODE_WATCHDOG__INIT;
	struct timing t = feeder_goal(f);

	if (f->open && !f->retiring && timing_in_range(&t)) {
		w.watchdog_ms = t.watchdog_ms;
		w.lease_ms = t.lease_ms;
		w.device_ms = t.device_ms;
		w.outage_ms = t.outage_ms;
		w.both_go_on = f->cfg.both_go_on && !f->witness;
		w.witness = f->witness;
	}
	return w;
}

static bool is_reported(const struct feeder *f, const struct node *n)
{
	Hv__NodeWatchdog w = report(f);

	return n->watch.watchdog_ms == w.watchdog_ms && n->watch.lease_ms == w.lease_ms &&
	       n->watch.device_ms == w.device_ms && n->watch.outage_ms == w.outage_ms &&
	       n->both_go_on == w.both_go_on && n->witness == w.witness;
}

static void tell(struct feeder *f, const struct cluster *c, const struct node *n)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__NodeWatchdog w = report(f);

	if (in_flight(f) || is_reported(f, n))
		return;
	w.node = f->self;
	w.incarnation_seen = f->incarnation;
	w.generation = cluster_watchdog_generation(c);
	ev.body_case = HV__EVENT__BODY_NODE_WATCHDOG;
	ev.node_watchdog = &w;
	f->mark = f->ops.propose(f->user, &ev);
}

/* The host that is about to take the quorum away waits for this word. */
static void tell_closed(struct feeder *f, const struct cluster *c)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__NodeWatchdog w = HV__NODE_WATCHDOG__INIT;

	if (in_flight(f) || (f->open && !f->stuck))
		return;
	w.node = f->self;
	w.incarnation_seen = f->incarnation;
	w.generation = cluster_watchdog_generation(c);
	ev.body_case = HV__EVENT__BODY_NODE_WATCHDOG;
	ev.node_watchdog = &w;
	f->mark = f->ops.propose(f->user, &ev);
}

/* ---- changing the figures */

static void retime(struct feeder *f, uint64_t now_us)
{
	uint32_t ask_ms = timeout_to_ask_ms(f), got_ms = f->ops.retime(f->user, ask_ms);

	if (holds_wanted_lease(f, got_ms)) {
		f->asked_ms = ask_ms;
	} else {
		f->refused_ms = ask_ms;
		if (got_ms != f->used.watchdog_ms)
			got_ms = f->ops.retime(f->user, f->asked_ms);
	}
	if (got_ms)
		f->used.watchdog_ms = got_ms;
	f->fed_us = now_us;
}

static void shorten(struct feeder *f)
{
	if (f->used.lease_ms > f->cfg.timing.lease_ms)
		f->used.lease_ms = f->cfg.timing.lease_ms;
	if (f->used.outage_ms > f->cfg.timing.outage_ms)
		f->used.outage_ms = f->cfg.timing.outage_ms;
}

/* Needs a valid lease, because a new timeout feeds the device. */
static void follow(struct feeder *f, const struct cluster *c, const struct node *n, uint64_t now_us)
{
	bool committed = is_reported(f, n) && !in_flight(f) && !cluster_barrier(c);
	uint32_t ask_ms = timeout_to_ask_ms(f);

	if (ask_ms < f->asked_ms || (ask_ms > f->asked_ms && committed))
		retime(f, now_us);
	else if (committed)
		f->used = feeder_goal(f);
}

/* ---- looking */

static void close_it(struct feeder *f)
{
	f->tried_us = 0;
	if (!f->open)
		return;
	f->stuck = !f->ops.close(f->user);
	if (f->stuck)
		return;
	f->open = f->hungry = f->running = false;
	f->recorded = (struct feeder_record){0};
	f->ops.record(f->user, &f->recorded);
	choose_freely(f);
}

void feeder_give_up(struct feeder *f, const struct cluster *c)
{
	const struct node *n = cluster_node(c, f->self);

	if (n && (n->task_steps || node_has_claims(n)))
		return;
	f->retiring = true;
	close_it(f);
}

static void feed(struct feeder *f, const struct feeder_now *now)
{
	if (now->starves || now->now_us - f->fed_us < feed_every_us(f))
		return;
	f->fed_us = now->now_us;
	f->ops.feed(f->user);
}

/* Watchdogs are in force, and the lease is valid. */
static void go_on(struct feeder *f, const struct feeder_now *now)
{
	f->stuck = f->hungry = false;
	f->leased_us = now->now_us;
	if (!f->open && !f->retiring)
		try_to_open(f, now->now_us);
	if (f->open)
		feed(f, now);
}

static uint64_t next_look_us(const struct feeder *f, uint64_t now_us)
{
	uint64_t wait_us = f->cfg.token_us / LOOKS_A_TOKEN;

	return now_us + (wait_us < feed_every_us(f) ? wait_us : feed_every_us(f));
}

static uint64_t look(struct feeder *f, const struct cluster *c, const struct feeder_now *now)
{
	const struct node *n = cluster_node(c, f->self);
	struct selfguard_lease_input in = {.now_us = now->now_us,
					   .suspended_us = now->suspended_us,
					   .active = now->current,
					   .heartbeat_sent_us = now->heartbeat_back_us,
					   .lease_us = lease_us(f),
					   .token_us = f->cfg.token_us,
					   .left_us = f->cfg.left_us};
	uint64_t until_us = selfguard_lease_step(&f->lease, &in);
	bool on = cluster_watchdogs_on(c);
	/*
	 * False while the state still has an earlier process of this node, whose figures are not
	 * these.
	 */
	bool ours = now->current && n && n->incarnation == f->incarnation && !n->away_index;

	if (!until_us && f->open &&
	    selfguard_rides_out(&f->lease, &in, f->used.outage_ms * HV_US_PER_MS)) {
		f->leased_us = now->now_us;
		feed(f, now);
	}
	/* The entry that began the shutdown may yet be discarded, and the figures count again. */
	if (!on && f->open && site_spares_hosts(cluster_site(c)) && cluster_barrier(c) &&
	    !f->stuck) {
		if (until_us)
			feed(f, now);
		return next_look_us(f, now->now_us);
	}
	/* The state of a node that is not current may have an outdated setting. */
	if (ours && on) {
		f->cfg.timing.outage_ms = cluster_network_outage_ms(c);
		shorten(f);
		if (until_us && f->open && !now->starves)
			follow(f, c, n, now->now_us);
	}
	if (on && until_us)
		go_on(f, now);
	else if (on)
		f->hungry =
		    f->open && now->now_us - f->leased_us > WARN_AFTER_TOKENS * f->cfg.token_us;
	if (on)
		keep_record(f);
	if (ours && on)
		tell(f, c, n);
	if (ours && !n->watch.watchdog_ms && (!on || (f->retiring && !in_flight(f))))
		close_it(f);
	if (ours && n->watchdog_closing)
		tell_closed(f, c);
	if (f->stuck && !on)
		feed(f, now);
	return f->open || now->current ? next_look_us(f, now->now_us) : 0;
}

uint64_t feeder_look(struct feeder *f, const struct cluster *c, const struct feeder_now *now)
{
	struct feeder_now own = *now;

	f->witness = now->offer;
	if (now->bound && cluster_barrier(c))
		own.current = false;
	if (now->witnessed && f->open && !own.current) {
		f->leased_us = now->now_us;
		feed(f, now);
	}
	return look(f, c, &own);
}
