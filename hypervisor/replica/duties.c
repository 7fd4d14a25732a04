/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/replica/duties.h"

#include "base/clock.h"
#include "hypervisor/tell.h"
#include "proto/message.h"

#include <dirent.h>
#include <errno.h>
#include <qb/qblog.h>
#include <string.h>
#include <sys/stat.h>

#define TICK_MS 200
#define RETRY_MIN_MS 500
#define RETRY_MAX_MS 10000
#define STEADY_MS 30000 /* after so long a run, the back-off begins again */
#define RELAPSE_MS                                                                                 \
	10000 /* a new sender that gets no round whole has the former one's problem so long */
#define AFTER_JOB_MS 1000 /* a task's next step comes sooner */
#define GIVE_WAY_MS 15000 /* then the job begins anyway, as libvirt hangs */

struct entry {
	struct entry *next;
	struct duties *all;
	Hv__ReplicaDuty *duty; /* the latest */
	bool owes_release;
	struct run *run;
	bool holds_vm;		    /* the run may have a job of libvirt open */
	uint64_t began_ms, stop_ms; /* of the run; 0: it has not been told to stop */
	uint64_t start_at_ms, retry_ms;
	Hv__ReplicaSeen *seen; /* the latest report; NULL: none for this duty's program */
	uint64_t seen_ms;
};

struct duties {
	qb_loop_t *loop;
	struct job_table *jobs;
	struct link *link;
	struct run_host host;
	struct entry *first;
	bool ticking;
};

static void settle(struct entry *e);

static bool is_withdrawn(const Hv__ReplicaDuty *duty)
{
	return !duty->send && !duty->keep;
}

static struct entry *find(const struct duties *d, const char *uuid)
{
	struct entry *e = d->first;

	while (e && strcmp(e->duty->uuid, uuid) != 0)
		e = e->next;
	return e;
}

static struct entry *add(struct duties *d, const char *uuid)
{
	struct entry *e = hv_xcalloc(1, sizeof(*e));

	*e = (struct entry){.next = d->first, .all = d, .duty = MESSAGE_NEW(replica_duty)};
	message_set(&e->duty->uuid, uuid);
	return d->first = e;
}

static void drop(struct entry *e)
{
	struct entry **at = &e->all->first;

	while (*at != e)
		at = &(*at)->next;
	*at = e->next;
	message_freep(&e->duty);
	message_freep(&e->seen);
	free(e);
}

/* ---- reports */

static void tell(const struct entry *e)
{
	Hv__ReplicaSeen seen = *e->seen;
	uint64_t since_ms = mono_ms() - e->seen_ms;

	seen.age_ms += seen.whole || seen.in_doubt ? since_ms : 0;
	seen.held_age_ms += seen.held ? since_ms : 0;
	tell_replica(e->all->link, &seen);
}

static void tell_problem(struct entry *e, const char *why, uint32_t codes)
{
	if (!e->seen) {
		e->seen = MESSAGE_NEW(replica_seen);
		e->seen_ms = mono_ms();
		message_set(&e->seen->uuid, e->duty->uuid);
	}
	if (strcmp(e->seen->problem, why) != 0)
		qb_log(LOG_WARNING, "replica of VM %s: %s", e->duty->name, why);
	message_set(&e->seen->problem, why);
	e->seen->codes = codes;
	/* The program's report on a former duty does not hold for this one. */
	if (e->seen->serial != e->duty->serial)
		e->seen->held = e->seen->closed = false;
	e->seen->serial = e->duty->serial;
	e->seen->read = false;
	tell(e);
}

static void tell_released(struct entry *e)
{
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;

	seen.uuid = e->duty->uuid;
	seen.serial = e->duty->serial;
	seen.released = true;
	tell_replica(e->all->link, &seen);
	e->owes_release = false;
}

void duties_tell_all(struct duties *d)
{
	for (const struct entry *e = d->first; e; e = e->next)
		if (e->seen)
			tell(e);
}

/* ---- runs */

static void on_tick(void *data)
{
	struct duties *d = data;

	d->ticking = false;
	for (struct entry *e = d->first, *next; e; e = next) {
		next = e->next;
		settle(e);
	}
	job_retry(d->jobs);
}

static void tick_soon(struct duties *d)
{
	qb_loop_timer_handle timer;

	if (!d->ticking)
		qb_loop_timer_add(d->loop, QB_LOOP_LOW, TICK_MS * 1000000ULL, d, on_tick, &timer);
	d->ticking = true;
}

static void back_off(struct entry *e, const char *why, uint32_t codes)
{
	bool first = !e->retry_ms || mono_ms() - e->began_ms > STEADY_MS;

	e->retry_ms = first ? RETRY_MIN_MS : 2 * e->retry_ms;
	if (e->retry_ms > RETRY_MAX_MS)
		e->retry_ms = RETRY_MAX_MS;
	e->start_at_ms = mono_ms() + e->retry_ms;
	if (!is_withdrawn(e->duty))
		tell_problem(e, why, codes);
}

static void on_seen(Hv__ReplicaSeen *seen, void *user)
{
	struct entry *e = user;

	if (e->stop_ms) {
		message_freep(&seen);
		return;
	}
	/* Else each attempt would hide a problem that shows only at a round's end. */
	if (e->duty->send && e->seen && !seen->whole && !seen->no_overlays && !*seen->problem &&
	    mono_ms() - e->began_ms < RELAPSE_MS) {
		message_set(&seen->problem, e->seen->problem);
		seen->codes = e->seen->codes;
	}
	message_freep(&e->seen);
	e->seen = seen;
	e->seen_ms = mono_ms();
	message_set(&seen->uuid, e->duty->uuid);
	tell(e);
}

static void on_stopped(const char *why, uint32_t codes, void *user)
{
	struct entry *e = user;

	if (!e->stop_ms)
		back_off(e, why, codes);
	e->stop_ms = mono_ms();
	e->holds_vm = false;
	job_retry(e->all->jobs);
}

static void on_ended(void *user)
{
	struct entry *e = user;

	e->run = NULL;
	settle(e);
}

static void start(struct entry *e)
{
	static const struct run_hooks hooks = {on_seen, on_stopped, on_ended};

	e->began_ms = mono_ms();
	e->stop_ms = is_withdrawn(e->duty) ? e->began_ms : 0;
	e->run = run_start(&e->all->host, e->duty, &hooks, e);
	e->holds_vm = e->run && !e->duty->keep;
	if (e->run) {
		e->duty->ended = false;
	} else {
		_cleanup_free_ char *why =
		    hv_xasprintf("vm-replica cannot be started: %s", strerror(errno));

		back_off(e, why, 0);
		tick_soon(e->all);
	}
}

static void stop(struct entry *e)
{
	if (!e->run || e->stop_ms)
		return;
	e->stop_ms = mono_ms();
	run_stop(e->run);
}

/* May free the entry. */
static void settle(struct entry *e)
{
	if (e->run)
		return;
	if (e->owes_release)
		tell_released(e);
	if (is_withdrawn(e->duty) && !e->duty->ended) {
		drop(e);
		return;
	}
	if (!e->duty->keep && job_needs_vm(e->all->jobs, e->duty->uuid))
		e->start_at_ms = mono_ms() + AFTER_JOB_MS;
	if (mono_ms() < e->start_at_ms)
		tick_soon(e->all);
	else
		start(e);
}

bool duties_make_way(struct duties *d, const char *uuid)
{
	struct entry *e = find(d, uuid);

	if (!e || !e->holds_vm)
		return true;
	stop(e);
	if (e->seen)
		e->seen->read = false;
	if (mono_ms() - e->stop_ms >= GIVE_WAY_MS)
		return true;
	tick_soon(d);
	return false;
}

/* ---- duties */

/* The duty without the fields that a running sender can change, or does not need. */
static ProtobufCBinaryData fixed_part(const Hv__ReplicaDuty *duty)
{
	Hv__ReplicaDuty fixed = *duty;
	Hv__SendDuty send = *duty->send;

	send.confirmed = send.check_source = false;
	send.interval_s = 0;
	send.bytes_per_s = 0;
	fixed.send = &send;
	return message_pack(&fixed.base);
}

static bool same_sender(const Hv__ReplicaDuty *a, const Hv__ReplicaDuty *b)
{
	ProtobufCBinaryData first = fixed_part(a), second = fixed_part(b);
	bool same = first.len == second.len && memcmp(first.data, second.data, first.len) == 0;

	free(first.data);
	free(second.data);
	return same;
}

static bool same_program(const Hv__ReplicaDuty *a, const Hv__ReplicaDuty *b)
{
	if (a->send && b->send)
		return same_sender(a, b);
	if (a->keep && b->keep && (a->keep->chores || b->keep->chores))
		return a->keep->chores == b->keep->chores && a->serial == b->serial;
	return a->keep && b->keep && a->term == b->term && strcmp(a->link, b->link) == 0;
}

void duties_take(struct duties *d, const Hv__ReplicaDuty *duty)
{
	_cleanup_message_ Hv__ReplicaDuty *former = NULL;
	_cleanup_free_ uint8_t *bytes = NULL;
	ProtobufCBinaryData packed;
	struct entry *e;

	if (!hv_uuid_valid(duty->uuid) || (duty->send && (duty->keep || !duty->send->peer))) {
		qb_log(LOG_ERR, "a malformed duty of a replica was ignored");
		return;
	}
	e = find(d, duty->uuid);
	e = e ? e : add(d, duty->uuid);
	former = e->duty;
	packed = message_pack(&duty->base);
	bytes = packed.data;
	e->duty = hv__replica_duty__unpack(NULL, packed.len, bytes);
	e->owes_release = is_withdrawn(duty);
	e->duty->ended = is_withdrawn(duty) && duty->ended && !former->keep;
	if (e->duty->ended && !*duty->xml)
		message_set(&e->duty->xml, former->xml);
	if (!same_program(former, duty)) {
		stop(e);
		message_freep(&e->seen);
		e->seen = NULL;
		e->start_at_ms = e->retry_ms = 0;
	} else if (e->run && !e->stop_ms && !run_hand_on(e->run, duty)) {
		stop(e);
	}
	settle(e);
}

struct duties *duties_new(qb_loop_t *loop, struct job_table *jobs, struct link *link,
			  const struct run_host *host)
{
	_cleanup_free_ char *folder = hv_xasprintf("%s/replica", host->run_dir);
	struct duties *d = hv_xcalloc(1, sizeof(*d));
	DIR *files;

	*d = (struct duties){.loop = loop, .jobs = jobs, .link = link, .host = *host};
	mkdir(folder, 0700);
	files = opendir(folder);
	if (!files)
		return d;
	for (const struct dirent *file; (file = readdir(files));) {
		_cleanup_free_ char *uuid = hv_xstrndup(file->d_name, strcspn(file->d_name, "."));

		if (hv_uuid_valid(uuid) &&
		    strcmp(file->d_name + HV_UUID_LEN, RUN_GROUP_SUFFIX) == 0)
			start(add(d, uuid));
	}
	closedir(files);
	return d;
}
