/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster proxy test */
#include "base/child.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/proxy/way.h"
#include "proto/message.h"

#define PROBLEM_MAX 300
#define CERTIFICATE_NOT_TRUSTED 60 /* curl's exit status */

/* With clusterd's variables, and not the shell's. alert-send gets none at all. */
static struct child *start_curl(const Hv__ProxyAccess *way, const char *server, bool as_alert)
{
	static const char write_out[] = PROXY_WRITE_OUT "\n%header{x-amz-request-id}";
	/* clang-format off */
	const char *const argv[] = {
		"curl", "--disable", "--config", "-", "--silent", "--show-error", "--globoff", "--head",
		"--proto", "=http,https", "--max-time", "15", "--output", "/dev/null",
		"--write-out", write_out, "--url", server, NULL};
	/* clang-format on */
	_cleanup_free_ const char **env = hv_xcalloc(way->n_environment + 1, sizeof(*env));
	_cleanup_free_ char *config = proxy_curl_config(way->proxy, server);

	for (size_t i = 0; !as_alert && i < way->n_environment; i++)
		env[i] = way->environment[i];
	return child_start(&(struct child_spec){.argv = argv,
						.env = env,
						.input = config,
						.input_len = strlen(config),
						.out = CHILD_KEEP,
						.err = CHILD_KEEP,
						.output_max = 4096});
}

/* NULL: the server was reached. A receiver or provider may have a CA of its own. */
static char *problem_of(const Hv__Proxy *proxy, const Hv__ProxyTrial *trial,
			const struct child_result *r, struct proxy_outcome outcome)
{
	char *of_proxy = trial->through_proxy ? proxy_failure(proxy, outcome) : NULL;

	if (r->end == CHILD_NOT_STARTED) {
		free(of_proxy);
		return hv_xasprintf("cannot start curl: %s", strerror(r->code));
	}
	if (of_proxy || !r->status || r->status == CERTIFICATE_NOT_TRUSTED)
		return of_proxy;
	r->errors[strcspn(r->errors, "\n")] = '\0';
	return utf8_line(*r->errors ? r->errors : "curl was killed", PROBLEM_MAX);
}

static void try_server(const Hv__ProxyAccess *way, const char *url, bool as_alert,
		       Hv__ProxyTrials *all)
{
	Hv__ProxyTrial *trial = MESSAGE_NEW(proxy_trial);
	_cleanup_free_ char *last_url = NULL, *problem = NULL;
	_cleanup_child_ struct child *curl = NULL;
	const struct child_result *r;
	struct proxy_outcome outcome;
	bool is_s3;

	trial->server = utf8_clean(url_server(url));
	trial->through_proxy = proxy_takes(way->proxy, url);
	curl = start_curl(way, trial->server, as_alert);
	r = child_wait(curl, CHILD_FOREVER);
	outcome = proxy_curl_outcome(r->output, r->status, &last_url);
	/* These are no proxy's answers: 501 for HEAD, and S3's refusal of a request without a key. */
	is_s3 = outcome.status && !text_ends(r->output, "\n");
	if (outcome.status != 501 && !is_s3)
		problem = problem_of(way->proxy, trial, r, outcome);
	trial->http_status = (uint32_t)outcome.status;
	trial->reached = !problem;
	message_set(&trial->problem, problem ? problem : "");
	MESSAGE_APPEND(all, trials, trial);
}

static void print_trial(struct cli *cli, const Hv__ProxyTrial *t)
{
	out_printf(&cli->out, t->reached ? PLAIN : YELLOW, "%s: %s %s%s%s\n", t->server,
		   t->reached ? "reached" : "not reached",
		   t->through_proxy ? "through the proxy" : "without the cluster's proxy",
		   t->reached ? "" : ": ", t->problem);
}

static enum hv_rc ask(struct cli *cli, int body, Hv__ControlResponse **ret)
{
	Hv__ProxyRequest query = HV__PROXY_REQUEST__INIT;

	return cli_ask_list(cli, body, &query.base, ret);
}

enum hv_rc cmd_proxy_test(struct cli *cli)
{
	_cleanup_message_ Hv__ProxyTrials *all = MESSAGE_NEW(proxy_trials);
	_cleanup_response_ Hv__ControlResponse *way = NULL, *now = NULL;
	const char *url = cli->args[0];
	size_t failed = 0;
	enum hv_rc rc;

	if (url && !text_starts(url, "http://") && !text_starts(url, "https://"))
		return cli_fail(cli, HV_BAD_INPUT, NULL,
				"a URL must begin with https:// or http://");
	rc = ask(cli, HV__CONTROL_REQUEST__BODY_PROXY_ACCESS, &way);
	if (rc == HV_OK)
		rc = ask(cli, HV__CONTROL_REQUEST__BODY_PROXY, &now);
	if (rc != HV_OK)
		return rc;
	if (!url && !now->proxy->n_uses)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster proxy test https://example.org",
				"the cluster has no webhook, login provider or bucket to try");
	if (url)
		try_server(way->proxy_access, url, false, all);
	for (size_t i = 0; !url && i < now->proxy->n_uses; i++)
		try_server(way->proxy_access, now->proxy->uses[i]->server,
			   strcmp(now->proxy->uses[i]->kind, "receiver") == 0, all);
	for (size_t i = 0; i < all->n_trials; i++) {
		failed += !all->trials[i]->reached;
		if (!cli->options.json)
			print_trial(cli, all->trials[i]);
	}
	if (failed) {
		cli->json_extra = json_of(&all->base);
		return cli_fail(cli, HV_FAILED, "hvcluster proxy show",
				"%zu of %zu cannot be reached", failed, all->n_trials);
	}
	if (cli->options.json)
		json_show(cli, now, json_of(&all->base), false);
	return HV_OK;
}
