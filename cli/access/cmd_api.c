/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `api enable`, `api set` and `api disable`. */
#include "cli/access/cmd_api.h"

#include "base/clock.h"
#include "base/subnet.h"
#include "base/text.h"
#include "cli/await.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "pki/api.h"
#include "proto/api.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "setup/api_probe.h"

#define WAIT_MS 25000 /* a host reports a fault after 8 s, and its end after 10 s */

/* ---- the request */

static void name_field(Hv__ApiSet *set, const char *field)
{
	MESSAGE_APPEND(set, fields, hv_xstrdup(field));
}

static const char *unless_none(const char *value)
{
	return !value || value_is(value, "none") ? "" : value;
}

static void take_options(const struct options *o, Hv__ApiSet *set)
{
	Hv__ApiSettings *s = set->settings;

	s->port = o->port;
	if (o->given[OPT_API_PORT])
		name_field(set, "port");
	message_set(&s->address, unless_none(o->address));
	if (o->address)
		name_field(set, "address");
	for (size_t i = 0; i < o->names.count; i++)
		if (!value_is(o->names.items[i], "none"))
			MESSAGE_APPEND(s, names, hv_xstrdup(o->names.items[i]));
	if (o->names.count)
		name_field(set, "names");
	for (size_t i = 0; i < o->proxies.count; i++)
		if (!value_is(o->proxies.items[i], "none"))
			MESSAGE_APPEND(s, proxies, hv_xstrdup(o->proxies.items[i]));
	if (o->proxies.count)
		name_field(set, "proxies");
	message_set(&s->certificate_file, unless_none(o->certificate));
	message_set(&s->key_file, o->key ? o->key : "");
	if (o->certificate || o->key) {
		name_field(set, "certificate_file");
		name_field(set, "key_file");
	}
	if (o->new_ca)
		name_field(set, "ca_key");
}

/* The other hosts check their own files. The cluster refuses what is no pair of paths. */
static enum hv_rc check_files(struct cli *cli, const Hv__ApiSettings *s)
{
	_cleanup_free_ char *bundle = NULL, *why = NULL;

	if (*s->certificate_file != '/' || *s->key_file != '/' ||
	    pki_api_read_bundle(s->certificate_file, s->key_file, pki_now_s(), &bundle, &why) ==
		HV_OK)
		return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT,
			"put both files on every host, in PEM, the certificate "
			"before its chain",
			"%s", why);
}

/* The former holder may still answer. A host's own address gets a better refusal from the cluster. */
static bool is_known(const Hv__ApiResponse *api, const struct ip_address *ip)
{
	struct ip_address other;

	if (subnet_read(api->settings->address, &other) && ip_same_prefix(ip, &other, ip_bits(ip)))
		return true;
	for (size_t i = 0; i < api->n_hosts; i++)
		if (ip_read(api->hosts[i]->address, &other) &&
		    ip_same_prefix(ip, &other, ip_bits(ip)))
			return true;
	return false;
}

static enum hv_rc check_address(struct cli *cli, const Hv__ApiResponse *api,
				const Hv__ApiSettings *s)
{
	_cleanup_free_ char *text = api_shared_ip(s);
	struct ip_address ip;

	if (!subnet_read(s->address, &ip) || is_known(api, &ip) || !api_address_answers(text))
		return HV_OK;
	return cli_fail(cli, HV_EXISTS, "an address that is free, and outside of DHCP's range",
			"a machine answers at %s already", text);
}

static enum hv_rc add_ca(struct cli *cli, const char *cluster, Hv__ApiSettings *s)
{
	_cleanup_(pki_pair_done) struct pki_pair ca = {0};
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = pki_api_make_ca(cluster, pki_now_s(), &ca, &why);

	if (rc != HV_OK)
		return cli_fail(cli, rc, NULL, "%s", why);
	message_set(&s->ca_certificate, ca.certificate);
	message_set(&s->ca_key, ca.key);
	return HV_OK;
}

static enum hv_rc send_change(struct cli *cli, Hv__ApiSet *set, bool *ret_changed)
{
	const struct request_words words = {.subject = "remote API", .look = "hvcluster api show"};
	_cleanup_response_ Hv__ControlResponse *before = NULL, *accepted = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = check_files(cli, set->settings);

	if (rc == HV_OK)
		rc = api_ask(cli, &before);
	if (rc == HV_OK)
		rc = check_address(cli, before->api, set->settings);
	if (rc == HV_OK && (cli->options.new_ca ||
			    (set->settings->enabled && !*before->api->settings->ca_certificate)))
		rc = add_ca(cli, before->api->cluster, set->settings);
	command.body_case = HV__COMMAND__BODY_API_SET;
	command.api_set = set;
	if (rc == HV_OK)
		rc = cli_send(cli, &command, &words, &accepted);
	if (rc == HV_OK)
		*ret_changed = accepted->command->changed;
	return rc;
}

/* ---- its effect. Hosts report only faults, so each is asked whether it serves. */

/* NULL: it answers with the certificate that the settings call for. The caller frees. */
static char *probe(const Hv__ApiSettings *s, const char *address)
{
	_cleanup_free_ char *shown = NULL;
	bool fits;
	char *why = NULL;

	if (api_probe(address, s->port, &shown, &why) != HV_OK)
		return why;
	fits = pki_text_signed(shown, s->ca_certificate, address);
	for (size_t i = 0; fits && i < s->n_names; i++)
		fits = pki_text_signed(shown, s->ca_certificate, s->names[i]);
	return fits == !*s->certificate_file ? NULL : hv_xstrdup("it shows another certificate");
}

struct probing {
	bool answered[HV_MAX_NODES]; /* by the place in the list of hosts */
	char *address_fault;
	bool last_try;
};

/* True: no more is to be expected of this host. */
static bool look_at_host(const Hv__ApiSettings *s, Hv__ApiHost *h, bool *answered, bool last_try)
{
	_cleanup_free_ char *why = NULL, *problem = NULL;

	if (codes_among(h->codes, CODE_OFFLINE, h->problem))
		return true;
	why = *answered ? NULL : probe(s, h->address);
	*answered = !why;
	if (why && last_try && !*h->problem) {
		problem =
		    hv_xasprintf("no answer from here, perhaps because of a firewall: %s", why);
		message_set(&h->problem, problem);
	}
	return *answered && h->serves;
}

static bool look(Hv__ApiResponse *api, struct probing *p)
{
	_cleanup_free_ char *ip = api_shared_ip(api->settings);
	bool done = true;

	for (size_t i = 0; i < api->n_hosts && i < HV_MAX_NODES; i++)
		done = look_at_host(api->settings, api->hosts[i], &p->answered[i], p->last_try) &&
		       done;
	free(steal_ptr(p->address_fault));
	if (*ip)
		p->address_fault =
		    *api->holder ? probe(api->settings, ip) : hv_xstrdup("no host can hold it");
	return done && !p->address_fault;
}

static enum hv_rc await_hosts(struct cli *cli, Hv__ControlResponse **ret)
{
	_cleanup_await_ struct await a = {.cli = cli,
					  .what = "the change is made, but the hosts",
					  .hint = "hvcluster api show",
					  .takes_stale = true};
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__ApiRequest query = HV__API_REQUEST__INIT;
	struct probing p = {0};
	bool done = false;

	request.body_case = HV__CONTROL_REQUEST__BODY_API;
	request.api = &query;
	while (!done && cli_await(&a, &request)) {
		p.last_try = mono_ms() - a.began_ms >= WAIT_MS;
		done = !a.answer->api->settings->enabled || look(a.answer->api, &p) || p.last_try;
	}
	if (done && p.address_fault)
		cli_notice(cli, NOTICE_NOT_LISTENING, "the cluster's address does not answer: %s",
			   p.address_fault);
	free(p.address_fault);
	*ret = steal_ptr(a.answer);
	return done ? HV_OK : await_fail_look(&a);
}

static enum hv_rc judge_hosts(struct cli *cli, const Hv__ApiResponse *api)
{
	bool served = !api->settings->enabled;

	for (size_t i = 0; i < api->n_hosts; i++) {
		const Hv__ApiHost *h = api->hosts[i];

		served = served || h->serves;
		if (*h->problem)
			cli_notice(cli, NOTICE_NOT_LISTENING, "%s: %s", h->name, h->problem);
	}
	return served ? HV_OK
		      : cli_fail(cli, HV_FAILED, "hvcluster api show",
				 "the API is enabled, but no host serves it");
}

/* ---- the commands */

/* `enabled` NULL: that stays as it is. */
static enum hv_rc change(struct cli *cli, const bool *enabled)
{
	_cleanup_message_ Hv__ApiSet *set = MESSAGE_NEW(api_set);
	_cleanup_response_ Hv__ControlResponse *after = NULL;
	bool changed = false;
	enum hv_rc rc;

	set->settings = MESSAGE_NEW(api_settings);
	set->settings->enabled = enabled && *enabled;
	if (enabled)
		name_field(set, "enabled");
	take_options(&cli->options, set);
	if (!set->n_fields)
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help api set",
				"no option says what to change");
	rc = send_change(cli, set, &changed);
	if (rc == HV_OK)
		rc = await_hosts(cli, &after);
	if (rc == HV_OK)
		rc = judge_hosts(cli, after->api);
	if (rc == HV_OK)
		api_print(cli, after, &changed);
	return rc;
}

enum hv_rc cmd_api_enable(struct cli *cli)
{
	enum hv_rc rc = change(cli, &(const bool){true});

	if (rc == HV_OK && !cli->options.json)
		out_printf(&cli->out, PLAIN,
			   "next: hvcluster access token add NAME --role administrator\n");
	return rc;
}

enum hv_rc cmd_api_set(struct cli *cli)
{
	return change(cli, NULL);
}

enum hv_rc cmd_api_disable(struct cli *cli)
{
	return change(cli, &(const bool){false});
}
