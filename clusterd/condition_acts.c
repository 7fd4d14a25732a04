/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gathers the conditions of clusterd and its children once a second, and proposes what is new. */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "base/condition.h"
#include "clusterd/requests/token_expiry.h"
#include "clusterd/requests/vm_xml.h"
#include "clusterd/requests/underlay.h"
#include "clusterd/views/views.h"
#include "proto/message.h"
#include "resource/controller/calendar.h"
#include "resource/controller/alerts/node_condition.h"

#define LOOK_NS 1000000000ULL
#define NEEDS_BOTH_S 5 /* a witness takes a moment to vote for a new ring */

/* From the state, so that a short outage raises no alert. */
static void poll_uplinks(const struct node *self)
{
	condition_clear(CONDITION_UPLINK_LOST, NULL);
	for (size_t i = 0; self && self->cut_off_vms && i < self->owned.count; i++) {
		const struct vm *vm = self->owned.items[i];

		condition_set(CONDITION_UPLINK_LOST, vm->name, vm->uplink.fault);
	}
}

/* These hold for the whole cluster, so only the coordinator reports them. */
static void poll_backups(const struct cluster *c, bool coordinates)
{
	const struct backups *b = cluster_backups(c);

	condition_clear(CONDITION_POINTS_VANISHED, NULL);
	condition_clear(CONDITION_TARGET_GONE, NULL);
	if (!coordinates || !b->n_targets)
		return;
	for (const struct backup_target *t = b->targets; t < b->targets + b->n_targets; t++)
		for (size_t i = 0; t->gone && i < b->n_jobs; i++)
			if (!b->jobs[i].paused && backup_job_uses(&b->jobs[i], t->name))
				condition_set(CONDITION_TARGET_GONE, t->name,
					      t->gone_text ? t->gone_text : "");
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		for (size_t k = 0; k < vm->backup.n_records; k++)
			if (vm->backup.records[k].vanished)
				condition_raise(CONDITION_POINTS_VANISHED, vm->name, "%u on %s",
						vm->backup.records[k].vanished,
						vm->backup.records[k].target);
	}
}

/* The only other host with a vote; 0: there are none or several, or this host has none. */
static hv_node_id peer_of_pair(const struct nodelist *list)
{
	hv_node_id peer = 0;
	unsigned voters = 0;

	for (const struct nodelist_node *n = list->nodes; n < list->nodes + list->n_nodes; n++) {
		voters += n->votes != 0;
		if (n->id == list->self && !n->votes)
			return 0;
		if (n->id != list->self && n->votes)
			peer = n->id;
	}
	return voters == 2 ? peer : 0;
}

static void poll_pair(struct clusterd *d)
{
	const struct view v = {.c = driver_cluster(d->driver),
			       .status = driver_status(d->driver),
			       .seen.votes = driver_votes(d->driver),
			       .list = &d->list};
	const char *cause = d->list.device_ms ? "the witness gives no vote" : "two_node is off";
	hv_node_id peer = peer_of_pair(&d->list);

	if (!peer || v.status->leads_alone || view_keeps_quorum(&v, &peer, 1))
		d->needs_both_s = 0;
	else if (driver_current(d->driver) && cluster_host_list(v.c)->change == LIST_STILL)
		d->needs_both_s++;
	condition_set(CONDITION_NEEDS_BOTH, "", d->needs_both_s >= NEEDS_BOTH_S ? cause : NULL);
}

static void poll_tokens(const struct clusterd *d)
{
	const struct cluster *c = driver_cluster(d->driver);

	token_expiry_look(c, calendar_date_ms(c, driver_now_us(d->driver)),
			  driver_status(d->driver)->coordinator == d->list.self);
}

static void poll_underlay(const struct clusterd *d)
{
	const struct cluster *c = driver_cluster(d->driver);
	bool warns = driver_status(d->driver)->coordinator == d->list.self &&
		     underlay_guest_mtu(c) && underlay_is_only_link(c, &d->list);

	condition_set(CONDITION_UNDERLAY_SHARED, "", warns ? "" : NULL);
}

/* For the parts that cannot raise or clear their rows themselves. */
static void poll_parts(struct clusterd *d)
{
	condition_set(CONDITION_STATE_DIVERGED, "", driver_divergences(d->driver) ? "" : NULL);
	condition_set(CONDITION_COROSYNC_CONF, "",
		      d->watch ? nodelist_watch_trouble(d->watch) : NULL);
	vm_xml_end_conditions(driver_cluster(d->driver), d->list.self);
	if (!site_text(driver_cluster(d->driver)))
		condition_clear(CONDITION_POWER_OFF_FAILED, NULL);
	migration_paths_look(&d->paths, driver_cluster(d->driver), d->list.self, mono_us());
	link_watch_follow(&d->links, d->watch ? nodelist_watch_loads(d->watch) : 0);
	link_watch_look(&d->links, driver_cluster(d->driver), d->list.self, mono_us());
	poll_uplinks(cluster_node(driver_cluster(d->driver), d->list.self));
	poll_backups(driver_cluster(d->driver),
		     driver_status(d->driver)->coordinator == d->list.self);
	poll_tokens(d);
	poll_pair(d);
	poll_underlay(d);
	clusterd_watch_conditions(d);
	clusterd_lease_conditions(d);
	clusterd_seen_conditions(d);
	api_service_look(d->api, driver_cluster(d->driver), d->list.self,
			 driver_current(d->driver));
}

static void gather(struct clusterd *d)
{
	_cleanup_message_ Hv__Conditions *own = conditions_raised();
	uint64_t now_us = mono_us();

	condition_mirror_see(&d->conditions, own, now_us);
	if (d->hv_conditions)
		condition_mirror_see(&d->conditions, d->hv_conditions, now_us);
	if (api_service_conditions(d->api))
		condition_mirror_see(&d->conditions, api_service_conditions(d->api), now_us);
	if (d->driver)
		condition_mirror_see_setup(&d->conditions, driver_cluster(d->driver), d->list.self,
					   now_us);
	condition_mirror_present(&d->conditions, now_us);
}

static void propose(struct clusterd *d)
{
	Hv__Event ev = HV__EVENT__INIT;

	if (!driver_current(d->driver) ||
	    (d->conditions_mark && driver_pending(d->driver, d->conditions_mark)))
		return;
	ev.body_case = HV__EVENT__BODY_CONDITIONS;
	ev.conditions = condition_mirror_news(&d->conditions, driver_cluster(d->driver),
					      d->list.self, mono_us());
	if (!ev.conditions)
		return;
	d->conditions_mark = driver_propose(d->driver, &ev, RL_COMMAND, 0);
	driver_wake(d->driver);
}

void clusterd_conditions_look(void *user)
{
	struct clusterd *d = user;

	renewal_look(&d->renewal, d->options->hypervisord);
	if (d->driver)
		poll_parts(d);
	gather(d);
	if (d->driver)
		propose(d);
	qb_loop_timer_add(d->loop, QB_LOOP_LOW, LOOK_NS, d, clusterd_conditions_look,
			  &d->conditions_timer);
}

void clusterd_conditions_take(struct clusterd *d, const Hv__Conditions *raised)
{
	if (!node_conditions_valid(raised))
		return;
	message_freep(&d->hv_conditions);
	d->hv_conditions = message_copy(&raised->base);
}

void clusterd_conditions_stop(struct clusterd *d)
{
	if (d->conditions_timer)
		qb_loop_timer_del(d->loop, d->conditions_timer);
	message_freep(&d->hv_conditions);
	condition_mirror_done(&d->conditions);
	renewal_done(&d->renewal);
	migration_paths_done(&d->paths);
	link_watch_done(&d->links);
}
