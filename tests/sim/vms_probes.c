/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lease-keeper on each host, and the datagrams between them. */
#include "tests/sim/vms_probes.h"

#include "clusterd/fence/lease/departures.h"
#include "clusterd/fence/lease/grants.h"
#include "clusterd/fence/lease/listener.h"
#include "proto/message.h"
#include "resource/controller/members/list_change.h"
#include "resource/state/level.h"

#include <string.h>

#define TOKEN_MS 1000
#define CONSENSUS_MS 1200

static struct prng *chance(struct sim *s)
{
	return sim_stream(s, STREAM_PROBES);
}

/* NULL without --probes. */
static struct keeper *keeper_of(struct sim *s, const struct host *h)
{
	return vms_of(s)->probes ? &vms_of(s)->probes->hosts[h->id - 1] : NULL;
}

static struct watchdog *dog_of(struct sim *s, const struct host *h)
{
	return &vms_of(s)->watch.hosts[h->id - 1];
}

static bool runs(struct sim *s, const struct host *h)
{
	const struct keeper *k = &vms_of(s)->probes->hosts[h->id - 1];

	return h->power && !h->hung && !k->locked && k->hangs_until_us <= s->now_us;
}

/* ---- datagrams */

static void arrive(struct sim *s, const Hv__Probe *p)
{
	struct keeper *k = &vms_of(s)->probes->hosts[p->to - 1];
	const struct host *to = &s->hosts[p->to - 1];

	if (!runs(s, to))
		return;
	if (p->grants && p->list == k->orders.list)
		k->granted_us[p->from - 1] = host_mono_us(s, to);
	lease_receive(&k->lease, &k->orders, p, host_mono_us(s, to));
}

static void arrive_late(struct sim *s, struct host *unused, uint64_t slot)
{
	arrive(s, &vms_of(s)->probes->late[slot]);
}

static void send_one(struct sim *s, const struct host *from, Hv__Probe p)
{
	struct probes *all = vms_of(s)->probes;
	const struct keeper *a = &all->hosts[p.from - 1], *b = &all->hosts[p.to - 1];
	bool linked = all->only_rings_part || from->group == s->hosts[p.to - 1].group;

	if ((b->deaf_to >> (p.from - 1) & 1) || !(linked || all->second_network))
		return;
	if (a->loss_permille + b->loss_permille &&
	    prng_chance(chance(s), a->loss_permille + b->loss_permille))
		return;
	p.other_network = !linked;
	arrive(s, &p);
	if (s->healing || !prng_chance(chance(s), 20))
		return;
	p.answers = false;
	p.n_guests = 0;
	all->late[++all->n_late % LATE_PROBES] = p;
	sim_at(s, prng_range(chance(s), MS, 20 * SEC), arrive_late, NULL,
	       all->n_late % LATE_PROBES);
}

/* As fence/keeper/departure_watch.c, but without the time. */
static void add_departures(struct sim *s, const struct host *h, const struct keeper *k,
			   struct lease_guests *g)
{
	for (size_t i = 0; i < k->departures.count; i++) {
		int vm = vms_find(s, k->departures.items[i].uuid);

		if (vm < 0 || !vms_dom(s, h->id, vm)->left)
			continue;
		departure_add(g, &k->departures.items[i], 0);
		vms_dom(s, h->id, vm)->owed = false;
	}
}

static void count_guests(struct sim *s, const struct host *h, const struct keeper *k,
			 struct lease_guests *ret)
{
	struct lease_guests groups[LEASE_DISKS_COUNT] = {0};

	add_departures(s, h, k, &groups[LEASE_NONE_HANG]);
	for (int vm = 0; vm < VMS; vm++)
		if (vms_dom(s, h->id, vm)->state == DOM_RUNNING)
			lease_guests_add(&groups[hung_disks_of(s, k, vm)], vms_of(s)->name[vm]);
		else if (vms_dom(s, h->id, vm)->state == DOM_PAUSED)
			lease_guests_add(&groups[LEASE_NONE_HANG], vms_of(s)->name[vm]);
	lease_guests_join(groups, ret);
}

static void send_all(struct sim *s, struct host *h, const struct keeper *k)
{
	struct lease_guests guests = {0};

	if (lease_is_asked(&k->lease, &k->orders))
		count_guests(s, h, k, &guests);
	for (size_t i = 0; i < k->orders.n_hosts; i++) {
		Hv__Probe p = HV__PROBE__INIT;

		for (unsigned n = lease_probe(&k->lease, &k->orders, i, &guests, &p); n; n--) {
			send_one(s, h, p);
			p.repeated = true;
		}
	}
}

/* ---- I6 */

/* How long ago, in the rack's time, the host's clock stood there: at least, or at most. */
static uint64_t ago_us(struct sim *s, const struct host *h, uint64_t mono_us, bool most)
{
	return (host_mono_us(s, h) - mono_us) * 100 /
	       (most ? 100 - TIMING_CLOCK_PERCENT : 100 + TIMING_CLOCK_PERCENT);
}

/* While two_node comes into force, one host can commit beside a majority of the former list. */
static bool time_is_proof(const struct mind *m, const struct node *n)
{
	return n->watch.watchdog_ms && !n->both_go_on && !list_distrusts_time(m->c);
}

static void check_i6(struct sim *s, const struct host *h, const struct keeper *k)
{
	uint64_t began_ago_us = ago_us(s, h, k->lease.report.from_us, true) + MS;

	for (size_t i = 0; k->has_dog && k->lease.report.from_us && i < s->n; i++) {
		const struct host *other = &s->hosts[i];
		const struct mind *m = vms_host_works(other) ? other->proc.mind : NULL;
		const struct node *n = m ? cluster_node(m->c, h->id) : NULL;
		uint64_t since_us;

		if (!n || !time_is_proof(m, n))
			continue;
		since_us =
		    absence_proof_us(&m->absence, m->c, &(struct operation){.victim = h->id});
		if (since_us && ago_us(s, other, since_us, false) > began_ago_us &&
		    ago_us(s, other, since_us, true) < s->now_us - k->worked_us)
			sim_fail(s, "I6: host %u has a lease that began after node %u gave it up",
				 h->id, other->id);
	}
}

/* The same before any probe shows it. A later epoch may have taken the host in again. */
static void check_grants(struct sim *s, const struct mind *m, const struct node *n)
{
	const struct lease_orders *own = &vms_of(s)->probes->hosts[m->h->id - 1].orders;
	uint32_t votes = 0, total = 0;

	if (!n->away_index || n->apart.leased || !time_is_proof(m, n))
		return;
	for (size_t i = 0; i < own->n_hosts; i++) {
		const struct lease_host *host = &own->hosts[i];
		const struct lease_orders *o = &vms_of(s)->probes->hosts[host->id - 1].orders;
		bool grants = host->id == n->id;

		if (s->hosts[host->id - 1].disk.promised > m->h->proc.applied_epoch.number)
			return;
		for (size_t k = 0; o->on && o->list == own->list && k < o->n_hosts; k++)
			grants |= o->hosts[k].id == n->id && o->hosts[k].granted;
		total += host->votes;
		votes += grants ? host->votes : 0;
	}
	if (own->on && 2 * votes > total)
		sim_fail(s, "I6: a majority grants host %u a lease after node %u gave it up", n->id,
			 m->h->id);
}

static void check_new_lease(struct sim *s, const struct host *h, const struct keeper *k)
{
	uint32_t votes = 0, total = 0;

	for (size_t i = 0; i < k->orders.n_hosts; i++) {
		const struct lease_host *host = &k->orders.hosts[i];

		total += host->votes;
		if (host->id == h->id || k->granted_us[host->id - 1] >= k->lease.report.from_us)
			votes += host->votes;
	}
	if (2 * votes <= total)
		sim_fail(s, "I6: host %u has a lease without a majority of its node list", h->id);
}

static void check_undone(struct mind *m, const struct keeper *k, const struct rl_write *w)
{
	for (size_t i = 0; i < w->n_entries; i++)
		if (w->entries[i].index == k->granted_by.index &&
		    rl_epoch_cmp(&w->entries[i].epoch, &k->granted_by.epoch) != 0)
			sim_fail(m->s, "I6: host %u has granted by entry %llu, which is undone",
				 m->h->id, (unsigned long long)k->granted_by.index);
}

/* ---- the worst case of fence/timing.h: the last feed is late, and then the keeper ends */

static void before_reset(struct sim *s, struct host *h,
			 void (*fn)(struct sim *, struct host *, uint64_t))
{
	uint64_t at_us = dog_of(s, h)->expires_us - MS;

	sim_at(s, at_us > s->now_us ? at_us - s->now_us : 0, fn, h, h->powers);
}

static void end_late(struct sim *s, struct host *h, uint64_t powers)
{
	if (h->powers != powers || h->hung || s->healing)
		return;
	probes_keeper_crashes(s, h);
	process_start(s, h);
}

static void feed_late(struct sim *s, struct host *h, uint64_t powers)
{
	struct keeper *k = &vms_of(s)->probes->hosts[h->id - 1];

	if (h->powers != powers || !k->locked)
		return;
	k->locked = false;
	if (h->hung || !probes_keeper_has_dog(s, h))
		return;
	vms_watch_feed(s, h);
	before_reset(s, h, end_late);
}

static bool stops_before_feed(struct sim *s, const struct host *h, const struct keeper *k)
{
	return !s->healing &&
	       !lease_may_feed(&k->lease.report, &k->orders, host_mono_us(s, h) + LEASE_PROBE_US) &&
	       (s->options->calm ? s->options->marks : prng_chance(chance(s), 500)) &&
	       sim_inject(s, "lease-keeper stopped before its last feed");
}

/* ---- the keeper */

static void feed(struct sim *s, struct host *h, struct keeper *k)
{
	const struct watchdog *d = dog_of(s, h);
	bool is_given = d->opened && process_runs(h);
	bool opens = !d->opened && h->speaks >= LAST_HOST_SPEAKS &&
		     lease_may_feed(&k->lease.report, &k->orders, host_mono_us(s, h));

	k->has_dog = d->record.from_us && (k->has_dog || ((is_given || opens) && k->orders.on));
	k->orders.ring_from_us = d->record.from_us;
	k->orders.outage_ms = d->record.outage_ms;
	k->orders.lease_ms =
	    d->record.from_us ? d->record.lease_ms : timing_least_lease_ms(TOKEN_MS, CONSENSUS_MS);
	if (!k->has_dog || d->locked ||
	    !lease_may_feed(&k->lease.report, &k->orders, host_mono_us(s, h)))
		return;
	if (!stops_before_feed(s, h, k)) {
		vms_watch_feed(s, h);
		return;
	}
	k->locked = true;
	process_kill(s, h); /* or it might reset the host before the watchdog does */
	before_reset(s, h, feed_late);
}

static bool reaches(void *user, const struct vm *vm)
{
	struct mind *m = user;

	return intake_reaches(m->intake, m->c, vm, mind_mono(m));
}

static Hv__NodeHeard *news_of(struct mind *m, const struct keeper *k)
{
	return listener_news(m->c, &k->orders, &k->lease.report,
			     (struct listener_sight){reaches, m}, mind_mono(m));
}

static Hv__OpResult *departure_of(struct mind *m, const struct keeper *k)
{
	return departures_heard(m->c, &k->orders, &k->lease.report, mind_mono(m),
				cluster_time_at(&m->time, mind_mono(m)));
}

static bool has_news(struct mind *m, const struct keeper *k)
{
	_cleanup_message_ Hv__NodeHeard *news = news_of(m, k);
	_cleanup_message_ Hv__OpResult *res = departure_of(m, k);

	return news || res;
}

static void tick(struct sim *s, struct host *h, uint64_t arg)
{
	struct keeper *k = &vms_of(s)->probes->hosts[h->id - 1];

	sim_at(s, LEASE_PROBE_US, tick, h, 0);
	if (runs(s, h)) {
		uint64_t from_us = k->lease.report.from_us;

		lease_tick(&k->lease, &k->orders, host_mono_us(s, h));
		if (k->lease.report.from_us != from_us)
			check_new_lease(s, h, k);
		hung_reader_looks(s, h, k);
		send_all(s, h, k);
		feed(s, h, k);
		check_i6(s, h, k);
		last_host_check(s, h);
	}
	if (process_runs(h))
		mind_witness_work(h->proc.mind);
	if (process_runs(h) && (!mind_current(h->proc.mind) || has_news(h->proc.mind, k)))
		mind_wake(h->proc.mind);
}

void probes_keeper_crashes(struct sim *s, struct host *h)
{
	struct keeper *k = &vms_of(s)->probes->hosts[h->id - 1];

	if (h->power && !h->hung && probes_keeper_has_dog(s, h) && !dog_of(s, h)->opened)
		vms_watch_feed(s, h); /* closing does */
	k->has_dog = k->locked = false;
	memset(k->granted_us, 0, sizeof(k->granted_us));
	k->lease = (struct lease){.nonce = prng_next(chance(s)), .report = k->lease.report};
}

void probes_power_off(struct sim *s, struct host *h)
{
	struct keeper *k = keeper_of(s, h);

	if (!k)
		return;
	if (s->options->hung)
		hung_judge_end(s, h);
	else if (s->options->gray)
		gray_judge_power_off(s, h);
	k->orders = (struct lease_orders){0};
	k->binding = (struct binding){0};
	k->note = (struct rl_alone){0};
	k->departures.count = 0;
	k->lease.report = (struct lease_report){0};
	probes_keeper_crashes(s, h);
}

bool probes_is_witnessed(struct sim *s, const struct host *h)
{
	const struct keeper *k = keeper_of(s, h);

	return k && lease_is_witnessed(&k->orders, host_mono_us(s, h));
}

bool probes_lease_holds(struct sim *s, const struct host *h)
{
	const struct keeper *k = keeper_of(s, h);

	return probes_is_witnessed(s, h) ||
	       (k && lease_holds(&k->lease.report, &k->orders, host_mono_us(s, h)));
}

bool probes_keeper_has_dog(struct sim *s, const struct host *h)
{
	const struct keeper *k = keeper_of(s, h);

	return k && k->has_dog && dog_of(s, h)->record.from_us;
}

bool probes_keeper_gives_dog(struct sim *s, const struct host *h)
{
	return probes_keeper_has_dog(s, h) && runs(s, h);
}

bool probes_keeper_has_lock(struct sim *s, const struct host *h)
{
	const struct keeper *k = keeper_of(s, h);

	return k && k->locked;
}

/* ---- clusterd's side */

/* NULL also for a clusterd of a former release, which leaves the board as it is. */
static struct keeper *keeper_for(const struct mind *m)
{
	return m->h->speaks < gate_level(GATE_DIRECT_LEASE) ? NULL : keeper_of(m->s, m->h);
}

static uint32_t granted_hosts(const struct lease_orders *o)
{
	uint32_t bits = 0;

	for (size_t i = 0; o->on && i < o->n_hosts; i++)
		bits |= (uint32_t)o->hosts[i].granted << i;
	return bits;
}

static void settle(struct mind *m, struct keeper *k)
{
	uint32_t before = granted_hosts(&k->orders);

	grants_settle(&k->orders, m->c, rl_status(m->h->proc.log), &m->list);
	if (granted_hosts(&k->orders) & ~before)
		k->granted_by = (struct rl_entry){.epoch = m->h->proc.applied_epoch,
						  .index = cluster_index(m->c)};
}

void mind_probes_list(struct mind *m)
{
	struct keeper *k = keeper_for(m);

	if (!k)
		return;
	m->list.token_ms = TOKEN_MS;
	m->list.consensus_ms = CONSENSUS_MS;
	m->list.minority_rules = m->s->device_votes > 1;
	grants_list(&k->orders, &m->list);
}

static void relay_departure(struct mind *m, const struct keeper *k)
{
	_cleanup_message_ Hv__OpResult *res =
	    proposer_pending(m->proposer, m->departure_mark) ? NULL : departure_of(m, k);
	Hv__Event ev = HV__EVENT__INIT;

	if (!res)
		return;
	sim_trace(m->s, "node %u of host %u: its guest has left", m->h->id, res->node);
	coverage_add(&m->s->result->coverage, "departure told by probes", 1);
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = res;
	m->departure_mark = mind_propose(m, &ev, RL_COMMAND, 0);
}

void mind_probes_look(struct mind *m)
{
	_cleanup_message_ Hv__NodeHeard *news = NULL;
	struct keeper *k = keeper_for(m);
	Hv__Event ev = HV__EVENT__INIT;

	mind_last_host_look(m);
	mind_witness_look(m);
	if (!k || !mind_current(m))
		return;
	if (vms_host_works(m->h))
		k->worked_us = m->s->now_us;
	settle(m, k);
	for (size_t i = 0; vms_host_works(m->h) && i < cluster_node_count(m->c); i++)
		check_grants(m->s, m, cluster_node_at(m->c, i));
	departures_note(m->c, m->h->id, &k->departures);
	relay_departure(m, k);
	if (!proposer_pending(m->proposer, m->heard_mark))
		news = news_of(m, k);
	if (!news)
		return;
	sim_trace(m->s, "node %u of host %u: hearing %d %s", m->h->id, news->node, news->hearing,
		  news->text);
	coverage_add(&m->s->result->coverage,
		     news->hearing == HV__HEARING__HEARING_GIVE_UP ? "heard host given up"
								   : "word of an absent host",
		     1);
	ev.body_case = HV__EVENT__BODY_NODE_HEARD;
	ev.node_heard = news;
	m->heard_mark = mind_propose(m, &ev, RL_FENCE, 0);
}

static void pause_process(struct sim *s, struct host *h, uint64_t pause)
{
	if (!pause || !s->healing)
		process_pause(s, h, pause);
}

void mind_probes_writes(struct mind *m, const struct rl_write *w)
{
	struct keeper *k = keeper_for(m);
	struct sim *s = m->s;

	if (!k)
		return;
	check_undone(m, k, w);
	mind_last_host_writes(m);
	binding_write(&k->binding, w, &k->orders);
	if (!grants_write(&k->orders, w) || s->options->calm || s->healing)
		return;
	/* It may have acknowledged the mark by then, and not applied it. */
	if (prng_chance(chance(s), 100)) {
		sim_at(s, prng_range(chance(s), 100, 5 * MS), pause_process, m->h, true);
		sim_at(s, prng_range(chance(s), SEC, 5 * SEC), pause_process, m->h, false);
	}
}

bool mind_probes_hears(struct mind *m, hv_node_id node)
{
	const struct keeper *k = keeper_for(m);

	return k && lease_heard(&k->lease.report, &k->orders, node, mind_mono(m));
}

/* ---- faults */

static void mend(struct sim *s, struct host *h, uint64_t arg)
{
	struct keeper *k = &vms_of(s)->probes->hosts[h->id - 1];

	k->hangs_until_us = k->loss_permille = k->deaf_to = 0;
}

static void one_fault(struct sim *s, struct host *unused, uint64_t arg)
{
	struct prng *r = chance(s);
	struct host *h = &s->hosts[prng_range(r, 0, s->n - 1)];
	struct keeper *k = &vms_of(s)->probes->hosts[h->id - 1];
	uint64_t what = prng_range(r, 0, 3), for_us = prng_range(r, SEC, 20 * SEC);

	if (s->healing)
		return;
	sim_at(s, prng_range(r, SEC, 30 * SEC), one_fault, NULL, 0);
	sim_at(s, for_us, mend, h, 0);
	if (what == 0 && sim_inject(s, "lease-keeper crashes"))
		probes_keeper_crashes(s, h);
	else if (what == 1 && sim_inject(s, "lease-keeper hangs"))
		k->hangs_until_us = s->now_us + for_us;
	else if (what == 2 && sim_inject(s, "probes lost"))
		k->loss_permille = (unsigned)prng_range(r, 100, 990);
	else if (what == 3 && sim_inject(s, "probes blocked one way"))
		k->deaf_to = (uint32_t)prng_next(r);
}

void probes_heal(struct sim *s)
{
	for (size_t i = 0; vms_of(s)->probes && i < s->n; i++)
		mend(s, &s->hosts[i], 0);
}

void probes_setup(struct sim *s)
{
	struct probes *all;

	if (!s->options || !s->options->probes)
		return;
	all = vms_of(s)->probes = hv_xcalloc(1, sizeof(*all));
	all->second_network = prng_chance(chance(s), 400);
	all->only_rings_part = prng_chance(chance(s), 400) || s->options->gray || s->options->marks;
	/* Some more, for hosts that are added. */
	for (size_t i = 0; i < s->n + 2 && i < SIM_HOSTS; i++) {
		host_init(s, &s->hosts[i], (hv_node_id)i + 1);
		all->hosts[i].lease.nonce = prng_next(chance(s));
		sim_at(s, prng_range(chance(s), 1, LEASE_PROBE_US), tick, &s->hosts[i], 0);
	}
	if (s->options->disk_witness)
		disk_witness_start(s);
	if (s->options->hung)
		hung_start(s);
	else if (s->options->gray)
		gray_start(s);
	else if (s->options->marks)
		marks_start(s);
	else if (!s->options->calm)
		sim_at(s, 10 * SEC, one_fault, NULL, 0);
}
