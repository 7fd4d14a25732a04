/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * api-login: does one LoginJob (proto/api.proto) from its input, and prints the LoginResult. Only this
 * program reads what the login provider, the directory and the login form send. It has an account of
 * its own, because it holds secrets and its word makes a login.
 */
#include "api/login/claims.h"
#include "api/login/directory.h"
#include "api/login/flow.h"
#include "api/login/form.h"
#include "api/login/user.h"
#include "base/clock.h"
#include "base/curl_proxy.h"
#include "base/curl_trust.h"
#include "cli/login/job.h"
#include "proto/api.h"
#include "proto/message.h"

#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>

#define ANSWER_MAX (512 << 10)

struct link {
	CURL *curl;
	const char *ca;
	const Hv__Proxy *proxy; /* may be NULL */
	uint64_t until_ms;
	char error[CURL_ERROR_SIZE];
};

static size_t take_bytes(const char *data, size_t size, size_t count, void *user)
{
	struct buffer *body = user;

	if (body->len + count > ANSWER_MAX)
		return 0;
	buffer_add(body, data, count);
	return count;
}

static const char *cause_of(const struct link *l, CURLcode rc)
{
	if (rc == CURLE_PEER_FAILED_VERIFICATION)
		return "its certificate is not trusted, has expired or has another name; an own CA "
		       "needs --ca-file";
	if (rc == CURLE_WRITE_ERROR)
		return "its answer has more than 512 KiB";
	if (rc == CURLE_OPERATION_TIMEDOUT)
		return "it does not answer in time";
	return *l->error ? l->error : curl_easy_strerror(rc);
}

/* No redirection is followed. */
static long fetch(void *user, const struct login_request *request, struct buffer *body)
{
	struct curl_slist *headers = curl_slist_append(NULL, "Accept: application/json");
	_cleanup_free_ char *of_proxy = NULL;
	struct link *l = user;
	uint64_t now_ms = mono_ms();
	long status = 0;
	CURLcode rc;

	if (request->authorization) {
		_cleanup_free_ char *line =
		    hv_xasprintf("Authorization: %s", request->authorization);

		headers = curl_slist_append(headers, line);
	}
	curl_easy_reset(l->curl);
	curl_proxy_aim(l->curl, l->proxy, request->url);
	curl_easy_setopt(l->curl, CURLOPT_PROTOCOLS_STR, "https");
	curl_easy_setopt(l->curl, CURLOPT_USERAGENT, "hvcluster");
	curl_easy_setopt(l->curl, CURLOPT_HTTPHEADER, headers);
	if (request->form)
		curl_easy_setopt(l->curl, CURLOPT_POSTFIELDS, request->form);
	curl_easy_setopt(l->curl, CURLOPT_TIMEOUT_MS,
			 now_ms < l->until_ms ? (long)(l->until_ms - now_ms) : 1L);
	curl_easy_setopt(l->curl, CURLOPT_ERRORBUFFER, l->error);
	curl_easy_setopt(l->curl, CURLOPT_WRITEFUNCTION, take_bytes);
	curl_easy_setopt(l->curl, CURLOPT_WRITEDATA, body);
	rc = curl_trust_perform(l->curl, l->ca);
	if (rc == CURLE_OK) {
		curl_easy_getinfo(l->curl, CURLINFO_RESPONSE_CODE, &status);
	} else {
		of_proxy = curl_proxy_failure(l->curl, l->proxy, request->url, rc);
		status = of_proxy ? LOGIN_PROXY_FAILED : 0;
		buffer_done(body);
		buffer_printf(body, "%s", of_proxy ? of_proxy : cause_of(l, rc));
	}
	curl_slist_free_all(headers);
	return status;
}

/* A command's check must not follow the administrator's shell, because logins do not. */
static void take_way(struct link *l, const Hv__ProxyAccess *way)
{
	l->proxy = way->proxy;
	for (const char *const *name = proxy_variables; *name; name++)
		unsetenv(*name);
	for (size_t i = 0; i < way->n_environment; i++) {
		_cleanup_free_ char *name = hv_xstrdup(way->environment[i]);
		char *value = name;

		strsep(&value, "=");
		if (value)
			setenv(name, value, 1);
	}
}

static bool give_up_root(void)
{
	const struct passwd *account = getpwnam(API_LOGIN_ACCOUNT);

	return account && setgroups(0, NULL) == 0 && setgid(account->pw_gid) == 0 &&
	       setuid(account->pw_uid) == 0 && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
}

static Hv__LoginResult *refusal(const char *hint, const char *text)
{
	Hv__LoginResult *result = MESSAGE_NEW(login_result);

	login_refuse(result, HV_FAILED, hint, "%s", text);
	return result;
}

static Hv__LoginResult *do_password_job(const Hv__LoginJob *job)
{
	Hv__LoginResult *result = MESSAGE_NEW(login_result);
	const Hv__LoginForm *form = job->form;

	signal(SIGPIPE, SIG_IGN); /* a server may close its connection */
	if (job->directory && form)
		directory_ask(job->directory, form->user, NULL, NULL, result);
	else if (job->directory && *job->group)
		directory_ask_primary(job->directory, job->group, result);
	else if (job->directory)
		directory_check(job->directory, result);
	else if (!form || !job->credentials)
		form_read(job->body, result);
	else if (job->credentials->directory)
		directory_ask(job->credentials->directory, form->user, form->password,
			      job->counted_name, result);
	else
		user_check(job, result);
	return result;
}

static Hv__LoginResult *do_job(void)
{
	size_t len = 0;
	_cleanup_free_ char *input = fd_load(STDIN_FILENO, LOGIN_MESSAGE_MAX, &len);
	_cleanup_message_ Hv__LoginJob *job =
	    input ? hv__login_job__unpack(NULL, len, (const uint8_t *)input) : NULL;
	struct link link = {.until_ms = mono_ms() + LOGIN_PROVIDER_MS};
	Hv__LoginResult *result;

	if (!job)
		return refusal("", "api-login cannot read its job");
	if (!job->provider)
		return do_password_job(job);
	link.ca = job->provider->ca;
	if (job->way)
		take_way(&link, job->way);
	link.curl = curl_easy_init();
	hv_assert(link.curl);
	result = login_flow(job, wall_ms() / 1000, fetch, &link);
	curl_easy_cleanup(link.curl);
	return result;
}

int main(int argc, char **argv)
{
	ProtobufCBinaryData packed;
	const Hv__LoginResult *result;

	if (argc > 1 || isatty(STDIN_FILENO)) {
		fputs(
		    "api-login is started by hvcluster; see 'hvcluster help access provider set'\n",
		    stderr);
		return 2;
	}
	result = give_up_root()
		     ? do_job()
		     : refusal("systemd-sysusers", "api-login cannot become " API_LOGIN_ACCOUNT);
	packed = message_pack(&result->base);
	/* Without handlers: a sanitizer's needs ptrace, which is refused after setuid(). */
	_exit(fd_write_all(STDOUT_FILENO, packed.data, packed.len) ? 0 : 1);
}
