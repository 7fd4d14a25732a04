/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * alert-send - delivers one alert to one receiver, by SMTP or HTTP. clusterd gives it both on standard
 * input (alert_call.c). A failure is exit status 1 and one line, which viewers can read. A line with
 * exit status 0 names the recipients that were refused while others got the mail.
 */
#include "base/clock.h"
#include "base/curl_proxy.h"
#include "base/curl_trust.h"
#include "base/file.h"
#include "base/refusal_text.h"
#include "base/text.h"
#include "clusterd/alerts/alert_chat.h"
#include "clusterd/alerts/alert_mail.h"

#include <curl/curl.h>
#include <netdb.h>
#include <resolv.h>
#include <nettle/base64.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define INPUT_MAX (1 << 19) /* an incident's summary can have 100 KiB */
#define ANSWER_MAX 8192
#define TIMEOUT_S 25L /* below ALERT_TIMEOUT_MS, so that the cause is told */
#define REASON_MAX 280
#define STRICT_TEST_S 30
/* curl would prefer GSSAPI, which Exchange offers, and fail for lack of a Kerberos ticket. */
#define PASSWORD_LOGINS                                                                            \
	"AUTH=PLAIN;AUTH=LOGIN;AUTH=NTLM;AUTH=CRAM-MD5;AUTH=DIGEST-MD5;AUTH=SCRAM-SHA-1;AUTH="     \
	"SCRAM-SHA-256"

struct job {
	char *kind; /* "mail", "webhook" for the alert's JSON, or a format of alert_chat.h */
	char *alert, *server, *tls, *to, *from, *user, *password, *url, *headers, *ca;
	Hv__Proxy proxy; /* its URL is empty for the direct way */
	CURL *curl;
	struct curl_slist *list; /* recipients or headers */
	char error[CURL_ERROR_SIZE];
	struct buffer refusal; /* of the mail server */
	bool refusal_goes_on;  /* in its next line */
	char recipient[300];   /* whose RCPT waits for its reply; else empty */
	struct buffer refused; /* recipients */
	bool logging_in;
	struct buffer secrets; /* that a reply may quote, one on each line */
};

static bool read_job(struct job *j)
{
	static char input[INPUT_MAX + 1];
	char **const parts[] = {&j->alert, &j->kind, &j->server,   &j->tls, &j->to,
				&j->from,  &j->user, &j->password, &j->url, &j->headers};
	char **const of_proxy[] = {&j->proxy.url, &j->proxy.user, &j->proxy.password};

	if (fd_read_all(STDIN_FILENO, input, INPUT_MAX) <= 0)
		return false;
	j->ca = input;
	if (text_starts(input, ALERT_PROXY_MARK)) {
		j->ca += strlen(ALERT_PROXY_MARK);
		for (size_t i = 0; i < ARRAY_SIZE(of_proxy); i++)
			*of_proxy[i] = strsep(&j->ca, "\f");
	}
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		*parts[i] = strsep(&j->ca, "\f");
	return j->ca != NULL;
}

/* ---- the mail server's refusal */

static int on_traffic(CURL *curl, curl_infotype type, char *data, size_t len, void *user)
{
	struct job *j = user;
	_cleanup_free_ char *line = hv_xstrndup(data, len);

	line[strcspn(line, "\r\n")] = '\0';
	if (type == CURLINFO_HEADER_OUT && j->logging_in)
		buffer_printf(&j->secrets, "%s\n", line);
	if (type == CURLINFO_HEADER_OUT && text_starts(line, "RCPT TO:"))
		snprintf(j->recipient, sizeof(j->recipient), "%s", text_after(line, "RCPT TO:"));
	if (type != CURLINFO_HEADER_IN || strlen(line) < 3)
		return 0;
	if (*j->recipient && *line != '2')
		buffer_join(&j->refused, ", ", "%s (%.3s)", j->recipient, line);
	*j->recipient = '\0';
	j->logging_in = text_starts(line, "334");
	if ((*line == '4' || *line == '5') && !j->refusal_goes_on)
		buffer_done(&j->refusal);
	if ((*line == '4' || *line == '5') && j->refusal.len < ANSWER_MAX) /* the code only once */
		buffer_join(&j->refusal, " ", "%s", j->refusal.len && line[3] ? line + 4 : line);
	j->refusal_goes_on = line[3] == '-';
	return 0;
}

static char *mail_refusal(const struct job *j)
{
	return refusal_text(j->refusal.len ? j->refusal.data : "", j->secrets.data, REASON_MAX);
}

/* ---- delivery. Each function returns true for success, or prints why not. */

static bool perform(struct job *j)
{
	_cleanup_free_ char *refusal = NULL, *of_proxy = NULL;
	CURLcode rc;

	curl_easy_setopt(j->curl, CURLOPT_TIMEOUT, TIMEOUT_S);
	curl_easy_setopt(j->curl, CURLOPT_ERRORBUFFER, j->error);
	rc = curl_trust_perform(j->curl, j->ca);
	if (rc == CURLE_OK)
		return true;
	refusal = mail_refusal(j);
	of_proxy = curl_proxy_failure(j->curl, &j->proxy, j->url, rc);
	if (of_proxy)
		printf("%s: %s", j->server, of_proxy);
	else if (rc == CURLE_PEER_FAILED_VERIFICATION)
		printf("the certificate of %s is not trusted, has expired or has another name; an "
		       "own CA needs --ca-file",
		       j->server);
	else if (rc == CURLE_USE_SSL_FAILED)
		printf("%s does not offer STARTTLS; see --tls", j->server);
	else if (j->refused.len)
		printf("%s has refused the mail for %s: %s", j->server, j->refused.data, refusal);
	else if (*refusal)
		printf("%s has refused the %s: %s", j->server,
		       rc == CURLE_LOGIN_DENIED ? "login" : "mail", refusal);
	else /* the detailed text may quote the URL */
		printf("%s: %s", j->server,
		       *j->error && !*j->url ? j->error : curl_easy_strerror(rc));
	return false;
}

static bool is_full_name(const char *name)
{
	static const char allowed[] =
	    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";

	return name && strchr(name, '.') && !name[strspn(name, allowed)] &&
	       !text_starts(name, "localhost");
}

/* Strict relays refuse a bare name in EHLO. A host that has no domain borrows the sender's. */
static char *own_full_name(const char *from)
{
	const struct addrinfo hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
	const char *at = strchr(from, '@');
	char host[HOST_NAME_MAX + 1] = "", *name;
	struct addrinfo *found = NULL;

	gethostname(host, HOST_NAME_MAX);
	if (is_full_name(host))
		return hv_xstrdup(host);
	/* The name server may be a VM of the failed host, and must not use up the alert's time. */
	res_init();
	_res.retrans = _res.retry = 1;
	if (getaddrinfo(host, NULL, &hints, &found) == 0 && is_full_name(found->ai_canonname))
		name = hv_xstrdup(found->ai_canonname);
	else
		name = hv_xasprintf("%s.%s", host, at ? at + 1 : "invalid");
	if (found)
		freeaddrinfo(found);
	res_init();
	if (!is_full_name(name))
		*name = '\0'; /* curl chooses */
	return name;
}

static void set_server(const struct job *j, const char *from)
{
	bool starttls = strcmp(j->tls, "starttls") == 0, plain = strcmp(j->tls, "none") == 0;
	bool has_port = strchr(j->server, ':') && !text_ends(j->server, "]");
	_cleanup_free_ char *name = own_full_name(from);
	_cleanup_free_ char *url =
	    hv_xasprintf("%s://%s%s/%s", starttls || plain ? "smtp" : "smtps", j->server,
			 starttls && !has_port ? ":587" : "", name);

	curl_easy_setopt(j->curl, CURLOPT_URL, url);
	curl_easy_setopt(j->curl, CURLOPT_USE_SSL,
			 (long)(plain ? CURLUSESSL_NONE : CURLUSESSL_ALL));
	if (*j->user) {
		curl_easy_setopt(j->curl, CURLOPT_USERNAME, j->user);
		curl_easy_setopt(j->curl, CURLOPT_PASSWORD, j->password);
		curl_easy_setopt(j->curl, CURLOPT_LOGIN_OPTIONS, PASSWORD_LOGINS);
	}
}

/*
 * A closed mailbox must not silence the others, so only a test fails for it. Later alerts wait behind
 * the test's repetitions, so those pass once the command has had its result.
 */
static bool is_fresh_test(const json_t *alert)
{
	struct tm made = {0};

	return strcmp(alert_text(alert, "kind"), "test") == 0 &&
	       (!strptime(alert_text(alert, "time"), "%Y-%m-%dT%H:%M:%SZ", &made) ||
		(time_t)(wall_ms() / 1000) - timegm(&made) < STRICT_TEST_S);
}

static bool send_mail(struct job *j)
{
	json_auto_t *alert = json_loads(j->alert, 0, NULL);
	const char *senders = *j->from ? j->from : strchr(j->user, '@') ? j->user : j->to;
	_cleanup_free_ char *from = hv_xstrndup(senders, strcspn(senders, ",")), *mail = NULL;
	struct timespec now;
	FILE *text;
	bool sent;

	timespec_get(&now, TIME_UTC);
	mail = alert_mail(alert, from, j->to, now);
	text = fmemopen(mail, strlen(mail), "r");
	hv_assert(text);
	set_server(j, from);
	while (j->to)
		j->list = curl_slist_append(j->list, strsep(&j->to, ","));
	curl_easy_setopt(j->curl, CURLOPT_MAIL_FROM, from);
	curl_easy_setopt(j->curl, CURLOPT_MAIL_RCPT, j->list);
	curl_easy_setopt(j->curl, CURLOPT_MAIL_RCPT_ALLLOWFAILS, (long)!is_fresh_test(alert));
	curl_easy_setopt(j->curl, CURLOPT_UPLOAD, 1L);
	curl_easy_setopt(j->curl, CURLOPT_READDATA, text);
	curl_easy_setopt(j->curl, CURLOPT_DEBUGFUNCTION, on_traffic);
	curl_easy_setopt(j->curl, CURLOPT_DEBUGDATA, j);
	curl_easy_setopt(j->curl, CURLOPT_VERBOSE, 1L);
	sent = perform(j);
	fclose(text);
	if (sent && j->refused.len) {
		_cleanup_free_ char *refusal = mail_refusal(j);

		printf("%s; the server has said: %s", j->refused.data, refusal);
	}
	return sent;
}

static size_t keep_answer(char *data, size_t size, size_t count, void *answer)
{
	if (((struct buffer *)answer)->len < ANSWER_MAX)
		buffer_add(answer, data, size * count);
	return size * count;
}

/* Without a tunnel, an answer that has no reason in a service's form may be the proxy's. */
static void tell_refusal(const struct job *j, long status, const char *answer)
{
	_cleanup_free_ char *raw_code = chat_error_code(j->kind, answer);
	_cleanup_free_ char *raw_text = chat_error_text(j->kind, answer);
	_cleanup_free_ char *code =
	    refusal_text(raw_code ? raw_code : "", j->secrets.data, REASON_MAX);
	_cleanup_free_ char *text =
	    refusal_text(raw_text ? raw_text : "", j->secrets.data, REASON_MAX);
	_cleanup_free_ char *of_proxy = curl_proxy_failure(j->curl, &j->proxy, j->url, CURLE_OK);

	if (of_proxy && !*code)
		printf("%s: %s", j->server, of_proxy);
	else
		printf("%s has answered with HTTP status %ld", j->server, status);
	if (*code)
		printf(" and the error code %s", code);
	if (*text)
		printf(": %s", text);
}

/* An error often quotes the path or a header. */
static void note_secrets(struct job *j)
{
	_cleanup_free_ char *headers = hv_xstrdup(j->headers);
	_cleanup_free_ char *login = hv_xasprintf("%s:%s", j->proxy.user, j->proxy.password);
	_cleanup_free_ char *basic = hv_xcalloc(1, BASE64_ENCODE_RAW_LENGTH(strlen(login)) + 1);

	if (*j->proxy.user)
		base64_encode_raw(basic, strlen(login), (const uint8_t *)login);
	buffer_printf(&j->secrets, "%s\n%s\n%s\n%s\n", j->password, j->proxy.password, basic,
		      j->url);
	for (char *rest = headers, *line; (line = strsep(&rest, "\r\n"));) {
		const char *colon = line + strcspn(line, ":");

		buffer_printf(&j->secrets, "%s\n", colon + strspn(colon, ": "));
	}
}

/* The receiver's own headers are added first, and win. */
static void add_headers(struct job *j, char *lines, bool own)
{
	for (const char *line; (line = strsep(&lines, "\r\n"));) {
		const struct curl_slist *same = own ? NULL : j->list;

		while (same && strncasecmp(same->data, line, strcspn(line, ":") + 1) != 0)
			same = same->next;
		if (*line && !same)
			j->list = curl_slist_append(j->list, line);
	}
}

static bool post(struct job *j, const struct chat_post *what)
{
	_cleanup_free_ char *type = hv_xasprintf("Content-Type: %s", what->content_type);
	_cleanup_buffer_ struct buffer answer = {0};
	long status = 0;

	add_headers(j, j->headers, true);
	add_headers(j, type, false);
	add_headers(j, what->headers, false);
	curl_proxy_aim(j->curl, &j->proxy, j->url);
	curl_easy_setopt(j->curl, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(j->curl, CURLOPT_USERAGENT, "hvcluster");
	curl_easy_setopt(j->curl, CURLOPT_HTTPHEADER, j->list);
	curl_easy_setopt(j->curl, CURLOPT_POSTFIELDS, what->body);
	curl_easy_setopt(j->curl, CURLOPT_WRITEFUNCTION, keep_answer);
	curl_easy_setopt(j->curl, CURLOPT_WRITEDATA, &answer);
	if (!perform(j))
		return false;
	curl_easy_getinfo(j->curl, CURLINFO_RESPONSE_CODE, &status);
	if (status / 100 == 2)
		return true;
	tell_refusal(j, status, answer.len ? answer.data : "");
	return false;
}

static bool post_to_chat(struct job *j)
{
	json_auto_t *alert = json_loads(j->alert, 0, NULL);
	_cleanup_(chat_post_done) struct chat_post message = {0};

	if (alert_chat(alert, j->kind, &message))
		return post(j, &message);
	printf("this host does not know the receiver's format");
	return false;
}

static bool deliver(struct job *j)
{
	if (strcmp(j->kind, "mail") == 0)
		return send_mail(j);
	if (strcmp(j->kind, "webhook") == 0)
		return post(j, &(struct chat_post){"application/json", NULL, j->alert});
	return post_to_chat(j);
}

int main(int argc, char **argv)
{
	struct job j = {.proxy = HV__PROXY__INIT};
	bool sent;

	setrlimit(RLIMIT_CORE, &(struct rlimit){0});
	if (argc > 1 || !read_job(&j)) {
		fputs("alert-send is started by clusterd; use 'hvcluster alert test'\n", stderr);
		return 2;
	}
	j.curl = curl_easy_init();
	hv_assert(j.curl);
	note_secrets(&j);
	sent = deliver(&j);
	curl_easy_cleanup(j.curl);
	curl_slist_free_all(j.list);
	buffer_done(&j.secrets);
	buffer_done(&j.refusal);
	buffer_done(&j.refused);
	return !sent;
}
