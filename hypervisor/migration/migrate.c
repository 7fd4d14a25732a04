/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/migrate.h"

#include "base/clock.h"
#include "hypervisor/compat/target.h"
#include "hypervisor/definition/originals.h"
#include "hypervisor/guest/freeze.h"
#include "hypervisor/migration/carry_room.h"
#include "hypervisor/migration/carry_send.h"
#include "hypervisor/migration/migrate_call.h"
#include "hypervisor/migration/migrate_hint.h"
#include "hypervisor/migration/replaced_disk.h"
#include "hypervisor/migration/stuck.h"
#include "hypervisor/migration/turn_bitmap.h"
#include "hypervisor/migration/via_copy.h"
#include "hypervisor/running/activate.h"
#include "hypervisor/running/domain_log.h"
#include "hypervisor/running/job_lock.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/xml/live_xml.h"
#include "pki/nodes.h"
#include "proto/ipc.h"
#include "proto/message.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#define FLOWS_BYTES (2 << 20) /* by then all connections stand */

enum { LOOK, CALLING, WATCH, SETTLE, DELIVER };

/* The job's state between steps. */
struct migration {
	struct call *call;
	struct stuck_watch *watch;
	struct via_copy copy;
	struct carry_room room;
	struct carry_send layers;
	enum hv_rc why; /* why the migration is to end early; HV_OK: it is not */
	char *obstacle; /* with HV_NO_CAPACITY: host_departure_obstacle(), or NULL */
	struct steering steering;
	bool counted;		 /* by steer_count() */
	bool single;		 /* parallel connections have failed */
	bool pathless;		 /* the migration network has failed */
	bool falls_back;	 /* the call without them is still to come */
	char detour[STUCK_TEXT]; /* with `pathless`: what the answer says about it */
	char error[HV_TEXT_MAX];
	bool rpc, exists;   /* of the error, see struct call */
	bool left;	    /* libvirt has answered that the VM is at the target */
	uint64_t first_us;  /* when a call first failed for one of these two reasons */
	uint64_t unsure_us; /* since when libvirt has not reported the VM's job; 0: it has */
};

void migrate_release(struct job *j)
{
	struct migration *m = j->state;

	if (!m)
		return;
	migrate_call_put(m->call);
	steer_count(-(int)m->counted);
	stuck_end(m->watch);
	program_free(m->copy.sender);
	carry_room_done(&m->room);
	carry_send_done(&m->layers);
	free(m->obstacle);
	free(m);
	j->state = NULL;
}

static void take_steering(struct migration *m)
{
	pthread_mutex_lock(&m->call->lock);
	m->steering = m->call->steering;
	pthread_mutex_unlock(&m->call->lock);
}

/* ---- the network */

/* 0 if a new start would gain nothing: no write of the guest waits, and there is no other path. */
static uint32_t silence_limit_ms(const struct job *j, const struct migration *m, bool disks)
{
	if (disks)
		return STUCK_DISKS_MS;
	return migrate_has_two_networks(j) && !m->pathless ? STUCK_MEMORY_MS : 0;
}

/* `connected`: small packets have got through, so the size of the others may be at fault. */
static void leave_network(const struct job *j, struct migration *m, bool connected)
{
	int mtu = connected ? reach_mtu(j->memory_address) : 0;
	char advice[96] = "";

	if (mtu)
		snprintf(advice, sizeof(advice),
			 "; check its links, and that each port takes its MTU of %d", mtu);
	snprintf(m->detour, sizeof(m->detour), STEER_PATHLESS " to %.64s%s", j->memory_address,
		 advice);
	qb_log(LOG_WARNING, "vm %s migrates on corosync's link, %s", j->name, m->detour);
	m->pathless = true;
}

/* ---- steps */

/* True: the migration was cancelled, took too long or lacks room, and is to be aborted. */
static bool ends_early(struct job *j, struct migration *m)
{
	if (m->why != HV_OK)
		return true;
	if (atomic_load(&j->cancel))
		m->why = atomic_load(&j->superseded) ? HV_SUPERSEDED : HV_CANCELLED;
	else if (job_expired(j))
		m->why = HV_TIMEOUT;
	else if (carry_room_poll(&m->room, j) || (m->obstacle = host_departure_obstacle(j->uuid)))
		m->why = HV_NO_CAPACITY;
	else
		return false;
	/* Only once, so that the job ends. */
	j->deadline_us = mono_us() + MIGRATE_SETTLE_MS * HV_US_PER_MS;
	return true;
}

static bool is_older(uint64_t at_us, uint64_t ms)
{
	return at_us && mono_us() > at_us + ms * HV_US_PER_MS;
}

/* QEMU tells nothing of its mirrors while its main thread, too, waits for a write. */
static void watch_guest(struct job *j, struct migration *m)
{
	uint64_t paused_us = m->call ? atomic_load(&m->call->paused_us) : 0;

	stuck_memory_flows(m->watch, m->call && m->steering.progress.memory_sent >= FLOWS_BYTES);
	if (m->steering.disks_stalled ||
	    (!paused_us && is_older(m->steering.mirrors_us, MIRROR_STALL_MS)) ||
	    is_older(paused_us, (uint64_t)j->terms->max_pause_ms + STUCK_PAUSE_MS))
		stuck_guest_stalls(m->watch);
	/* libvirt ends its call only when the target's QEMU answers or is gone. */
	if (stuck_result(m->watch) == STUCK_STALLED)
		snprintf(
		    j->progress, sizeof(j->progress),
		    "given up, as it stalled the guest; waits for the target's QEMU, which hangs");
}

/* Asks libvirt nothing: a thread of the call does. */
static enum job_step calling(struct job *j, struct migration *m)
{
	take_steering(m);
	steer_show(&m->steering, j);
	watch_guest(j, m);
	atomic_store(&m->call->abort, ends_early(j, m) || via_copy_is_broken(&m->copy));
	if (atomic_load(&m->call->abort) || m->steering.verdict != STEER_GO_ON)
		stuck_abort(m->watch);
	return job_wait(j, MIGRATE_PROGRESS_MS);
}

/*
 * A restarted libvirtd is back in a moment, so the call is repeated here instead of costing one of
 * the cluster's attempts. The next call may also fail because the target has not yet cleared away
 * its part of the first one. A target that the VM has just left needs time for the same.
 */
static bool once_more(const struct job *j, struct migration *m)
{
	uint64_t now = mono_us(), limit_ms = m->exists ? MIGRATE_REMAINS_MS : MIGRATE_RETRY_MS;

	if (m->why != HV_OK || atomic_load(&j->cancel) || stuck_result(m->watch) == STUCK_STALLED)
		return false;
	if (m->falls_back)
		m->first_us = now;
	else if (m->steering.verdict != STEER_GO_ON || (!m->rpc && !m->exists && !m->first_us))
		return false;
	if (!m->first_us)
		m->first_us = now;
	return now - m->first_us < limit_ms * HV_US_PER_MS;
}

static enum job_step again(struct job *j, struct migration *m)
{
	/* Other repeats are not bounded, so they keep the deadline. */
	if (m->falls_back) {
		job_next_phase(j);
		j->permille = 0;
	}
	m->rpc = m->exists = m->falls_back = false;
	stuck_arm(m->watch, 0);
	stuck_memory_flows(m->watch, false);
	j->phase = LOOK;
	return job_wait(j, MIGRATE_PAUSE_MS);
}

/* The error of a connection that the watch has shut down gets no hint: it is not the cause. */
static enum job_step fail_with_error(struct job *j, const struct migration *m)
{
	_cleanup_free_ char *original = originals_migration_obstacle(j->xml, j->xml_len, m->error);
	char cause[STUCK_TEXT];
	const char *hint;

	if (original)
		return job_finish(j, HV_HYPERVISOR, "%s", original);
	stuck_say(m->watch, cause, sizeof(cause));
	hint = *cause ? "" : migrate_hint(m->error, !j->clear_text);
	if (!*cause && strstr(m->error, "unexpectedly closed the monitor")) /* the QEMU here runs */
		snprintf(cause, sizeof(cause),
			 "QEMU on %.100s ended: ", *j->target_name ? j->target_name : "the target");
	return job_finish(j, HV_HYPERVISOR, "%s%.*s%s", cause,
			  (int)(HV_TEXT_MAX - 1 - strlen(cause) - strlen(hint)),
			  m->error[0] ? m->error : "the migration that was under way failed", hint);
}

static enum job_step failed(struct job *j, const struct migration *m)
{
	switch ((int)m->why) {
	case HV_TIMEOUT:
		return job_time_out(j, "the migration");
	case HV_NO_CAPACITY: /* to the cluster the same as a write that has failed there */
		if (m->obstacle)
			return job_finish(j, HV_HYPERVISOR, "%s", m->obstacle);
		return job_finish(j, HV_HYPERVISOR, "on %s %s", j->target_name, m->room.lack);
	case HV_CANCELLED:
	case HV_SUPERSEDED:
		return lifecycle_cancelled(j);
	}
	if (m->steering.verdict != STEER_GO_ON)
		return steer_fail(&m->steering, j);
	return fail_with_error(j, m);
}

/*
 * The VM is no longer here. Only if libvirt confirms that it left by migration does the copy at the
 * target count: otherwise the VM may have gone on here and ended later, and that copy is outdated.
 */
static enum job_step gone(struct job *j, struct migration *m)
{
	const char *warning = steer_warning(&m->steering);

	j->cause = m->left ? HV__CAUSE__CAUSE_MIGRATED : domain_log_cause(j->name);
	if (j->cause != HV__CAUSE__CAUSE_MIGRATED)
		return job_finish(j, HV_NOT_FOUND,
				  "the VM is no longer on this host, and libvirt does not confirm "
				  "that it left by migration%s%s",
				  m->error[0] ? ": " : "", m->error);
	if (!j->paused_us) /* it left while no hypervisord watched, perhaps long ago */
		j->paused_us = domain_log_left_us(j->name, CLOCK_MONOTONIC);
	j->permille = 1000;
	j->phase = DELIVER;
	if (j->rounds)
		return via_copy_deliver(&m->copy, j);
	return job_finish(j, HV_OK, "%s%s%s", m->detour, *m->detour && *warning ? "; " : "",
			  warning);
}

/* The call is over. The job ends when libvirt reports where the VM is. */
static enum job_step settle(struct job *j, struct migration *m, const struct sight *s)
{
	switch (s->observed) {
	case HV__OBSERVED__OBSERVED_ABSENT:
		return gone(j, m);
	case HV__OBSERVED__OBSERVED_RUNNING:
		if (via_copy_is_broken(&m->copy) && !ends_early(j, m))
			return again(j, m);
		return once_more(j, m) ? again(j, m) : failed(j, m);
	case HV__OBSERVED__OBSERVED_PAUSED: /* one that the migration has paused must be resumed first */
		return j->paused_ok && m->exists && once_more(j, m) ? again(j, m) : failed(j, m);
	case HV__OBSERVED__OBSERVED_INCOMING:
	case HV__OBSERVED__OBSERVED_UNKNOWN:
	case _HV__OBSERVED_IS_INT_SIZE:
		break;
	}
	if (!job_expired(j))
		return job_wait(j, LIFECYCLE_AGAIN_MS);
	return job_finish(j, HV_TIMEOUT, "the VM's state after the migration is not known: %.300s",
			  s->text);
}

/*
 * libvirt may list the migration for a moment after the call, so "running" can be too early. It is
 * also too early if the VM was looked at before libvirt reported that no job is under way, because
 * a migration may have ended in between. So the next look decides.
 */
static enum job_step enter_settle(struct job *j, struct migration *m, const struct sight *s)
{
	uint64_t least = mono_us() + MIGRATE_SETTLE_MS * HV_US_PER_MS;

	j->phase = SETTLE;
	if (j->ended_us < j->began_us)
		j->ended_us = mono_us();
	if (j->deadline_us < least)
		j->deadline_us = least;
	if (s->observed != HV__OBSERVED__OBSERVED_ABSENT)
		return job_wait(j, MIGRATE_AGAIN_MS);
	return settle(j, m, s);
}

static enum job_step watch(struct job *j, struct migration *m, virDomainPtr d,
			   const struct sight *s)
{
	const struct progress *p = &m->steering.progress;
	bool abort;

	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return enter_settle(j, m, s);
	abort = m->why != HV_OK || via_copy_is_broken(&m->copy);
	atomic_store(&j->doing, abort ? "virDomainAbortJob" : "virDomainGetJobStats");
	if (abort)
		stuck_abort(m->watch);
	if (d)
		steer(d, &m->steering, abort);
	if (d && p->known && !p->migrating)
		return enter_settle(j, m, s);
	ends_early(j, m);
	if (!d || !p->known) /* a failed query does not mean that the migration is over */
		return job_wait(j, LIFECYCLE_AGAIN_MS);
	steer_show(&m->steering, j);
	watch_guest(j, m);
	j->ended_us = 0; /* the migration goes on, even if the call has ended */
	return job_wait(j, MIGRATE_PROGRESS_MS);
}

/*
 * A lost connection does not mean that the migration is lost: WATCH sees whether libvirt continues
 * it.
 */
static void call_ended(struct job *j, struct migration *m)
{
	bool severed = !m->call->ok && stuck_result(m->watch) != STUCK_FINE;
	enum steer_fallback fallback;
	struct call *call;

	take_steering(m);
	call = steal_ptr(m->call);
	j->began_us = call->began_us;
	j->ended_us = call->ended_us;
	j->paused_us = atomic_load(&call->paused_us);
	if (!call->ok)
		snprintf(m->error, sizeof(m->error), "%s", call->error);
	m->rpc = call->rpc;
	m->exists = call->exists;
	m->left = call->ok;
	fallback = steer_fallback(&m->steering, call->error, j->memory_address);
	if (severed && m->steering.own_network && m->steering.verdict == STEER_GO_ON)
		fallback = FALLBACK_NETWORK;
	if (stuck_result(m->watch) == STUCK_STALLED) /* another way would stall the guest again */
		fallback = FALLBACK_NONE;
	m->falls_back = fallback != FALLBACK_NONE;
	m->single |= fallback == FALLBACK_SINGLE;
	if (fallback == FALLBACK_NETWORK && m->why == HV_OK)
		leave_network(j, m, severed);
	migrate_call_put(call);
	j->phase = WATCH;
}

/*
 * Faults of this host's certificates are reported first, because libvirt's message would be less
 * clear.
 */
static char *tls_fault(const struct job *j)
{
	char host[HV_NAME_MAX + 1];

	if (j->clear_text)
		return NULL;
	pki_self_name("", host);
	return pki_fault("", host, pki_now_s());
}

/* A migration of an earlier hypervisord may be under way, so one failed query decides nothing. */
static enum job_step job_not_reported(struct job *j, struct migration *m, virDomainPtr d)
{
	char text[HV_TEXT_MAX];

	snprintf(text, sizeof(text), "libvirt does not report what it is doing with the VM: %s",
		 conn_error());
	if (job_lock_lacks_data() && job_lock_is_lost(d))
		return job_finish(j, HV_HYPERVISOR, JOB_LOCK_LOST_TEXT);
	if (!m->unsure_us)
		m->unsure_us = mono_us();
	if (mono_us() - m->unsure_us > MIGRATE_SETTLE_MS * HV_US_PER_MS)
		j->deadline_us = mono_us();
	return lifecycle_unsure(j, LIFECYCLE_AGAIN_MS, text);
}

/* libvirt would wait two minutes for its connection. A refusal shows that packets get through. */
static void check_path(const struct job *j, struct migration *m)
{
	char port[REACH_PORT_LEN];
	int err;

	if (!migrate_has_two_networks(j) || m->pathless)
		return;
	snprintf(port, sizeof(port), "%d", JOIN_PORT);
	err = reach(j->memory_address, port);
	if (!err || err == ECONNREFUSED)
		return;
	leave_network(j, m, false);
	m->single = false; /* the parallel connections were not at fault */
}

static enum job_step begin(struct job *j, struct migration *m, virDomainPtr d, struct conn *c,
			   const struct sight *s)
{
	_cleanup_message_ Hv__Carry *carry = NULL;
	_cleanup_free_ char *fault = NULL, *xml = live_xml(d, 0);
	struct progress p;

	if (xml && strstr(xml, "protocol='gluster'")) /* its bricks listen from port 49152, too */
		stuck_spare_links(m->watch);
	steer_read(d, &p);
	if (p.migrating) {
		m->steering.local_files = j->rounds || p.total > p.memory_total;
		/* Without a call there is no fallback, so only the guest's writes are worth an end. */
		stuck_arm(m->watch, p.total > p.memory_total ? STUCK_DISKS_MS : 0);
		if (p.total > p.memory_total)
			carry_room_begin(&m->room, j, xml);
		j->phase = WATCH;
		j->began_us = mono_us();
		return watch(j, m, d, s);
	}
	if (!p.known)
		return job_not_reported(j, m, d);
	m->unsure_us = 0;
	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (job_expired(j))
		return job_finish(j, HV_TIMEOUT, "the migration did not begin in time");
	if (freeze_pending(j->uuid))
		return job_finish(j, HV_BUSY, FREEZE_PENDING_TEXT);
	fault = tls_fault(j);
	if (fault)
		return job_finish(j, HV_REFUSED, "no encrypted migration: %s", fault);
	fault = replaced_disk_obstacle(j->uuid, xml);
	if (fault)
		return job_finish(j, HV_REFUSED, "%s", fault);
	if (!m->copy.owes && carry_send_is_due(&m->layers, j, xml)) {
		check_path(j, m);
		return carry_send_layers(&m->layers, j, d,
					 j->terms->own_network && !m->pathless ? j->memory_address
									       : "");
	}
	if (via_copy_is_broken(&m->copy) && !activate_disks(j, d, j->paused_ok))
		return JOB_DONE;
	if (!via_copy_is_ready(&m->copy, j, d))
		return m->copy.source_damaged ? job_finish(j, HV_REFUSED, "%s", m->copy.why)
					      : job_wait(j, MIGRATE_PROGRESS_MS);
	if (!target_prepares(j, virDomainGetConnect(d), m->copy.owes, &carry) ||
	    !activate_disks(j, d, j->paused_ok))
		return JOB_DONE;
	if (carry && !carry->via_copy) {
		carry_room_begin(&m->room, j, xml);
		turn_bitmap_add(j, d);
	}
	check_path(j, m);
	stuck_arm(m->watch, silence_limit_ms(j, m, carry && !carry->via_copy));
	m->call = migrate_call_start(
	    j, c, d, (struct call_wishes){s->defined, m->first_us > 0, m->single, m->pathless},
	    steal_ptr(carry));
	if (!m->call)
		return JOB_DONE;
	take_steering(m);
	j->began_us = mono_us();
	j->phase = CALLING;
	return job_wait(j, MIGRATE_PROGRESS_MS);
}

static enum job_step look(struct job *j, struct migration *m, virDomainPtr d, struct conn *c,
			  const struct sight *s)
{
	switch (s->observed) {
	case HV__OBSERVED__OBSERVED_ABSENT:
		return gone(j, m);
	case HV__OBSERVED__OBSERVED_INCOMING:
		return job_finish(j, HV_REFUSED, "the VM is arriving by migration");
	case HV__OBSERVED__OBSERVED_PAUSED:
		if (!j->paused_ok)
			return job_finish(
			    j, HV_REFUSED,
			    s->cause == HV__CAUSE__CAUSE_MIGRATED
				? "an earlier migration lost its libvirtd and left the VM paused"
				: "the VM is paused");
		break;
	case HV__OBSERVED__OBSERVED_RUNNING:
		break;
	case HV__OBSERVED__OBSERVED_UNKNOWN:
	case _HV__OBSERVED_IS_INT_SIZE:
		return lifecycle_unsure(j, LIFECYCLE_AGAIN_MS, s->text);
	}
	if (!d)
		return lifecycle_unsure(j, LIFECYCLE_AGAIN_MS, "libvirt does not find the VM");
	return m->layers.files ? carry_send_follow(&m->layers, j) : begin(j, m, d, c, s);
}

static enum job_step after_look(struct job *j, struct migration *m, virDomainPtr d, struct conn *c,
				const struct sight *s)
{
	switch (j->phase) {
	case LOOK:
		return look(j, m, d, c, s);
	case CALLING:
		if (d)
			steer_read(d, &(struct progress){0});
		return calling(j, m);
	case WATCH:
		return watch(j, m, d, s);
	default:
		return settle(j, m, s);
	}
}

enum job_step migrate_step(struct job *j, struct conn *c)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;
	struct migration *m;
	enum job_step step = JOB_DONE;
	struct sight s;

	if (!j->state) {
		j->state = m = hv_xcalloc(1, sizeof(*m));
		m->watch = stuck_begin(j->uuid, j->target_uri, j->memory_address,
				       j->terms->fallback_address, &j->cancel);
		via_copy_begin(&m->copy, j);
		steer_init(&m->steering, j);
	}
	m = j->state;
	if (!m->counted && m->steering.progress.sent) {
		m->counted = true;
		steer_count(+1);
	}
	if (j->phase == DELIVER)
		return via_copy_deliver(&m->copy, j);
	if (m->call && atomic_load(&m->call->handed_over)) {
		m->left = true;
		j->paused_us = atomic_load(&m->call->paused_us);
		j->ended_us = mono_us();
		j->observed = HV__OBSERVED__OBSERVED_ABSENT;
		return gone(j, m);
	}
	if (m->call && atomic_load(&m->call->ended))
		call_ended(j, m);
	/* Once an abort has had its time, the job asks itself: a question that hangs then ends it. */
	if (m->call && (m->why == HV_OK || !job_expired(j)))
		return calling(j, m);
	conn_lease(c, &lease);
	if (!lifecycle_look(j, lease.v, &s, &step))
		return step;
	d = virDomainLookupByUUIDString(lease.v, j->uuid);
	step = after_look(j, m, d, c, &s);
	if (step == JOB_DONE && d && s.observed != HV__OBSERVED__OBSERVED_ABSENT)
		via_copy_stop(&m->copy, d);
	return step;
}
