/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/migrate.h"

#include "hypervisor/compat/target.h"
#include "hypervisor/running/activate.h"
#include "hypervisor/running/domain_log.h"
#include "hypervisor/guest/freeze.h"
#include "hypervisor/migration/handover.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/migration/migrate_hint.h"
#include "hypervisor/job/pool.h"
#include "hypervisor/migration/reach.h"
#include "hypervisor/migration/stuck.h"
#include "pki/nodes.h"
#include "proto/clock.h"

#include <errno.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { LOOK, CALLING, WATCH, SETTLE };

/* A call to libvirt, shared by its threads and its job; the last user frees it. */
struct call {
	atomic_uint users;
	struct conn *conn;
	char *uri;
	char *host; /* the host in `uri` */
	char port[REACH_PORT_LEN];
	char *name;   /* the name that the certificate of the target's QEMU must have */
	char *memory; /* the URI to which QEMU sends the guest; NULL: libvirt chooses it */
	bool clear_text, repeat;
	unsigned int flags;
	char uuid[HV_UUID_LEN + 1], vm_name[HV_NAME_MAX + 1];
	atomic_bool handed_over; /* handover.h */
	/* written by the thread, valid once `ended` is set */
	atomic_bool ended;
	bool ok, rpc; /* rpc: a libvirtd has ended or could not be reached */
	bool exists;  /* the target's libvirt still has a domain of this VM */
	char error[HV_TEXT_MAX];
	uint64_t began_us, ended_us;
};

/* The job's state between steps. */
struct migration {
	struct call *call;
	struct stuck_watch *watch;
	enum hv_rc why;	     /* why the migration is to end early; HV_OK: it is not */
	uint64_t aborted_us; /* when virDomainAbortJob() was last called */
	uint64_t poll_us;    /* when libvirt is next asked for the progress of `call` */
	char error[HV_TEXT_MAX];
	bool rpc, exists;  /* of the error, see struct call */
	bool left;	   /* libvirt has answered that the VM is at the target */
	uint64_t first_us; /* when a call first failed for one of these two reasons */
};

static void (*wake_job)(const char *uuid);

void migrate_init(void (*wake)(const char *uuid))
{
	wake_job = wake;
}

/* ---- the call and its thread */

static void call_put(struct call *call)
{
	if (!call || atomic_fetch_sub(&call->users, 1) > 1)
		return;
	free(call->uri);
	free(call->host);
	free(call->name);
	free(call->memory);
	free(call);
}

/* QEMU is reached by its address, but its certificate has the node's name. */
static int migrate_to(virDomainPtr d, const struct call *call)
{
	virTypedParameterPtr p = NULL;
	int n = 0, max = 0, r = 0;

	if (!call->clear_text)
		r = virTypedParamsAddString(&p, &n, &max, VIR_MIGRATE_PARAM_TLS_DESTINATION,
					    call->name);
	if (r == 0 && call->memory)
		r = virTypedParamsAddString(&p, &n, &max, VIR_MIGRATE_PARAM_URI, call->memory);
	if (r == 0)
		r = virDomainMigrateToURI3(d, call->uri, p, (unsigned)n, call->flags);
	virTypedParamsFree(p, n);
	return r;
}

static void add_hint(struct call *call)
{
	const char *hint = migrate_hint(call->error, !call->clear_text);
	size_t len = strlen(call->error), room = sizeof(call->error) - strlen(hint) - 1;

	snprintf(call->error + (len < room ? len : room), strlen(hint) + 1, "%s", hint);
}

/*
 * False: the call has failed before libvirt was asked. Checked for repeated calls only: libvirtd
 * logs a useless error for each connection that is closed without a request.
 */
static bool target_reached(struct call *call)
{
	int err = reach(call->host, call->port);

	if (err == 0)
		return true;
	call->began_us = call->ended_us = mono_us();
	call->rpc = err == ECONNREFUSED;
	snprintf(call->error, sizeof(call->error),
		 "libvirtd of %.100s (port %s) cannot be reached: %s", call->host, call->port,
		 strerror(err));
	return false;
}

/* The whole migration, on a connection of its own. */
static void migrate(struct call *call)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;
	const virError *e;

	if (call->repeat && !target_reached(call))
		return;
	conn_lease(call->conn, &lease);
	d = lease.v ? virDomainLookupByUUIDString(lease.v, call->uuid) : NULL;
	call->began_us = mono_us();
	call->ok = d && migrate_to(d, call) == 0;
	call->ended_us = mono_us();
	if (call->ok)
		return;
	e = virGetLastError();
	call->rpc = !lease.v || (e && e->domain == VIR_FROM_RPC);
	call->exists = conn_domain_exists(e, call->vm_name);
	snprintf(call->error, sizeof(call->error), "%s%s",
		 call->rpc ? "a libvirtd ended during the migration: " : "", conn_error());
	add_hint(call);
}

static void on_handover(void *user)
{
	struct call *call = user;

	atomic_store(&call->handed_over, true);
	wake_job(call->uuid);
}

static void *run_watch(void *data)
{
	struct call *call = data;

	handover_watch(
	    &(struct handover){call->vm_name, call->uuid, &call->ended, on_handover, call});
	call_put(call);
	return NULL;
}

static void *run_call(void *data)
{
	struct call *call = data;

	atomic_fetch_add(&call->users, 1);
	if (!thread_start(run_watch, call))
		atomic_fetch_sub(&call->users, 1);
	migrate(call);
	atomic_store(&call->ended, true);
	wake_job(call->uuid);
	call_put(call);
	return NULL;
}

/* The URI has no port: libvirt adds it. */
static char *memory_uri(const char *address)
{
	if (!*address)
		return NULL;
	return hv_xasprintf(strchr(address, ':') ? "tcp://[%s]" : "tcp://%s", address);
}

static struct call *call_start(struct job *j, struct conn *c, bool defined, bool repeat)
{
	struct call *call = hv_xcalloc(1, sizeof(*call));

	atomic_store(&call->users, 2);
	call->conn = c;
	call->uri = hv_xstrdup(j->target_uri);
	memcpy(call->uuid, j->uuid, sizeof(call->uuid));
	memcpy(call->vm_name, j->name, sizeof(call->vm_name));
	call->flags = VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_PAUSED |
		      VIR_MIGRATE_ABORT_ON_ERROR | VIR_MIGRATE_AUTO_CONVERGE;
	if (j->unsafe)
		call->flags |= VIR_MIGRATE_UNSAFE;
	if (!j->clear_text)
		call->flags |= VIR_MIGRATE_TLS;
	call->clear_text = j->clear_text;
	call->repeat = repeat;
	reach_address(j->target_uri, &call->host, call->port);
	call->name = hv_xstrdup(*j->target_name ? j->target_name : call->host);
	call->memory = memory_uri(j->memory_address);
	/*
	 * A definition moves with the VM, because it may keep the state of its TPM
	 * (undefine_running() in lifecycle.c).
	 */
	if (defined)
		call->flags |= VIR_MIGRATE_UNDEFINE_SOURCE | VIR_MIGRATE_PERSIST_DEST;
	if (thread_start(run_call, call))
		return call;
	atomic_store(&call->users, 1);
	call_put(call);
	return NULL;
}

void migrate_release(struct job *j)
{
	struct migration *m = j->state;

	if (!m)
		return;
	call_put(m->call);
	stuck_end(m->watch);
	free(m);
	j->state = NULL;
}

/* ---- progress */

struct progress {
	bool known;	/* libvirt has reported the VM's current job */
	bool migrating; /* the job is a migration to another host */
	unsigned long long total, remaining, bps;
	unsigned long long iteration;
};

static void get_progress(virDomainPtr d, struct progress *ret)
{
	virTypedParameterPtr p = NULL;
	int n = 0, type = VIR_DOMAIN_JOB_NONE, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

	memset(ret, 0, sizeof(*ret));
	if (virDomainGetJobStats(d, &type, &p, &n, 0) != 0)
		return;
	ret->known = true;
	virTypedParamsGetInt(p, n, VIR_DOMAIN_JOB_OPERATION, &operation);
	ret->migrating =
	    type != VIR_DOMAIN_JOB_NONE && operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_DATA_TOTAL, &ret->total);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_DATA_REMAINING, &ret->remaining);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_MEMORY_BPS, &ret->bps);
	virTypedParamsGetULLong(p, n, VIR_DOMAIN_JOB_MEMORY_ITERATION, &ret->iteration);
	virTypedParamsFree(p, n);
}

/*
 * The remainder grows when the guest writes memory that was sent already; the progress shown never
 * shrinks.
 */
static void show_progress(struct job *j, const struct progress *p)
{
	uint32_t permille;

	if (p->total == 0 || p->remaining > p->total)
		return;
	permille = (uint32_t)((p->total - p->remaining) * 999 / p->total);
	if (permille > j->permille)
		j->permille = permille;
	snprintf(j->progress, sizeof(j->progress), "pass %llu, %llu of %llu MiB to go, %llu MiB/s",
		 p->iteration ? p->iteration : 1, p->remaining >> 20, p->total >> 20, p->bps >> 20);
}

/* ---- steps */

/* A migration that was cancelled or took too long is aborted, by a call every second. */
static void end_early(struct job *j, struct migration *m, virDomainPtr d)
{
	uint64_t now = mono_us();

	if (m->why == HV_OK) {
		if (atomic_load(&j->cancel))
			m->why = atomic_load(&j->superseded) ? HV_SUPERSEDED : HV_CANCELLED;
		else if (job_expired(j))
			m->why = HV_TIMEOUT;
		else
			return;
		/* Only once, so that the job ends. */
		j->deadline_us = now + MIGRATE_SETTLE_MS * HV_US_PER_MS;
	}
	if (d && now - m->aborted_us >= HV_US_PER_S) {
		atomic_store(&j->doing, "virDomainAbortJob");
		virDomainAbortJob(d);
		m->aborted_us = now;
	}
}

/*
 * A restarted libvirtd is back in a moment, so the call is repeated here instead of costing one of
 * the cluster's attempts. The next call may also fail because the target has not yet cleared away
 * its part of the first one. A target that the VM has just left needs time for the same.
 */
static bool once_more(const struct job *j, struct migration *m)
{
	uint64_t now = mono_us(), limit_ms = m->exists ? MIGRATE_REMAINS_MS : MIGRATE_RETRY_MS;

	if ((!m->rpc && !m->exists && !m->first_us) || m->why != HV_OK || atomic_load(&j->cancel))
		return false;
	if (!m->first_us)
		m->first_us = now;
	return now - m->first_us < limit_ms * HV_US_PER_MS;
}

static enum job_step again(struct job *j, struct migration *m)
{
	m->rpc = m->exists = false;
	j->phase = LOOK;
	return job_wait(j, MIGRATE_PAUSE_MS);
}

static enum job_step failed(struct job *j, const struct migration *m)
{
	char stuck[STUCK_TEXT];

	switch ((int)m->why) {
	case HV_TIMEOUT:
		return job_finish(j, HV_TIMEOUT,
				  "the migration did not end in time and was aborted");
	case HV_CANCELLED:
	case HV_SUPERSEDED:
		return lifecycle_cancelled(j);
	}
	stuck_say(m->watch, stuck, sizeof(stuck));
	return job_finish(j, HV_HYPERVISOR, "%s%s", stuck,
			  m->error[0] ? m->error : "the migration that was under way failed");
}

/*
 * The VM is no longer here. Only if libvirt confirms that it left by migration does the copy at the
 * target count: otherwise the VM may have gone on here and ended later, and that copy is outdated.
 */
static enum job_step gone(struct job *j, const struct migration *m)
{
	j->cause = m->left ? HV__CAUSE__CAUSE_MIGRATED : domain_log_cause(j->name);
	if (j->cause != HV__CAUSE__CAUSE_MIGRATED)
		return job_finish(j, HV_NOT_FOUND,
				  "the VM is no longer on this host, and libvirt does not confirm "
				  "that it left by migration%s%s",
				  m->error[0] ? ": " : "", m->error);
	j->permille = 1000;
	return job_finish(j, HV_OK, "%s", "");
}

/* The call is over. The job ends when libvirt reports where the VM is. */
static enum job_step settle(struct job *j, struct migration *m, const struct sight *s)
{
	switch (s->observed) {
	case HV__OBSERVED__OBSERVED_ABSENT:
		return gone(j, m);
	case HV__OBSERVED__OBSERVED_RUNNING:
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
	struct progress p = {0};

	if (s->observed == HV__OBSERVED__OBSERVED_ABSENT)
		return enter_settle(j, m, s);
	if (d)
		get_progress(d, &p);
	if (p.known && !p.migrating)
		return enter_settle(j, m, s);
	end_early(j, m, d);
	if (!p.known) /* a failed query does not mean that the migration is over */
		return job_wait(j, LIFECYCLE_AGAIN_MS);
	show_progress(j, &p);
	j->ended_us = 0; /* the migration goes on, even if the call has ended */
	return job_wait(j, MIGRATE_PROGRESS_MS);
}

/*
 * A lost connection does not mean that the migration is lost: WATCH sees whether libvirt continues
 * it.
 */
static void call_ended(struct job *j, struct migration *m)
{
	struct call *call = steal_ptr(m->call);

	j->began_us = call->began_us;
	j->ended_us = call->ended_us;
	if (!call->ok)
		snprintf(m->error, sizeof(m->error), "%s", call->error);
	m->rpc = call->rpc;
	m->exists = call->exists;
	m->left = call->ok;
	call_put(call);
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

static enum job_step begin(struct job *j, struct migration *m, virDomainPtr d, struct conn *c,
			   const struct sight *s)
{
	_cleanup_free_ char *fault = NULL;
	struct progress p;

	get_progress(d, &p);
	if (p.migrating) {
		j->phase = WATCH;
		j->began_us = mono_us();
		return watch(j, m, d, s);
	}
	if (!p.known)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS,
				       "libvirt does not report what it is doing with the VM");
	if (atomic_load(&j->cancel))
		return lifecycle_cancelled(j);
	if (job_expired(j))
		return job_finish(j, HV_TIMEOUT, "the migration did not begin in time");
	if (freeze_pending(j->uuid))
		return job_finish(j, HV_BUSY, FREEZE_PENDING_TEXT);
	fault = tls_fault(j);
	if (fault)
		return job_finish(j, HV_REFUSED, "no encrypted migration: %s", fault);
	if (!target_accepts(j, virDomainGetConnect(d)) || !activate_disks(j, d, j->paused_ok))
		return JOB_DONE;
	m->call = call_start(j, c, s->defined, m->first_us > 0);
	if (!m->call)
		return job_finish(j, HV_LIMIT, "no thread could be made for the migration");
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
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, s->text);
	}
	if (!d)
		return lifecycle_again(j, LIFECYCLE_AGAIN_MS, "libvirt does not find the VM");
	return begin(j, m, d, c, s);
}

enum job_step migrate_step(struct job *j, struct conn *c)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;
	struct migration *m;
	enum job_step step = JOB_DONE;
	uint64_t now_us = mono_us();
	struct sight s;

	if (!j->state) {
		j->state = m = hv_xcalloc(1, sizeof(*m));
		m->watch = stuck_begin(j->uuid, j->target_uri, &j->cancel);
	}
	m = j->state;
	if (m->call && atomic_load(&m->call->handed_over)) {
		m->left = true;
		j->ended_us = mono_us();
		j->observed = HV__OBSERVED__OBSERVED_ABSENT;
		return gone(j, m);
	}
	if (m->call && atomic_load(&m->call->ended))
		call_ended(j, m);
	/* Events come just before the handover, when a question could block for all of it. */
	if (m->call && !atomic_load(&j->cancel) && now_us < m->poll_us &&
	    m->poll_us < j->deadline_us)
		return job_wait(j, (uint32_t)((m->poll_us - now_us) / HV_US_PER_MS) + 1);
	m->poll_us = now_us + MIGRATE_PROGRESS_MS * HV_US_PER_MS;
	conn_lease(c, &lease);
	if (!lifecycle_look(j, lease.v, &s, &step))
		return step;
	d = virDomainLookupByUUIDString(lease.v, j->uuid);
	switch (j->phase) {
	case LOOK:
		return look(j, m, d, c, &s);
	case CALLING:
		if (d) {
			struct progress p;

			get_progress(d, &p);
			show_progress(j, &p);
		}
		end_early(j, m, d);
		return job_wait(j, MIGRATE_PROGRESS_MS);
	case WATCH:
		return watch(j, m, d, &s);
	default:
		return settle(j, m, &s);
	}
}
