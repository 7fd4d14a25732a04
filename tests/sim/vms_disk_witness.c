/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `hvsim run --disk-witness`: two hosts and a storage whose rounds are slow, fail, land late, or go to
 * another medium. With --duel nothing else goes wrong, and vms_ties.c tells the stories.
 *
 * I2 a host is off when the witness proves it so. None is bound in a log and not on the host.
 * I6 only one host has won, and no lease of the other begins after that.
 */
#include "tests/sim/vms_probes.h"

#include "resource/controller/fence/disk_witness.h"

#include <string.h>

static const char *const names[WITNESS_STORAGES] = {"w1", "w2"};

static struct prng *chance(struct sim *s)
{
	return sim_stream(s, STREAM_PROBES);
}

/* NULL without --disk-witness. */
static struct keeper *keeper_for(struct sim *s, const struct host *h)
{
	return s->options && s->options->disk_witness ? &vms_of(s)->probes->hosts[h->id - 1] : NULL;
}

static struct keeper *keeper_of(struct sim *s, hv_node_id id)
{
	return &vms_of(s)->probes->hosts[id - 1];
}

/* ---- invariants */

static void check_winner(struct sim *s, const struct keeper *k)
{
	const struct witness *w = &k->binding.witness;
	const struct keeper *peer = keeper_of(s, w->peer);

	if (!peer->binding.witness.won || peer->binding.witness.id != w->id)
		return;
	if (w->won)
		sim_fail(s, "I6: both hosts have won on the disk witness");
	if (w->from_us >= w->began_us && k->round.began_us > peer->round.won_us)
		sim_fail(s, "I6: host %u has a lease from the witness after its peer has won",
			 w->self);
}

static void check_bound(const struct mind *m, const struct node *n)
{
	const struct host *h = sim_host(m->s, n->id);
	const struct binding *b = &keeper_of(m->s, n->id)->binding;

	if (h != m->h && !vms_of(m->s)->watch.hosts[n->id - 1].there && !n->watch.watchdog_ms &&
	    !cluster_barrier(m->c) && keeper_of(m->s, m->h->id)->binding.offer &&
	    keeper_of(m->s, m->h->id)->binding.witness.peer == n->id)
		sim_fail(m->s, "I11: host %u is bound, and its peer has no watchdog", m->h->id);
	if (n->witness && (n->barrier || h == m->h) && h->proc.up &&
	    h->proc.incarnation == n->incarnation && (!b->bound || b->witness.id != n->witness))
		sim_fail(m->s, "I2: host %u is bound only in the log of node %u", n->id, m->h->id);
}

bool mind_witness_proves(struct mind *m, hv_node_id victim)
{
	const struct keeper *k = keeper_for(m->s, m->h);
	const struct node *n = cluster_node(m->c, victim);
	const struct host *h = sim_host(m->s, victim);

	if (!k || !n->witness)
		return true;
	if (vms_host_works(m->h) && h->proc.up && h->proc.incarnation == n->incarnation)
		sim_fail(m->s, "I2: the disk witness proves host %u off, which runs", victim);
	if (witness_sees_peer(&k->binding.witness, mind_mono(m)))
		return false;
	coverage_add(&m->s->result->coverage, "proof by the disk witness", 1);
	return true;
}

/* ---- as clusterd/fence/witness_acts.c */

static uint32_t wanted_id(const struct cluster *c)
{
	const struct storage *it = disk_witness_storage(c);

	if (!it || disk_witness_obstacle(c, it->name))
		return 0;
	return strcmp(it->name, names[0]) == 0 ? 1 : 2;
}

void mind_witness_look(struct mind *m)
{
	struct keeper *k = vms_of(m->s)->probes ? keeper_of(m->s, m->h->id) : NULL;
	uint32_t id;

	if (!k)
		return;
	id = k->binding.witness.id;
	binding_look(&k->binding,
		     &(struct binding_now){.c = m->c,
					   .now_us = mind_mono(m),
					   .epoch = rl_status(m->h->proc.log)->epoch.number,
					   .id = wanted_id(m->c),
					   .current = mind_current(m),
					   .two_node = list_two_nodes(m->s, m->h),
					   .alone = rl_status(m->h->proc.log)->alone.epoch,
					   .ready = m->h->ring != NULL,
					   .telling = m->feeder && feeder_is_telling(m->feeder)},
		     &k->orders);
	if (id != k->binding.witness.id)
		k->round.incarnation = 0;
	for (size_t i = 0;
	     keeper_for(m->s, m->h) && vms_host_works(m->h) && i < cluster_node_count(m->c); i++)
		if (cluster_node_at(m->c, i)->id <= m->s->n)
			check_bound(m, cluster_node_at(m->c, i));
}

uint32_t mind_witness_won(struct mind *m)
{
	const struct keeper *k = keeper_for(m->s, m->h);

	return k ? binding_won(&k->binding) : 0;
}

void mind_witness_feeds(struct mind *m, struct feeder_now *now)
{
	const struct keeper *k = keeper_for(m->s, m->h);

	now->witnessed = probes_is_witnessed(m->s, m->h);
	if (!k)
		return;
	now->bound = k->binding.bound;
	now->offer = k->binding.offer;
}

/* ---- rounds */

static void land(const struct witness_write *w)
{
	if (w->request.block != WITNESS_NO_WRITE)
		memcpy(w->medium->records[w->request.block], w->request.record, WITNESS_RECORD);
}

static void land_late(struct sim *s, struct host *h, uint64_t arg)
{
	struct witness_round *r = &keeper_of(s, h->id)->round;

	land(&r->late);
	r->late.medium = NULL;
	coverage_add(&s->result->coverage, "late write to the disk witness", 1);
}

static uint64_t takes_us(struct sim *s, const struct witness_round *r)
{
	uint64_t hangs_us = r->hangs_until_us > s->now_us ? r->hangs_until_us - s->now_us : 0;

	return hangs_us + prng_range(chance(s), 100, r->slow ? 1500 * MS : 60 * MS);
}

static void read_all(struct sim *s, struct host *h, uint64_t arg)
{
	struct witness_round *r = &keeper_of(s, h->id)->round;

	r->reply = *r->write.medium;
	r->reply_us = s->now_us + takes_us(s, r);
}

static void write_one(struct sim *s, struct host *h, uint64_t arg)
{
	struct witness_round *r = &keeper_of(s, h->id)->round;

	if (!prng_chance(chance(s), r->fails_permille)) {
		land(&r->write);
		sim_at(s, takes_us(s, r), read_all, h, 0);
		return;
	}
	if (!r->late.medium) {
		r->late = r->write;
		sim_at(s, prng_range(chance(s), MS, 20 * SEC), land_late, h, 0);
	}
	r->write.medium = NULL;
}

static void take_reply(struct mind *m, struct keeper *k)
{
	struct witness *w = &k->binding.witness;
	const struct witness was = *w;

	k->round.write.medium = NULL;
	k->round.reply_us = 0;
	if (k->round.incarnation != m->h->proc.incarnation || !w->id)
		return;
	witness_end(w, &k->round.reply, mind_mono(m));
	if (w->won && !was.won)
		k->round.won_us = m->s->now_us;
	if (was.mark && !w->mark)
		coverage_add(&m->s->result->coverage, "mark withdrawn", 1);
	if (w->mark != was.mark || w->won != was.won || w->marked != was.marked)
		sim_trace(m->s, "node %u on the disk witness: mark %llu%s%s", m->h->id,
			  (unsigned long long)w->mark, w->won ? ", has won" : "",
			  w->marked ? ", is marked" : "");
	check_winner(m->s, k);
}

void mind_witness_work(struct mind *m)
{
	struct keeper *k = keeper_for(m->s, m->h);
	struct witness_round *r;
	struct sim *s = m->s;

	if (!k)
		return;
	r = &k->round;
	if (r->reply_us && s->now_us >= r->reply_us)
		take_reply(m, k);
	mind_witness_look(m);
	if (r->write.medium || !witness_begin(&k->binding.witness, mind_mono(m), &r->write.request))
		return;
	r->write.medium =
	    r->unmounted ? &r->local : &vms_of(s)->probes->media[k->binding.witness.id - 1];
	r->incarnation = m->h->proc.incarnation;
	r->began_us = s->now_us;
	sim_at(s, takes_us(s, r), write_one, m->h, 0);
}

/* ---- the administrator, and faults */

static void add_storage(struct sim *s, struct host *h, const char *name)
{
	_cleanup_free_ char *place = hv_xasprintf("/witness/%s", name);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;

	add.name = (char *)name;
	add.kind = "folder";
	add.place = place;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	admin_ask(s, h, &cmd, 0);
}

static void administer(struct sim *s, struct host *unused, uint64_t arg)
{
	const char *name = names[prng_range(chance(s), 0, WITNESS_STORAGES - 1)];
	struct host *h = admin_host(s);

	if (s->healing)
		return;
	sim_at(s, 2 * SEC, administer, NULL, 0);
	if (!h)
		return;
	if (!cluster_storage_by_name(h->proc.mind->c, name))
		add_storage(s, h, name);
	if (!disk_witness_storage(h->proc.mind->c)) {
		admin_set(s, h, DISK_WITNESS, name);
		admin_set(s, h, "apart_grace_s", s->seed % 4 ? "8" : "60");
	} else if (!s->options->calm && prng_chance(chance(s), 40) &&
		   sim_inject(s, "disk witness changed")) {
		admin_set(s, h, DISK_WITNESS, prng_chance(chance(s), 300) ? "" : name);
		if (prng_chance(chance(s), 500))
			sim_at(s, prng_range(chance(s), 0, 20 * MS), vms_watch_cut, h, 70 * SEC);
	}
}

static void mend(struct sim *s, struct host *h, uint64_t arg)
{
	struct witness_round *r = &keeper_of(s, h->id)->round;

	r->slow = r->unmounted = false;
	r->fails_permille = 0;
}

void disk_witness_fault(struct sim *s, uint64_t for_us)
{
	uint64_t what = prng_range(chance(s), 0, 4), hosts = prng_range(chance(s), 1, 3);

	for (hv_node_id id = 1; id <= 2; id++) {
		struct witness_round *r = &keeper_of(s, id)->round;

		if (!(hosts & id))
			continue;
		r->hangs_until_us = what == 0 ? s->now_us + for_us : 0;
		r->slow = what == 1;
		r->unmounted = what == 2;
		r->fails_permille = what == 3 ? 1000 : what == 4 ? 200 : 0;
		sim_at(s, for_us, mend, sim_host(s, id), 0);
	}
}

static void one_fault(struct sim *s, struct host *unused, uint64_t arg)
{
	if (s->healing)
		return;
	sim_at(s, prng_range(chance(s), 10 * SEC, 90 * SEC), one_fault, NULL, 0);
	if (!sim_inject(s, "disk witness fails"))
		return;
	disk_witness_fault(s, prng_range(chance(s), SEC, 30 * SEC));
	if (prng_chance(chance(s), 400))
		sim_at(s, prng_range(chance(s), 0, 12 * SEC), vms_watch_cut, sim_host(s, 1),
		       60 * SEC);
}

void disk_witness_add(struct sim *s, struct host *h)
{
	add_storage(s, h, names[0]);
	admin_set(s, h, DISK_WITNESS, names[0]);
}

void disk_witness_start(struct sim *s)
{
	if (sim_is_scripted(s))
		return;
	sim_at(s, 2 * SEC, administer, NULL, 0);
	if (s->options->duel)
		ties_start(s);
	else if (!s->options->calm)
		sim_at(s, prng_range(chance(s), 10 * SEC, 90 * SEC), one_fault, NULL, 0);
}
