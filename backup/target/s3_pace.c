/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/target/s3_pace.h"

#include "base/clock.h"
#include "base/text.h"

#include <gcrypt.h>
#include <pthread.h>
#include <sys/param.h>
#include <sys/queue.h>

#define FIRST_PAUSE_US ((uint64_t)s3_first_pause_ms * HV_US_PER_MS)
#define DOUBLINGS 5U			      /* up to 16 s */
#define SHORT_OUTAGE_US (60 * FIRST_PAUSE_US) /* 30 s outlast the restart of a server */
#define OPTIONAL_US (20 * FIRST_PAUSE_US)
#define RETRY_AFTER_MAX_US (600 * FIRST_PAUSE_US)
/* A transfer's first bytes only fill buffers, also on a dead line. */
#define STEADY_US (4 * FIRST_PAUSE_US)
/* On a slow line a single try can take longer than the outage's limit. */
#define TRIES_MIN 5
/* A server that has never answered is likely a mistake in the location, which is reported soon. */
#define TRIES_AT_FIRST 2
#define ANSWERS_A_LANE 8U

unsigned s3_first_pause_ms = 500;
_Thread_local bool target_call_optional;
_Atomic bool target_was_away;

struct waiter {
	pthread_cond_t wake;
	TAILQ_ENTRY(waiter) link;
};

TAILQ_HEAD(waiters, waiter);

struct s3_pace {
	const struct target *target;
	pthread_mutex_t lock; /* of all below */
	struct waiters queue;
	pthread_cond_t given_up;
	unsigned window, running, answers;
	uint64_t round, next_us, given_up_us;
	bool has_answered;
	/* Of the outage; there is none without a failed round. */
	unsigned failed_rounds;
	uint64_t since_us;
	bool by_server;
	char *why;
};

struct s3_pace *s3_pace_new(const struct target *target)
{
	struct s3_pace *p = hv_xcalloc(1, sizeof(*p));

	*p = (struct s3_pace){.target = target,
			      .lock = PTHREAD_MUTEX_INITIALIZER,
			      .given_up = PTHREAD_COND_INITIALIZER,
			      .window = S3_LANES,
			      .why = hv_xstrdup("the line to the server is busy")};
	TAILQ_INIT(&p->queue);
	return p;
}

void s3_pace_free(struct s3_pace *p)
{
	if (p)
		free(p->why);
	free(p);
}

static uint64_t limit_us(const struct s3_pace *p)
{
	return p->target->outage_s ? p->target->outage_s * HV_US_PER_S : SHORT_OUTAGE_US;
}

/* The second half is left to chance, so that hosts which have failed together do not return so. */
static uint64_t pause_us(unsigned failures)
{
	uint64_t half_us = (FIRST_PAUSE_US << MIN(failures - 1, DOUBLINGS)) / 2, chance;

	gcry_create_nonce(&chance, sizeof(chance));
	return half_us + chance % (half_us + 1);
}

static void wake_first(struct s3_pace *p)
{
	if (!TAILQ_EMPTY(&p->queue))
		pthread_cond_signal(&TAILQ_FIRST(&p->queue)->wake);
}

static uint64_t end_us(const struct s3_tries *t)
{
	return target_call_optional ? t->first_us + OPTIONAL_US : UINT64_MAX;
}

/* A request has a limit of its own too, for a file that fails while others are answered. */
static bool is_over(const struct s3_tries *t)
{
	const struct s3_pace *p = t->pace;

	return p->given_up_us > t->first_us || mono_us() >= end_us(t) ||
	       (t->count >= TRIES_MIN && t->lost_us > 2 * limit_us(p));
}

static void wait_until(const struct s3_tries *t, pthread_cond_t *cond, uint64_t until_us)
{
	uint64_t us = MIN(until_us, end_us(t));
	struct timespec until = {(time_t)(us / HV_US_PER_S), (long)(us % HV_US_PER_S * 1000)};

	if (us == UINT64_MAX)
		pthread_cond_wait(cond, &t->pace->lock);
	else
		pthread_cond_clockwait(cond, &t->pace->lock, CLOCK_MONOTONIC, &until);
}

static bool await_turn(const struct s3_tries *t)
{
	_cleanup_free_ struct waiter *self = hv_xcalloc(1, sizeof(*self));
	struct s3_pace *p = t->pace;
	bool over;

	pthread_cond_init(&self->wake, NULL);
	TAILQ_INSERT_TAIL(&p->queue, self, link);
	while (!(over = is_over(t))) {
		bool is_next = TAILQ_FIRST(&p->queue) == self && p->running < p->window;

		if (is_next && mono_us() >= p->next_us)
			break;
		wait_until(t, &self->wake, is_next ? p->next_us : UINT64_MAX);
	}
	TAILQ_REMOVE(&p->queue, self, link);
	pthread_cond_destroy(&self->wake);
	wake_first(p);
	return !over;
}

static void explain(const struct s3_tries *t, char **why)
{
	_cleanup_free_ char *own = steal_ptr(*why);
	const struct s3_pace *p = t->pace;
	bool with_line = p->given_up_us > t->first_us;
	uint64_t minutes = (mono_us() - (with_line ? p->since_us : t->first_us)) / HV_US_PER_S / 60;
	const char *cause = with_line || !own ? p->why : own;

	*why = minutes ? hv_xasprintf("%s; given up after %u min", cause, (unsigned)minutes)
		       : hv_xstrdup(cause);
}

bool s3_pace_begin(struct s3_tries *t, char **ret_why)
{
	struct s3_pace *p = t->pace;

	pthread_mutex_lock(&p->lock);
	if (!t->count)
		t->first_us = mono_us();
	while (!is_over(t) && mono_us() < t->next_us)
		wait_until(t, &p->given_up, t->next_us);
	t->in_window = await_turn(t);
	if (t->in_window) {
		p->running++;
		t->count++;
		t->round = p->round;
		t->began_us = mono_us();
	} else {
		explain(t, ret_why);
	}
	pthread_mutex_unlock(&p->lock);
	return t->in_window;
}

static void leave_window(struct s3_tries *t)
{
	t->pace->running -= t->in_window;
	t->in_window = false;
	wake_first(t->pace);
}

/* A long transfer leaves the window, or the renewal of a lock would wait behind it. */
void s3_pace_moved(struct s3_tries *t)
{
	struct s3_pace *p = t->pace;

	if (mono_us() - t->began_us < STEADY_US)
		return;
	pthread_mutex_lock(&p->lock);
	if (!p->by_server) /* a failing server may take all bytes before it refuses them */
		p->failed_rounds = 0;
	leave_window(t);
	pthread_mutex_unlock(&p->lock);
	if (p->target->moved)
		p->target->moved();
}

void s3_pace_answered(struct s3_tries *t)
{
	struct s3_pace *p = t->pace;

	pthread_mutex_lock(&p->lock);
	p->has_answered = true;
	p->failed_rounds = 0;
	if (p->window < S3_LANES && ++p->answers >= MIN(p->window, ANSWERS_A_LANE)) {
		p->window++;
		p->answers = 0;
	}
	leave_window(t);
	pthread_mutex_unlock(&p->lock);
}

/* The last try comes when the outage has reached its limit, and no later. */
static uint64_t after_pause(const struct s3_pace *p, uint64_t us)
{
	uint64_t at_us = mono_us() + us;

	return p->failed_rounds ? MIN(at_us, p->since_us + limit_us(p)) : at_us;
}

static void hold_line(struct s3_pace *p, uint64_t us)
{
	uint64_t at_us = after_pause(p, us);

	p->next_us = MAX(p->next_us, at_us);
}

static bool is_hopeless(const struct s3_pace *p, const struct s3_tries *t)
{
	if (!p->has_answered && !p->target->outage_s)
		return p->failed_rounds >= TRIES_AT_FIRST;
	/* Only a long transfer has left the window. */
	return t->began_us >= p->since_us + limit_us(p) &&
	       (t->in_window || p->failed_rounds >= TRIES_MIN);
}

static void fail_round(struct s3_pace *p, const struct s3_tries *t, struct s3_failure failure)
{
	p->round++;
	p->answers = 0;
	p->by_server = failure.by_server;
	text_set(&p->why, failure.why);
	if (p->failed_rounds++ == 0) {
		p->since_us = mono_us();
		p->window = MIN(p->window, p->running) / 2 + 1;
		return;
	}
	p->window = 1;
	if (is_hopeless(p, t)) {
		p->given_up_us = mono_us();
		pthread_cond_broadcast(&p->given_up);
	} else {
		hold_line(p, pause_us(p->failed_rounds));
	}
}

void s3_pace_failed(struct s3_tries *t, struct s3_failure failure)
{
	uint64_t asked_us = MIN(failure.retry_after_s, UINT32_MAX) * HV_US_PER_S,
		 now_us = mono_us();
	struct s3_pace *p = t->pace;

	asked_us = MIN(asked_us, RETRY_AFTER_MAX_US);
	pthread_mutex_lock(&p->lock);
	p->has_answered |= failure.by_server;
	/* A server that takes no lock file any more must not slow a restore down. */
	if (!target_call_optional && t->round == p->round)
		fail_round(p, t, failure);
	if (!target_call_optional && asked_us)
		hold_line(p, asked_us + pause_us(1));
	t->next_us = after_pause(p, asked_us + pause_us(asked_us ? 1 : t->count));
	t->next_us = MAX(t->next_us, now_us + FIRST_PAUSE_US / 2);
	t->lost_us += t->next_us - t->began_us;
	leave_window(t);
	pthread_mutex_unlock(&p->lock);
}
