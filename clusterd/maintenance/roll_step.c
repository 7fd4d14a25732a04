/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/maintenance/roll_step.h"

#include "base/clock.h"
#include "base/text.h"
#include "base/utf8.h"
#include "clusterd/host_control.h"
#include "clusterd/maintenance/move_survey.h"
#include "clusterd/process/logging.h"
#include "clusterd/maintenance/storage_server.h"
#include "proto/code_list.h"
#include "proto/message.h"
#include "resource/controller/maintenance/roll.h"

#include <stdio.h>

#define POLL_US HV_US_PER_S
#define FORECAST_LIMIT_MS 45000

/* Exit statuses of host-control. */
enum { NO_PROGRAM = 3, NEEDS_REBOOT = 10, STILL_RUNS = 11 };

struct work {
	hv_op_id op; /* 0: none */
	enum op_kind kind;
	struct host_control *call;
	struct move_survey *survey;
	struct forecast_job *forecast;
	uint64_t next_us;  /* not before then is host-control called, or a result repeated */
	bool has_program;  /* CHECK: `text` is its path, and what it would install */
	bool reboots_only; /* CHECK: it needs no program, but none may be running */
	bool late;	   /* UPDATE: its time is over */
	char *needed;	   /* UPDATE: why the quorum needs this host; NULL: it does not */
	char foreign[HV_NAME_MAX + 1]; /* a guest that a reboot would end; "": none */
	uint32_t timeout_s;
	Hv__DrillForecast *times; /* CHECK of a drill */
	uint64_t starve_until_us; /* REBOOT of a drill */
	bool done;
	enum hv_rc rc;
	bool reboot_asked;
	char text[HV_TEXT_MAX], output[ROLL_OUTPUT_MAX + 1];
	uint64_t mark;
};

struct roll_step {
	qb_loop_t *loop;
	hv_node_id self;
	char *boot_id;
	struct forecaster *forecaster;
	struct roll_step_ops ops;
	void *user;
	struct work work;
};

static void set_result(struct work *w, enum hv_rc rc, const char *text)
{
	_cleanup_free_ char *copy = hv_xstrdup(text); /* may be w->text */

	utf8_copy_lines(w->text, sizeof(w->text), copy, strlen(copy));
	hv_text_flatten(w->text);
	w->rc = rc;
	w->done = true;
	w->next_us = 0;
	log_notice("op %llu: %s: %s%s%s", (unsigned long long)w->op, op_kind_name(w->kind),
		   hv_rc_name(rc), *w->text ? ": " : "", w->text);
}

/* ---- host-control */

static void tell_last_line(struct roll_step *s)
{
	char line[ROLL_OUTPUT_MAX + 1], shown[96];
	size_t len = strlen(s->work.output);
	const char *last;

	memcpy(line, s->work.output, len + 1);
	while (len && line[len - 1] == '\n')
		line[--len] = '\0';
	last = strrchr(line, '\n') ? strrchr(line, '\n') + 1 : line;
	utf8_copy_lines(shown, sizeof(shown), last, strlen(last));
	s->ops.progress(s->user, s->work.op, shown);
}

static void update_said(struct roll_step *s, int status)
{
	struct work *w = &s->work;
	_cleanup_free_ char *late = NULL;

	w->reboot_asked = status == NEEDS_REBOOT;
	if (status == STILL_RUNS && w->needed && !*w->output)
		snprintf(w->output, sizeof(w->output), "%s", w->needed);
	if (status == 0 || status == NEEDS_REBOOT) {
		set_result(w, HV_OK, w->text);
	} else if (status != STILL_RUNS && status != HOST_CONTROL_FAILED) {
		set_result(w, status == NO_PROGRAM ? HV_NOT_FOUND : HV_FAILED, w->text);
	} else if (w->late) {
		late = hv_xasprintf("after %u s %s; it is not killed", w->timeout_s, w->text);
		set_result(w, HV_TIMEOUT, late);
	} else { /* host-control itself may be missing for a moment, while it is upgraded */
		tell_last_line(s);
		w->next_us = mono_us() + POLL_US;
	}
}

static void on_said(void *user, int status, const char *output)
{
	struct roll_step *s = user;
	struct work *w = &s->work;
	size_t first = strcspn(output, "\n");
	const char *rest = output + first + (output[first] != '\0');

	w->call = NULL;
	utf8_copy_lines(w->text, sizeof(w->text), output, first);
	utf8_copy_lines(w->output, sizeof(w->output), rest, strlen(rest));
	if (w->kind == OP_ROLL_UPDATE)
		update_said(s, status);
	else if (w->kind == OP_ROLL_CHECK &&
		 (status == 0 || (status == NO_PROGRAM && w->reboots_only)))
		w->has_program = true;
	else if (status == NO_PROGRAM || status == STILL_RUNS)
		set_result(w, status == NO_PROGRAM ? HV_NOT_FOUND : HV_BUSY, w->text);
	else
		set_result(w, status ? HV_FAILED : HV_OK, w->text);
	s->ops.wake(s->user);
}

static void call(struct roll_step *s, const char *verb, const char *argument)
{
	s->work.call =
	    host_control_start(s->loop, (const char *const[]){verb, argument, NULL}, on_said, s);
}

/* ---- the forecast */

static void forecast_done(void *user, Hv__ForecastAnswer *answer, const char *failure)
{
	struct roll_step *s = user;
	_cleanup_buffer_ struct buffer text = {0};

	s->work.forecast = NULL;
	if (failure) {
		set_result(&s->work, HV_INTERNAL, failure);
	} else {
		s->work.times = answer->drill ? message_copy(&answer->drill->base) : NULL;
		buffer_printf(&text, "%s", answer->text);
		if (answer->rc == HV_OK && s->work.survey->unchecked)
			buffer_printf(&text, "; VMs whose local files were not checked: %zu",
				      s->work.survey->unchecked);
		if (answer->rc == HV_OK && *s->work.foreign)
			buffer_printf(&text,
				      "; a reboot ends VMs that are not the cluster's, such as %s",
				      s->work.foreign);
		if (answer->rc == HV_OK && s->work.has_program && !s->work.reboots_only)
			buffer_printf(&text, "; program: %s", s->work.text);
		set_result(&s->work, answer->rc, text.data);
	}
	s->ops.wake(s->user);
}

static bool survey_is_done(struct roll_step *s, const struct cluster *c)
{
	struct work *w = &s->work;
	struct view v;

	if (!w->survey)
		w->survey = move_survey_new(s->loop, c, s->self, s->ops.wake, s->user);
	return !w->survey->n_vms || (s->ops.view(s->user, &v) && move_survey_look(w->survey, &v));
}

static void ask_forecast(struct roll_step *s, const struct cluster *c)
{
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	Hv__ForecastRoll roll = HV__FORECAST_ROLL__INIT;
	const struct forecast_order order = {
	    .lane = FORECAST_COMMAND, .question = &q, .done = forecast_done, .user = s};

	if (!survey_is_done(s, c))
		return;
	roll.obstacles = s->work.survey->obstacles;
	roll.node = (char *)cluster_node(c, s->self)->name;
	roll.restart_vms = cluster_roll(c)->restart_vms;
	roll.drill = cluster_roll(c)->drill.order != NULL;
	roll.detect_us = roll.drill ? s->ops.detect_us(s->user) : 0;
	q.limit_ms = FORECAST_LIMIT_MS;
	q.body_case = HV__FORECAST_QUESTION__BODY_ROLL;
	q.roll = &roll;
	s->work.forecast = forecaster_start(s->forecaster, c, &order);
	if (!s->work.forecast)
		s->work.next_us = mono_us() + POLL_US;
}

/* ---- the steps */

/* Why the quorum needs this host; NULL: it does not. The caller frees. */
static char *why_needed(const struct roll_step *s, const struct cluster *c)
{
	hv_node_id without[HV_MAX_NODES] = {s->self};
	size_t count = 1;
	const char *doubted = NULL;

	for (size_t i = 0; i < cluster_node_count(c) && count < HV_MAX_NODES; i++) {
		const struct node *n = cluster_node_at(c, i);

		if (n->id != s->self && roll_doubts_vote(c, n)) {
			without[count++] = n->id;
			doubted = n->name;
		}
	}
	if (cluster_node_count(c) == 1 || s->ops.keeps_quorum(s->user, without, count))
		return NULL;
	if (!doubted)
		return hv_xstrdup(
		    "the other hosts would have no quorum without it: see 'hvcluster quorum'");
	return hv_xasprintf(
	    "the other hosts would have no quorum without it and %s, whose update program may "
	    "still run: see that it has ended, then 'hvcluster host resume %s'",
	    doubted, doubted);
}

/* False: the step has its result. An update that makes no reboot may still restart corosync. */
static bool may_go_down(struct roll_step *s, const struct cluster *c)
{
	const struct roll *r = cluster_roll(c);
	bool reboots = r->reboot != HV__ROLL_REBOOT__REBOOT_NEVER;
	const char *vm = reboots ? s->ops.foreign_vm(s->user, c) : NULL;
	_cleanup_free_ char *text = NULL, *needed = why_needed(s, c);

	snprintf(s->work.foreign, sizeof(s->work.foreign), "%s", vm ? vm : "");
	if (r->restart_vms)
		vm = NULL;
	if (cluster_node_count(c) == 1 && reboots)
		text = hv_xstrdup("it is the cluster's only host, which needs --reboot never");
	else if (needed)
		text = steal_ptr(needed);
	else if (vm && r->drill.order)
		text = hv_xasprintf("the VM %s, which is not the cluster's, runs there", vm);
	else if (vm)
		text = hv_xasprintf("a reboot would shut down the VM %s, which is not the "
				    "cluster's; that needs --restart-vms",
				    vm);
	if (text)
		set_result(&s->work, HV_REFUSED, text);
	return !text;
}

static void check_for_drill(struct roll_step *s, const struct cluster *c)
{
	const char *server = storage_server_find(),
		   *uncopied = cluster_node(c, s->self)->setup.uncopied_vms;
	_cleanup_free_ char *text = NULL;

	if (server)
		text = hv_xasprintf("it serves a storage (%s), on which VMs may depend", server);
	else if (uncopied && *uncopied)
		text = hv_xstrdup("it has the only copy of a VM's firmware state");
	if (text)
		set_result(&s->work, HV_REFUSED, text);
	else if (may_go_down(s, c))
		ask_forecast(s, c);
}

static void check(struct roll_step *s, const struct cluster *c)
{
	s->work.reboots_only = cluster_roll(c)->reboot == HV__ROLL_REBOOT__REBOOT_ONLY;
	if (cluster_roll(c)->drill.order)
		check_for_drill(s, c);
	else if (!s->work.has_program)
		call(s, "check", s->work.reboots_only ? NULL : "sources");
	else if (may_go_down(s, c))
		ask_forecast(s, c);
}

/* The program is not started, nor after a reboot, while a host or the witness is in trouble. */
static void update(struct roll_step *s, const struct cluster *c, const struct operation *op,
		   uint64_t now_us)
{
	_cleanup_free_ char *obstacle = roll_obstacle(c);
	char id[48];

	/* With the date, because a cluster that is set up anew has the same ids again. */
	snprintf(id, sizeof(id), "%llu-%llu", (unsigned long long)op->id,
		 (unsigned long long)op->wall_ms);
	s->work.timeout_s = op->timeout_s;
	s->work.late = now_us >= op->began_us + op->timeout_s * HV_US_PER_S;
	free(s->work.needed);
	s->work.needed = why_needed(s, c);
	call(s, obstacle || s->work.needed || s->work.late ? "look" : "update", id);
}

/* A watchdog that takes twice its timeout is no proof. Until then the host's checks are repeated. */
static void starve(struct roll_step *s, const struct cluster *c)
{
	uint32_t limit_ms = 2 * cluster_node(c, s->self)->watch.watchdog_ms;
	struct work *w = &s->work;

	if (!limit_ms) {
		set_result(w, HV_REFUSED, "it feeds no watchdog any more");
		return;
	}
	if (!w->starve_until_us) {
		log_warning("drill: the watchdog is not fed any more, and will reset this host");
		w->starve_until_us = mono_us() + limit_ms * HV_US_PER_MS;
	}
	if (roll_step_starves(s))
		w->next_us = mono_us() + POLL_US / 4;
	else
		set_result(w, HV_FAILED, "its watchdog has not reset it within twice its timeout");
}

bool roll_step_starves(const struct roll_step *s)
{
	return s && !s->work.done && mono_us() < s->work.starve_until_us;
}

static void reboot(struct roll_step *s, const struct cluster *c)
{
	const char *boot = cluster_roll(c)->turn.boot;
	_cleanup_free_ char *obstacle = roll_obstacle(c);

	if (!boot || strcmp(boot, s->boot_id) != 0)
		set_result(&s->work, HV_OK, "it has rebooted");
	else if (obstacle)
		set_result(&s->work, HV_TRY_AGAIN, obstacle);
	else if (!may_go_down(s, c))
		return;
	else if (cluster_roll(c)->drill.order)
		starve(s, c);
	else
		call(s, "reboot", NULL);
}

static void propose_result(struct roll_step *s, const struct operation *op)
{
	struct work *w = &s->work;
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;

	if (s->ops.pending(s->user, w->mark))
		return;
	r.op = op->id;
	r.codes = CODE_KNOWN;
	r.attempt = op->attempt;
	r.node = s->self;
	r.rc = w->rc;
	r.text = w->text;
	r.output = w->output;
	r.drill = w->times;
	r.reboot_asked = w->reboot_asked;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	w->mark = s->ops.propose(s->user, &ev);
	w->next_us = mono_us() + POLL_US;
}

static void drop(struct roll_step *s)
{
	host_control_cancel(s->work.call);
	forecast_cancel(s->work.forecast);
	move_survey_free(s->work.survey);
	free(s->work.needed);
	message_freep(&s->work.times);
	s->work = (struct work){0};
}

uint64_t roll_step_look(struct roll_step *s, const struct cluster *c, uint64_t now_us)
{
	const struct operation *op = cluster_op(c, cluster_roll(c)->step_op);
	struct work *w = &s->work;

	if (w->op && (!op || op->id != w->op))
		drop(s);
	if (!op || op->node != s->self || cluster_barrier(c) ||
	    cluster_node(c, s->self)->state != NODE_ONLINE || w->call || w->forecast)
		return 0;
	if (mono_us() < w->next_us)
		return w->next_us;
	w->op = op->id;
	w->kind = op->kind;
	w->next_us = 0;
	if (!w->done && op->kind == OP_ROLL_CHECK)
		check(s, c);
	else if (!w->done && op->kind == OP_ROLL_UPDATE)
		update(s, c, op, now_us);
	else if (!w->done)
		reboot(s, c);
	if (w->done)
		propose_result(s, op);
	else if (w->survey && !w->forecast) /* not `next_us`, which would put off a reply */
		return mono_us() + POLL_US;
	return w->next_us;
}

struct roll_step *roll_step_new(qb_loop_t *loop, hv_node_id self, const char *boot_id,
				struct forecaster *forecaster, const struct roll_step_ops *ops,
				void *user)
{
	struct roll_step *s = hv_xcalloc(1, sizeof(*s));

	s->loop = loop;
	s->self = self;
	s->boot_id = hv_xstrdup(boot_id);
	s->forecaster = forecaster;
	s->ops = *ops;
	s->user = user;
	return s;
}

void roll_step_free(struct roll_step *s)
{
	if (!s)
		return;
	drop(s);
	free(s->boot_id);
	free(s);
}
