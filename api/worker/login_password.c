/* SPDX-License-Identifier: GPL-2.0-or-later */
/* POST /v1/login/password, for users of the cluster and of the directory (api/login/form.h). */
#include "api/worker/login.h"

#include "api/worker/login_brake.h"
#include "base/clock.h"
#include "base/file.h"
#include "cli/login/job.h"
#include "proto/api.h"
#include "proto/message.h"
#include "resource/state/login.h"

#include <jansson.h>

#define BRAKE_FILE API_FOLDER "/login.brake"
#define BODY_MAX 8192
#define BODY_S 5 /* a slow client must not keep one of the few workers */

/* False: the call was refused. */
static bool has_passed(struct call *call, const Hv__LoginResult *result)
{
	enum hv_rc rc = (enum hv_rc)result->rc;

	if (*result->reason)
		call_add_log_line(call, result->reason);
	if (rc != HV_OK)
		call_refuse(call, 0,
			    rc == HV_BAD_TOKEN || rc == HV_BAD_INPUT || rc == HV_REFUSED
				? rc
				: HV_TRY_AGAIN,
			    result->hint, "%s", result->text);
	return rc == HV_OK;
}

/* NULL, here and below: the call was refused. */
static Hv__LoginForm *read_form(struct call *call)
{
	_cleanup_message_ Hv__LoginResult *result = NULL;
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;
	_cleanup_free_ char *body = NULL;

	alarm(BODY_S);
	body = call_body(call, BODY_MAX, &job.body.len);
	alarm(0);
	if (!body)
		return NULL;
	job.body.data = (uint8_t *)body;
	result = login_job_run(&job, call->fd);
	return has_passed(call, result) ? steal_ptr(result->form) : NULL;
}

/* api-login gets only the secrets of the source that the user has chosen. */
static Hv__LoginResult *run_check(struct call *call, Hv__LoginForm *form,
				  Hv__AccessCredentialsResponse known)
{
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;

	if (form->source == SOURCE_LDAP)
		known.user = NULL;
	else
		known.directory = NULL;
	job.origin = call->request->origin;
	job.form = form;
	job.credentials = &known;
	/* Also if the caller leaves: an unfinished try would be one that the brake does not count. */
	return login_job_run(&job, -1);
}

static Hv__LoginResult *check(struct call *call, Hv__LoginForm *form,
			      const Hv__AccessCredentialsResponse *known, uint64_t generation)
{
	_cleanup_close_ int brake = open(BRAKE_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	_cleanup_free_ char *who = login_user_who(form->source, form->user);
	const struct brake_key key = brake_key_of(who, call->request->client, generation);
	bool has_password = strcmp(form->second_factor, "offer") != 0;
	unsigned wait_s = has_password ? brake_begin(brake, &key, mono_ms() / 1000) : 0;
	_cleanup_message_ Hv__LoginResult *result = NULL;

	if (wait_s) {
		call_refuse(call, 429, HV_TRY_AGAIN,
			    "wait, or ask an administrator for a new password",
			    "after too many wrong passwords, the next one counts in %u s", wait_s);
		return NULL;
	}
	result = run_check(call, form, *known);
	if (has_password && result->rc != HV_BAD_TOKEN)
		brake_end(brake, &key, *result->user != '\0', mono_ms() / 1000);
	return has_passed(call, result) ? steal_ptr(result) : NULL;
}

static void answer_result(struct call *call, const Hv__LoginResult *result,
			  enum login_source source, uint64_t generation)
{
	json_auto_t *answer = *result->answer ? json_loads(result->answer, 0, NULL) : json_object();
	Hv__AccessLoginAdd add = HV__ACCESS_LOGIN_ADD__INIT;

	if (result->login)
		add = *result->login;
	add.source = source;
	add.generation = generation;
	if (result->needs_code) {
		json_object_set_new(answer, "needs_code", json_true());
		call_answer_json(call, 202, "", answer);
	} else if (!*result->user) { /* an offer */
		call_answer_json(call, 202, "", answer);
	} else if (login_add(call, result, add)) {
		json_object_set_new(answer, "user", json_text(result->user));
		call_answer_json(call, 200, "", answer);
	}
}

void login_answer_password(struct call *call)
{
	_cleanup_message_ Hv__LoginForm *form = read_form(call);
	_cleanup_response_ Hv__ControlResponse *r =
	    form ? login_ask_credentials(call, form->user) : NULL;
	_cleanup_message_ Hv__LoginResult *result = NULL;
	const Hv__AccessCredentialsResponse *known;
	uint64_t generation;

	if (!r)
		return;
	known = r->access_credentials;
	if (form->source == SOURCE_LDAP && !known->directory) {
		call_refuse(call, 0, HV_NOT_FOUND, "log in as a user of the cluster",
			    "the cluster has no directory");
		return;
	}
	generation =
	    form->source == SOURCE_LDAP ? known->directory_generation : known->user_generation;
	result = check(call, form, known, generation);
	if (result)
		answer_result(call, result, form->source, generation);
}
