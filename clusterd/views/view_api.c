/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/views/view_api.h"

#include "base/subnet.h"
#include "base/text.h"
#include "clusterd/views/views.h"
#include "proto/api.h"
#include "proto/condition_list.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "resource/controller/alerts/node_condition.h"

static char *copy(const char *text)
{
	return hv_xstrdup(text ? text : "");
}

Hv__ApiSettings *api_settings_of(const struct api *api, bool with_key)
{
	Hv__ApiSettings *s = MESSAGE_NEW(api_settings);

	s->enabled = api->enabled;
	s->port = api->port ? api->port : API_PORT;
	s->address = copy(api->address);
	for (size_t i = 0; i < api->n_names; i++)
		MESSAGE_APPEND(s, names, copy(api->names[i]));
	for (size_t i = 0; i < api->n_proxies; i++)
		MESSAGE_APPEND(s, proxies, copy(api->proxies[i]));
	s->certificate_file = copy(api->certificate_file);
	s->key_file = copy(api->key_file);
	s->ca_certificate = copy(api->ca_certificate);
	s->ca_key = copy(with_key ? api->ca_key : NULL);
	return s;
}

const char *api_host_address(const struct node *n)
{
	if (n->n_addresses && *n->addresses[0])
		return n->addresses[0];
	return n->setup.tls_address && *n->setup.tls_address ? n->setup.tls_address : n->name;
}

const struct node *api_address_owner(const struct cluster *c, const char *address)
{
	_cleanup_free_ char *alone = hv_xasprintf("%.*s/%d", (int)strcspn(address, "/"), address,
						  strchr(address, ':') ? 128 : 32);

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);
		_cleanup_free_ char *all = hv_xasprintf(
		    "%s %s", api_host_address(n), n->setup.addresses ? n->setup.addresses : "");
		_cleanup_free_ char *found = subnet_find(alone, all);

		if (found && n->configured)
			return n;
	}
	return NULL;
}

static char *problem_of(const struct node *n)
{
	static const char *const codes[] = {API_DOWN_CODE, API_ADDRESS_CODE, API_CERTIFICATE_CODE};
	struct buffer text = {0};

	if (n->state != NODE_ONLINE)
		return hv_xstrdup(PHRASE_OFFLINE);
	for (size_t k = 0; k < ARRAY_SIZE(codes); k++)
		for (size_t i = 0; i < n->n_conditions; i++)
			if (strcmp(n->conditions[i].code, codes[k]) == 0)
				buffer_join(&text, "; ", "%s", n->conditions[i].text);
	return buffer_take(&text);
}

static Hv__ApiHost *host_of(const struct node *n, bool enabled)
{
	Hv__ApiHost *host = MESSAGE_NEW(api_host);

	host->name = copy(n->name);
	host->address = copy(api_host_address(n));
	host->serves = enabled && n->state == NODE_ONLINE && !node_has_condition(n, API_DOWN_CODE);
	if (enabled)
		host->problem = problem_of(n);
	host->codes = CODE_KNOWN | (enabled && n->state != NODE_ONLINE ? CODE_OFFLINE : 0);
	return host;
}

enum hv_rc view_api(const struct view *v, const Hv__ApiRequest *req, Hv__ControlResponse *r)
{
	const struct api *api = cluster_api(v->c);
	const struct node *holder = cluster_node(v->c, api->holder);
	bool with_key = req && req->with_key;

	if (with_key && (v->role != ADMIN || v->token))
		return view_fail(r, HV_NOT_PERMITTED, NULL,
				 "only root on a host may read the key of the API's CA");
	r->body_case = HV__CONTROL_RESPONSE__BODY_API;
	r->api = MESSAGE_NEW(api_response);
	r->api->settings = api_settings_of(api, with_key);
	r->api->holder = copy(holder ? holder->name : NULL);
	r->api->cluster = copy(v->cluster_name);
	for (size_t i = 0; i < cluster_node_count(v->c); i++)
		if (cluster_node_at(v->c, i)->configured)
			MESSAGE_APPEND(r->api, hosts,
				       host_of(cluster_node_at(v->c, i), api->enabled));
	return HV_OK;
}
