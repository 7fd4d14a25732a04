/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hypervisord - does to libvirt what clusterd asks for, and tells clusterd what happens there.
 *
 * Started and supervised by clusterd, at the other end of the socket `--fd`. It keeps nothing that
 * it could not find out again: it may be killed at any moment, and ends at once when clusterd does,
 * without touching a VM. Only the main loop logs and speaks; what blocks is done by threads
 * (pool.h, conn.h, events.h), which report through the mailbox.
 *
 *   link ---- requests ----> job --- steps on ---> pool --- lifecycle, migrate ---> libvirt
 *    ^                        |                                                      |
 *    +------ messages --------+---- facts <------------ events, inventory -----------+
 *    |                                |                                              |
 *    +------ messages ------------- guests <------ a pool of its own, which asks ----+
 */
#include "base/child.h"
#include "base/clock.h"
#include "base/condition.h"
#include "base/main_loop.h"
#include "hypervisor/archive/archive.h"
#include "hypervisor/backup/backup.h"
#include "hypervisor/compat/accepted.h"
#include "hypervisor/compat/fitness_watch.h"
#include "hypervisor/compat/target.h"
#include "hypervisor/conn.h"
#include "hypervisor/firewall/firewall.h"
#include "hypervisor/firewall/survey.h"
#include "hypervisor/guest/freeze.h"
#include "hypervisor/guest/guest_health.h"
#include "hypervisor/guest/guest_marks.h"
#include "hypervisor/guest/reset.h"
#include "hypervisor/host/health.h"
#include "hypervisor/host/setup.h"
#include "hypervisor/host/stock_watch.h"
#include "hypervisor/job/job.h"
#include "hypervisor/link.h"
#include "hypervisor/memory/steering.h"
#include "hypervisor/migration/carry.h"
#include "hypervisor/migration/migrate.h"
#include "hypervisor/migration/replaced_disk.h"
#include "hypervisor/migration/via_copy.h"
#include "hypervisor/network/dhcp.h"
#include "hypervisor/network/networks.h"
#include "hypervisor/options.h"
#include "hypervisor/query/server.h"
#include "hypervisor/replica/duties.h"
#include "hypervisor/running/devices.h"
#include "hypervisor/running/events.h"
#include "hypervisor/running/facts.h"
#include "hypervisor/running/firmware_watch.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/running/managed.h"
#include "hypervisor/running/permit.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/running/refresh.h"
#include "hypervisor/running/start_register.h"
#include "hypervisor/stats/collector.h"
#include "hypervisor/stats/symptoms.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/staging.h"
#include "hypervisor/task/files.h"
#include "hypervisor/tell.h"
#include "hypervisor/trash/trash.h"
#include "proto/message.h"
#include "storage/guest_path.h"

#include <errno.h>
#include <malloc.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define INVENTORY_EVERY_MS 30000
#define INVENTORY_AFTER_UP_MS 2000 /* libvirtd may still be reconnecting to its QEMUs */
#define HEALTH_EVERY_MS 500

struct hypervisord {
	struct options opt;
	qb_loop_t *loop;
	struct mailbox *mailbox;
	struct pool *pool;
	struct job_table *jobs;
	struct conn *conn;
	struct link *link;
	struct facts *facts;
	struct refresh *refresh;
	struct managed *managed;
	struct storage_watch *storage;
	struct setup *setup;
	struct guest_health *guest_health;
	struct devices *devices;
	struct fitness_watch *fitness;
	struct duties *duties;
	/* health */
	struct symptoms symptoms;
	bool connected, told, told_ok;
	struct health_size told_size;
	Hv__Conditions *told_conditions;
	uint64_t down_since_us;
	char down_why[HV_TEXT_MAX];
	_Atomic unsigned long version; /* libvirt's; set by conn's thread */
};

static struct hypervisord *the_one; /* for callbacks that have no argument */

#define VERSION_SIZE 32
static void version_text(struct hypervisord *h, char text[VERSION_SIZE])
{
	unsigned long v = atomic_load(&h->version);

	snprintf(text, VERSION_SIZE, "%lu.%lu.%lu", v / 1000000, v / 1000 % 1000, v % 1000);
}

/* ---- health */

/* Memory may be reserved, processors may be switched off while it runs. */
static bool same_size(const struct health_size *a, const struct health_size *b)
{
	return a->mem_mib == b->mem_mib && a->huge_mib == b->huge_mib && a->cpus == b->cpus;
}

/*
 * Nothing is reported at the start until there is a connection, or until its absence counts as a
 * fault.
 */
static void check_health(struct hypervisord *h)
{
	uint64_t now = mono_us();
	struct health_signs signs = {
	    .connected = h->connected,
	    .was_ill = h->told && !h->told_ok,
	    .down_us = h->connected ? 0 : now - h->down_since_us,
	    .pending_us = conn_pending_us(h->conn),
	    .exhausted = pool_exhausted(h->pool),
	    .stuck = pool_stuck(h->pool),
	    .why = h->down_why,
	};
	char text[HV_TEXT_MAX], version[VERSION_SIZE];
	bool ok = health_judge(&signs, text), same = h->told && ok == h->told_ok;
	struct health_size size = health_size(h->opt.reserve_mib);
	_cleanup_message_ Hv__HostStock *stock = h->told ? stock_watch_news() : NULL;

	if (same ? !stock && same_size(&size, &h->told_size) : !h->told && ok && !h->connected)
		return;
	h->told_size = size;
	if (!ok)
		health_add_processes(text);
	if (!same)
		qb_log(ok ? LOG_INFO : LOG_WARNING, "libvirt: %s", ok ? "answers" : text);
	if (ok && h->told && !same)
		refresh_all(h->refresh, true);
	h->told = true;
	h->told_ok = ok;
	version_text(h, version);
	tell_health(h->link, ok, text, &size, stock, version);
}

static void on_health_timer(void *data)
{
	struct hypervisord *h = data;
	qb_loop_timer_handle t;

	check_health(h);
	tell_conditions(h->link, &h->told_conditions);
	qb_loop_timer_add(h->loop, QB_LOOP_LOW, HEALTH_EVERY_MS * 1000000ULL, h, on_health_timer,
			  &t);
}

static void on_symptoms_timer(void *data)
{
	struct hypervisord *h = data;
	qb_loop_timer_handle t;

	symptoms_look(&h->symptoms, !h->told || h->told_ok, mono_ms());
	replaced_disk_watch(fitness_watch_table(h->fitness), mono_ms());
	filter_survey_check();
	storage_raise_conditions(h->storage, fitness_watch_table(h->fitness));
	qb_loop_timer_add(h->loop, QB_LOOP_LOW, SYMPTOMS_EVERY_MS * 1000000ULL, h,
			  on_symptoms_timer, &t);
}

/* ---- inventories */

static void on_news(const struct fact *f, void *user)
{
	struct hypervisord *h = user;

	tell_fact(h->link, f);
	guest_health_facts(h->guest_health, h->facts, false);
	job_wake(h->jobs, f->uuid);
}

static void on_inventory(const struct inventory *inv, void *user)
{
	struct hypervisord *h = user;

	tell_inventory(h->link, inv, h->facts);
	guest_health_facts(h->guest_health, h->facts, inv->complete);
}

static void on_guest(const Hv__GuestSeen *seen, void *user)
{
	tell_guest(((struct hypervisord *)user)->link, seen);
}

static void on_devices(const char *uuid, const char *devices, void *user)
{
	tell_devices(((struct hypervisord *)user)->link, uuid, devices);
}

static void on_odd(const char *text, void *user _unused_)
{
	qb_log(LOG_WARNING, "inventory: %s", text);
}

static void on_inventory_timer(void *data)
{
	struct hypervisord *h = data;
	qb_loop_timer_handle t;

	if (h->connected)
		refresh_all(h->refresh, false);
	filter_survey_soon(h->conn, NULL); /* `virsh update-device` sends no event */
	qb_loop_timer_add(h->loop, QB_LOOP_LOW, INVENTORY_EVERY_MS * 1000000ULL, h,
			  on_inventory_timer, &t);
}

static void on_settled(void *data)
{
	struct hypervisord *h = data;

	if (h->connected)
		refresh_all(h->refresh, false);
}

/* ---- libvirt's connection and events */

static void on_opened(virConnectPtr c, void *user)
{
	struct hypervisord *h = user;
	unsigned long v;

	events_register(c);
	host_listen(c);
	if (virConnectGetLibVersion(c, &v) == 0)
		atomic_store(&h->version, v);
}

static void on_up(void *user)
{
	struct hypervisord *h = user;
	qb_loop_timer_handle t;
	char version[VERSION_SIZE];

	h->connected = true;
	version_text(h, version);
	qb_log(LOG_INFO, "connected to libvirt %s", version);
	check_health(h);
	refresh_all(h->refresh, true);
	backup_libvirt_up(h->conn);
	host_libvirt_up(h->conn);
	filter_survey_soon(h->conn, NULL);
	job_wake(h->jobs, NULL);
	setup_libvirt_up(h->setup, h->conn);
	qb_loop_timer_add(h->loop, QB_LOOP_LOW, INVENTORY_AFTER_UP_MS * 1000000ULL, h, on_settled,
			  &t);
}

static void on_down(const char *why, void *user)
{
	struct hypervisord *h = user;

	if (h->connected)
		h->down_since_us = mono_us();
	h->connected = false;
	setup_libvirt_down(h->setup);
	snprintf(h->down_why, sizeof(h->down_why), "%s", why);
	qb_log(LOG_NOTICE, "no connection to libvirt: %s", why);
}

/*
 * While this process is creating a VM, "stopped" may belong to an earlier attempt: the job's answer
 * decides.
 */
static void on_event(const struct domain_event *ev, void *user)
{
	struct hypervisord *h = user;
	const struct fact *f = NULL;
	bool gone = ev->known && ev->observed == HV__OBSERVED__OBSERVED_ABSENT;

	qb_log(LOG_DEBUG, "%s (%s): %s", ev->name, ev->uuid, ev->what);
	guest_health_event(h->guest_health, ev);
	symptoms_event(&h->symptoms, ev, mono_ms());
	host_vm_changed(ev->uuid);
	if (ev->devices)
		devices_soon(h->devices);
	if (gone)
		condition_clear(CONDITION_UNFILTERED, ev->name);
	else if (ev->known || ev->devices)
		filter_survey_soon(h->conn, ev->uuid);
	if (ev->guest == GUEST_EVENT_REBOOTED)
		job_guest_booted(h->jobs, ev->uuid);
	if (gone || ev->guest == GUEST_EVENT_REBOOTED)
		freeze_forget(ev->uuid);
	if (!ev->known && !ev->look)
		return;
	if (!ev->known || (gone && start_register_holds(ev->uuid))) {
		facts_touch(h->facts, ev->uuid);
		refresh_vm(h->refresh, ev->uuid, ev->name);
	} else {
		f = facts_event(h->facts, ev->uuid, ev->name, ev->observed, ev->cause, ev->arrived);
	}
	/*
	 * The short resume is reported as paused, or the cluster would drop the administrator's pause.
	 * If the VM is not paused again, the next inventory corrects this.
	 */
	if (ev->activating)
		f = facts_event(h->facts, ev->uuid, ev->name, HV__OBSERVED__OBSERVED_PAUSED,
				HV__CAUSE__CAUSE_ADMIN, false);
	if (f)
		tell_fact(h->link, f);
	guest_health_facts(h->guest_health, h->facts, false);
	job_wake(h->jobs, ev->uuid);
}

/* ---- jobs */

static enum job_step run_step(struct hypervisord *h, struct job *j)
{
	switch (j->kind) {
#define X(kind, number, word, step, ...)                                                           \
	case HV_JOB_##kind:                                                                        \
		return step(j, h->conn);
		JOB_KINDS(X)
#undef X
	case HV_JOB_NONE:
		break;
	}
	return job_finish(j, HV_INTERNAL, "no steps for this kind of job");
}

static enum job_step on_step(struct job *j, void *user)
{
	struct hypervisord *h = user;

	j->mark = facts_mark(h->facts);
	if (run_step(h, j) == JOB_WAIT)
		return JOB_WAIT;
	host_job_ended(j, h->conn);
	return JOB_DONE;
}

static void on_release(struct job *j, void *user _unused_)
{
	switch (j->kind) {
#define X(kind, number, word, step, release, ...)                                                  \
	case HV_JOB_##kind:                                                                        \
		release(j);                                                                        \
		break;
		JOB_KINDS(X)
#undef X
	case HV_JOB_NONE:
		break;
	}
}

static uint32_t on_deadline_ms(const struct job *j, void *user _unused_)
{
	return job_kind_time_ms(job_kind_get(j->kind), j->timeout_ms);
}

static void on_answer(const struct job *j, void *user)
{
	struct hypervisord *h = user;
	Hv__Observed observed = facts_refine(h->facts, j->uuid, j->observed);
	char text[HV_TEXT_MAX];

	memcpy(text, j->text, sizeof(text));
	guest_paths_to_files(text);
	if (j->rc == HV_TIMEOUT || j->rc == HV_HYPERVISOR_DOWN)
		health_add_process_of(j->name, text);
	if (job_kind_has(j->kind, JOB_BOOTS_GUEST))
		guest_health_reset_ended(h->guest_health, j->uuid, j->rc == HV_OK);
	if (job_kind_has(j->kind, JOB_OF_TASK))
		devices_outdated(h->devices, j->uuid);
	if (job_kind_has(j->kind,
			 JOB_OF_TASK)) /* a NIC may have got another bridge, or failed to */
		filter_survey_soon(h->conn, j->uuid);
	tell_result(h->link, j, observed, text);
	qb_log(j->rc == HV_OK ? LOG_INFO : LOG_WARNING, "job %llu, VM %s: %s%s%s",
	       (unsigned long long)j->id, j->name[0] ? j->name : j->uuid, hv_rc_text(j->rc),
	       text[0] ? ": " : "", text);
	if (facts_newer(h->facts, j->uuid, j->mark))
		refresh_vm(h->refresh, j->uuid, j->name);
	else if (observed != HV__OBSERVED__OBSERVED_UNKNOWN)
		facts_look(h->facts, j->uuid, j->name, observed, HV__CAUSE__CAUSE_NONE, j->mark);
}

static void on_progress(const struct job *j, void *user)
{
	tell_progress(((struct hypervisord *)user)->link, j);
}

static void on_late(const struct job *j, void *user)
{
	qb_log(LOG_NOTICE, "job %llu: the call that had hung has returned",
	       (unsigned long long)j->id);
	refresh_vm(((struct hypervisord *)user)->refresh, j->uuid, j->name);
}

static uint32_t on_idle_cpus(void *user _unused_)
{
	return health_idle_cpus();
}

static bool on_make_way(const char *uuid, void *user)
{
	return duties_make_way(((struct hypervisord *)user)->duties, uuid);
}

static const struct job_backend backend = {
    .step = on_step,
    .deadline_ms = on_deadline_ms,
    .answer = on_answer,
    .progress = on_progress,
    .late = on_late,
    .release = on_release,
    .idle_cpus = on_idle_cpus,
    .make_way = on_make_way,
    .qemu = qemu_proc_last_seen,
};

static void wake_one(void *data)
{
	job_wake(the_one->jobs, data);
	free(data);
}

static void wake_from_thread(const char *uuid)
{
	mailbox_post(the_one->mailbox, wake_one, hv_xstrdup(uuid));
}

/* ---- clusterd */

static void on_storage(void *user)
{
	struct hypervisord *h = user;

	if (h->storage)
		tell_storage(h->link, storage_report(h->storage));
}

static void on_setup(const struct setup_seen *seen, void *user)
{
	struct hypervisord *h = user;

	if (*seen->hook)
		qb_log(LOG_WARNING, "%s", seen->hook);
	if (*seen->certificate)
		qb_log(LOG_WARNING, "%s", seen->certificate);
	if (*seen->listener)
		qb_log(LOG_WARNING, "%s", seen->listener);
	if (*seen->lacking_networks)
		qb_log(LOG_WARNING, "%s", seen->lacking_networks);
	tell_setup(h->link, seen);
}

/* The files are in /run, so writing them does not block. */
static void permit_arrivals(struct hypervisord *h, const Hv__HvIncoming *r)
{
	_cleanup_free_ char **uuids = hv_xcalloc(r->n_uuids + 1, sizeof(*uuids));
	size_t n = 0;

	if (r->label && r->n_uuids)
		uuids[n++] = (char *)PERMIT_LABEL;
	for (size_t i = 0; i < r->n_uuids; i++)
		if (hv_uuid_valid(r->uuids[i]))
			uuids[n++] = r->uuids[i];
	if (!permit_set_incoming(h->opt.run_dir, uuids, n, boot_us() + PERMIT_INCOMING_US))
		condition_set(CONDITION_ARRIVALS_REFUSED, h->opt.run_dir, strerror(errno));
	else
		condition_clear(CONDITION_ARRIVALS_REFUSED, NULL);
}

static void refresh(struct hypervisord *h, const Hv__HvRefresh *r)
{
	if (r->look) {
		refresh_numbered(h->refresh, r->look);
		return;
	}
	refresh_all(h->refresh, true);
	guest_health_tell_all(h->guest_health);
	devices_tell_all(h->devices);
	duties_tell_all(h->duties);
}

static void take_job(struct hypervisord *h, const Hv__HvJob *job)
{
	if (job_kind_has(job->kind, JOB_BOOTS_GUEST) && hv_uuid_valid(job->uuid))
		guest_health_reset_begins(h->guest_health, job->uuid);
	job_submit(h->jobs, job);
}

static void take_guests(struct hypervisord *h, const Hv__HvGuests *guests)
{
	guest_health_want(h->guest_health, guests);
	guest_health_facts(h->guest_health, h->facts, false);
}

static void take_storages(struct hypervisord *h, const Hv__HvRequest *r)
{
	if (r->body_case == HV__HV_REQUEST__BODY_PATHS) {
		host_set_paths(r->paths);
	} else if (r->body_case == HV__HV_REQUEST__BODY_RBD_HOSTS) {
		storage_watch_hosts(h->storage, r->rbd_hosts);
	} else {
		storage_watch(h->storage, r->storages);
		firmware_watch_pools();
	}
}

/* `uuid` NULL: any VM. */
static void on_filtered(struct hypervisord *h, const char *uuid)
{
	filter_survey_soon(h->conn, uuid);
	fitness_watch_firewall_changed(h->fitness, uuid);
}

static void take_firewall(struct hypervisord *h, const Hv__HvRequest *r)
{
	_cleanup_(firewall_news_done) struct firewall_news news = {0};

	if (r->body_case == HV__HV_REQUEST__BODY_FIREWALL)
		firewall_want(r->firewall);
	if (r->body_case == HV__HV_REQUEST__BODY_FIREWALL ||
	    firewall_take_change(r->firewall_change, &news))
		on_filtered(h, NULL);
	else
		for (size_t i = 0; i < news.n_flipped; i++)
			on_filtered(h, news.flipped[i]);
}

static void take_networks(struct hypervisord *h, const Hv__HvRequest *r)
{
	if (r->body_case == HV__HV_REQUEST__BODY_FIREWALL ||
	    r->body_case == HV__HV_REQUEST__BODY_FIREWALL_CHANGE)
		take_firewall(h, r);
	else if (r->body_case == HV__HV_REQUEST__BODY_FIREWALL_INDEX)
		firewall_is_of(r->firewall_index);
	else if (r->body_case == HV__HV_REQUEST__BODY_DHCP)
		dhcp_want(r->dhcp);
	else
		networks_want(r->networks);
}

static void on_request(const Hv__HvRequest *r, void *user)
{
	struct hypervisord *h = user;

	switch (r->body_case) {
	case HV__HV_REQUEST__BODY_JOB:
		take_job(h, r->job);
		break;
	case HV__HV_REQUEST__BODY_CANCEL:
		job_cancel(h->jobs, r->cancel->id);
		break;
	case HV__HV_REQUEST__BODY_PING:
		tell_pong(h->link, r->ping->seq);
		break;
	case HV__HV_REQUEST__BODY_REFRESH:
		refresh(h, r->refresh);
		break;
	case HV__HV_REQUEST__BODY_MANAGED:
		managed_set(h->managed, r->managed->uuids, r->managed->n_uuids);
		break;
	case HV__HV_REQUEST__BODY_MEMORY:
		steering_configure(r->memory);
		break;
	case HV__HV_REQUEST__BODY_STORAGES:
	case HV__HV_REQUEST__BODY_PATHS:
	case HV__HV_REQUEST__BODY_RBD_HOSTS:
		take_storages(h, r);
		break;
	case HV__HV_REQUEST__BODY_NETWORKS:
	case HV__HV_REQUEST__BODY_DHCP:
	case HV__HV_REQUEST__BODY_FIREWALL:
	case HV__HV_REQUEST__BODY_FIREWALL_CHANGE:
	case HV__HV_REQUEST__BODY_FIREWALL_INDEX:
		take_networks(h, r);
		break;
	case HV__HV_REQUEST__BODY_NAMED_DEVICES:
		stock_watch_devices(h->conn, h->opt.state_dir, r->named_devices);
		break;
	case HV__HV_REQUEST__BODY_INCOMING:
		permit_arrivals(h, r->incoming);
		break;
	case HV__HV_REQUEST__BODY_GUESTS:
		take_guests(h, r->guests);
		break;
	case HV__HV_REQUEST__BODY_FIRMWARE:
		firmware_watch(r->firmware);
		break;
	case HV__HV_REQUEST__BODY_DEFINITIONS:
		fitness_watch_take(h->fitness, r->definitions);
		break;
	case HV__HV_REQUEST__BODY_REPLICA:
		duties_take(h->duties, r->replica);
		break;
	case HV__HV_REQUEST__BODY_TRASH:
		trash_watch_set(r->trash);
		break;
	case HV__HV_REQUEST__BODY_BASE_SWEEP:
		carry_sweep_bases(r->base_sweep);
		break;
	case HV__HV_REQUEST__BODY_LOAD_WANTED:
	case HV__HV_REQUEST__BODY_OTHER_LOAD:
	case HV__HV_REQUEST__BODY_ACTIONS:
		archive_take(r);
		break;
	case HV__HV_REQUEST__BODY__NOT_SET: /* a request that only a later version knows */
	case _HV__HV_REQUEST__BODY__CASE_IS_INT_SIZE:
		qb_log(LOG_NOTICE, "a request was ignored: its kind is not known to this version");
		break;
	}
}

/* Ends at once, whatever the threads are doing: libvirtd finishes its calls without them. */
static void leave(int status)
{
	qb_log_fini();
	_exit(status);
}

static void on_ended(const char *why, void *user _unused_)
{
	if (why)
		qb_log(LOG_ERR, "the connection to clusterd is unusable: %s", why);
	else
		qb_log(LOG_INFO, "clusterd is gone");
	leave(why ? 1 : 0);
}

static int32_t on_signal(int32_t sig, void *data _unused_)
{
	qb_log(LOG_INFO, "signal %d", sig);
	leave(0);
	return 0;
}

/* ---- start */

static void add_signals(struct hypervisord *h)
{
	qb_loop_signal_handle handle;

	signal(SIGPIPE, SIG_IGN);
	qb_loop_signal_add(h->loop, QB_LOOP_HIGH, SIGTERM, NULL, on_signal, &handle);
	qb_loop_signal_add(h->loop, QB_LOOP_HIGH, SIGINT, NULL, on_signal, &handle);
}

static void open_register(const struct hypervisord *h)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s/starting", h->opt.run_dir);
	_cleanup_free_ char *marks = hv_xasprintf("%s/guests", h->opt.run_dir);

	if (!start_register_open(dir))
		condition_set(CONDITION_JOBS_UNRECORDED, dir, strerror(errno));
	if (!guest_marks_open(marks))
		condition_set(CONDITION_JOBS_UNRECORDED, marks, strerror(errno));
}

/* Returns what failed, NULL when all is up. */
static const char *compose(struct hypervisord *h)
{
	const struct link_hooks link_hooks = {on_request, on_ended, h};
	const struct refresh_hooks refresh_hooks = {on_news, on_inventory, on_odd, h};
	const struct conn_hooks conn_hooks = {on_opened, on_up, on_down, h};
	const struct storage_hooks storage_hooks = {on_storage, h};
	const struct guest_health_hooks guest_health_hooks = {on_guest, h};
	_cleanup_free_ char *probe = child_program("storage-probe");

	h->loop = main_loop_new();
	h->mailbox = h->loop ? mailbox_new(h->loop) : NULL;
	if (!h->mailbox)
		return "the main loop";
	h->facts = facts_new();
	h->pool = pool_new(h->mailbox, h->opt.workers);
	h->refresh = refresh_new(h->loop, h->pool, h->facts, &refresh_hooks);
	h->managed = managed_new(h->pool, h->opt.state_dir);
	h->jobs = job_table_new(h->loop, h->pool, &backend, h);
	h->link = link_new(h->loop, h->opt.fd, &link_hooks);
	if (!h->link)
		return "the socket to clusterd (--fd)";
	h->storage = storage_watch_new(h->loop, probe, &storage_hooks);
	h->setup = setup_new(h->loop, h->pool, on_setup, h);
	add_signals(h);
	open_register(h);
	firewall_init(h->opt.run_dir);
	accepted_init(h->opt.run_dir);
	migrate_init(wake_from_thread);
	via_copy_init(h->opt.uri, h->opt.run_dir);
	vm_files_init(h->opt.state_dir);
	trash_watch_init(h->loop, h->mailbox);
	staging_init(h->opt.state_dir, h->opt.run_dir);
	backup_init(h->opt.uri, h->opt.state_dir, h->opt.run_dir);
	firmware_watch_init(h->mailbox, h->opt.state_dir, setup_take_uncopied, h->setup);
	reset_init(h->opt.uri, h->opt.state_dir);
	h->guest_health = guest_health_new(h->loop, h->mailbox, probe, &guest_health_hooks);
	h->devices = devices_new(h->loop, h->mailbox, h->pool, on_devices, h);
	tell_ready(h->link);
	if (!events_start(h->mailbox, on_event, h))
		return "libvirt's event loop";
	h->down_since_us = mono_us();
	h->conn = conn_start(h->mailbox, h->opt.uri, &conn_hooks);
	networks_init(h->mailbox, h->conn, h->link, h->opt.state_dir, setup_take_networks,
		      h->setup);
	h->fitness = fitness_watch_new(h->loop, h->mailbox, h->conn, h->link);
	symptoms_init(&h->symptoms, fitness_watch_table(h->fitness));
	stats_start(h->loop, h->mailbox, h->conn, h->facts, h->link, h->opt.stats_ms);
	archive_start(h->loop, h->mailbox, h->link, h->opt.state_dir);
	refresh_use(h->refresh, h->conn);
	guest_health_use(h->guest_health, h->conn);
	devices_use(h->devices, h->conn);
	if (!freeze_init(h->opt.uri, h->opt.run_dir))
		condition_set(CONDITION_NO_FREEZE, h->opt.run_dir, strerror(errno));
	if (h->conn)
		h->duties = duties_new(h->loop, h->jobs, h->link,
				       &(struct run_host){h->mailbox, h->conn, h->opt.uri,
							  h->opt.state_dir, h->opt.run_dir});
	if (h->conn && !query_server_start(h->opt.run_dir, h->mailbox, h->conn))
		condition_set(CONDITION_NO_QUERIES, h->opt.run_dir, strerror(errno));
	return h->conn ? NULL : "the thread of the connection";
}

static int remove_firewall(const char *run_dir)
{
	_cleanup_free_ char *why = NULL;

	dhcp_stop_all(); /* without the tables they would answer the whole network */
	why = firewall_remove(run_dir);
	if (why)
		fprintf(stderr, "hypervisord: the firewall's tables stay until the next boot: %s\n",
			why);
	return why != NULL;
}

int main(int argc, char **argv)
{
	struct hypervisord *h = hv_xcalloc(1, sizeof(*h));
	const char *failed;

	the_one = h;
	options_parse(&h->opt, argc, argv);
	if (h->opt.removes_firewall)
		return remove_firewall(h->opt.run_dir);
	mallopt(M_ARENA_MAX, 2); /* threads that mostly wait need no heaps of their own */
	host_storage_init(h->opt.run_dir);
	target_relay_export();
	setenv(STORAGE_PROBE_READ_ONLY_ENV, "1", 1);
	options_start_logging(&h->opt);
	failed = compose(h);
	if (failed) {
		qb_log(LOG_ERR, "%s could not be set up: %s", failed, strerror(errno));
		leave(1);
	}
	on_health_timer(h);
	on_symptoms_timer(h);
	on_inventory_timer(h);
	qb_loop_run(h->loop);
	leave(0);
}
