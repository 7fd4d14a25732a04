/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The command about the remote API's settings. Its `fields` name what changes; for the CA:
 *
 *   neither field    the command's CA is taken if the cluster has none, so two enables make one CA
 *   ca_key           the command's CA replaces the cluster's
 *   ca_certificate   a renewal, which counts only if the command has the present key
 */
#include "base/subnet.h"
#include "base/text.h"
#include "proto/api.h"
#include "resource/controller/admin.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define HINT "hvcluster help api set"
#define PEM_MAX 4096
#define PORT_LEAST 1024 /* the daemon is not root */

static bool changes(const Hv__ApiSet *cmd, const char *field)
{
	return texts_have(cmd->fields, cmd->n_fields, field);
}

/* ---- checks */

static bool is_unicast(const struct ip_address *a)
{
	if (ip_bits(a) == 32)
		return a->bytes[0] && a->bytes[0] != 127 && a->bytes[0] < 224;
	/* Neither ::/8, multicast nor link-local. */
	return a->bytes[0] && a->bytes[0] < 0xfe;
}

static bool address_valid(const char *text)
{
	struct ip_address a;
	unsigned prefix = strlen(text) <= HV_NAME_MAX ? subnet_read(text, &a) : 0;

	return prefix && is_unicast(&a) && !ip_host_bits_are(&a, prefix, false) &&
	       !ip_host_bits_are(&a, prefix, true);
}

static bool path_valid(const char *path)
{
	for (const char *at = path; *at; at++)
		if ((unsigned char)*at < ' ')
			return false;
	return *path == '/' && strlen(path) < HV_TEXT_MAX;
}

static bool names_valid(const Hv__ApiSettings *s)
{
	for (size_t i = 0; i < s->n_names; i++) {
		struct ip_address a;

		if (!hv_address_valid(s->names[i]) ||
		    (strchr(s->names[i], ':') && !ip_read(s->names[i], &a)))
			return false;
	}
	return s->n_names <= API_NAMES_MAX;
}

static bool proxies_valid(const Hv__ApiSettings *s)
{
	for (size_t i = 0; i < s->n_proxies; i++) {
		struct ip_address a;

		if (strlen(s->proxies[i]) > HV_NAME_MAX ||
		    !subnet_or_address_read(s->proxies[i], &a))
			return false;
	}
	return s->n_proxies <= API_PROXIES_MAX;
}

static bool fields_valid(const struct cluster *c, const Hv__ApiSet *cmd)
{
	static char *const known[] = {"enabled",	  "port",     "address",	"names",
				      "certificate_file", "key_file", "ca_certificate", "ca_key"};

	for (size_t i = 0; i < cmd->n_fields; i++)
		if (strcmp(cmd->fields[i], "proxies") == 0
			? !gate_open(c, GATE_API_PROXIES)
			: !texts_have(known, ARRAY_SIZE(known), cmd->fields[i]))
			return false;
	return cmd->settings && changes(cmd, "certificate_file") == changes(cmd, "key_file");
}

static bool ca_valid(const struct api *api, const Hv__ApiSet *cmd)
{
	const Hv__ApiSettings *s = cmd->settings;

	/* The key may be empty, as in a debug bundle's history. */
	if (*s->ca_certificate)
		return strlen(s->ca_certificate) <= PEM_MAX && strlen(s->ca_key) <= PEM_MAX;
	return !changes(cmd, "ca_key") && !changes(cmd, "ca_certificate") &&
	       (api->ca_certificate || !changes(cmd, "enabled") || !s->enabled);
}

static const char *fault_of(const struct cluster *c, const Hv__ApiSet *cmd)
{
	const Hv__ApiSettings *s = cmd->settings;

	if (!fields_valid(c, cmd))
		return "the request names settings that the API does not have";
	if (s->port && (s->port < PORT_LEAST || s->port > UINT16_MAX))
		return "the API's port is a number from 1024 to 65535";
	if (*s->address && !address_valid(s->address))
		return "the cluster's address is a free address in a subnet of the hosts, with "
		       "that "
		       "subnet's prefix, such as 192.0.2.10/24";
	if (!names_valid(s))
		return "the API takes up to 8 DNS names or addresses of at most 63 characters";
	if (changes(cmd, "proxies") && !proxies_valid(s))
		return "the API takes up to 16 trusted proxies, each as an IP address or a subnet "
		       "such as 192.0.2.0/28";
	if ((*s->certificate_file || *s->key_file) &&
	    !(path_valid(s->certificate_file) && path_valid(s->key_file)))
		return "a certificate and its key are named together, each by its absolute path";
	return ca_valid(&c->api, cmd) ? NULL : "the API's CA is missing or malformed";
}

/* ---- changes */

static void tell(struct cluster *c, const char *actor, const char *name, const char *from,
		 const char *to)
{
	if (strcmp(from, to) != 0)
		journal_why(c, SEV_NOTICE, "api", name, from, to, WHY(ADMIN, .subject = actor));
}

static void set_text(struct cluster *c, const char *actor, const char *name, char **field,
		     const char *text)
{
	tell(c, actor, name, *field ? *field : "none", *text ? text : "none");
	text_set_optional(field, text);
}

static void set_port(struct cluster *c, const char *actor, uint32_t port)
{
	_cleanup_free_ char *from = hv_xasprintf("%u", c->api.port ? c->api.port : API_PORT);
	_cleanup_free_ char *to = hv_xasprintf("%u", port ? port : API_PORT);

	tell(c, actor, "port", from, to);
	c->api.port = port == API_PORT ? 0 : port;
}

static char *names_text(char *const *names, size_t n)
{
	struct buffer text = {0};

	for (size_t i = 0; i < n; i++)
		buffer_join(&text, ",", "%s", names[i]);
	return n ? buffer_take(&text) : hv_xstrdup("none");
}

static void set_list(struct cluster *c, const char *actor, const char *name, char ***field,
		     size_t *count, char *const *texts, size_t n_texts)
{
	_cleanup_free_ char *from = names_text(*field, *count), *to = names_text(texts, n_texts);

	tell(c, actor, name, from, to);
	texts_set(field, count, texts, n_texts);
}

static void set_ca(struct cluster *c, const char *actor, const Hv__ApiSet *cmd)
{
	const Hv__ApiSettings *s = cmd->settings;
	struct api *api = &c->api;

	if (!*s->ca_certificate)
		return;
	if (!api->ca_certificate || changes(cmd, "ca_key")) {
		tell(c, actor, "ca", api->ca_certificate ? "former" : "none", "new");
		free(api->ca_key);
		api->ca_key = *s->ca_key ? hv_xstrdup(s->ca_key) : NULL;
		text_set(&api->ca_certificate, s->ca_certificate);
	} else if (changes(cmd, "ca_certificate") &&
		   strcmp(api->ca_key ? api->ca_key : "", s->ca_key) == 0) {
		journal(c, SEV_NOTICE, "api", "ca", "due", "renewed",
			"clients need the output of 'hvcluster api ca' before their copy expires");
		text_set(&api->ca_certificate, s->ca_certificate);
	}
}

struct answer admin_api_set(struct cluster *c, const char *actor, const Hv__ApiSet *cmd)
{
	const Hv__ApiSettings *s = cmd->settings;
	const char *fault = fault_of(c, cmd);
	struct api *api = &c->api;

	if (fault)
		return answer_no(HV_BAD_INPUT, HINT, "%s", fault);
	set_ca(c, actor, cmd);
	if (changes(cmd, "port"))
		set_port(c, actor, s->port);
	if (changes(cmd, "address"))
		set_text(c, actor, "address", &api->address, s->address);
	if (changes(cmd, "names"))
		set_list(c, actor, "names", &api->names, &api->n_names, s->names, s->n_names);
	if (changes(cmd, "proxies"))
		set_list(c, actor, "proxies", &api->proxies, &api->n_proxies, s->proxies,
			 s->n_proxies);
	if (changes(cmd, "certificate_file")) {
		set_text(c, actor, "certificate", &api->certificate_file, s->certificate_file);
		set_text(c, actor, "key", &api->key_file, s->key_file);
	}
	if (changes(cmd, "enabled")) {
		tell(c, actor, "service", api->enabled ? "enabled" : "disabled",
		     s->enabled ? "enabled" : "disabled");
		api->enabled = s->enabled;
	}
	return answer_ok(0);
}
