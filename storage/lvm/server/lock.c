/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One thread gets the lock from the log and returns it. The others only take turns while this host has it. */
#include "storage/lvm/server/server.h"

#include "base/thread.h"

#define LOOK_MS 100
#define PATHS_MS 10000
#define LINGER_MS 30   /* changes come in bursts, and each new lock costs two entries of the log */
#define SLICE_MS 500   /* then other hosts get their turn */
#define QUEUE_MS 500   /* of one wait at clusterd */
#define REPEAT_MS 5000 /* the log may have dropped this host from its queue */
#define FOLDER_MS 200  /* for so long a waiting change may keep others out of its folder */
#define GUEST_MS                                                                                   \
	30000 /* a guest's call that gave up comes again, and the log must count its whole wait */
#define RETURN_MS 1000 /* for a caller that was sent away */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

static struct {
	bool asked;   /* the log may count this host as holder or waiter */
	bool granted; /* a thread may take it */
	bool taken, is_reading;
	unsigned waiting, guests_waiting, turns;
	uint64_t granted_ms, given_ms;
	uint64_t failing_ms; /* since when the log gives no answer; or 0 */
	uint64_t guest_until_ms;
	uint64_t serial;
} lock;

/* Callers that got ESTALE. */
static struct deferred {
	pid_t caller;
	enum { SENT_AWAY, WAITS, HAS_TURN, HAS_FAILED } state;
	uint64_t until_ms;
} deferred[256];

static void wait_ms(unsigned ms)
{
	const uint64_t us = mono_us() + ms * HV_US_PER_MS;
	const struct timespec until = {(time_t)(us / HV_US_PER_S), (long)(us % HV_US_PER_S * 1000)};

	pthread_cond_clockwait(&changed, &mutex, CLOCK_MONOTONIC, &until);
}

/* ---- callers that must not wait inside a folder */

static bool is_pending(const struct deferred *d)
{
	return d->caller && (d->state == WAITS || mono_ms() < d->until_ms);
}

static struct deferred *own_deferral(void)
{
	for (struct deferred *d = deferred; d < deferred + ARRAY_SIZE(deferred); d++)
		if (d->caller == request.caller && is_pending(d))
			return d;
	return NULL;
}

static bool any_deferred(unsigned state)
{
	for (const struct deferred *d = deferred; d < deferred + ARRAY_SIZE(deferred); d++)
		if (d->state == state && is_pending(d))
			return true;
	return false;
}

static bool defer(void)
{
	struct deferred *oldest = NULL;

	for (struct deferred *d = deferred; d < deferred + ARRAY_SIZE(deferred); d++)
		if (!is_pending(d) && (!oldest || d->until_ms < oldest->until_ms))
			oldest = d;
	if (oldest)
		*oldest = (struct deferred){request.caller, SENT_AWAY, mono_ms() + RETURN_MS};
	return oldest != NULL;
}

/* ---- taking turns */

static bool slice_is_over(void)
{
	return lock.turns && mono_ms() >= lock.granted_ms + SLICE_MS;
}

static bool is_free_for(enum urgency urgency)
{
	return lock.granted && !lock.taken && !slice_is_over() && !any_deferred(HAS_TURN) &&
	       (urgency == FOR_GUEST || !lock.guests_waiting);
}

static bool refuse_without_log(void)
{
	return refuse(ENOLCK, "storage %s cannot be changed without clusterd and a quorum",
		      server.name);
}

static bool may_wait(enum urgency urgency, uint64_t since_ms)
{
	if (urgency == FOR_NAME && (mono_ms() >= since_ms + FOLDER_MS || any_deferred(WAITS)) &&
	    defer())
		return refuse_plainly(ESTALE);
	if (lock.failing_ms && mono_ms() >= MAX(lock.failing_ms, since_ms) + NO_QUORUM_MS)
		return refuse_without_log();
	return true;
}

/* A queue that moves is progress for those who wait in it. */
static void tell_progress(uint64_t *told)
{
	const uint64_t mark = log_facts().serial + lock.given_ms;

	if (mark == *told)
		return;
	*told = mark;
	pthread_mutex_unlock(&mutex);
	request_advanced();
	pthread_mutex_lock(&mutex);
}

static bool await_turn(enum urgency urgency)
{
	const uint64_t since_ms = mono_ms();
	uint64_t told = 0;
	bool ok = true;

	lock.waiting++;
	lock.guests_waiting += urgency == FOR_GUEST;
	pthread_cond_broadcast(&changed);
	while (ok && !is_free_for(urgency) && (ok = may_wait(urgency, since_ms))) {
		wait_ms(LOOK_MS);
		tell_progress(&told);
		ok = request_goes_on();
	}
	lock.waiting--;
	lock.guests_waiting -= urgency == FOR_GUEST;
	lock.turns += ok;
	if (!ok && urgency == FOR_GUEST && !lock.granted)
		lock.guest_until_ms = mono_ms() + GUEST_MS;
	return ok;
}

void lock_await(void)
{
	GUARD(&mutex);
	struct deferred *d = own_deferral();

	if (!d || d->state != SENT_AWAY)
		return;
	d->state = WAITS;
	d->state = await_turn(FOR_WORK) ? HAS_TURN : HAS_FAILED;
	d->until_ms = mono_ms() + RETURN_MS;
}

/* The kernel repeats a call only once, so a caller that comes back late is not sent away again. */
static struct deferred end_deferral(void)
{
	struct deferred own = {0};

	for (struct deferred *d = deferred; d < deferred + ARRAY_SIZE(deferred); d++) {
		if (request.caller && d->caller == request.caller) {
			own = *d;
			*d = (struct deferred){0};
		}
	}
	return own;
}

bool lock_take(enum urgency urgency)
{
	GUARD(&mutex);
	const struct deferred own = end_deferral();

	if (is_pending(&own) && own.state == HAS_FAILED)
		return request_goes_on() && refuse_without_log();
	if (urgency == FOR_NAME && (own.caller || !request.caller))
		urgency = FOR_WORK;
	if (!(own.state == HAS_TURN && lock.granted && !lock.taken) && !await_turn(urgency))
		return false;
	lock.taken = true;
	return true;
}

void lock_give(void)
{
	GUARD(&mutex);

	lock.taken = false;
	lock.given_ms = mono_ms();
	pthread_cond_broadcast(&changed);
}

void lock_note_serial(uint64_t serial)
{
	GUARD(&mutex);

	lock.serial = serial;
}

bool lock_is_idle(void)
{
	GUARD(&mutex);

	return !lock.asked && !lock.waiting;
}

/* ---- the keeper, which has the mutex except while it waits */

static bool guest_waits(void)
{
	return lock.guests_waiting || mono_ms() < lock.guest_until_ms;
}

static bool is_wanted(void)
{
	return lock.waiting || guest_waits() || any_deferred(SENT_AWAY);
}

/* False: there is no answer. */
static bool ask(Hv__LunRequest *r, bool *ret_has_lock)
{
	_cleanup_message_ Hv__LunAnswer *answer = NULL;

	pthread_mutex_unlock(&mutex);
	answer = log_try(r);
	if (!answer)
		request_pause();
	pthread_mutex_lock(&mutex);
	if (answer || !lock.failing_ms)
		lock.failing_ms = answer ? 0 : mono_ms();
	*ret_has_lock = answer && answer->has_lock;
	return answer != NULL;
}

/* Only the answer to a LOCK counts, since a look may show an old state. */
static bool acquire(void)
{
	while (is_wanted()) {
		const uint64_t until_ms = mono_ms() + REPEAT_MS;
		const bool for_growth = guest_waits();
		bool has, answers = ask(LOG_REQUEST(LOCK, .for_growth = for_growth), &has);

		if (has)
			return true;
		while (answers && !has && is_wanted() && mono_ms() < until_ms &&
		       for_growth == guest_waits())
			answers = ask(LOG_REQUEST(LOOK, .wait_ms = QUEUE_MS), &has);
	}
	return false;
}

static void *read_luns(void *unused)
{
	members_await();
	pthread_mutex_lock(&mutex);
	lock.is_reading = false;
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&mutex);
	return NULL;
}

/* A host without paths would hang with the lock, and be fenced. Until a thread has it, it can be returned. */
static bool has_paths(void)
{
	const uint64_t until_ms = mono_ms() + PATHS_MS;

	if (!lock.is_reading)
		lock.is_reading = thread_start(read_luns, NULL);
	while (lock.is_reading && mono_ms() < until_ms)
		wait_ms(LOOK_MS);
	return !lock.is_reading;
}

static void lend(void)
{
	lock.granted = true;
	lock.turns = 0;
	lock.guest_until_ms = 0;
	lock.granted_ms = lock.given_ms = mono_ms();
	pthread_cond_broadcast(&changed);
	while (lock.taken || any_deferred(HAS_TURN) ||
	       (!slice_is_over() && (is_wanted() || mono_ms() < lock.given_ms + LINGER_MS)))
		wait_ms(LINGER_MS);
	lock.granted = false;
}

void *lock_keeper(void *unused)
{
	pthread_mutex_lock(&mutex);
	for (;;) {
		bool has;

		while (!is_wanted())
			pthread_cond_wait(&changed, &mutex);
		lock.asked = has_paths();
		if (lock.asked && acquire() && has_paths())
			lend();
		while (lock.asked)
			lock.asked = !ask(LOG_REQUEST(UNLOCK, .serial = lock.serial), &has);
		lock.serial = 0;
	}
	return NULL;
}
