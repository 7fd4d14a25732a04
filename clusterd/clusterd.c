/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/main_loop.h"
#include "clusterd/firewall/vm_finder.h"
#include "clusterd/host_control.h"
#include "clusterd/identity.h"
#include "clusterd/process/last_words.h"
#include "clusterd/process/logging.h"
#include "clusterd/process/loop_watch.h"
#include "clusterd/requests/relay.h"
#include "clusterd/background/restore_service.h"
#include "proto/ipc.h"
#include "quorum/corosync_call.h"
#include "resource/state/level.h"

#include "fence/fence_agent.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define COROSYNC_RETRY_US (300 * HV_US_PER_MS)
#define GOODBYE_US (1 * HV_US_PER_S)

void clusterd_end(struct clusterd *d, enum hv_rc rc)
{
	d->end = rc;
	qb_loop_stop(d->loop);
}

/* ---- joining */

static void try_to_join(void *user);

static void keep_identity(const struct clusterd *d, const struct nodelist *list)
{
	if (list->self && !identity_keep(d->options->state_dir, list))
		condition_set(CONDITION_IDENTITY_UNWRITTEN, d->options->state_dir, strerror(errno));
	else
		condition_clear(CONDITION_IDENTITY_UNWRITTEN, NULL);
}

static void on_nodes_changed(void *user, const struct nodelist *list)
{
	struct clusterd *d = user;

	if (memcmp(list, &d->list, sizeof(*list)) == 0)
		return;
	log_notice("corosync: the node list has %zu nodes now", list->n_nodes);
	if (list->self == 0)
		log_error("this host is no longer in corosync's node list");
	if (list->self && list->self != d->list.self) {
		log_warning("this host is node %u now, no longer node %u: starting again",
			    list->self, d->list.self);
		clusterd_leave(d);
		return;
	}
	keep_identity(d, list);
	d->list = *list;
	clusterd_lease_list(d);
	intake_set_list_version(d->intake, list->version);
	corosync_hold_token(d->hold, list->token_ms);
	clusterd_watch_recheck(d);
	driver_nodes_changed(d->driver, list);
	driver_wake(d->driver);
}

/* Waiting for corosync has no time limit: it may be started by hand an hour later. */
static void wait_for_corosync(struct clusterd *d, enum hv_rc rc, const char *why)
{
	const char *said = rc == HV_COROSYNC_DOWN && corosync_answers()
			       ? "corosync is not running on this host; clusterd waits for it"
			       : why;

	if (!d->waiting_for || strcmp(d->waiting_for, said) != 0) {
		log_notice("waiting for corosync: %s", why);
		notify_status(d->notify, "waiting for corosync");
		free(d->waiting_for);
		d->waiting_for = hv_xstrdup(said);
	}
	d->waiting_rc = rc;
	qb_loop_timer_add(d->loop, QB_LOOP_MED, COROSYNC_RETRY_US * 1000, d, try_to_join,
			  &d->retry);
}

static void join(struct clusterd *d)
{
	_cleanup_free_ char *text = NULL, *stranger = NULL;
	enum hv_rc rc;

	free(d->waiting_for);
	d->waiting_for = NULL;
	corosync_hold_token(d->hold, d->list.token_ms);
	d->executor = executor_new(d->loop, d->list.self, &clusterd_executor_ops, d);
	d->alerts = alert_service_new(
	    d->loop,
	    &(struct alert_service_config){.folder = HV_ALERT_DIR,
					   .list = &d->list,
					   .timeout_ms = ALERT_TIMEOUT_MS,
					   .inactive_ms = ALERT_INACTIVE_MS,
					   .hypervisord = d->options->hypervisord},
	    &clusterd_alert_ops, d);
	d->list_keeper = list_keeper_new(d->loop, d->list.self, d->options->corosync_control,
					 &clusterd_list_keeper_ops, d);
	d->roll_step = roll_step_new(d->loop, d->list.self, d->boot_id,
				     control_forecaster(d->control), &clusterd_roll_step_ops, d);
	d->quorum_loss = quorum_loss_new(&clusterd_quorum_loss_ops, d);
	clusterd_lease_start(d);
	rc = clusterd_watch_start(d);
	if (rc != HV_OK) {
		clusterd_end(d, rc);
		return;
	}
	stranger = identity_changed(d->options->state_dir, &d->list);
	if (stranger)
		clusterd_archive_put_aside(d);
	rc = driver_open(d->loop, d->options->state_dir, (uint64_t)d->options->history_mib << 20,
			 &d->list, stranger, &clusterd_driver_ops, d, &d->driver, &text);
	if (rc != HV_OK) {
		log_error("the log store in %s cannot be opened: %s", d->options->state_dir,
			  text ? text : hv_rc_text(rc));
		last_words_write(d->options->state_dir, text ? text : hv_rc_text(rc));
		clusterd_end(d, rc);
		return;
	}
	last_words_clear(d->options->state_dir);
	keep_identity(d, &d->list);
	intake_set_self(d->intake, d->list.self, driver_incarnation(d->driver));
	intake_set_list_version(d->intake, d->list.version);
	d->going_down = going_down_new(d->list.self, driver_incarnation(d->driver), d->boot_id,
				       &clusterd_going_down_ops, d);
	if (d->feeder)
		feeder_set_self(d->feeder, d->list.self, driver_incarnation(d->driver));
	log_notice("node %u of cluster '%s', incarnation %llu", d->list.self, d->list.cluster,
		   (unsigned long long)driver_incarnation(d->driver));
	d->watch = nodelist_watch_new(d->loop, on_nodes_changed, d);
	driver_wake(d->driver);
}

/* A cluster of one node that an earlier clusterd made from the sample file is kept. */
static bool is_unused_sample(const struct clusterd *d)
{
	_cleanup_free_ char *log = hv_xasprintf("%s/log.db", d->options->state_dir);

	return d->list.sample && access(log, F_OK) < 0;
}

static void try_to_join(void *user)
{
	struct clusterd *d = user;
	_cleanup_free_ char *text = NULL;
	enum hv_rc rc = nodelist_read(&d->list, &text);

	d->retry = 0;
	if (rc == HV_OK && is_unused_sample(d)) {
		wait_for_corosync(d, HV_NOT_CONFIGURED,
				  "corosync runs with the sample configuration of its package: "
				  "write the cluster's hosts into /etc/corosync/corosync.conf and "
				  "restart corosync");
		return;
	}
	if (rc == HV_OK) {
		join(d);
		return;
	}
	if (rc == HV_COROSYNC_DOWN) {
		wait_for_corosync(d, rc, text ? text : hv_rc_text(rc));
		return;
	}
	log_error("%s", text ? text : hv_rc_text(rc));
	last_words_write(d->options->state_dir, text ? text : hv_rc_text(rc));
	clusterd_end(d, rc);
}

/* ---- signals */

static void on_goodbye_late(void *user)
{
	struct clusterd *d = user;

	d->goodbye = 0;
	clusterd_leave(d);
}

void clusterd_goodbye(struct clusterd *d)
{
	const struct cluster *c =
	    d->driver && driver_current(d->driver) ? driver_cluster(d->driver) : NULL;
	const struct node *self = c ? cluster_node(c, driver_self(d->driver)) : NULL;
	Hv__Event ev = HV__EVENT__INIT;
	Hv__NodeGoodbye bye = HV__NODE_GOODBYE__INIT;

	if (!self || !node_may_say_goodbye(self) || self->vm_count ||
	    !gate_open(c, GATE_NODE_LIST)) {
		clusterd_leave(d);
		return;
	}
	bye.node = self->id;
	bye.incarnation = driver_incarnation(d->driver);
	ev.body_case = HV__EVENT__BODY_NODE_GOODBYE;
	ev.node_goodbye = &bye;
	driver_retire(d->driver);
	driver_propose(d->driver, &ev, RL_COMMAND, 0);
	qb_loop_timer_add(d->loop, QB_LOOP_HIGH, GOODBYE_US * 1000, d, on_goodbye_late,
			  &d->goodbye);
	driver_wake(d->driver);
}

void clusterd_goodbye_look(struct clusterd *d, const struct node *self)
{
	if (!d->goodbye || !self || !self->said_goodbye)
		return;
	qb_loop_timer_del(d->loop, d->goodbye);
	on_goodbye_late(d);
}

static int32_t on_stop_signal(int32_t sig, void *user)
{
	struct clusterd *d = user;
	bool again = d->farewell != NULL;

	/* A host that shuts down sees to its VMs first. */
	if (sig == SIGTERM && !again && d->going_down)
		d->farewell = farewell_begin(d->loop, clusterd_farewell_known, d);
	if (d->farewell && !again) {
		log_notice("signal %d: asking systemd whether this host goes down", sig);
		return 0;
	}
	log_notice("signal %d: stopping; VMs go on", sig);
	if (again || d->goodbye)
		clusterd_leave(d);
	else
		clusterd_goodbye(d);
	return 0;
}

static int32_t on_dump_signal(int32_t sig, void *user)
{
	logging_dump("asked for by a signal");
	return 0;
}

static void catch_signals(struct clusterd *d)
{
	signal(SIGPIPE, SIG_IGN);
	qb_loop_signal_add(d->loop, QB_LOOP_HIGH, SIGTERM, d, on_stop_signal, NULL);
	qb_loop_signal_add(d->loop, QB_LOOP_HIGH, SIGINT, d, on_stop_signal, NULL);
	qb_loop_signal_add(d->loop, QB_LOOP_LOW, SIGUSR1, d, on_dump_signal, NULL);
}

/* ---- life */

static void read_boot_id(char *ret, size_t size)
{
	int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, ret, size - 1) : -1;

	ret[n > 0 ? n : 0] = '\0';
	ret[strcspn(ret, "\n")] = '\0';
	if (fd >= 0)
		close(fd);
}

/* Makes the folder and its parents. False: errno says why. */
static bool make_folder(const char *path)
{
	_cleanup_free_ char *part = hv_xstrdup(path);

	for (char *slash = strchr(part + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(part, 0755) < 0 && errno != EEXIST)
			return false;
		*slash = '/';
	}
	return mkdir(path, 0700) == 0 || errno == EEXIST;
}

/* ipmitool-quiet is installed beside hypervisord. */
static void find_ipmitool(const char *hypervisord)
{
	const char *slash = strrchr(hypervisord, '/');
	_cleanup_free_ char *path =
	    slash ? hv_xasprintf("%.*s/ipmitool-quiet", (int)(slash - hypervisord), hypervisord)
		  : NULL;

	if (!fence_agent_ipmitool(path))
		condition_raise(CONDITION_IPMI_PASSWORD, "", "%s is missing",
				path ? path : "ipmitool-quiet");
}

static enum hv_rc start(struct clusterd *d)
{
	_cleanup_free_ char *text = NULL;

	if (!make_folder(d->options->state_dir)) {
		log_error("%s cannot be made: %s", d->options->state_dir, strerror(errno));
		return HV_IO;
	}
	kept_cache_main()->must_pause = loop_watch_is_spent;
	d->notify = notify_new(d->loop);
	d->control = control_new(d->loop, &clusterd_control_ops, d);
	clusterd_protection_start(d);
	d->ipc = ipc_server_new(d->loop, HV_IPC_NAME, &clusterd_ipc_ops, d, &text);
	if (!d->ipc) {
		log_error("%s", text);
		return HV_BUSY;
	}
	read_boot_id(d->boot_id, sizeof(d->boot_id));
	d->intake = intake_new(d->boot_id, &clusterd_intake_ops, d);
	intake_set_version(d->intake, HV_VERSION);
	d->own_guests = own_guests_new(d->intake, &clusterd_own_guests_ops, d);
	d->hold = corosync_hold_new(
	    d->loop, &(struct corosync_hold_config){.program = d->options->corosync_control,
						    .state_dir = d->options->state_dir,
						    .boot_id = d->boot_id});
	d->watchlist = watchlist_new(&clusterd_watchlist_ops, d);
	d->records = clusterd_record_keeper_new(d);
	d->fitness = fitness_mirror_new(&clusterd_fitness_ops, d);
	d->replicas =
	    replica_service_new(d->loop, d->options->hypervisord, &clusterd_replica_ops, d);
	find_ipmitool(d->options->hypervisord);
	host_control_locate(d->options->hypervisord);
	relay_set_program(d->options->hypervisord);
	d->hv = hv_client_new(d->loop, d->options->hypervisord, d->options->libvirt_uri,
			      d->options->state_dir, &clusterd_hv_ops, d);
	notify_ready(d->notify);
	try_to_join(d);
	d->join = join_service_new(d->loop, d->options->hypervisord, d->options->corosync_control,
				   !d->options->no_join_server, &clusterd_join_ops, d);
	d->api = api_service_new(d->options->hypervisord);
	clusterd_conditions_look(d);
	return HV_OK;
}

static void stop(struct clusterd *d)
{
	if (d->notify)
		notify_stopping(d->notify);
	if (d->retry)
		qb_loop_timer_del(d->loop, d->retry);
	if (d->due)
		qb_loop_timer_del(d->loop, d->due);
	if (d->goodbye)
		qb_loop_timer_del(d->loop, d->goodbye);
	clusterd_conditions_stop(d);
	farewell_free(d->farewell);
	going_down_free(d->going_down);
	host_control_cancel(d->power_off);
	join_service_free(d->join);
	api_service_free(steal_ptr(d->api));
	nodelist_watch_free(d->watch);
	roll_step_free(steal_ptr(d->roll_step)); /* before the forecaster */
	ipc_server_free(d->ipc);
	protection_keeper_free(d->protection);
	restore_service_stop(d);
	control_free(d->control);
	executor_free(d->executor);
	kept_cache_done(kept_cache_main());
	vm_finder_done();
	firmware_list_done(&d->firmware);
	firewall_mirror_forget(&d->firewall);
	record_keeper_free(d->records);
	alert_service_free(d->alerts);
	original_mover_done(&d->original_mover);
	list_keeper_free(d->list_keeper);
	quorum_loss_free(d->quorum_loss);
	clusterd_watch_stop(d);
	driver_close(d->driver);
	clusterd_lease_stop(d);
	corosync_hold_free(d->hold);
	quorum_force_done(&d->force);
	hv_client_free(d->hv);
	own_guests_free(d->own_guests);
	intake_free(d->intake);
	watchlist_free(d->watchlist);
	fitness_mirror_free(d->fitness);
	memory_budget_forget(&d->memory);
	load_mirror_done(&d->load);
	archive_feed_done(&d->archive);
	balancer_done(&d->balancer);
	backup_dates_done(&d->backup_dates);
	replica_service_free(d->replicas);
	notify_free(d->notify);
	free(d->waiting_for);
}

enum hv_rc clusterd_run(const struct options *options)
{
	struct clusterd *d = hv_xcalloc(1, sizeof(*d));
	enum hv_rc rc;

	d->options = options;
	d->loop = main_loop_new();
	hv_assert(d->loop);
	catch_signals(d);
	rc = start(d);
	log_info("the start took %llu ms of processor time",
		 (unsigned long long)(clock_us(CLOCK_THREAD_CPUTIME_ID) / HV_US_PER_MS));
	loop_watch_start();
	/* A part that failed during start() has set `end`: the loop must not run. */
	if (rc == HV_OK && d->end == HV_OK)
		qb_loop_run(d->loop);
	if (rc == HV_OK)
		rc = d->end;
	stop(d);
	qb_loop_destroy(d->loop);
	free(d);
	log_notice("stopped");
	return rc;
}
