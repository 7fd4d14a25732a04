/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"
#include "clusterd/fence/lease/departures.h"
#include "clusterd/fence/lease/grants.h"
#include "clusterd/fence/lease/listener.h"
#include "clusterd/fence/probe_acts.h"
#include "proto/message.h"
#include "resource/controller/fence/apart.h"
#include "resource/state/level.h"
#include "resource/state/migration_link.h"

#include <string.h>

#define KEY_BYTES_MAX 4096 /* corosync's limit */
#define UNHEARD_LEAST_S 15
#define LOSSY_S 20 /* longer than a burst stays in the window, and than bad-link takes */
#define REPORT_STALE_US (5 * HV_US_PER_S)

_Static_assert(BOARD_LINKS == NODELIST_LINKS, "each link gets probes");

void clusterd_lease_publish(struct clusterd *d)
{
	struct lease_acts *l = &d->lease;

	if (l->key_error)
		l->orders.lease.on = false;
	if (l->board)
		board_order(l->board, &l->orders);
}

static uint32_t least_lease_ms(const struct clusterd *d)
{
	return timing_least_lease_ms(d->list.token_ms, d->list.consensus_ms);
}

/* ---- orders */

static void read_key(struct lease_acts *l, const struct nodelist *list)
{
	size_t len = 0;
	_cleanup_free_ char *text = file_load(list->keyfile, KEY_BYTES_MAX, &len);
	struct probe_key key;

	/* A failing system disk must not end the lease: the former key stays. */
	if (!len) {
		l->key_error = l->orders.lease.on ? 0 : text ? ENODATA : errno;
		return;
	}
	key = probe_key_derive(text, len, list->cluster);
	explicit_bzero(text, len);
	l->key_error = 0;
	if (memcmp(&key, &l->orders.key, sizeof(key)) != 0) /* perhaps of another cluster */
		l->orders.lease.on = false;
	l->orders.key = key;
}

void clusterd_lease_list(struct clusterd *d)
{
	struct keeper_orders *o = &d->lease.orders;

	read_key(&d->lease, &d->list);
	grants_list(&o->lease, &d->list);
	for (size_t i = 0; i < d->list.n_nodes; i++)
		memcpy(o->addresses[i], d->list.nodes[i].links, sizeof(d->list.nodes[i].links));
	if (!o->device)
		o->lease.lease_ms = least_lease_ms(d);
	clusterd_lease_publish(d);
}

static void follow_migration_network(struct clusterd *d)
{
	struct keeper_orders *o = &d->lease.orders;

	for (size_t i = 0; i < o->lease.n_hosts; i++) {
		_cleanup_free_ char *text = migration_address(driver_cluster(d->driver),
							      d->list.self, o->lease.hosts[i].id);

		if (!text || !ip_read(text, &o->addresses[i][BOARD_LINKS]))
			o->addresses[i][BOARD_LINKS].family = 0;
	}
}

void clusterd_lease_writes(void *user, const struct rl_write *w)
{
	struct clusterd *d = user;

	clusterd_last_host_writes(d);
	if (grants_write(&d->lease.orders.lease, w))
		clusterd_lease_publish(d);
	if (binding_write(&d->lease.orders.binding, w, &d->lease.orders.lease))
		clusterd_lease_publish(d);
}

/* ---- the report */

/* The loop may have stood still, and an old report would call every host silent. */
static const struct lease_report *fresh_report(struct lease_acts *l)
{
	if (l->board && boot_us() - l->report.lease.at_us >= LEASE_PROBE_US)
		board_report(l->board, &l->report);
	return &l->report.lease;
}

bool clusterd_lease_hears(void *user, hv_node_id node)
{
	struct lease_acts *l = &((struct clusterd *)user)->lease;
	uint64_t now_us = boot_us();

	return lease_heard(fresh_report(l), &l->orders.lease, node, now_us);
}

bool clusterd_lease_holds(const struct clusterd *d)
{
	return lease_holds(&d->lease.report.lease, &d->lease.orders.lease, boot_us());
}

bool clusterd_keeper_runs(const struct lease_acts *l)
{
	return l->report.lease.at_us && boot_us() - l->report.lease.at_us < REPORT_STALE_US;
}

static bool has_bad_link(const struct lease_acts *l)
{
	return clusterd_keeper_runs(l) && l->orders.lease.on && l->report.lease.bad_link;
}

/* A note that cannot be written costs only the way by the probes. */
static void note_departures(struct clusterd *d)
{
	struct lease_acts *l = &d->lease;

	if (departures_note(driver_cluster(d->driver), d->list.self, &l->departures) ||
	    !l->departures_written)
		l->departures_written = file_replace(
		    BOARD_FOLDER "/" DEPARTURES_FILE, &l->departures, sizeof(l->departures),
		    &(struct file_options){.flags = FILE_VOLATILE});
}

/* True: a result was proposed. */
static bool relay_departure(struct clusterd *d)
{
	_cleanup_message_ Hv__OpResult *res = NULL;
	struct lease_acts *l = &d->lease;
	Hv__Event ev = HV__EVENT__INIT;

	if (!driver_current(d->driver) || driver_pending(d->driver, l->departure_mark))
		return false;
	res = departures_heard(driver_cluster(d->driver), &l->orders.lease, fresh_report(l),
			       boot_us(), driver_time_at(d->driver, mono_us()));
	if (!res)
		return false;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = res;
	l->departure_mark = driver_propose(d->driver, &ev, RL_COMMAND, 0);
	return true;
}

/* True: something was proposed. */
static bool listen_to_absent(struct clusterd *d)
{
	_cleanup_message_ Hv__NodeHeard *news = NULL;
	struct lease_acts *l = &d->lease;
	Hv__Event ev = HV__EVENT__INIT;
	uint64_t now_us = boot_us();

	if (!driver_current(d->driver) || (l->mark && driver_pending(d->driver, l->mark)))
		return false;
	news = listener_news(driver_cluster(d->driver), &l->orders.lease, fresh_report(l),
			     clusterd_probe_sight(d), now_us);
	if (!news)
		return false;
	ev.body_case = HV__EVENT__BODY_NODE_HEARD;
	ev.node_heard = news;
	l->mark = driver_propose(d->driver, &ev, RL_FENCE, 0);
	return true;
}

void clusterd_lease_look(struct clusterd *d)
{
	fresh_report(&d->lease);
	clusterd_last_host_look(d);
	clusterd_witness_look(d);
	if (!driver_current(d->driver))
		return;
	grants_settle(&d->lease.orders.lease, driver_cluster(d->driver), driver_status(d->driver),
		      &d->list);
	clusterd_lease_publish(d);
	note_departures(d);
	relay_departure(d);
	listen_to_absent(d);
}

static bool ring_stalls(struct clusterd *d)
{
	uint64_t back_us = driver_status(d->driver)->heartbeat_back_us;
	struct lease_acts *l = &d->lease;

	if (driver_current(d->driver) && back_us > l->ring_worked_us)
		l->ring_worked_us = back_us;
	/* Longer than the loss of another host takes. */
	return mono_us() - l->ring_worked_us > least_lease_ms(d) * HV_US_PER_MS + HV_US_PER_S;
}

/* A host whose bad link stalls the ring leaves it, if the others can work without it. */
static void spare_the_ring(struct clusterd *d, bool stalls)
{
	struct lease_acts *l = &d->lease;

	if (!has_bad_link(l) || !l->report.lease.dispensable || executor_owes_handover(d->executor))
		l->stays_out = false;
	else if (stalls && driver_corosync_up(d->driver))
		l->stays_out = true;
	corosync_hold_stay_out(d->hold, l->stays_out);
}

/* 'hvcluster shutdown' reaches a host that is apart by the probes. */
static void relay_shutdown(struct clusterd *d)
{
	struct lease_orders *o = &d->lease.orders.lease;
	bool current = driver_current(d->driver);

	for (size_t i = 0; i < o->n_hosts; i++) {
		const struct node *n =
		    current ? cluster_node(driver_cluster(d->driver), o->hosts[i].id) : NULL;

		o->hosts[i].ordered_off = n && node_is_spared(n) && n->off_order;
	}
	if (!current && d->going_down && lease_is_ordered_off(&d->lease.report.lease, o, boot_us()))
		going_down_order(d->going_down);
}

static void on_timer(void *user)
{
	struct clusterd *d = user;
	struct lease_acts *l = &d->lease;
	struct node_set before = l->heard;
	bool stalls;

	qb_loop_timer_add(d->loop, QB_LOOP_HIGH, LEASE_PROBE_US * 1000, d, on_timer, &l->timer);
	if (!d->driver)
		return;
	l->heard.n = 0;
	for (size_t i = 0; i < d->list.n_nodes; i++)
		if (clusterd_lease_hears(d, d->list.nodes[i].id))
			node_set_add(&l->heard, d->list.nodes[i].id);
	if (driver_corosync_up(d->driver))
		l->orders.lease.ready_us = boot_us();
	l->orders.lease.uplink_lost = fitness_mirror_uplink_lost(d->fitness);
	relay_shutdown(d);
	clusterd_witness_work(d);
	clusterd_lease_publish(d);
	stalls = ring_stalls(d) && clusterd_lease_holds(d);
	if (stalls)
		executor_call_off_migrations(d->executor);
	spare_the_ring(d, stalls);
	/* Without quorum, the end of the lease begins the grace of quorum_loss. */
	if (relay_departure(d) || listen_to_absent(d) || !node_set_equal(&before, &l->heard) ||
	    (l->orders.lease.on && !driver_current(d->driver)))
		driver_wake(d->driver);
}

/* ---- conditions */

/* Malloc'ed. */
static char *why_unheard(const struct clusterd *d)
{
	const struct lease_acts *l = &d->lease;

	if (!l->board)
		return hv_xasprintf(BOARD_FOLDER " cannot be used: %s", strerror(l->board_error));
	if (l->key_error)
		return hv_xasprintf("%s cannot be read: %s", d->list.keyfile,
				    strerror(l->key_error));
	if (!clusterd_keeper_runs(l))
		return hv_xstrdup("lease-keeper does not run");
	if (l->report.port_error)
		return hv_xasprintf("the port cannot be opened: %s",
				    strerror(l->report.port_error));
	return hv_xstrdup("no answer");
}

/* Longer than corosync takes to drop a dead member, even if its first new ring fails. */
static unsigned unheard_limit_s(const struct clusterd *d)
{
	unsigned limit_s = 2 * least_lease_ms(d) / 1000;

	return limit_s > UNHEARD_LEAST_S ? limit_s : UNHEARD_LEAST_S;
}

static void name_unheard_members(struct clusterd *d)
{
	const struct cluster *c = driver_cluster(d->driver);
	bool expected =
	    driver_current(d->driver) && gate_open(c, GATE_DIRECT_LEASE) && !d->list.minority_rules;
	struct lease_acts *l = &d->lease;

	condition_clear(CONDITION_PROBES_LOST, NULL);
	for (size_t i = 0; i < d->list.n_nodes; i++) {
		const struct nodelist_node *n = &d->list.nodes[i];
		_cleanup_free_ char *why = NULL;

		if (!expected || n->id == d->list.self || l->orders.lease.hosts[i].absent ||
		    node_set_has(&l->heard, n->id))
			l->unheard_s[i] = 0;
		else if (++l->unheard_s[i] >= unheard_limit_s(d) && (why = why_unheard(d)))
			condition_set(CONDITION_PROBES_LOST, n->name, why);
	}
}

/* With two hosts, or with a bad switch, the loss cannot be blamed on one host. */
static void name_lossy_ways(struct clusterd *d)
{
	struct lease_acts *l = &d->lease;

	condition_clear(CONDITION_PACKET_LOSS, NULL);
	for (size_t i = 0; i < d->list.n_nodes; i++) {
		const struct nodelist_node *n = &d->list.nodes[i];
		const struct lease_heard *h =
		    lease_heard(&l->report.lease, &l->orders.lease, n->id, boot_us());

		if (!h || !h->lossy || h->bad_link || has_bad_link(l))
			l->lossy_s[i] = 0;
		else if (++l->lossy_s[i] >= LOSSY_S)
			condition_set(CONDITION_PACKET_LOSS, n->name, "");
	}
}

static void open_board(struct lease_acts *l)
{
	board_close(l->board);
	l->board = board_open(BOARD_FOLDER, BOARD_CLUSTERD);
	l->board_error = errno;
}

void clusterd_lease_conditions(struct clusterd *d)
{
	struct lease_acts *l = &d->lease;

	if (!l->board || board_is_deleted(l->board))
		open_board(l);
	if (l->key_error == ENOENT)
		read_key(l, &d->list);
	if (driver_current(d->driver))
		follow_migration_network(d);
	name_unheard_members(d);
	name_lossy_ways(d);
	clusterd_probe_conditions(d);
	clusterd_witness_conditions(d);
	clusterd_last_host_conditions(d);
	condition_set(CONDITION_BAD_LINK, "", has_bad_link(l) ? "" : NULL);
}

/* ---- life */

void clusterd_lease_start(struct clusterd *d)
{
	struct lease_acts *l = &d->lease;

	open_board(l);
	if (l->board)
		board_orders(l->board, &l->orders);
	if (!d->options->watchdog)
		l->orders.device = 0;
	l->ring_worked_us = mono_us();
	clusterd_lease_list(d);
	clusterd_witness_start(d);
	on_timer(d);
}

void clusterd_lease_stop(struct clusterd *d)
{
	if (d->lease.timer)
		qb_loop_timer_del(d->loop, d->lease.timer);
	clusterd_witness_stop(d);
	board_close(steal_ptr(d->lease.board));
}
