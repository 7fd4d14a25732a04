/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/forecaster.h"

#include "clusterd/process/logging.h"
#include "clusterd/requests/forecast_process.h"
#include "proto/message.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#define SPARE_MS 10000

struct forecast_job {
	struct forecast_job *next;
	struct lane *lane;
	void (*done)(void *user, Hv__ForecastAnswer *answer,
		     const char *failure); /* NULL: cancelled */
	void *user;
	const char *kind;
	uint32_t limit_ms;
	ProtobufCBinaryData question;
	struct forecast_state *state, *before;
	struct forecast_process process; /* pid 0: there is none */
	bool listens;			 /* to the line of a process that stays */
	Hv__ForecastAnswer *answer;	 /* of such a process */
	qb_loop_timer_handle timer;
	char *failure;
};

struct lane {
	qb_loop_t *loop;
	struct forecast_job *jobs; /* the first one runs */
	size_t count;
	bool background, keeps_spare;
	struct forecast_process spare;
	qb_loop_timer_handle spare_timer;
};

struct forecaster {
	struct lane lanes[FORECAST_LANES];
};

static void begin(struct forecast_job *job);

static void drop_spare(void *user)
{
	struct lane *lane = user;

	lane->spare_timer = 0;
	forecast_process_dismiss(&lane->spare);
}

/* For a script's next command. */
static void keep_spare(struct lane *lane, struct forecast_process *p)
{
	lane->spare = *p;
	*p = (struct forecast_process){0};
	qb_loop_timer_add(lane->loop, QB_LOOP_LOW, SPARE_MS * QB_TIME_NS_IN_MSEC, lane, drop_spare,
			  &lane->spare_timer);
}

/* Takes the job out of its lane, and reaps or keeps its process. NULL: there is no answer. */
static Hv__ForecastAnswer *take_out(struct forecast_job *job)
{
	struct forecast_job **link = &job->lane->jobs;
	_cleanup_free_ char *failure = NULL;
	Hv__ForecastAnswer *answer;

	while (*link != job)
		link = &(*link)->next;
	*link = job->next;
	job->lane->count--;
	if (job->timer)
		qb_loop_timer_del(job->lane->loop, job->timer);
	if (!job->process.child)
		return NULL;
	qb_loop_poll_del(job->lane->loop, child_fd(job->process.child));
	if (job->answer) {
		keep_spare(job->lane, &job->process);
		return steal_ptr(job->answer);
	}
	if (job->listens)
		qb_loop_poll_del(job->lane->loop, job->process.line);
	answer = forecast_process_reap(&job->process, &failure);
	if (!job->failure)
		job->failure = steal_ptr(failure);
	return answer;
}

static void job_free(struct forecast_job *job)
{
	forecast_state_unref(job->state);
	forecast_state_unref(job->before);
	free(job->question.data);
	free(job->failure);
	free(job);
}

static struct forecast_process take_spare(struct lane *lane)
{
	const struct forecast_process spare = lane->spare;

	if (lane->spare_timer)
		qb_loop_timer_del(lane->loop, lane->spare_timer);
	lane->spare_timer = 0;
	lane->spare = (struct forecast_process){0};
	return spare;
}

static void finish(struct forecast_job *job)
{
	_cleanup_message_ Hv__ForecastAnswer *answer = take_out(job);
	_cleanup_free_ char *failure =
	    answer ? NULL : hv_xasprintf("the forecast has failed: %s", job->failure);

	if (job->next)
		begin(job->next);
	if (job->done && failure)
		log_error("%s (%s, at entry %llu); failovers do not depend on it", failure,
			  job->kind, (unsigned long long)job->state->index);
	if (job->done)
		job->done(job->user, answer, failure);
	job_free(job);
}

static int32_t on_ended(int32_t fd, int32_t revents, void *job)
{
	finish(job);
	return 0;
}

/* Of a process that was killed or has died, on_ended() follows. */
static int32_t on_line(int32_t fd, int32_t revents, void *user)
{
	struct forecast_job *job = user;

	qb_loop_poll_del(job->lane->loop, fd);
	job->listens = false;
	if (job->done && !job->failure)
		job->answer = forecast_process_take_answer(&job->process);
	if (job->answer)
		finish(job);
	return 0;
}

/* The time is over, or the process could not be started. */
static void on_timer(void *user)
{
	struct forecast_job *job = user;

	job->timer = 0;
	if (!job->process.child) {
		finish(job);
		return;
	}
	job->failure = hv_xasprintf("it had no result after %u s", job->limit_ms / 1000);
	child_kill(job->process.child);
}

static void begin(struct forecast_job *job)
{
	Hv__ForecastJob m = HV__FORECAST_JOB__INIT;
	qb_loop_t *loop = job->lane->loop;
	int err;

	m.question = job->question;
	m.state = &job->state->message;
	m.before = job->before ? &job->before->message : NULL;
	m.parent = (uint32_t)getpid();
	m.background = job->lane->background;
	m.stays = job->lane->keeps_spare;
	job->process = take_spare(job->lane);
	err = forecast_process_start(&m, &job->process);
	if (err)
		job->failure = hv_xasprintf("its process cannot be started: %s", strerror(err));
	else
		qb_loop_poll_add(loop, QB_LOOP_MED, child_fd(job->process.child), POLLIN, job,
				 on_ended);
	job->listens = !err && job->process.line >= 0;
	if (job->listens)
		qb_loop_poll_add(loop, QB_LOOP_MED, job->process.line, POLLIN, job, on_line);
	qb_loop_timer_add(loop, QB_LOOP_MED, err ? 0 : job->limit_ms * QB_TIME_NS_IN_MSEC, job,
			  on_timer, &job->timer);
}

/* Jobs about the same state share it. */
static struct forecast_state *state_of(const struct forecaster *f, const struct cluster *c,
				       const struct forecast_order *order)
{
	if (order->with_xml)
		return forecast_state_with_xml(c);
	if (order->excerpt)
		return forecast_state_of_excerpt(c, order->excerpt);
	for (const struct lane *lane = f->lanes; lane < f->lanes + FORECAST_LANES; lane++)
		for (const struct forecast_job *job = lane->jobs; job; job = job->next)
			if (job->state->index == cluster_index(c) &&
			    job->state->digest == cluster_digest(c))
				return forecast_state_ref(job->state);
	return forecast_state_new(c);
}

struct forecast_job *forecaster_start(struct forecaster *f, const struct cluster *c,
				      const struct forecast_order *order)
{
	const Hv__ForecastQuestion *q = order->question;
	struct lane *lane = &f->lanes[order->lane];
	struct forecast_job *job, **link = &lane->jobs;

	hv_assert(q->body_case && q->limit_ms);
	if (lane->count >= FORECAST_QUEUE_MAX)
		return NULL;
	job = hv_xcalloc(1, sizeof(*job));
	*job = (struct forecast_job){
	    .lane = lane,
	    .done = order->done,
	    .user = order->user,
	    .kind = protobuf_c_message_descriptor_get_field(q->base.descriptor, q->body_case)->name,
	    .limit_ms = q->limit_ms,
	    .question = message_pack(&q->base),
	    .state = state_of(f, c, order),
	    .before = forecast_state_ref(order->before)};
	while (*link)
		link = &(*link)->next;
	*link = job;
	if (lane->count++ == 0)
		begin(job);
	return job;
}

static void discard(struct forecast_job *job)
{
	_cleanup_message_ Hv__ForecastAnswer *answer = NULL;

	answer = take_out(job);
	job_free(job);
}

void forecast_cancel(struct forecast_job *job)
{
	if (!job)
		return;
	job->done = NULL;
	if (job->process.child)
		child_kill(job->process.child); /* on_ended() follows */
	if (job != job->lane->jobs)
		discard(job);
}

struct forecaster *forecaster_new(qb_loop_t *loop)
{
	struct forecaster *f = hv_xcalloc(1, sizeof(*f));

	for (size_t i = 0; i < FORECAST_LANES; i++)
		f->lanes[i] =
		    (struct lane){.loop = loop,
				  .background = i == FORECAST_BACKGROUND || i == FORECAST_DRY_RUN,
				  .keeps_spare = i == FORECAST_EFFECTS};
	return f;
}

void forecaster_free(struct forecaster *f)
{
	if (!f)
		return;
	for (struct lane *lane = f->lanes; lane < f->lanes + FORECAST_LANES; lane++) {
		struct forecast_process spare = take_spare(lane);

		forecast_process_dismiss(&spare);
		for (struct forecast_job *job = lane->jobs, *next; job; job = next) {
			next = job->next;
			discard(job);
		}
	}
	free(f);
}
