/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/clusterd_priv.h"
#include "clusterd/requests/rbd_use.h"
#include "clusterd/requests/storage_drain_plan.h"

#include "base/clock.h"
#include "base/deadline.h"
#include "clusterd/background/balance_service.h"
#include "clusterd/event_log.h"
#include "clusterd/firewall/vm_finder.h"
#include "clusterd/helper.h"
#include "clusterd/process/logging.h"
#include "clusterd/process/loop_watch.h"
#include "clusterd/proposer.h"
#include "clusterd/requests/carry_scope.h"
#include "clusterd/requests/need_question.h"
#include "clusterd/requests/need_storages.h"
#include "clusterd/requests/vm_xml.h"
#include "clusterd/background/restore_service.h"
#include "hypervisor/job/job_kind.h"
#include "proto/record_kind.h"
#include "resource/state/migration_link.h"
#include "storage/lvm/luns.h"

#define INDEX_PAUSE_US (10 * HV_US_PER_MS) /* between two batches of definitions */

/* ---- between the parts and the driver */

static uint64_t propose_typed(void *user, const Hv__Event *ev, enum rl_entry_type type,
			      hv_node_id fenced)
{
	struct clusterd *d = user;

	return driver_propose(d->driver, ev, type, fenced);
}

static uint64_t propose_plain(void *user, const Hv__Event *ev)
{
	return propose_typed(user, ev, RL_COMMAND, 0);
}

static uint64_t propose_tick(void *user, const Hv__Event *ev, bool fence)
{
	return propose_typed(user, ev, fence ? RL_FENCE : RL_COMMAND, 0);
}

static uint64_t propose_result(void *user, const Hv__Event *ev, bool fence, hv_node_id fenced)
{
	return propose_typed(user, ev, fence ? RL_FENCE : RL_COMMAND, fenced);
}

/* Returns when to look again. */
static uint64_t reconcile_alerts(struct clusterd *d)
{
	uint64_t now_us = driver_now_us(d->driver);
	uint64_t due_us = alert_service_reconcile(d->alerts, driver_cluster(d->driver), now_us);

	return due_us ? mono_us() + (due_us - now_us) : 0;
}

static const char *why_inactive(void *user)
{
	return clusterd_local_reason(user);
}

static const struct cluster *known_state(void *user)
{
	const struct clusterd *d = user;

	return d->driver ? driver_cluster(d->driver) : NULL;
}

static uint64_t propose_command(void *user, const Hv__Event *ev, enum rl_entry_type type,
				hv_node_id fenced)
{
	struct clusterd *d = user;

	/* Half of the places are kept for this node's own events. */
	if (driver_proposals(d->driver) > PROPOSER_MAX / 2)
		return 0;
	/* A program that was installed a moment ago gets the test alert, too. */
	if (ev->body_case == HV__EVENT__BODY_COMMAND &&
	    ev->command->body_case == HV__COMMAND__BODY_ALERT_TEST && alert_service_scan(d->alerts))
		reconcile_alerts(d);
	return driver_propose(d->driver, ev, type, fenced);
}

static bool pending(void *user, uint64_t mark)
{
	struct clusterd *d = user;

	return driver_pending(d->driver, mark);
}

static void look(void *user, uint64_t number)
{
	struct clusterd *d = user;
	Hv__HvRefresh refresh = HV__HV_REFRESH__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	refresh.look = number;
	req.body_case = HV__HV_REQUEST__BODY_REFRESH;
	req.refresh = &refresh;
	hv_client_send(d->hv, &req);
}

static Hv__Cause cause_of(void *user, const char *uuid, Hv__Cause said)
{
	struct clusterd *d = user;

	return intake_cause(d->intake, uuid, said);
}

static uint64_t time_at(void *user, uint64_t at_mono_us)
{
	struct clusterd *d = user;

	return driver_time_at(d->driver, at_mono_us);
}

static void wake(void *user)
{
	struct clusterd *d = user;

	if (d->driver)
		driver_wake(d->driver);
}

static bool ask_need(void *user, const struct cluster *c, const struct operation *op,
		     Hv__NeedQuestion **ret)
{
	const struct vm *vm = cluster_vm(c, op->vm);
	struct clusterd *d = user;
	bool ready;

	if (op->kind == OP_BACKUP_READ)
		ready = need_question_of_reader(kept_cache_main(), c, vm, ret);
	else if (op->kind == OP_TASK_STEP)
		ready = need_question(kept_cache_main(), c, vm, ret);
	else
		return carry_scope_question(kept_cache_main(), c, vm, op->node, ret);
	if (*ret)
		need_storages_add_for(c, vm, *ret, cluster_node(c, driver_self(d->driver)));
	return ready;
}

struct record_moment clusterd_record_moment(const struct clusterd *d)
{
	return (struct record_moment){driver_cluster(d->driver), kept_cache_main(), d->list.cluster,
				      driver_self(d->driver), mono_us()};
}

struct record_keeper *clusterd_record_keeper_new(struct clusterd *d)
{
	_cleanup_free_ char *program = helper_beside(d->options->hypervisord, RECORD_PROGRAM);

	return record_keeper_new(d->loop, program, wake, d);
}

static uint64_t job_held(void *user, const struct operation *op)
{
	struct clusterd *d = user;
	const struct record_moment m = clusterd_record_moment(d);

	if (firewall_mirror_is_busy(&d->firewall))
		return mono_us() + 1;
	return record_keeper_holds(d->records, &m, op);
}

static uint64_t reconcile_records(void *user)
{
	struct clusterd *d = user;
	const struct record_moment m = clusterd_record_moment(d);

	return record_keeper_reconcile(d->records, &m);
}

static void to_hypervisord(void *user, const Hv__HvRequest *req)
{
	struct clusterd *d = user;

	if (req->body_case == HV__HV_REQUEST__BODY_JOB && req->job->kind == HV_JOB_START)
		intake_starting(d->intake, req->job->uuid);
	hv_client_send(d->hv, req);
}

static void to_client(void *user, uint64_t client, const uint8_t *payload, size_t len)
{
	struct clusterd *d = user;

	ipc_server_reply(d->ipc, client, payload, len);
}

static void attach(void *user, uint64_t client, int fd)
{
	ipc_server_attach(((struct clusterd *)user)->ipc, client, fd);
}

static void hang_up(void *user, uint64_t client)
{
	ipc_server_hang_up(((struct clusterd *)user)->ipc, client);
}

/* ---- from the driver */

static void on_action(struct clusterd *d, uint64_t index, const struct action *a)
{
	switch (a->kind) {
	case ACTION_REPLY:
		if (a->node == driver_self(d->driver) &&
		    a->incarnation == driver_incarnation(d->driver))
			control_answer(d->control, a, index);
		break;
	case ACTION_OP_BEGUN:
	case ACTION_OP_CANCEL:
	case ACTION_OP_ENDED:
		executor_hint(d->executor, a->op);
		break;
	case ACTION_JOURNAL:
		event_log(driver_cluster(d->driver), a, !driver_current(d->driver));
		break;
	}
}

static void on_applied(void *user, uint64_t index, const Hv__Event *ev,
		       const struct action_list *actions)
{
	struct clusterd *d = user;

	archive_feed_applied(&d->archive, d->hv, driver_cluster(d->driver), ev, actions);
	for (size_t i = 0; i < actions->count; i++)
		on_action(d, index, &actions->items[i]);
	intake_state_changed(d->intake, mono_us(), false);
}

static void on_installed(void *user)
{
	struct clusterd *d = user;

	executor_installed(d->executor);
	intake_state_changed(d->intake, mono_us(), true);
}

static void on_due(void *user)
{
	struct clusterd *d = user;

	d->due = 0;
	chores_time_has_come(&d->chores);
	driver_wake(d->driver);
}

/* Sets the one timer of the daemon: `at_us` is CLOCK_MONOTONIC, 0 for never. */
static void arm_due(struct clusterd *d, uint64_t at_us)
{
	uint64_t now = mono_us(), wait = at_us > now ? at_us - now : 0;

	if (d->due)
		qb_loop_timer_del(d->loop, d->due);
	d->due = 0;
	if (at_us)
		qb_loop_timer_add(d->loop, QB_LOOP_HIGH, (wait + HV_US_PER_MS) * 1000, d, on_due,
				  &d->due);
}

/* Proposes what only the coordinator proposes. Returns when to look again. */
static Hv__VmTask *plan_move(void *user _unused_, const struct cluster *c, const struct vm *vm,
			     const Hv__StorageDrain *drain, Hv__DrainedVm *words)
{
	return storage_drain_plan(c, vm, drain, words);
}

static uint64_t reconcile_storage_drains(void *user)
{
	struct clusterd *d = user;
	const struct storage_drainer_ops ops = {clusterd_intake_ops.propose,
						clusterd_intake_ops.pending, plan_move};
	uint64_t now_us = driver_now_us(d->driver), due_us;

	if (driver_status(d->driver)->coordinator != driver_self(d->driver))
		return 0;
	due_us = storage_drainer_reconcile(&d->drainer, driver_cluster(d->driver), now_us, &ops, d);
	return due_us ? mono_us() + (due_us - now_us) : 0;
}

static uint64_t reconcile_originals(void *user)
{
	struct clusterd *d = user;
	static const struct original_mover_ops ops = {propose_plain, pending};
	uint64_t now_us = driver_now_us(d->driver), due_us;

	if (driver_status(d->driver)->coordinator != driver_self(d->driver)) {
		original_mover_done(&d->original_mover);
		return 0;
	}
	due_us = original_mover_reconcile(&d->original_mover, driver_cluster(d->driver), now_us,
					  &ops, d);
	return due_us ? mono_us() + (due_us - now_us) : 0;
}

static uint64_t reconcile_ticker(struct clusterd *d)
{
	static const struct ticker_ops ticker_ops = {.propose = propose_tick, .pending = pending};
	const struct rl_status *s = driver_status(d->driver);
	uint64_t now_us = driver_now_us(d->driver), due_us;

	if (s->coordinator != driver_self(d->driver))
		return 0;
	due_us = ticker_reconcile(&d->ticker, driver_cluster(d->driver), &d->list, s, now_us,
				  &ticker_ops, d);
	if (!due_us)
		return 0;
	return mono_us() + (due_us > now_us ? due_us - now_us : 0);
}

static uint64_t sweep_bases(void *user)
{
	struct clusterd *d = user;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	if (!hv_client_up(d->hv))
		return 0;
	req.body_case = HV__HV_REQUEST__BODY_BASE_SWEEP;
	req.base_sweep =
	    base_sweep_look(&d->base_sweep, kept_cache_main(), driver_cluster(d->driver),
			    driver_self(d->driver), d->options->state_dir, mono_us());
	if (req.base_sweep)
		to_hypervisord(d, &req);
	hv__base_sweep__free_unpacked(req.base_sweep, NULL);
	return d->base_sweep.due_us;
}

static uint64_t reconcile_trash(struct clusterd *d, const struct cluster *c, hv_node_id self)
{
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	req.body_case = HV__HV_REQUEST__BODY_TRASH;
	req.trash = trash_link_told(&d->trash, c, self, driver_now_us(d->driver), mono_us());
	if (req.trash)
		to_hypervisord(d, &req);
	hv__hv_trash__free_unpacked(req.trash, NULL);
	return trash_link_log(&d->trash, c, d->options->state_dir, &clusterd_intake_ops, d,
			      mono_us());
}

static void send_host_setup(struct clusterd *d, const struct cluster *c, bool current)
{
	if (current) {
		memory_budget_reconcile(&d->memory, c, driver_self(d->driver), to_hypervisord, d);
		watchlist_send_networks(d->watchlist, c, &d->list);
		watchlist_send_devices(d->watchlist, c, driver_self(d->driver));
	}
	/* hypervisord waits for the rest of a change that has begun. */
	if (current || firewall_mirror_is_busy(&d->firewall))
		firewall_mirror_send(&d->firewall, c, kept_cache_main(), to_hypervisord, d);
	if (current) {
		firewall_mirror_confirm(&d->firewall, c, to_hypervisord, d);
		dhcp_mirror_send(&d->dhcp, c, kept_cache_main(), driver_self(d->driver),
				 to_hypervisord, d);
	}
	watchlist_send_rbd_hosts(d->watchlist, c, current);
	watchlist_send_paths(d->watchlist, c, driver_self(d->driver));
}

static void say_status(struct clusterd *d, bool current)
{
	const struct rl_status *s = driver_status(d->driver);

	if (current)
		notify_status(d->notify, "active, %zu members, %zu VMs", s->n_members,
			      cluster_vm_count(driver_cluster(d->driver)));
	else
		notify_status(d->notify, "not active: %s", clusterd_local_reason(d));
}

static enum hv_rc force_quorum(void *user, char **ret_text)
{
	struct clusterd *d = user;

	return driver_force(d->driver, ret_text);
}

static const struct quorum_force_ops quorum_force_ops = {
    .begin = force_quorum, .propose = propose_typed, .pending = pending};

static enum hv_rc on_force(void *user, const struct view *v, const Hv__QuorumForceRequest *req,
			   char **ret_text, const char **ret_hint)
{
	struct clusterd *d = user;

	return quorum_force_begin(&d->force, v, req, &quorum_force_ops, d, ret_text, ret_hint);
}

static uint64_t reconcile_backup_dates(struct clusterd *d)
{
	const struct backup_dates_ops ops = {d->loop, clusterd_intake_ops.propose, pending, wake,
					     d};

	if (driver_status(d->driver)->coordinator != driver_self(d->driver))
		return 0;
	return backup_dates_look(&d->backup_dates, driver_cluster(d->driver), &ops, mono_us());
}

static uint64_t reconcile_replicas(struct clusterd *d, bool current)
{
	hv_node_id self = driver_self(d->driver);

	return replica_service_look(
	    d->replicas,
	    &(struct replica_moment){.c = driver_cluster(d->driver),
				     .kept = kept_cache_main(),
				     .self = self,
				     .current = current,
				     .coordinator = driver_status(d->driver)->coordinator == self,
				     .hypervisor_up = hv_client_up(d->hv),
				     .now_us = mono_us()});
}

static void look_at_servers(struct clusterd *d, const struct cluster *c)
{
	hv_node_id self = driver_self(d->driver);
	_cleanup_free_ char *address = migration_address(c, self, self);

	join_service_listen(d->join, address ? address : "");
	join_service_look(d->join);
	api_service_settled(d->api, c, self, driver_current(d->driver));
}

/* Returns when to look again. */
static uint64_t guard_host(struct clusterd *d, const struct cluster *c, bool current)
{
	uint64_t at_us;
	bool leased;

	if (current)
		clusterd_reset_if_ordered(d, c);
	clusterd_lease_look(d);
	at_us = clusterd_watch_look(d);
	leased = current || clusterd_lease_holds(d) ||
		 lease_is_witnessed(&d->lease.orders.lease, boot_us());
	return deadline_sooner(at_us, quorum_loss_reconcile(d->quorum_loss, c, leased, mono_us()));
}

static void note_luns(const struct cluster *c)
{
	const size_t count = cluster_storage_count(c);
	_cleanup_free_ struct lun_user *all = hv_xcalloc(count + 1, sizeof(*all));

	for (size_t i = 0; i < count; i++) {
		const struct storage *s = cluster_storage_at(c, i);

		all[i] = (struct lun_user){s->name, s->place, s->source};
	}
	lun_members_note(all, count);
}

static uint64_t reconcile_firmware(void *user)
{
	struct clusterd *d = user;

	if (!hv_client_up(d->hv))
		return 0;
	return firmware_list_reconcile(&d->firmware, driver_cluster(d->driver),
				       driver_self(d->driver), mono_us(), to_hypervisord, d);
}

static uint64_t reconcile_fitness(void *user)
{
	struct clusterd *d = user;

	if (!hv_client_up(d->hv))
		return 0;
	return fitness_mirror_reconcile(d->fitness, driver_cluster(d->driver),
					driver_self(d->driver), mono_us());
}

static uint64_t reconcile_balance(void *user)
{
	return balance_service_reconcile(user);
}

static uint64_t look_at_protection(void *user)
{
	return clusterd_protection_look(user);
}

static uint64_t reconcile_intake(void *user)
{
	struct clusterd *d = user;
	const uint64_t now_us = mono_us();

	intake_definitions(d->intake, driver_cluster(d->driver), now_us);
	intake_reconcile(d->intake, driver_cluster(d->driver), now_us);
	return intake_next_us(d->intake);
}

static uint64_t renew_finder(void *user)
{
	const struct clusterd *d = user;

	return vm_finder_catch_up(driver_cluster(d->driver)) ? 0 : mono_us();
}

/* Their cost grows with the VMs. Returns when to look again. */
static uint64_t do_chores(struct clusterd *d)
{
	static const chore_fn all[] = {
	    reconcile_intake,	 reconcile_balance, reconcile_storage_drains,
	    reconcile_originals, reconcile_records, reconcile_firmware,
	    sweep_bases,	 reconcile_fitness, look_at_protection,
	    renew_finder};
	static const struct chore_list list = {all, ARRAY_SIZE(all), loop_watch_is_spent};

	return chores_do(&d->chores, &list, d, mono_us());
}

/* Returns when to look again. */
static uint64_t reconcile_lists(struct clusterd *d, const struct cluster *c)
{
	const hv_node_id self = driver_self(d->driver);
	uint64_t at_us = watchlist_reconcile(d->watchlist, c, self, mono_us());

	return deadline_sooner(at_us, reconcile_trash(d, c, self));
}

static void on_settled(void *user)
{
	struct clusterd *d = user;
	const struct cluster *c = driver_cluster(d->driver);
	bool current = driver_current(d->driver);
	uint64_t at_us;

	if (current && !d->was_current) {
		executor_rescan(d->executor);
		intake_state_changed(d->intake, mono_us(), true);
	}
	d->was_current = current;
	if (!current)
		d->chores = (struct chores){0};
	if (current)
		d->stuck_us = 0;
	else if (!d->stuck_us)
		d->stuck_us = mono_us();
	clusterd_seen_look(d);
	if (current) {
		intake_definitions(d->intake, c, mono_us());
		note_luns(c);
	}
	if (hv_client_up(d->hv)) /* first: a start needs memory and bridges */
		send_host_setup(d, c, current);
	at_us = reconcile_replicas(d, current); /* before jobs: a sender gives way to them */
	at_us = deadline_sooner(at_us, clusterd_own_guests_look(d));
	at_us = deadline_sooner(
	    at_us, executor_reconcile(d->executor, c, current, hv_client_up(d->hv), mono_us()));
	list_keeper_look(d->list_keeper, c, current);
	/* Before intake: the cluster must know that this host goes when it hears that VMs have ended. */
	if (d->going_down) /* not yet while the stored state is opened */
		at_us =
		    deadline_sooner(at_us, going_down_look(d->going_down, c, current, mono_us()));
	if (current) {
		quorum_force_look(&d->force, c, driver_status(d->driver)->barrier,
				  &quorum_force_ops, d);
		if (!loop_watch_is_spent()) /* or else as a chore */
			intake_reconcile(d->intake, c, mono_us());
		at_us = deadline_sooner(at_us, reconcile_ticker(d));
		at_us = deadline_sooner(at_us, reconcile_backup_dates(d));
		at_us = deadline_sooner(at_us, reconcile_alerts(d));
		at_us = deadline_sooner(at_us,
					roll_step_look(d->roll_step, c, driver_now_us(d->driver)));
	}
	if (current && hv_client_up(d->hv))
		at_us = deadline_sooner(at_us, reconcile_lists(d, c));
	at_us = deadline_sooner(at_us, restore_service_reconcile(d, current));
	at_us = deadline_sooner(at_us, current ? do_chores(d) : clusterd_protection_look(d));
	at_us = deadline_sooner(at_us, guard_host(d, c, current));
	at_us = deadline_sooner(at_us, clusterd_archive_look(d));
	if (current &&
	    (!kept_cache_fill(kept_cache_main(), c) ||
	     (hv_client_up(d->hv) && (firewall_mirror_lags(&d->firewall, kept_cache_main()) ||
				      dhcp_mirror_lags(&d->dhcp, c, kept_cache_main())))))
		at_us = deadline_sooner(at_us, mono_us() + INDEX_PAUSE_US);
	if (!current && hv_client_up(d->hv) && firewall_mirror_is_busy(&d->firewall))
		at_us = deadline_sooner(at_us, mono_us() + INDEX_PAUSE_US);
	arm_due(d, at_us);
	control_set_current(d->control, current);
	control_settled(d->control);
	say_status(d, current);
	look_at_servers(d, c);
	clusterd_goodbye_look(d, cluster_node(c, driver_self(d->driver)));
}

static void on_gossip(void *user, hv_node_id node, const Hv__Gossip *g)
{
	struct clusterd *d = user;

	if (g->load.len) {
		if (node != driver_self(d->driver))
			archive_feed_heard(d->hv, g->load);
		return;
	}
	progress_set(&d->progress, g);
	if (g->advanced && d->going_down)
		going_down_advanced(d->going_down, driver_cluster(d->driver), g->op, mono_us());
	control_settled(d->control);
}

static void on_dropped(void *user, uint64_t mark, enum hv_rc rc)
{
	struct clusterd *d = user;

	control_dropped(d->control, mark, rc);
	replica_service_dropped(d->replicas, mark);
}

static void look_at_corosync(struct clusterd *d)
{
	corosync_hold_look(d->hold, driver_self_delivered_us(d->driver),
			   driver_corosync_up(d->driver));
}

static void on_ring(void *user, struct rl_ring ring, const hv_node_id *members, size_t n)
{
	struct clusterd *d = user;

	/* A new clusterd does not go on alone (doc/internals/protocol.md, "Caught up"), so it
	 * fences nobody. */
	if (n == 1 && d->watch && nodelist_watch_left_out(d->watch)) {
		log_error("the other host vanished right after a reload of corosync.conf, and may "
			  "no longer list this one: starting again, to wait for it. If it is off: "
			  "hvcluster quorum force");
		clusterd_end(d, HV_OK);
		return;
	}
	corosync_hold_ring(d->hold, ring, members, n);
	look_at_corosync(d);
}

static void on_votes(void *user, struct rl_ring ring, bool quorate)
{
	struct clusterd *d = user;

	corosync_hold_votes(d->hold, ring, quorate);
	look_at_corosync(d);
}

static void on_link_down(void *user)
{
	look_at_corosync(user);
}

static void on_stalled(void *user)
{
	struct clusterd *d = user;

	quorum_loss_stalled(d->quorum_loss);
}

static void on_fatal(void *user, enum hv_rc rc, const char *text)
{
	struct clusterd *d = user;

	log_error("%s", text);
	clusterd_end(d, rc);
}

/* ---- from clients */

/* A request's proposal goes to the log after the request is registered as waiting. */
static void on_request(void *user, uint64_t client, const struct peer *peer, const uint8_t *payload,
		       size_t len)
{
	struct clusterd *d = user;

	control_request(d->control, client, peer, payload, len);
}

static void on_malformed(void *user, uint64_t client, enum hv_rc rc, const char *why)
{
	struct clusterd *d = user;

	control_malformed(d->control, client, rc, why);
}

static void on_client_gone(void *user, uint64_t client)
{
	struct clusterd *d = user;

	control_gone(d->control, client);
}

/* ---- for hosts that join */

static bool keeps_list(void *user)
{
	struct clusterd *d = user;

	return d->driver && cluster_host_list(driver_cluster(d->driver))->base;
}

static bool quorate(void *user)
{
	struct clusterd *d = user;

	return d->driver && driver_corosync_up(d->driver) &&
	       driver_status(d->driver)->phase != RL_NO_QUORUM;
}

/* ---- the wires */

const struct driver_ops clusterd_driver_ops = {
    .applied = on_applied,
    .installed = on_installed,
    .settled = on_settled,
    .gossip = on_gossip,
    .dropped = on_dropped,
    .ring = on_ring,
    .votes = on_votes,
    .link_down = on_link_down,
    .stalled = on_stalled,
    .writes = clusterd_lease_writes,
    .hears = clusterd_lease_hears,
    .was_alone = clusterd_last_host_found,
    .fatal = on_fatal,
};
const struct intake_ops clusterd_intake_ops = {.propose = propose_plain,
					       .pending = pending,
					       .look = look,
					       .compare = vm_xml_compare,
					       .media_places = vm_xml_media_places,
					       .rbd_places = rbd_places_of};
const struct executor_ops clusterd_executor_ops = {
    .request = to_hypervisord,
    .propose = propose_result,
    .pending = pending,
    .cause = cause_of,
    .time_at = time_at,
    .wake = wake,
    .xml = vm_xml,
    .question = ask_need,
    .held = job_held,
    .hears = clusterd_host_lives,
    .won = clusterd_witness_won,
};
const struct alert_service_ops clusterd_alert_ops = {.propose = propose_tick,
						     .pending = pending,
						     .wake = wake,
						     .inactive = why_inactive,
						     .cluster = known_state};
const struct list_keeper_ops clusterd_list_keeper_ops = {
    .propose = propose_plain, .pending = pending, .wake = wake};
const struct fitness_mirror_ops clusterd_fitness_ops = {to_hypervisord, propose_plain, pending};
const struct replica_ops clusterd_replica_ops = {to_hypervisord, propose_plain, pending, wake};
const struct watchlist_ops clusterd_watchlist_ops = {.request = to_hypervisord};
const struct control_ops clusterd_control_ops = {.view = clusterd_view,
						 .propose = propose_command,
						 .wake = wake,
						 .force = on_force,
						 .protection = clusterd_protection_ask,
						 .reply = to_client,
						 .attach = attach,
						 .hang_up = hang_up};
const struct ipc_server_ops clusterd_ipc_ops = {
    .request = on_request, .malformed = on_malformed, .gone = on_client_gone};
const struct join_service_ops clusterd_join_ops = {.keeps_list = keeps_list, .quorate = quorate};
