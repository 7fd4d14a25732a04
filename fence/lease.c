/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/lease.h"

#include "proto/wire.h"

#include <string.h>

#define LATE_US (3 * LEASE_PROBE_US) /* an echo takes two rounds at most */
#define GONE_US (LEASE_SENT * LEASE_PROBE_US)
#define READY_US (2 * HV_US_PER_S)

static bool is_within(uint64_t then_us, uint64_t span_us, uint64_t now_us)
{
	return then_us && now_us < then_us + span_us;
}

static void raise_to(uint64_t *latest_us, uint64_t us)
{
	if (*latest_us < us)
		*latest_us = us;
}

static bool is_heard(const struct lease *l, const struct lease_orders *o, size_t host)
{
	return is_within(l->report.hosts[host].echoed_us, o->heard_us, l->report.at_us);
}

static void follow_list(struct lease *l, const struct lease_orders *o)
{
	if (l->list == o->list)
		return;
	l->list = o->list;
	for (size_t i = 0; i < HV_MAX_NODES; i++) {
		hv_node_id id = i < o->n_hosts ? o->hosts[i].id : 0;

		l->peers[i].granted_us = 0;
		if (l->report.hosts[i].id == id)
			continue;
		l->peers[i] = (struct lease_peer){0};
		l->report.hosts[i] = (struct lease_heard){.id = id};
	}
}

/* ---- receiving */

/* When we sent what the probe echoes; 0: never, or too long ago. */
static uint64_t echo_sent_us(const struct lease *l, const Hv__Probe *p)
{
	if (p->echo_nonce != l->nonce || p->echo_number > l->number ||
	    l->number - p->echo_number >= LEASE_SENT)
		return 0;
	return l->sent_us[p->echo_number % LEASE_SENT];
}

static void take_news(struct lease_peer *peer, struct lease_heard *heard, const Hv__Probe *p)
{
	peer->number = p->number;
	peer->gaps = p->gaps;
	peer->ready = p->ready;
	peer->has_good_link = p->has_good_link;
	peer->asks = p->asks;
	heard->uplink_lost = p->uplink_lost;
	heard->bad_link = p->bad_link;
	heard->guests_known = p->answers;
	heard->guests.living = p->living;
	heard->guests.count = (uint32_t)p->n_guests;
	if (p->n_guests)
		memcpy(heard->guests.names, p->guests, p->n_guests * sizeof(*p->guests));
}

static void take(struct lease *l, const struct lease_orders *o, size_t host, const Hv__Probe *p,
		 uint64_t now_us)
{
	struct lease_heard *heard = &l->report.hosts[host];
	struct lease_peer *peer = &l->peers[host];
	uint64_t sent_us = echo_sent_us(l, p);

	if (p->nonce != peer->nonce) {
		/* A recorded probe of an earlier process must not displace the living one. */
		if (peer->nonce && sent_us <= heard->echoed_us &&
		    is_within(heard->echoed_us, LATE_US, now_us))
			return;
		*peer = (struct lease_peer){.nonce = p->nonce, .granted_us = peer->granted_us};
	}
	if (p->number > peer->number)
		take_news(peer, heard, p);
	raise_to(&heard->echoed_us, sent_us);
	if (!p->other_network)
		raise_to(&heard->link_us, sent_us);
	if (!p->other_network && !p->repeated)
		link_window_add(&peer->window, p->number);
	if (p->grants && p->list == o->list)
		raise_to(&peer->granted_us, sent_us);
	if (p->power_off && p->list == o->list)
		raise_to(&l->report.off_us, sent_us);
}

void lease_receive(struct lease *l, const struct lease_orders *o, const Hv__Probe *p,
		   uint64_t now_us)
{
	if (!o->on || p->to != o->self || p->from == o->self || p->n_guests > LEASE_GUESTS)
		return;
	follow_list(l, o);
	for (size_t i = 0; i < o->n_hosts; i++)
		if (o->hosts[i].id == p->from)
			take(l, o, i, p, now_us);
}

/* ---- judging */

static bool is_majority(const struct lease_orders *o, uint64_t votes)
{
	uint64_t total = 0;

	for (size_t i = 0; i < o->n_hosts; i++)
		total += o->hosts[i].votes;
	return 2 * votes > total;
}

static uint64_t granted_us(const struct lease *l, const struct lease_orders *o, size_t host)
{
	return o->hosts[host].id == o->self ? l->report.at_us : l->peers[host].granted_us;
}

static void renew(struct lease *l, const struct lease_orders *o)
{
	for (size_t i = 0; i < o->n_hosts; i++) {
		uint64_t from_us = granted_us(l, o, i), votes = 0;

		if (from_us <= l->report.from_us)
			continue;
		for (size_t k = 0; k < o->n_hosts; k++)
			votes += granted_us(l, o, k) >= from_us ? o->hosts[k].votes : 0;
		if (is_majority(o, votes))
			l->report.from_us = from_us;
	}
}

static uint32_t gaps_with(const struct lease_peer *peer)
{
	uint32_t gaps = link_window_gaps(&peer->window);

	return gaps > peer->gaps ? gaps : peer->gaps;
}

static bool is_on_link(const struct lease *l, const struct lease_orders *o, size_t host)
{
	return is_within(l->report.hosts[host].link_us, o->heard_us, l->report.at_us);
}

static void judge_links(struct lease *l, const struct lease_orders *o)
{
	struct link_pair pairs[HV_MAX_NODES] = {0};
	uint64_t ready_votes = 0;
	size_t count = 0;

	for (size_t i = 0; i < o->n_hosts; i++) {
		const struct lease_peer *peer = &l->peers[i];

		l->report.hosts[i].lossy = is_on_link(l, o, i) && gaps_with(peer) >= BAD_LINK_GAPS;
		/* The bad host may well miss a peer for some seconds. */
		if (!is_within(l->report.hosts[i].link_us, o->heard_us + BAD_LINK_SURE_US,
			       l->report.at_us))
			continue;
		pairs[count++] = (struct link_pair){gaps_with(peer), peer->has_good_link};
		ready_votes += peer->ready ? o->hosts[i].votes : 0;
	}
	bad_link_step(&l->link, pairs, count, l->report.at_us);
	l->report.bad_link = l->link.bad;
	l->report.dispensable = is_majority(o, ready_votes);
}

void lease_tick(struct lease *l, const struct lease_orders *o, uint64_t now_us)
{
	l->report.at_us = now_us;
	if (!o->on)
		return;
	follow_list(l, o);
	renew(l, o);
	judge_links(l, o);
	l->sent_us[++l->number % LEASE_SENT] = now_us;
}

/* ---- sending */

bool lease_is_asked(const struct lease *l, const struct lease_orders *o)
{
	for (size_t i = 0; i < o->n_hosts; i++)
		if (l->peers[i].asks && is_heard(l, o, i))
			return true;
	return false;
}

static bool has_good_link(const struct lease *l, const struct lease_orders *o, size_t but)
{
	for (size_t i = 0; i < o->n_hosts; i++)
		if (i != but && is_on_link(l, o, i) &&
		    gaps_with(&l->peers[i]) <= BAD_LINK_CLEAN_GAPS)
			return true;
	return false;
}

bool lease_link_is_lossy(const struct lease *l, const struct lease_orders *o, size_t host)
{
	return gaps_with(&l->peers[host]) && is_on_link(l, o, host);
}

static unsigned copies_for(const struct lease *l, size_t host)
{
	uint64_t echoed_us = l->report.hosts[host].echoed_us, now_us = l->report.at_us;
	bool loses = gaps_with(&l->peers[host]) || !is_within(echoed_us, LATE_US, now_us);

	return loses && is_within(echoed_us, GONE_US, now_us) ? LEASE_COPIES : 1;
}

unsigned lease_probe(const struct lease *l, const struct lease_orders *o, size_t host,
		     const struct lease_guests *guests, Hv__Probe *ret)
{
	const struct lease_peer *peer = &l->peers[host];
	Hv__Probe p = HV__PROBE__INIT;

	if (!o->on || o->hosts[host].id == o->self)
		return 0;
	hv_assert(l->list == o->list);
	p.from = o->self;
	p.to = o->hosts[host].id;
	p.list = o->list;
	p.nonce = l->nonce;
	p.number = l->number;
	p.echo_nonce = peer->nonce;
	p.echo_number = peer->number;
	p.grants = o->hosts[host].granted;
	p.ready = is_within(o->ready_us, READY_US, l->report.at_us);
	p.power_off = p.ready && o->hosts[host].ordered_off; /* a dead clusterd's word may be old */
	p.uplink_lost = o->uplink_lost;
	p.bad_link = l->link.bad;
	p.gaps = link_window_gaps(&peer->window);
	p.has_good_link = has_good_link(l, o, host);
	p.asks = o->hosts[host].absent;
	p.answers = peer->asks && is_heard(l, o, host);
	if (p.answers) {
		p.living = guests->living;
		p.n_guests = guests->count;
		p.guests = (uint32_t *)guests->names;
	}
	*ret = p;
	return copies_for(l, host);
}

/* ---- reading the report */

bool lease_is_witnessed(const struct lease_orders *o, uint64_t now_us)
{
	return o->unrivalled ||
	       is_within(o->witness_from_us, ((uint64_t)o->lease_ms + o->outage_ms) * HV_US_PER_MS,
			 now_us);
}

bool lease_holds(const struct lease_report *r, const struct lease_orders *o, uint64_t now_us)
{
	return o->on && is_within(r->from_us, o->lease_ms * HV_US_PER_MS, now_us);
}

bool lease_may_feed(const struct lease_report *r, const struct lease_orders *o, uint64_t now_us)
{
	uint64_t span_us = ((uint64_t)o->lease_ms + o->outage_ms) * HV_US_PER_MS;

	if (lease_is_witnessed(o, now_us))
		return !o->starves;
	return !o->starves && (is_within(o->ring_from_us, span_us, now_us) ||
			       (o->on && is_within(r->from_us, span_us, now_us)));
}

bool lease_is_ordered_off(const struct lease_report *r, const struct lease_orders *o,
			  uint64_t now_us)
{
	return o->on && is_within(r->off_us, READY_US, now_us);
}

const struct lease_heard *lease_heard(const struct lease_report *r, const struct lease_orders *o,
				      hv_node_id id, uint64_t now_us)
{
	for (size_t i = 0; o->on && i < HV_MAX_NODES; i++)
		if (r->hosts[i].id == id && is_within(r->hosts[i].echoed_us, o->heard_us, now_us))
			return &r->hosts[i];
	return NULL;
}

uint32_t lease_name_sum(const char *name)
{
	return wire_crc32c(0, (const uint8_t *)name, strlen(name));
}

static void add_guest(struct lease_guests *g, uint32_t sum)
{
	g->living++;
	if (g->count < LEASE_GUESTS)
		g->names[g->count++] = sum;
}

void lease_guests_add(struct lease_guests *g, const char *name)
{
	add_guest(g, lease_name_sum(name));
}

void lease_guests_add_paused(struct lease_guests *g, const char *name)
{
	add_guest(g, ~lease_name_sum(name));
}

void lease_guests_join(const struct lease_guests groups[LEASE_DISKS_COUNT],
		       struct lease_guests *ret)
{
	uint32_t some = groups[LEASE_SOME_HANG].living, all = groups[LEASE_ALL_HANG].living;

	*ret = (struct lease_guests){0};
	for (size_t i = 0; i < LEASE_DISKS_COUNT; i++) {
		for (size_t k = 0; k < groups[i].count; k++)
			add_guest(ret, groups[i].names[k]);
		ret->living += groups[i].living - groups[i].count;
	}
	if (some + all == 0 || ret->living + 2 > LEASE_GUESTS)
		return;
	ret->names[ret->count++] = some;
	ret->names[ret->count++] = all;
}

static bool has_sum(const struct lease_guests *g, uint32_t sum)
{
	for (size_t i = 0; i < g->count; i++)
		if (g->names[i] == sum)
			return true;
	return false;
}

bool lease_guests_have(const struct lease_guests *g, const char *name)
{
	return has_sum(g, lease_name_sum(name));
}

bool lease_guests_have_paused(const struct lease_guests *g, const char *name)
{
	return has_sum(g, ~lease_name_sum(name));
}

enum lease_disks lease_guest_disks(const struct lease_guests *g, const char *name)
{
	uint32_t sum = lease_name_sum(name);
	uint64_t some, all;

	if (g->count != (uint64_t)g->living + 2)
		return LEASE_NONE_HANG;
	some = g->names[g->living];
	all = g->names[g->living + 1];
	for (size_t i = 0; some + all <= g->living && i < g->living; i++) {
		if (g->names[i] != sum)
			continue;
		if (i + all >= g->living)
			return LEASE_ALL_HANG;
		return i + all + some >= g->living ? LEASE_SOME_HANG : LEASE_NONE_HANG;
	}
	return LEASE_NONE_HANG;
}
