/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/firewall/firewall.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"
#include "base/host_links.h"
#include "base/text.h"
#include "base/thread.h"
#include "hypervisor/firewall/keeper_call.h"
#include "hypervisor/firewall/record.h"
#include "hypervisor/firewall/saved_ruleset.h"
#include "hypervisor/firewall/survey.h"
#include "hypervisor/firewall/taps.h"
#include "hypervisor/query/query.h"

#include <poll.h>
#include <sys/eventfd.h>

#define SOCKET "firewall.sock"
#define RECORD "firewall.record"
#define RECORD_MAX (64 << 20)
#define EVERY_MS 5000
#define RETRY_MS 100 /* doubles up to EVERY_MS */
#define AWAIT_S 30
#define HEAR_MS 15000
#define LOOK_MS 5
#define OPEN_SHOWN_US (3600 * HV_US_PER_S)
#define UNLOADED "the firewall's rules cannot be loaded: "

static struct {
	pthread_mutex_t lock; /* never held while the keeper is called */
	pthread_cond_t round_ended;
	char *socket, *path;
	int wake; /* an eventfd */
	bool has_thread;
	Hv__FilterRecord *record;
	Hv__HvFirewallChange *parts; /* of a change that is not whole yet */
	/* A keeper has rules whose record is lost. They stay until clusterd and libvirt have told all. */
	bool lacks_record, surveyed;
	/* Each change of the plan gets the next version. */
	uint64_t version, tunnel_version, servers_version, tried_version, loaded_version;
	uint64_t index; /* of the log */
	char *failure;	/* of the latest round */
} fw = {.lock = PTHREAD_MUTEX_INITIALIZER,
	.round_ended = PTHREAD_COND_INITIALIZER,
	.version = 1,
	.tunnel_version = 1,
	.servers_version = 1};

static Hv__FilterRecord *lock(void)
{
	pthread_mutex_lock(&fw.lock);
	if (!fw.record)
		fw.record = filter_record_new();
	return fw.record;
}

static void unlock(Hv__FilterRecord *const *record _unused_)
{
	pthread_mutex_unlock(&fw.lock);
}

/* Holds the lock until the end of the block. */
#define LOCKED(r) _cleanup_(unlock) Hv__FilterRecord *const r _unused_ = lock()

static bool needs_tables(const Hv__FilterRecord *r)
{
	return filter_record_is_on(r) || r->n_tunnel_hosts || r->guards_servers;
}

/* Taps are remembered without tables, too: the next group would close those that have kept their names. */
static bool is_idle(const Hv__FilterRecord *r)
{
	return !needs_tables(r) && !r->loaded && !r->n_taps && !r->open_us;
}

/* The file is in /run, so writing it does not block. */
static char *store(const Hv__FilterRecord *r)
{
	ProtobufCBinaryData packed = message_pack(&r->base);
	_cleanup_free_ uint8_t *bytes = packed.data;

	if (is_idle(r) ? unlink(fw.path) == 0 || errno == ENOENT
		       : file_replace(fw.path, bytes, packed.len,
				      &(struct file_options){.flags = FILE_VOLATILE}))
		return NULL;
	return hv_xasprintf("%s: %s", fw.path, strerror(errno));
}

/* ---- a round of the thread */

struct round {
	uint64_t version;
	bool needs_tables, had_tables;
	Hv__FilterPlan *plan; /* NULL: the keeper has it */
	char *failure;
};

/* False: no plan may be sent yet. */
static bool begin_round(struct round *round)
{
	LOCKED(r);

	if (!r->wanted->peers_pending && (fw.surveyed || !filter_record_is_on(r)))
		fw.lacks_record = false;
	*round = (struct round){fw.version, needs_tables(r), r->loaded, NULL, NULL};
	return !fw.lacks_record;
}

static void note_loss(Hv__FilterRecord *r)
{
	for (size_t i = 0; r->loaded && i < r->n_taps; i++)
		if (filter_record_vm(r, r->taps[i]->uuid) && tap_index(r->taps[i]->name))
			r->open_us = mono_us();
	r->loaded = false;
	fw.loaded_version = 0;
}

/* The record is stored first, so that a successor never knows less than the kernel. */
static void make_plan(struct round *round, const Hv__FilterReply *seen)
{
	LOCKED(r);

	if (seen && !seen->has_plan && seen->found_nothing)
		note_loss(r);
	if (fw.loaded_version == fw.version && !fw.failure &&
	    (!seen || (seen->has_plan && !*seen->error)))
		return;
	round->version = fw.version;
	round->needs_tables = needs_tables(r);
	round->failure = store(r);
	/* A new keeper gets its rules even so: the guests may have none. */
	if (!round->failure || (seen && !seen->has_plan))
		round->plan = filter_record_plan(r);
}

static char *send_plan(struct keeper *k, Hv__FilterPlan *plan)
{
	_cleanup_message_ Hv__FilterReply *reply = NULL;
	Hv__FilterCall call = HV__FILTER_CALL__INIT;
	char *why = NULL;

	call.plan = plan;
	reply = keeper_call(k, &call, &why);
	if (reply && *reply->error)
		return hv_xstrdup(reply->error);
	if (!plan->filters && !plan->n_tunnel_hosts && !plan->guards_servers)
		keeper_forget(k);
	return why;
}

static void end_round(struct round *round)
{
	LOCKED(r);

	fw.tried_version = round->version;
	if (!round->failure)
		fw.loaded_version = round->version;
	if (!round->failure && r->loaded != round->needs_tables) {
		r->loaded = round->needs_tables;
		free(store(r));
	}
	if (r->open_us && mono_us() - r->open_us > OPEN_SHOWN_US)
		r->open_us = 0;
	free(fw.failure);
	fw.failure = round->failure;
	condition_set(CONDITION_FIREWALL_UNLOADED, "", fw.failure);
	condition_set(CONDITION_FIREWALL_WAS_OPEN, "", r->open_us ? "" : NULL);
	pthread_cond_broadcast(&fw.round_ended);
}

static bool is_stamped_earlier(const char *vm _unused_, uint64_t stamp, const void *now_us)
{
	return stamp < *(const uint64_t *)now_us;
}

static void tell_of_crowding(const Hv__FilterReply *seen)
{
	const uint64_t now_us = mono_us();
	LOCKED(r);

	for (size_t i = 0; seen && i < seen->n_crowded_taps; i++) {
		const Hv__FilterTap *tap = filter_record_tap(r, seen->crowded_taps[i]);
		const Hv__FilterVm *vm = tap ? filter_record_vm(r, tap->uuid) : NULL;

		if (!vm)
			continue;
		condition_set(CONDITION_FIREWALL_FLOWS, vm->name, "");
		condition_stamp(CONDITION_FIREWALL_FLOWS, vm->name, now_us);
	}
	condition_clear_if(CONDITION_FIREWALL_FLOWS, is_stamped_earlier, &now_us);
}

/* False: it has failed. */
static bool run_round(struct keeper *k)
{
	_cleanup_message_ Hv__FilterReply *seen = NULL;
	_cleanup_free_ char *why = NULL, *saved = NULL;
	struct round round;

	if (!begin_round(&round))
		return false;
	if (round.needs_tables || round.had_tables)
		seen = keeper_provide(k, &why);
	tell_of_crowding(seen);
	make_plan(&round, seen);
	if (round.plan && !why)
		why = send_plan(k, round.plan);
	/* A host that has never loaded anything has nothing to remove. */
	if (why && (round.needs_tables || round.had_tables))
		text_set(&round.failure, why);
	message_freep(&round.plan);
	end_round(&round);
	saved = round.needs_tables ? saved_ruleset_fault(SAVED_RULESET) : NULL;
	condition_set(CONDITION_FIREWALL_SAVED, "", saved);
	return !round.failure;
}

/* Returns whether the plan has changed since the last round. */
static bool prune(void)
{
	LOCKED(r);

	fw.version += filter_record_prune(r, tap_index, mono_us());
	return fw.version != fw.tried_version;
}

static void await_work(struct keeper *k, int watch, uint64_t end_ms)
{
	struct pollfd fds[] = {{.fd = fw.wake, .events = POLLIN},
			       {.fd = k->process, .events = POLLIN},
			       {.fd = watch, .events = POLLIN}};
	eventfd_t count;

	for (uint64_t now_ms = mono_ms(); now_ms < end_ms; now_ms = mono_ms()) {
		poll(fds, ARRAY_SIZE(fds), (int)(end_ms - now_ms));
		eventfd_read(fw.wake, &count);
		if (fds[1].revents)
			keeper_forget(k);
		if (fds[2].revents)
			host_links_watch_clear(watch);
		if (prune() || fds[1].revents)
			return;
	}
}

static void *run(void *data _unused_)
{
	struct keeper k = {fw.socket, -1};
	const int watch = host_links_watch();
	unsigned retry_ms = RETRY_MS;

	prune();
	for (;;) {
		const bool ok = run_round(&k);

		await_work(&k, watch, mono_ms() + (ok ? EVERY_MS : retry_ms));
		retry_ms = ok ? RETRY_MS : retry_ms < EVERY_MS / 2 ? 2 * retry_ms : EVERY_MS;
	}
	return NULL;
}

/* ---- changes */

static void changed(const Hv__FilterRecord *r)
{
	fw.version++;
	if (fw.has_thread)
		eventfd_write(fw.wake, 1);
	else if (fw.socket && !is_idle(r))
		fw.has_thread = thread_start(run, NULL);
}

static Hv__FilterRecord *read_record(void)
{
	size_t len = 0;
	_cleanup_free_ char *bytes = file_load(fw.path, RECORD_MAX, &len);
	_cleanup_message_ Hv__FilterRecord *r =
	    bytes ? message_unpack(&hv__filter_record__descriptor,
				   (ProtobufCBinaryData){len, (uint8_t *)bytes})
		  : NULL;

	return r && r->wanted && r->wanted->policy ? steal_ptr(r) : NULL;
}

void firewall_init(const char *run_dir)
{
	fw.socket = path_join(run_dir, SOCKET);
	fw.path = path_join(run_dir, RECORD);
	fw.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	fw.record = read_record();
	fw.lacks_record = !fw.record && keeper_listens(fw.socket);
	LOCKED(r);

	r->loaded |= fw.lacks_record;
	changed(r);
}

static void forget_parts(void)
{
	message_freep(&fw.parts);
	fw.parts = NULL;
}

void firewall_want(const Hv__HvFirewall *wanted)
{
	LOCKED(r);

	forget_parts();
	filter_record_want(r, wanted);
	changed(r);
}

/* A change that leaves the plan alone is not stored: a successor hears all again before it gets another tap. */
bool firewall_take_change(const Hv__HvFirewallChange *part, struct firewall_news *news)
{
	bool concerns_all;
	LOCKED(r);

	firewall_change_gather(&fw.parts, part);
	if (part->more)
		return false;
	concerns_all = fw.parts->anew || !filter_record_is_on(r);
	if (filter_record_change(r, fw.parts, news))
		changed(r);
	forget_parts();
	return concerns_all;
}

void firewall_is_of(uint64_t index)
{
	LOCKED(r);

	fw.index = index;
}

void firewall_put_taps(Hv__FilterTap *const *taps, size_t count)
{
	bool any = false;
	LOCKED(r);

	for (size_t i = 0; i < count; i++)
		any |= filter_record_put(r, taps[i], mono_us());
	if (any)
		changed(r);
}

void firewall_surveyed(void)
{
	LOCKED(r);

	fw.surveyed = true;
}

/* With the lock. */
static char *await_version(uint64_t version, bool with_peers)
{
	struct timespec end;

	clock_gettime(CLOCK_MONOTONIC, &end);
	end.tv_sec += AWAIT_S;
	for (;;) {
		const bool pending = with_peers && fw.record->wanted->peers_pending;

		if (!pending && fw.tried_version >= version)
			return fw.failure ? hv_xasprintf(UNLOADED "%s", fw.failure) : NULL;
		if (pthread_cond_clockwait(&fw.round_ended, &fw.lock, CLOCK_MONOTONIC, &end) != 0)
			return hv_xasprintf("the firewall's rules were not loaded within %d s",
					    AWAIT_S);
		if (pending)
			version = fw.version;
	}
}

char *firewall_await(void)
{
	LOCKED(r);

	if (fw.failure) /* its cause may be gone */
		changed(r);
	return await_version(fw.version, true);
}

char *firewall_guard_tunnel(char *const *addresses, size_t count)
{
	LOCKED(r);

	if (filter_record_set_tunnel(r, addresses, count)) {
		changed(r);
		fw.tunnel_version = fw.version;
	}
	/* The guard stays in force when a later plan fails. */
	return !count || fw.loaded_version >= fw.tunnel_version
		   ? NULL
		   : await_version(fw.tunnel_version, false);
}

char *firewall_guard_servers(bool any)
{
	LOCKED(r);

	if (r->guards_servers != any) {
		r->guards_servers = any;
		changed(r);
		fw.servers_version = fw.version;
	}
	return !any || fw.loaded_version >= fw.servers_version
		   ? NULL
		   : await_version(fw.servers_version, false);
}

char *firewall_remove(const char *run_dir)
{
	_cleanup_free_ char *socket = path_join(run_dir, SOCKET),
			    *path = path_join(run_dir, RECORD);
	_cleanup_message_ Hv__FilterReply *seen = NULL;
	Hv__FilterPlan empty = HV__FILTER_PLAN__INIT;
	struct keeper k = {socket, -1};
	char *why = NULL;

	if (unlink(path) == 0 || keeper_listens(socket))
		seen = keeper_provide(&k, &why);
	return seen ? send_plan(&k, &empty) : why;
}

/* ---- questions */

bool firewall_is_on(void)
{
	LOCKED(r);

	return filter_record_is_on(r);
}

bool firewall_filters(const char *uuid)
{
	LOCKED(r);

	return filter_record_vm(r, uuid);
}

char *firewall_obstacle(void)
{
	LOCKED(r);

	return fw.failure ? hv_xasprintf(UNLOADED "%s", fw.failure) : NULL;
}

bool firewall_has_admitted(const char *uuid)
{
	LOCKED(r);

	for (size_t i = 0; i < r->n_taps; i++)
		if (strcmp(r->taps[i]->uuid, uuid) == 0 && r->taps[i]->expected_until_us &&
		    tap_index(r->taps[i]->name))
			return true;
	return false;
}

/* A port outlasts its tap for a while, and is left out then. */
static void take_counts(Hv__FilterCounts *from, Hv__FilterCounts *to)
{
	LOCKED(r);

	for (size_t i = 0; i < from->n_rules; i++)
		MESSAGE_APPEND(to, rules, steal_ptr(from->rules[i]));
	for (size_t i = 0; i < from->n_ports; i++) {
		const Hv__FilterTap *tap = filter_record_tap(r, from->ports[i]->tap);

		if (!tap || !filter_record_vm(r, tap->uuid) || !tap_index(tap->name))
			continue;
		message_set(&from->ports[i]->uuid, tap->uuid);
		MESSAGE_APPEND(to, ports, steal_ptr(from->ports[i]));
	}
}

static bool has_heard_of(uint64_t index)
{
	LOCKED(r);

	return fw.index >= index;
}

static enum hv_rc await_entry(struct query *q, uint64_t index)
{
	const uint64_t end_ms = mono_ms() + HEAR_MS;
	_cleanup_free_ char *why = NULL;

	while (!has_heard_of(index) || filter_survey_is_due()) {
		if (mono_ms() > end_ms)
			return query_fail(q, HV_TIMEOUT, NULL, "%s",
					  has_heard_of(index)
					      ? "libvirt does not name the guests' taps"
					      : "the change has not arrived there");
		poll(NULL, 0, LOOK_MS);
	}
	why = firewall_is_on() ? firewall_await() : NULL;
	return why ? query_fail(q, HV_FAILED, NULL, "%s", why) : HV_OK;
}

enum hv_rc query_firewall(struct query *q, const Hv__FilterCountQuery *request,
			  Hv__FilterCounts *reply)
{
	_cleanup_message_ Hv__FilterReply *answer = NULL;
	Hv__FilterCall call = HV__FILTER_CALL__INIT;
	_cleanup_free_ char *why = NULL;
	struct keeper k = {fw.socket, -1};

	if (request->index)
		return await_entry(q, request->index);
	if (!firewall_is_on())
		return HV_OK;
	call.counts = true;
	answer = keeper_call(&k, &call, &why);
	closep(&k.process);
	if (!answer || (!answer->counts && *answer->error))
		return query_fail(q, HV_FAILED, NULL, "%s", answer ? answer->error : why);
	if (answer->counts)
		take_counts(answer->counts, reply);
	return HV_OK;
}
