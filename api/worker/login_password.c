/* SPDX-License-Identifier: GPL-2.0-or-later */
/* POST /v1/login/password, for users of the cluster and of the directory (api/login/form.h). */
#include "api/worker/login.h"

#include "api/worker/login_brake.h"
#include "base/clock.h"
#include "base/file.h"
#include "cli/login/job.h"
#include "cli/pause.h"
#include "proto/api.h"
#include "proto/message.h"
#include "resource/state/login.h"
#include "resource/state/login_directory.h"
#include "resource/state/login_factor.h"

#include <jansson.h>

#define BRAKE_FILE API_FOLDER "/login.brake"
#define DIRECTORY_PLACES_FILE API_FOLDER "/directory.lock"
#define DIRECTORY_PLACES (API_LOGIN_CALLS_MAX - 2)
#define PLACE_WAIT_MS 1000
#define PLACE_PAUSE_MS 100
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

struct password_try {
	struct call *call;
	Hv__LoginForm *form;
	const Hv__AccessCredentialsResponse *known;
	bool by_directory;
	uint64_t generation; /* of the user or the directory */
};

/* api-login gets only the secrets that this step needs. */
static Hv__LoginResult *run_check(const struct password_try *t, Hv__AccessCredentialsResponse known,
				  Hv__LoginJob job)
{
	if (!t->by_directory || job.password_is_right)
		known.directory = NULL;
	job.origin = t->call->request->origin;
	job.form = t->form;
	job.credentials = &known;
	/* Also if the caller leaves: an unfinished try would be one that the brake does not count. */
	return login_job_run(&job, -1);
}

/* Counts the try for `name`. NULL: that name must wait. */
static Hv__LoginResult *run_braked(const struct password_try *t, int brake, const char *name,
				   struct brake_key *ret_key, unsigned *ret_wait_s)
{
	_cleanup_free_ char *who = login_user_who(t->form->source, name);
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;

	*ret_key = brake_key_of(who, t->call->request->client, t->generation);
	*ret_wait_s = brake_begin(brake, ret_key, mono_ms() / 1000);
	job.counted_name = (char *)name;
	return *ret_wait_s ? NULL : run_check(t, *t->known, job);
}

static void end_try(int brake, const struct brake_key *key, const Hv__LoginResult *result)
{
	if (result->rc != HV_BAD_TOKEN)
		brake_end(brake, key, *result->user != '\0', mono_ms() / 1000);
}

/*
 * The directory knows the user by another name, whose brake counts the try, too. Its wait is not told,
 * because that would show that two names are one user, who exists.
 */
static Hv__LoginResult *run_under_own_name(const struct password_try *t, int brake,
					   const char *name)
{
	struct brake_key key;
	unsigned wait_s;
	Hv__LoginResult *result = run_braked(t, brake, name, &key, &wait_s);

	if (result && *result->name_to_count) {
		result->rc = HV_TRY_AGAIN;
		message_set(&result->text, "the user was renamed during this login");
	}
	if (result) {
		end_try(brake, &key, result);
		return result;
	}
	result = MESSAGE_NEW(login_result);
	result->rc = HV_BAD_TOKEN;
	result->text = hv_xstrdup(LOGIN_WRONG_TEXT);
	result->reason = hv_xasprintf(
	    "after too many wrong passwords of ldap-user:%s, the next one counts in %u s", name,
	    wait_s);
	return result;
}

/* Active Directory ignores what stands before the backslash. */
static const char *typed_name(const struct password_try *t)
{
	const char *slash = strchr(t->form->user, '\\');

	return t->by_directory && strcmp(t->known->directory->kind, DIRECTORY_AD) == 0 && slash &&
		       slash[1]
		   ? slash + 1
		   : t->form->user;
}

static Hv__LoginResult *check_password(const struct password_try *t)
{
	_cleanup_close_ int brake = open(BRAKE_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	struct brake_key key;
	unsigned wait_s;
	_cleanup_message_ Hv__LoginResult *result =
	    run_braked(t, brake, typed_name(t), &key, &wait_s);

	if (!result) {
		call_refuse(t->call, 429, HV_TRY_AGAIN,
			    "wait, or ask an administrator for a new password",
			    "after too many wrong passwords, the next one counts in %u s", wait_s);
		return NULL;
	}
	if (*result->name_to_count) {
		_cleanup_message_ Hv__LoginResult *first = steal_ptr(result);

		result = run_under_own_name(t, brake, first->name_to_count);
	}
	end_try(brake, &key, result);
	return has_passed(t->call, result) ? steal_ptr(result) : NULL;
}

/* `user` has the name and the groups, and `checked` the verdict on the codes. */
static void answer_checked(const struct password_try *t, const Hv__LoginResult *user,
			   const Hv__LoginResult *checked, uint64_t factor_generation)
{
	json_auto_t *answer =
	    *checked->answer ? json_loads(checked->answer, 0, NULL) : json_object();
	Hv__AccessLoginAdd add = HV__ACCESS_LOGIN_ADD__INIT;

	if (checked->login)
		add = *checked->login;
	add.source = t->form->source;
	add.generation = t->generation;
	add.factor_generation = factor_generation;
	if (checked->needs_code || checked->needs_setup) {
		json_object_set_new(answer, checked->needs_code ? "needs_code" : "needs_setup",
				    json_true());
		call_answer_json(t->call, 202, "", answer);
	} else if (!*checked->user) { /* an offer */
		call_answer_json(t->call, 202, "", answer);
	} else if (login_add(t->call, user, add)) {
		json_object_set_new(answer, "user", json_text(user->user));
		call_answer_json(t->call, 200, "", answer);
	}
}

/* Only the directory's answer says whose second factor it is, and which roles the user has. */
static void check_factor_of_entry(const struct password_try *t, const Hv__LoginResult *user)
{
	Hv__AccessLoginAdd found = HV__ACCESS_LOGIN_ADD__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_message_ Hv__LoginResult *checked = NULL;
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;

	login_name_user(&found, user);
	r = login_ask_credentials(t->call, "", &found);
	if (!r)
		return;
	if (!*user->entry_id &&
	    (*t->form->second_factor || r->access_credentials->factor_required)) {
		call_refuse(t->call, 0, HV_REFUSED, FACTOR_NO_ID_HINT, FACTOR_NO_ID_TEXT,
			    user->user);
		return;
	}
	job.password_is_right = true;
	checked = run_check(t, *r->access_credentials, job);
	if (has_passed(t->call, checked))
		answer_checked(t, user, checked, r->access_credentials->user_generation);
}

/* A directory that hangs must leave workers for the users of the cluster. */
static bool await_directory_place(struct call *call, int places)
{
	uint64_t until_ms = mono_ms() + PLACE_WAIT_MS;

	do {
		if (login_take_place(places, DIRECTORY_PLACES))
			return true;
	} while (pause_within(PLACE_PAUSE_MS, until_ms));
	call_refuse(call, 0, HV_TRY_AGAIN, "the same again in a moment",
		    "the directory is slow, and this host waits for its answers to %d other logins",
		    DIRECTORY_PLACES);
	return false;
}

static Hv__LoginResult *ask_directory(const struct password_try *t)
{
	_cleanup_close_ int places =
	    open(DIRECTORY_PLACES_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	return await_directory_place(t->call, places) ? check_password(t) : NULL;
}

static void answer_try(const struct password_try *t, bool is_offer)
{
	_cleanup_message_ Hv__LoginResult *result =
	    is_offer	      ? run_check(t, *t->known, (Hv__LoginJob)HV__LOGIN_JOB__INIT)
	    : t->by_directory ? ask_directory(t)
			      : check_password(t);

	if (!result || (is_offer && !has_passed(t->call, result)))
		return;
	if (t->by_directory)
		check_factor_of_entry(t, result);
	else
		answer_checked(t, result, result, 0);
}

void login_answer_password(struct call *call)
{
	_cleanup_message_ Hv__LoginForm *form = read_form(call);
	bool is_ldap = form && form->source == SOURCE_LDAP;
	_cleanup_response_ Hv__ControlResponse *r =
	    form ? login_ask_credentials(call, is_ldap ? "" : form->user, NULL) : NULL;
	struct password_try t = {.call = call, .form = form};
	bool is_offer;

	if (!r)
		return;
	t.known = r->access_credentials;
	if (is_ldap && !t.known->directory) {
		call_refuse(call, 0, HV_NOT_FOUND, "log in as a user of the cluster",
			    "the cluster has no directory");
		return;
	}
	is_offer = strcmp(form->second_factor, "offer") == 0;
	t.by_directory = is_ldap && !is_offer;
	t.generation = is_ldap ? t.known->directory_generation : t.known->user_generation;
	answer_try(&t, is_offer);
}
