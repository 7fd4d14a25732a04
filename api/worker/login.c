/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/login.h"

#include "base/access_token.h"
#include "base/file.h"
#include "cli/login/job.h"
#include "proto/api.h"
#include "proto/message.h"

#include <jansson.h>

#define ASK_MS 10000
#define COMMAND_MS 20000 /* clusterd waits 15 s for a commit, as during a failover */
#define SEED_VALID_S 900
#define PLACES_FILE API_FOLDER "/login.lock"

void login_set_cookie(struct call *call, const char *token)
{
	call_add_header(call, "set-cookie",
			API_COOKIE "=%s; Path=/; Secure; HttpOnly; SameSite=Strict", token);
}

/* Lax, because the browser comes back from another site. */
static void set_seed(struct call *call, const char *seed)
{
	call_add_header(call, "set-cookie",
			API_SEED_COOKIE "=%s; Max-Age=%d; Path=/; Secure; HttpOnly; SameSite=Lax",
			seed, *seed ? SEED_VALID_S : 0);
}

static void answer_with(struct call *call, const char *key, const char *text)
{
	json_auto_t *answer = json_pack("{so}", key, json_text(text));

	call_answer_json(call, 200, "", answer);
}

/* Asks as root. NULL: the call was refused. The caller does not learn why a host cannot act. */
static Hv__ControlResponse *ask(struct call *call, Hv__ControlRequest *request)
{
	_cleanup_(client_done) struct client client = {0};
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const bool changes = request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND;
	enum client_result result;
	bool answered;

	client_use_token(NULL);
	request->version = HV_IPC_VERSION;
	result = client_ask(&client, call->service, request, changes ? COMMAND_MS : ASK_MS, &r);
	answered = result == CLIENT_ANSWERED;
	if (answered && r->rc == HV_OK)
		return steal_ptr(r);
	if (answered && r->body_case == HV__CONTROL_RESPONSE__BODY_COMMAND)
		call_refuse(call, 0, (enum hv_rc)r->rc, r->hint, "%s", r->text);
	else if (changes && (answered ? r->rc == HV_UNCERTAIN : result >= CLIENT_LOST))
		call_refuse(
		    call, 0, HV_UNCERTAIN,
		    "log in again; if you have set up a second factor, with its code",
		    "the cluster has not answered in time, and the change may still take effect");
	else
		call_refuse(call, 0, HV_NO_QUORUM, "another host, or later",
			    "this host is not part of the active cluster");
	return NULL;
}

static bool send_command(struct call *call, Hv__Command *command)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = command;
	r = ask(call, &request);
	return r != NULL;
}

Hv__ControlResponse *login_ask_credentials(struct call *call, const char *user,
					   Hv__AccessLoginAdd *found)
{
	Hv__AccessCredentialsRequest body = HV__ACCESS_CREDENTIALS_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	body.name = (char *)user;
	body.found = found;
	request.body_case = HV__CONTROL_REQUEST__BODY_ACCESS_CREDENTIALS;
	request.access_credentials = &body;
	return ask(call, &request);
}

void login_name_user(Hv__AccessLoginAdd *add, const Hv__LoginResult *result)
{
	add->name = result->user;
	add->groups = result->groups;
	add->n_groups = result->n_groups;
	add->no_groups = result->warning;
	add->entry_id = result->entry_id;
	add->aliases = result->aliases;
	add->n_aliases = result->n_aliases;
}

bool login_add(struct call *call, const Hv__LoginResult *result, Hv__AccessLoginAdd add)
{
	_cleanup_free_ char *token = access_token_new(), *hash = access_token_hash(token);
	Hv__Command command = HV__COMMAND__INIT;

	login_name_user(&add, result);
	add.hash = hash;
	command.body_case = HV__COMMAND__BODY_ACCESS_LOGIN_ADD;
	command.access_login_add = &add;
	if (!send_command(call, &command))
		return false;
	login_set_cookie(call, token);
	return true;
}

/* NULL: clusterd does not tell, as one of an earlier release. */
static Hv__ProxyAccess *ask_way(const struct call *call)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_(client_done) struct client client = {0};
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ProxyRequest body = HV__PROXY_REQUEST__INIT;

	client_use_token(NULL);
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_PROXY_ACCESS;
	request.proxy_access = &body;
	if (client_ask(&client, call->service, &request, ASK_MS, &r) != CLIENT_ANSWERED ||
	    r->body_case != HV__CONTROL_RESPONSE__BODY_PROXY_ACCESS)
		return NULL;
	return steal_ptr(r->proxy_access);
}

/* NULL: the call was refused. */
static Hv__LoginResult *ask_provider(struct call *call, Hv__LoginProvider *provider, char *seed)
{
	_cleanup_message_ Hv__LoginResult *result = NULL;
	_cleanup_message_ Hv__ProxyAccess *way = ask_way(call);
	Hv__LoginJob job = HV__LOGIN_JOB__INIT;

	job.way = way;
	job.step = call->request->login;
	job.provider = provider;
	job.origin = call->request->origin;
	job.seed = seed;
	job.query = call->request->query;
	job.n_query = call->request->n_query;
	result = login_job_run(&job, call->fd);
	if (*result->reason)
		call_add_log_line(call, result->reason);
	if (result->rc == HV_OK)
		return steal_ptr(result);
	call_refuse(call, 0, result->rc == HV_BAD_TOKEN ? HV_BAD_TOKEN : HV_TRY_AGAIN, result->hint,
		    "%s", result->text);
	return NULL;
}

static void begin(struct call *call, const Hv__AccessProviderResponse *now)
{
	_cleanup_free_ char *seed = access_token_new();
	_cleanup_message_ Hv__LoginResult *result = ask_provider(call, now->provider, seed);

	if (!result)
		return;
	set_seed(call, seed);
	answer_with(call, "url", result->url);
}

static void finish(struct call *call, const Hv__AccessProviderResponse *now)
{
	_cleanup_message_ Hv__LoginResult *result =
	    ask_provider(call, now->provider, call->request->seed);
	Hv__AccessLoginAdd add = HV__ACCESS_LOGIN_ADD__INIT;

	if (!result)
		return;
	add.generation = now->generation;
	set_seed(call, "");
	if (login_add(call, result, add))
		answer_with(call, "user", result->user);
}

static void offer(struct call *call, const Hv__LoginProvider *provider)
{
	_cleanup_response_ Hv__ControlResponse *r = login_ask_credentials(call, "", NULL);
	json_auto_t *answer = json_pack("{so}", "title", json_text(provider->title));

	if (!r)
		return;
	if (r->access_credentials->has_users)
		json_object_set_new(answer, "users", json_true());
	if (r->access_credentials->directory)
		json_object_set_new(answer, "directory",
				    json_text(r->access_credentials->directory->title));
	call_answer_json(call, 200, "", answer);
}

static void log_out(struct call *call)
{
	Hv__AccessLoginRemove body = HV__ACCESS_LOGIN_REMOVE__INIT;
	const Hv__AccessTokenInfo *self = call->self->access_self;
	Hv__Command command = HV__COMMAND__INIT;

	body.name = self->name;
	body.logs_out = true;
	command.body_case = HV__COMMAND__BODY_ACCESS_LOGIN_REMOVE;
	command.access_login_remove = &body;
	if (!*self->user)
		call_refuse(call, 0, HV_REFUSED, "hvcluster access token remove",
			    "this token is no login");
	else if (send_command(call, &command))
		answer_with(call, "user", self->user);
}

static void answer_stranger(struct call *call)
{
	Hv__AccessProviderRequest body = HV__ACCESS_PROVIDER_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__LoginStep step = call->request->login;

	body.with_secret = step == HV__LOGIN_STEP__LOGIN_FINISH;
	request.body_case = HV__CONTROL_REQUEST__BODY_ACCESS_PROVIDER;
	request.access_provider = &body;
	r = ask(call, &request);
	if (!r)
		return;
	if (step != HV__LOGIN_STEP__LOGIN_BEGIN && step != HV__LOGIN_STEP__LOGIN_FINISH)
		offer(call, r->access_provider->provider);
	else if (!*r->access_provider->provider->issuer)
		call_refuse(call, 0, HV_NOT_FOUND, "log in with an access token",
			    "the cluster has no login provider");
	else if (step == HV__LOGIN_STEP__LOGIN_BEGIN)
		begin(call, r->access_provider);
	else
		finish(call, r->access_provider);
}

bool login_take_place(int fd, int places)
{
	for (int i = 0; i < places; i++)
		if (fcntl(fd, F_SETLK,
			  &(struct flock){.l_type = F_WRLCK, .l_start = i, .l_len = 1}) == 0)
			return true;
	return false;
}

/*
 * hvcluster-api counts only the calls whose clients still wait, and the others must not use up the
 * workers, or root's connections to clusterd.
 */
void login_answer(struct call *call)
{
	bool ends = call->request->login == HV__LOGIN_STEP__LOGIN_END;
	_cleanup_close_ int places = open(PLACES_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	json_t *refusal = ends ? call_log_in(call) : NULL;

	if (refusal)
		call_answer_error(call, 0, refusal);
	else if (places < 0 || !login_take_place(places, 2 * API_LOGIN_CALLS_MAX))
		call_refuse(call, 0, HV_TRY_AGAIN, "the same again in a moment",
			    "this host has too many logins in progress");
	else if (ends)
		log_out(call);
	else if (call->request->login == HV__LOGIN_STEP__LOGIN_PASSWORD)
		login_answer_password(call);
	else
		answer_stranger(call);
}
