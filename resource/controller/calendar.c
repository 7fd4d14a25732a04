/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/calendar.h"

#include "resource/controller/vm/outage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

/* A host's estimate of cluster time lags by the time that an entry takes to reach it. */
#define STEADY_MS 500		  /* the date does not follow the median for less */
#define STEP_MS 1000		  /* a host reports a greater step of its clock */
#define RIGHT_MS 5000		  /* a wrong clock is right again below this */
#define WRONG_MS 10000		  /* a clock is wrong above this */
#define LATEST_MS 253402300799000 /* the end of the year 9999 */

static uint64_t apart(uint64_t a, uint64_t b)
{
	return a > b ? a - b : b - a;
}

/* Never 0, which means "not known". */
static uint64_t origin_of(uint64_t cluster_us, uint64_t wall_ms)
{
	uint64_t cluster_ms = cluster_us / HV_US_PER_MS;

	if (wall_ms > LATEST_MS)
		wall_ms = LATEST_MS;
	return wall_ms > cluster_ms ? wall_ms - cluster_ms : 1;
}

uint64_t calendar_date_ms(const struct cluster *c, uint64_t cluster_us)
{
	return c->origin_ms ? c->origin_ms + cluster_us / HV_US_PER_MS : 0;
}

bool calendar_misses_step(const struct cluster *c, hv_node_id node, uint64_t cluster_us,
			  uint64_t wall_ms)
{
	const struct node *n = cluster_node(c, node);

	return n && gate_open(c, GATE_CALENDAR) &&
	       (!n->origin_ms || apart(n->origin_ms, origin_of(cluster_us, wall_ms)) > STEP_MS);
}

/* ---- the hosts' clocks */

static void hear(struct cluster *c, hv_node_id node, uint64_t cluster_us, uint64_t wall_ms)
{
	struct node *n = node_get(c, node);

	if (!n || !cluster_us || !wall_ms)
		return;
	n->origin_ms = origin_of(cluster_us, wall_ms);
	node_touch(c, n);
}

/*
 * A view is written after all entries before it, but by hosts that may not have applied them yet,
 * as after a boot. Its cluster time is then too early for its wall clocks.
 */
static void hear_event(struct cluster *c, const Hv__Event *ev, bool cold)
{
	bool view = ev->body_case == HV__EVENT__BODY_VIEW;
	uint64_t at_us = view && ev->at_us < c->now_us ? c->now_us : ev->at_us;

	for (size_t i = 0; cold && i < c->n_nodes; i++) {
		c->nodes[i]->origin_ms = 0;
		node_touch(c, c->nodes[i]);
	}
	for (size_t i = 0; view && i < ev->view->n_members; i++)
		hear(c, ev->view->members[i]->node, at_us, ev->view->members[i]->wall_ms);
	hear(c, ev->proposer, at_us, ev->wall_ms);
}

/* A host that is away keeps its vote, or a lone survivor's wrong clock would win. */
static size_t voters_by_origin(const struct cluster *c, const struct node *ret[HV_MAX_NODES])
{
	size_t count = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		size_t at = count;

		if (!n->origin_ms || (!n->configured && !node_is_member(n)))
			continue;
		for (; at && ret[at - 1]->origin_ms > n->origin_ms; at--)
			ret[at] = ret[at - 1];
		ret[at] = n;
		count++;
	}
	return count;
}

/* After a standstill the present origin is only a lower bound. */
static uint64_t break_tie(const struct cluster *c, const struct node *low, const struct node *high,
			  bool cold)
{
	uint64_t now = c->origin_ms ? c->origin_ms : origin_of(c->now_us, c->wall_ms);
	bool later = apart(high->origin_ms, now) < apart(low->origin_ms, now);

	if (cold && low->clock_wrong != high->clock_wrong)
		later = low->clock_wrong;
	else if (cold)
		later = low->origin_ms + WRONG_MS < now;
	return later ? high->origin_ms : low->origin_ms;
}

/* 0: too few hosts have been heard. The first choice waits for every member. */
static uint64_t median(const struct cluster *c, bool cold)
{
	const struct node *voters[HV_MAX_NODES];
	size_t count = voters_by_origin(c, voters);

	for (size_t i = 0; !c->origin_ms && !cold && i < c->n_nodes; i++)
		if (node_is_member(c->nodes[i]) && !c->nodes[i]->origin_ms)
			return 0;
	return count ? break_tie(c, voters[(count - 1) / 2], voters[count / 2], cold) : 0;
}

/* ---- dates that a release without the calendar has left in the future */

/* `at_us` is when it happened; 0: not known, and the present is the nearest possible date. */
static bool redate(const struct cluster *c, uint64_t *wall_ms, uint64_t at_us)
{
	if (*wall_ms <= c->wall_ms + WRONG_MS)
		return false;
	*wall_ms = at_us && at_us < c->now_us ? calendar_date_ms(c, at_us) : c->wall_ms;
	return true;
}

static void redate_vm(struct cluster *c, struct vm *vm)
{
	bool changed = redate(c, &vm->guest.reset_wall_ms, vm->guest.reset_us);

	changed |= redate(c, &vm->stopped_wall_ms, 0);
	changed |= redate(c, &vm->downtime.since_wall_ms, 0);
	if (vm->downtime.ongoing)
		changed |= redate(c, &vm->downtime.ongoing->began_wall_ms, 0);
	for (size_t i = 0; i < vm->snapshots.n_items; i++)
		changed |= redate(c, &vm->snapshots.items[i].wall_ms, 0);
	if (changed)
		vm_touch(c, vm);
}

static void redate_node(struct cluster *c, struct node *n)
{
	for (size_t i = 0; i < n->n_devices; i++) {
		struct fence_device *d = n->devices[i];

		redate(c, &d->test_wall_ms, 0);
		for (size_t k = 0; k < d->n_paths; k++)
			redate(c, &d->paths[k].wall_ms, 0);
	}
	node_touch(c, n);
}

/* Only once: later a date in the future may be the true one, and the clocks wrong. */
static void redate_all(struct cluster *c)
{
	for (uint64_t id = c->journal_first; id < c->journal_next; id++) {
		struct journal_line *l = &c->journal[id % HV_MAX_JOURNAL];

		redate(c, &l->wall_ms, l->at_us);
	}
	for (size_t i = 0; i < c->n_failovers; i++)
		if (redate(c, &c->failovers[i]->wall_ms, c->failovers[i]->view_us))
			c->failovers[i]->touched = true;
	for (size_t i = 0; i < c->vms.count; i++)
		redate_vm(c, c->vms.items[i]);
	for (size_t i = 0; i < c->n_nodes; i++)
		redate_node(c, c->nodes[i]);
}

/* ---- the date */

static char *span_text(uint64_t ms)
{
	unsigned long long s = (ms + 500) / 1000;

	if (s < 600)
		return hv_xasprintf("%llu s", s);
	if (s < 36000)
		return hv_xasprintf("%llu min", (s + 30) / 60);
	if (s < 172800)
		return hv_xasprintf("%llu h", (s + 1800) / 3600);
	return hv_xasprintf("%llu days", (s + 43200) / 86400);
}

static void tell_step(struct cluster *c, uint64_t from_ms)
{
	_cleanup_free_ char *span = span_text(apart(from_ms, c->wall_ms));
	_cleanup_free_ char *cause = hv_xasprintf("by %s, to follow the hosts' clocks", span);

	journal(c, SEV_NOTICE, "date", "", "", from_ms > c->wall_ms ? "set back" : "set forward",
		cause);
}

/* The former way: the latest date that any host has given. */
static void advance_without_calendar(struct cluster *c, const Hv__Event *ev, uint64_t now_us)
{
	outage_advance_clock(c, ev, ev->wall_ms);
	c->now_us = now_us;
	if (ev->wall_ms > c->wall_ms)
		c->wall_ms = ev->wall_ms;
}

void calendar_advance(struct cluster *c, const Hv__Event *ev)
{
	uint64_t now_us = ev->at_us > c->now_us ? ev->at_us : c->now_us;
	bool first = !c->origin_ms, cold = false;
	uint64_t expected_ms = first ? c->wall_ms : calendar_date_ms(c, now_us);

	if (gate_open(c, GATE_CALENDAR)) {
		uint64_t origin_ms;

		cold = ev->body_case == HV__EVENT__BODY_VIEW && is_cold_start(c, ev->view);
		hear_event(c, ev, cold);
		origin_ms = median(c, cold);
		if (origin_ms && (first || apart(origin_ms, c->origin_ms) > STEADY_MS))
			c->origin_ms = origin_ms;
	}
	if (!c->origin_ms) {
		advance_without_calendar(c, ev, now_us);
		return;
	}
	outage_advance_clock(c, ev, calendar_date_ms(c, now_us));
	c->now_us = now_us;
	c->wall_ms = calendar_date_ms(c, now_us);
	if (first && expected_ms > c->wall_ms + WRONG_MS)
		redate_all(c);
	if (expected_ms > c->wall_ms + WRONG_MS ||
	    (!first && !cold && c->wall_ms > expected_ms + WRONG_MS))
		tell_step(c, expected_ms);
}

/* ---- wrong clocks */

static const char *a_right_clock(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (apart(c->nodes[i]->origin_ms, c->origin_ms) <= RIGHT_MS)
			return c->nodes[i]->name;
	return "the other hosts";
}

char *calendar_clock_fault(const struct cluster *c, const struct node *n)
{
	_cleanup_free_ char *span = NULL;

	if (!n->clock_wrong || !n->origin_ms)
		return NULL;
	span = span_text(apart(n->origin_ms, c->origin_ms));
	return hv_xasprintf("its clock is %s %s the cluster's date, which agrees with %s: run "
			    "'timedatectl set-ntp true' on each host",
			    span, n->origin_ms > c->origin_ms ? "ahead of" : "behind",
			    a_right_clock(c));
}

void calendar_settle(struct cluster *c)
{
	for (size_t i = 0; c->origin_ms && i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];
		bool wrong =
		    apart(n->origin_ms, c->origin_ms) > (n->clock_wrong ? RIGHT_MS : WRONG_MS);
		_cleanup_free_ char *fault = NULL;

		if (!node_is_member(n) || !n->origin_ms || wrong == n->clock_wrong)
			continue;
		n->clock_wrong = wrong;
		node_touch(c, n);
		fault = calendar_clock_fault(c, n);
		if (wrong)
			journal(c, SEV_WARNING, "node", n->name, "clock right", "clock wrong",
				fault);
		else
			journal(c, SEV_NOTICE, "node", n->name, "clock wrong", "clock right",
				"its clock agrees with the cluster's date");
	}
}
