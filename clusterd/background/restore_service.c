/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/restore_service.h"

#include "base/clock.h"
#include "clusterd/clusterd_priv.h"
#include "clusterd/replica/presence.h"
#include "clusterd/requests/command.h"
#include "clusterd/requests/forecaster.h"
#include "clusterd/requests/task_host.h"
#include "clusterd/background/restorer.h"
#include "proto/message.h"
#include "proto/restore_remarks.h"
#include "proto/tags.h"
#include "resource/controller/admission.h"
#include "resource/controller/replica/query.h"
#include "resource/placement/restore_hold.h"

#define JUDGE_MS 40000
#define OVERRUN_MS 5000 /* for the forecast to notice its deadline */

struct restore_service {
	struct restorer restorer;
	struct replica_world world;
	/* The check of the planned step: */
	size_t sites_asked;
	struct presence presence;
	struct forecast_job *job;
};

static void drop_check(struct restore_service *s)
{
	s->sites_asked = 0;
	presence_done(&s->presence);
	forecast_cancel(steal_ptr(s->job));
}

/* After a power cut a storage may be back later than the hosts. */
static bool lacks_storage(const struct cluster *c, Hv__VmTask *task)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};

	return task && task_host_check(c, task, &plan) != HV_OK;
}

static void prepare(const struct cluster *c, Hv__Command *inner, Hv__RestoreStep *step)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	enum hv_rc rc = command_prepare(c, inner, &plan);

	restorer_warn(step, plan.warning);
	if (rc == HV_OK)
		return;
	step->passing = lacks_storage(c, step->task);
	restorer_refuse(step, rc, plan.text);
}

/* ---- paired sites. The plan has asked them too, but may be hours old. */

static bool is_said_off(const struct restore_list *l, const struct peer_site *site)
{
	return l->off && (tags_have(l->off, site->name) ||
			  (site->cluster && *site->cluster && tags_have(l->off, site->cluster)));
}

static void leave_stopped(Hv__RestoreStep *step, const char *site, const char *doubt)
{
	_cleanup_free_ char *text = hv_xasprintf(
	    "site %s %s, so it is left stopped here. Start it only when it is off there", site,
	    doubt);

	restorer_warn(step, text);
	restorer_refuse(step, HV_OK, REMARK_SITE_MAY_RUN);
}

/* False: its answer is awaited. The plan of a recovery has dealt with the sites that are silent. */
static bool ask_site(struct restore_service *s, const struct cluster *c, Hv__RestoreStep *step)
{
	const struct restore_list *l = cluster_op(c, step->op)->restore;
	bool needs_answer = !l->recovery && !restore_item_find(l, step->uuid)->ran_here;
	_cleanup_message_ Hv__ReplicaPeer *peer = site_peer_at(c, s->sites_asked);
	const struct peer_site *site = cluster_peer_site(c, peer->name);
	_cleanup_message_ Hv__SiteResponse *answer = NULL;

	if (!site_is_paired(site) || is_said_off(l, site) || (site->problem && !needs_answer)) {
		presence_done(&s->presence);
		return true;
	}
	answer = presence_ask(&s->presence, &s->world, peer, step->uuid, mono_us());
	if (!answer)
		return false;
	if (answer->presence && answer->presence->runs)
		leave_stopped(step, site->name, "runs it");
	else if (!answer->presence && needs_answer)
		leave_stopped(step, site->name, "cannot tell whether it runs it");
	return true;
}

/* ---- survive */

static void on_judged(void *user, Hv__ForecastAnswer *verdict, const char *failure)
{
	struct clusterd *d = user;
	Hv__RestoreStep *step = d->restores->restorer.planned->restore_step;

	d->restores->job = NULL;
	if (failure)
		restorer_refuse(step, HV_INTERNAL, failure);
	else if (verdict->rc == HV_CANCELLED)
		restorer_refuse(step, HV_TRY_AGAIN,
				"it could not be checked against 'survive' in time");
	else if (verdict->rc != HV_OK)
		restorer_refuse(step, verdict->rc, verdict->text);
	else
		restorer_warn(step, verdict->text);
	driver_wake(d->driver);
}

static struct forecast_job *judge(struct clusterd *d, const struct cluster *c, Hv__Command *inner)
{
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	const struct forecast_order order = {
	    .lane = FORECAST_COMMAND, .question = &q, .done = on_judged, .user = d};

	q.limit_ms = JUDGE_MS + OVERRUN_MS;
	q.until_us = mono_us() + JUDGE_MS * HV_US_PER_MS;
	q.body_case = HV__FORECAST_QUESTION__BODY_SURVIVE;
	q.survive = inner;
	return forecaster_start(control_forecaster(d->control), c, &order);
}

/* ---- the service */

static bool check(void *user, const struct cluster *c, Hv__Command *cmd, bool fresh)
{
	struct clusterd *d = user;
	struct restore_service *s = d->restores;
	Hv__RestoreStep *step = cmd->restore_step;
	Hv__Command inner = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;

	if (step->start) {
		start.name = cluster_vm(c, step->uuid)->name;
		inner.body_case = HV__COMMAND__BODY_VM_START;
		inner.vm_start = &start;
	} else if (step->task) {
		inner.body_case = HV__COMMAND__BODY_VM_TASK;
		inner.vm_task = step->task;
	} else {
		return true;
	}
	if (fresh) {
		drop_check(s);
		prepare(c, &inner, step);
	}
	for (; step->start && s->sites_asked < site_peer_count(c); s->sites_asked++)
		if (!ask_site(s, c, step))
			return false;
	if (cmd->judged_at || !(step->start || step->task) || !admission_concerns(c, &inner))
		return !s->job;
	s->job = judge(d, c, &inner);
	cmd->judged_at = s->job ? cluster_index(c) : 0;
	return false;
}

void restore_service_stop(struct clusterd *d)
{
	if (!d->restores)
		return;
	drop_check(d->restores);
	restorer_done(&d->restores->restorer);
	free(steal_ptr(d->restores));
}

uint64_t restore_service_reconcile(struct clusterd *d, bool current)
{
	const struct restorer_ops ops = {clusterd_intake_ops.propose, clusterd_intake_ops.pending,
					 check};
	const struct cluster *c = driver_cluster(d->driver);
	uint64_t now_us, due_us;

	if (!current || !c->backups.restores.count ||
	    driver_status(d->driver)->coordinator != driver_self(d->driver)) {
		restore_service_stop(d);
		return 0;
	}
	if (!d->restores) {
		d->restores = hv_xcalloc(1, sizeof(*d->restores));
		d->restores->world = (struct replica_world){d->loop, d->options->hypervisord,
							    clusterd_replica_ops, d};
	}
	now_us = driver_now_us(d->driver);
	due_us = restorer_reconcile(&d->restores->restorer, c, now_us, &ops, d);
	if (!d->restores->restorer.planned)
		drop_check(d->restores);
	return due_us ? mono_us() + (due_us - now_us) : 0;
}
