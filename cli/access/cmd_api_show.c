/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `api show` and `api ca`. */
#include "base/text.h"
#include "cli/access/cmd_api.h"
#include "cli/output/format.h"
#include "pki/api.h"

#include <jansson.h>

enum hv_rc api_ask(struct cli *cli, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__ApiRequest query = HV__API_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_API;
	request.api = &query;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_API, ret);
}

char *api_shared_ip(const Hv__ApiSettings *s)
{
	return hv_xstrndup(s->address, strcspn(s->address, "/"));
}

char *api_url(const char *host, unsigned port)
{
	bool ipv6 = strchr(host, ':');

	return hv_xasprintf("https://%s%s%s:%u", ipv6 ? "[" : "", host, ipv6 ? "]" : "", port);
}

static void add_url(json_t *urls, const char *host, unsigned port)
{
	_cleanup_free_ char *url = api_url(host, port);

	if (*host)
		json_array_append_new(urls, json_text(url));
}

/* The best first. */
static json_t *urls_of(const Hv__ApiResponse *api)
{
	_cleanup_free_ char *ip = api_shared_ip(api->settings);
	json_t *urls = json_array();

	if (!api->settings->enabled)
		return urls;
	add_url(urls, ip, api->settings->port);
	for (size_t i = 0; i < api->n_hosts; i++)
		if (api->hosts[i]->serves)
			add_url(urls, api->hosts[i]->address, api->settings->port);
	return urls;
}

static void print_json(struct cli *cli, const Hv__ControlResponse *response, const bool *changed)
{
	const char *ca = response->api->settings->ca_certificate;
	_cleanup_free_ char *fingerprint = pki_text_fingerprint(ca);
	json_t *object = json_of(&response->api->base);
	struct pki_facts facts = {0};

	pki_text_facts(ca, &facts);
	json_object_set_new(object, "urls", urls_of(response->api));
	json_object_set_new(object, "ca_fingerprint", json_text(fingerprint ? fingerprint : ""));
	json_object_set_new(object, "ca_expires_wall_ms",
			    json_integer((json_int_t)facts.expires_s * 1000));
	if (changed)
		json_object_set_new(object, "changed", json_boolean(*changed));
	json_show(cli, response, object, false);
}

static void print_hosts(struct cli *cli, const Hv__ApiResponse *api)
{
	struct table t;

	table_init(&t, 2, "HOST|URL|STATE|PROBLEM");
	for (size_t i = 0; i < api->n_hosts; i++) {
		const Hv__ApiHost *h = api->hosts[i];
		_cleanup_free_ char *url = api_url(h->address, api->settings->port);

		table_cell(&t, PLAIN, "%s", h->name);
		table_cell(&t, PLAIN, "%s", url);
		table_cell(&t, h->serves ? GREEN : RED, "%s", h->serves ? "serving" : "down");
		table_cell(&t, YELLOW, "%s", h->problem);
	}
	table_print(&t, &cli->out);
	table_done(&t);
}

static void print_address(struct cli *cli, const Hv__ApiResponse *api)
{
	_cleanup_free_ char *ip = api_shared_ip(api->settings);
	_cleanup_free_ char *url = api_url(ip, api->settings->port);

	if (!*ip)
		return;
	if (!api->settings->enabled)
		out_printf(&cli->out, PLAIN, "  address      %s\n", api->settings->address);
	else if (*api->holder)
		out_printf(&cli->out, PLAIN, "  URL          %s, now on %s\n", url, api->holder);
	else
		out_printf(&cli->out, RED, "  URL          %s, which no host can hold\n", url);
}

static void print_certificates(struct cli *cli, const Hv__ApiSettings *s)
{
	_cleanup_free_ char *fingerprint = pki_text_fingerprint(s->ca_certificate), *end = NULL;
	struct pki_facts facts;

	for (size_t i = 0; i < s->n_names; i++)
		out_printf(&cli->out, PLAIN, "  name         %s\n", s->names[i]);
	for (size_t i = 0; i < s->n_proxies; i++)
		out_printf(&cli->out, PLAIN, "  proxy        %s\n", s->proxies[i]);
	if (*s->certificate_file) {
		out_printf(&cli->out, PLAIN, "  certificate  %s, with the key %s\n",
			   s->certificate_file, s->key_file);
	} else if (fingerprint && pki_text_facts(s->ca_certificate, &facts)) {
		end = pki_day(facts.expires_s);
		out_printf(&cli->out, PLAIN, "  CA           'hvcluster api ca', valid until %s\n",
			   end);
		out_printf(&cli->out, PLAIN, "  CA's SHA-256 %s\n", fingerprint);
	}
}

void api_print(struct cli *cli, const Hv__ControlResponse *response, const bool *changed)
{
	const Hv__ApiResponse *api = response->api;

	if (cli->options.json) {
		print_json(cli, response, changed);
		return;
	}
	out_printf(&cli->out, PLAIN, "remote API: %s%s\n",
		   api->settings->enabled ? "enabled" : "disabled",
		   changed && !*changed ? ", unchanged" : "");
	print_address(cli, api);
	print_certificates(cli, api->settings);
	if (api->settings->enabled)
		print_hosts(cli, api);
}

enum hv_rc cmd_api_show(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = api_ask(cli, &response);

	if (rc != HV_OK)
		return rc;
	show_stale(cli, response);
	api_print(cli, response, NULL);
	return HV_OK;
}

enum hv_rc cmd_api_ca(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_free_ char *fingerprint = NULL, *pem = NULL;
	enum hv_rc rc = api_ask(cli, &response);

	if (rc != HV_OK)
		return rc;
	pem = format_clean(response->api->settings->ca_certificate, true);
	fingerprint = pki_text_fingerprint(pem);
	if (!fingerprint)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster api enable", "the API has no CA yet");
	show_stale(cli, response);
	if (cli->options.json)
		json_show(cli, response,
			  json_pack("{s:s, s:s}", "certificate", pem, "fingerprint", fingerprint),
			  false);
	else
		fputs(pem, cli->out.file);
	return HV_OK;
}
