/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that wait for a forecast. */
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/what_if_request.h"
#include "proto/message.h"

#define WHAT_IF_LIMIT_MS 45000		 /* the client waits a minute */
#define RESPONSE_MAX (HV_IPC_MAX - 1024) /* leaves room for the note and the host's name */

struct later {
	struct later *next;
	struct control *ctl;
	uint64_t client;
	struct forecast_job *job;
};

static void done(void *user, Hv__ForecastAnswer *answer, const char *failure)
{
	struct control *ctl = ((struct later *)user)->ctl;
	uint64_t client = ((struct later *)user)->client;
	Hv__ControlResponse *r = answer ? answer->response : NULL;
	struct view v;

	free(CLIENT_TAKE(ctl->later, client));
	if (!control_view(ctl, client, &v))
		return;
	if (!r || hv__control_response__get_packed_size(r) > RESPONSE_MAX) {
		control_refuse(ctl, client, &v, HV_INTERNAL, FORECAST_FAILED_HINT,
			       failure ? failure : "the forecast's answer is too large");
	} else {
		if (r->body_case == HV__CONTROL_RESPONSE__BODY_WHAT_IF)
			what_if_request_finish(&v, r->what_if);
		control_respond(ctl, client, &v, r->rc, steal_ptr(answer->response));
	}
	control_arm_timer(ctl);
}

void control_later(struct control *ctl, uint64_t client, const struct view *v,
		   const Hv__ForecastQuestion *question)
{
	struct later *l = hv_xcalloc(1, sizeof(*l));
	const struct forecast_order order = {
	    .lane = FORECAST_QUESTION, .question = question, .done = done, .user = l};

	*l = (struct later){ctl->later, ctl, client,
			    forecaster_start(control_forecaster(ctl), v->c, &order)};
	if (l->job) {
		ctl->later = l;
		return;
	}
	free(l);
	control_refuse(ctl, client, v, HV_LIMIT, "try again in a moment",
		       "too many requests are waiting for a forecast");
}

void control_later_drop(struct control *ctl, uint64_t client)
{
	_cleanup_free_ struct later *l = CLIENT_TAKE(ctl->later, client);

	if (l)
		forecast_cancel(l->job);
}

void control_later_drop_all(struct control *ctl)
{
	while (ctl->later)
		control_later_drop(ctl, ctl->later->client);
}

size_t control_later_count(const struct control *ctl)
{
	size_t count = 0;

	for (const struct later *l = ctl->later; l; l = l->next)
		count++;
	return count;
}

struct forecaster *control_forecaster(struct control *ctl)
{
	if (!ctl->forecaster)
		ctl->forecaster = forecaster_new(ctl->loop);
	return ctl->forecaster;
}

/* ---- what-if */

void control_what_if(struct control *ctl, uint64_t client, const struct view *v,
		     Hv__ControlRequest *req)
{
	_cleanup_message_ Hv__ControlResponse *refusal = control_response_new();
	_cleanup_message_ Hv__ForecastWhatIf *what_if = NULL;
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	enum hv_rc rc = what_if_request_new(v, req->what_if, refusal, &what_if);

	if (rc != HV_OK) {
		control_respond(ctl, client, v, rc, steal_ptr(refusal));
		return;
	}
	q.limit_ms = WHAT_IF_LIMIT_MS;
	q.body_case = HV__FORECAST_QUESTION__BODY_WHAT_IF;
	q.what_if = what_if;
	control_later(ctl, client, v, &q);
}
