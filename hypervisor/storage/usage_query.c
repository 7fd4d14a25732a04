/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The host query USAGE: runs `vm-files usage`, and replies within the client's time whatever the
 * storage does.
 *
 * Metrics ask about all VMs several times a minute, and on slow storage that survey takes longer than
 * they wait. So it goes on after the reply, and its result serves the next queries.
 */
#include "base/clock.h"
#include "hypervisor/query/query.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/task/files.h"

#include <pthread.h>
#include <stdatomic.h>

#define WAIT_MAX_MS 30000 /* below the query's time limit */
#define SURVEYS_MAX 16	  /* a child that hangs in the kernel cannot be killed, and counts on */
#define WHOLE_MAX_MS 120000
#define REST_FACTOR 20 /* the storage gets so many times the survey's time before the next */
#define REST_MAX_MS 60000
#define AGE_MAX_MS 600000

static atomic_uint surveys;

/* The latest survey of all VMs. */
static struct {
	pthread_mutex_t lock;
	ProtobufCBinaryData packed;
	uint64_t ended_ms, took_ms;
	bool outlasts; /* its successor goes on without a client */
} whole = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* NULL: there is none, or with `fresh` the next one is due. */
static Hv__Usage *whole_get(bool fresh)
{
	Hv__Usage *usage = NULL;
	uint64_t age_ms;

	pthread_mutex_lock(&whole.lock);
	age_ms = mono_ms() - whole.ended_ms;
	if (whole.packed.data && age_ms < AGE_MAX_MS &&
	    (!fresh || whole.outlasts ||
	     (age_ms < REST_MAX_MS && age_ms < REST_FACTOR * whole.took_ms)))
		usage = message_unpack(&hv__usage__descriptor, whole.packed);
	pthread_mutex_unlock(&whole.lock);
	if (usage)
		usage->age_ms = age_ms;
	return usage;
}

static void whole_keep(const Hv__Usage *usage, uint64_t took_ms)
{
	pthread_mutex_lock(&whole.lock);
	free(whole.packed.data);
	whole.packed = message_pack(&usage->base);
	whole.ended_ms = mono_ms();
	whole.took_ms = took_ms;
	pthread_mutex_unlock(&whole.lock);
}

/* Returns the former value. */
static bool whole_set_outlasts(bool outlasts)
{
	bool was;

	pthread_mutex_lock(&whole.lock);
	was = whole.outlasts;
	whole.outlasts = outlasts;
	pthread_mutex_unlock(&whole.lock);
	return was;
}

static void reply_late(struct query *q, bool all)
{
	_cleanup_message_ Hv__Usage *usage = all ? whole_get(false) : NULL;

	if (usage)
		query_reply(q, HV_OK, &usage->base);
	else
		query_reply(
		    q,
		    query_fail(q, HV_TIMEOUT, "hvcluster storage", "the storage does not answer"),
		    NULL);
}

static void survey(struct query *q, bool all, uint32_t wait_ms)
{
	_cleanup_program_ struct program *p = vm_files_start("usage", &q->head->usage->base);
	_cleanup_message_ Hv__Usage *usage = NULL;
	uint64_t began_ms = mono_ms();
	enum hv_rc rc;

	if (!program_wait(p, wait_ms)) {
		reply_late(q, all);
		if (all && !whole_set_outlasts(true)) {
			program_wait(p, WHOLE_MAX_MS);
			whole_set_outlasts(false);
		}
		program_kill(p);
		while (!program_wait(p, WAIT_MAX_MS))
			;
	}
	usage = program_error(p) ? NULL : vm_files_output(p, &hv__usage__descriptor);
	rc = usage ? HV_OK
		   : query_fail(q, HV_IO, "hvcluster storage", "%s",
				program_error(p) ? program_error(p) : "there are too many disks");
	if (usage && all)
		whole_keep(usage, mono_ms() - began_ms);
	query_reply(q, rc, usage ? &usage->base : NULL);
}

enum hv_rc query_usage(struct query *q, const Hv__UsageQuery *request, Hv__Usage *reply _unused_)
{
	bool all = !*q->head->vm && !*request->storage;
	_cleanup_message_ Hv__Usage *recent = all ? whole_get(true) : NULL;

	if (!q->head->usage)
		return query_fail(q, HV_BAD_INPUT, NULL, "the query is malformed");
	if (recent) {
		query_reply(q, HV_OK, &recent->base);
		return HV_OK;
	}
	for (size_t i = 0; i < q->head->usage->n_storages; i++) {
		Hv__UsagePlace *storage = q->head->usage->storages[i];

		message_freep(&storage->pool);
		storage->pool = host_way_to_storage(storage->place);
	}
	if (atomic_fetch_add(&surveys, 1) < SURVEYS_MAX)
		survey(q, all, request->wait_ms < WAIT_MAX_MS ? request->wait_ms : WAIT_MAX_MS);
	else
		reply_late(q, all);
	atomic_fetch_sub(&surveys, 1);
	return HV_OK;
}
