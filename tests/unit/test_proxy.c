/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which requests pass the proxy, how it is stored, and what is shown of another server's refusal. */
#include "base/curl_proxy.h"

#include "base/refusal_text.h"
#include "base/text.h"
#include "proto/message.h"
#include "resource/state/level.h"
#include "resource/state/proxy.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <netinet/in.h>

#define PROXY "http://127.0.0.1:3128"

/* No connection is made. */
static curl_socket_t note_port(void *port, curlsocktype purpose, struct curl_sockaddr *to)
{
	struct sockaddr_in address;

	memcpy(&address, &to->addr, sizeof(address));
	*(int *)port = ntohs(address.sin_port);
	return CURL_SOCKET_BAD;
}

/* Frees `curl`. */
static bool goes_to_proxy(CURL *curl)
{
	struct curl_slist *names = curl_slist_append(NULL, "*:80:127.0.0.1");
	int port = 0;

	curl_easy_setopt(curl, CURLOPT_RESOLVE, names);
	curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, note_port);
	curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, &port);
	curl_easy_perform(curl);
	curl_easy_cleanup(curl);
	curl_slist_free_all(names);
	cr_assert(port == 80 || port == 3128);
	return port == 3128;
}

static bool ours_goes_to_proxy(const Hv__Proxy *proxy, const char *url)
{
	CURL *curl = curl_easy_init();

	curl_proxy_aim(curl, proxy, url);
	return goes_to_proxy(curl);
}

/* A download leaves the decision to curl, so both must agree. */
Test(proxy, exceptions_mean_what_they_mean_to_libcurl)
{
	static char *const exceptions[] = {"example.org", "s3.example.org", "org",
					   "s3",	  "10.0.0.0/8",	    "10.1.2.3",
					   "10.1.2.0/23", "fd00::1"};
	static const char *const hosts[] = {
	    "example.org", "S3.Example.ORG",  "badexample.org", "example.org.x", "example.org.",
	    "s3",	   "10.1.2.3",	      "10.1.3.9:80",	"110.1.2.3",	 "[fd00::1]",
	    "[fd00::2]",   "localhost",	      "a.localhost",	"127.9.9.9",	 "127.example.com",
	    "[::1]",	   "example.org@x.y", "u:p@example.org"};
	Hv__Proxy proxy = HV__PROXY__INIT;

	proxy.url = PROXY;
	proxy.n_exceptions = 1;
	cr_assert(setenv("no_proxy", "*", 1) == 0 && setenv("http_proxy", PROXY, 1) == 0);
	for (size_t i = 0; i < ARRAY_SIZE(exceptions) * ARRAY_SIZE(hosts); i++) {
		char *exception = exceptions[i / ARRAY_SIZE(hosts)];
		_cleanup_free_ char *url =
		    hv_xasprintf("http://%s/a@example.org", hosts[i % ARRAY_SIZE(hosts)]);
		_cleanup_free_ char *list = hv_xasprintf(PROXY_LOOPBACK ",%s", exception);
		CURL *oracle = curl_easy_init();

		proxy.exceptions = &exception;
		cr_assert_null(proxy_fault(&proxy));
		curl_easy_setopt(oracle, CURLOPT_URL, url);
		curl_easy_setopt(oracle, CURLOPT_NOPROXY, list);
		cr_expect_eq(ours_goes_to_proxy(&proxy, url), goes_to_proxy(oracle), "%s, %s", url,
			     exception);
	}
}

Test(proxy, without_the_setting_the_environment_counts)
{
	cr_assert(setenv("no_proxy", "near", 1) == 0 && setenv("http_proxy", PROXY, 1) == 0);
	cr_expect(ours_goes_to_proxy(NULL, "http://far/"));
	cr_expect_not(ours_goes_to_proxy(NULL, "http://near/"));
}

static enum hv_rc set_proxy(struct world *w, char *url, char *password)
{
	Hv__ProxySet body = HV__PROXY_SET__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Proxy proxy = HV__PROXY__INIT;

	proxy.url = url;
	proxy.user = "hv";
	proxy.password = password ? password : "";
	body.proxy = url ? &proxy : NULL;
	body.keeps_password = !password;
	cmd.body_case = HV__COMMAND__BODY_PROXY_SET;
	cmd.proxy_set = &body;
	command(w, &cmd);
	return w->rc;
}

Test(proxy, a_password_stays_with_its_proxy)
{
	static char *const bad[] = {NULL,	    "",
				    "http://a",	    "http://a:0",
				    "socks5://a:1", "http://u:p@a:1",
				    "http://a:1/x", "http://a\"b:1",
				    "http://:1",    "http://[a]:1"};
	_cleanup_message_ Hv__Proxy *now = NULL;
	struct world *w = world_new(3);

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		cr_expect_eq(set_proxy(w, bad[i], "secret"), HV_BAD_INPUT, "%zu", i);
	cr_expect_eq(set_proxy(w, PROXY, "two\flines"), HV_BAD_INPUT);
	cr_expect_eq(set_proxy(w, PROXY, NULL), HV_BAD_INPUT);
	cr_expect_null(cluster_proxy(w->c));
	cr_assert_eq(set_proxy(w, "https://[fd00::1]:3128", "secret"), HV_OK);
	cr_assert_eq(set_proxy(w, "https://[fd00::1]:3128", NULL), HV_OK);
	cr_expect_eq(set_proxy(w, PROXY, NULL), HV_BAD_INPUT);
	now = cluster_proxy(w->c);
	cr_expect_str_eq(now->password, "secret");
	world_free(w);
}

Test(proxy, a_cluster_with_an_earlier_release_takes_none)
{
	struct world *w = world_of_level(3, 19);

	cr_expect_eq(command_closed(w->c, HV__COMMAND__BODY_PROXY_SET), GATE_PROXY);
	cr_expect_eq(command_closed(w->c, HV__COMMAND__BODY_PROXY_REMOVE), GATE_PROXY);
	world_free(w);
}

Test(proxy, only_its_own_failures_are_put_down_to_it)
{
	static const struct {
		struct proxy_outcome outcome;
		const char *words;
	} cases[] = {
	    {{CURLE_RECV_ERROR, 407, 0, true}, "demands a login"},
	    {{CURLE_OK, 0, 407, false}, "demands a login"},
	    {{CURLE_RECV_ERROR, 403, 0, true}, "refuses the server"},
	    {{CURLE_RECV_ERROR, 503, 0, true}, "cannot reach the server"},
	    {{CURLE_OK, 0, 403, false}, "or the server behind it"},
	    {{CURLE_COULDNT_CONNECT, 0, 0, true}, "cannot be reached"},
	    {{CURLE_COULDNT_RESOLVE_PROXY, 0, 0, true}, "cannot be resolved"},
	    {{CURLE_OPERATION_TIMEDOUT, 0, 0, false}, "in time"},
	    {{CURLE_OK, 200, 403, true}, NULL},
	    {{CURLE_OK, 0, 404, false}, NULL},
	    {{CURLE_PEER_FAILED_VERIFICATION, 200, 0, true}, NULL},
	    {{CURLE_PARTIAL_FILE, 0, 200, false}, NULL},
	};
	Hv__Proxy proxy = HV__PROXY__INIT;

	proxy.url = PROXY;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *text = proxy_failure(&proxy, cases[i].outcome);

		cr_expect(cases[i].words
			      ? text && strstr(text, cases[i].words) && strstr(text, PROXY)
			      : !text,
			  "%zu", i);
	}
}

Test(refusal_text, is_one_bounded_line_without_secrets)
{
	static const char *const cases[][3] = {
	    {" no\r\n such\x1b[2J \xff", "", "no such [2J ?"},
	    {"535 sesame is wrong", "other\nsesame", "535 *** is wrong"},
	    {"no 'T1%2Fabcdefghij' here", "https://h/T1/abcdefghijkl", "no *** here"},
	    {"topic alerts is closed", "https://ntfy.example/alerts", "topic *** is closed"},
	    {"not a b c d", "a b c", "not *** *** *** d"},
	    {"12345678901234567890123456789\xc3\xa4", "", "12345678901234567890123456789"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *text = refusal_text(cases[i][0], cases[i][1], 30);

		cr_expect_str_eq(text, cases[i][2]);
	}
}
