/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `proxy`. Its only object has the name `cluster`. */
#include "cli/apply/kind.h"

#include "proto/message.h"
#include "resource/state/proxy.h"

#define NAME "cluster"

static json_t *read_url(const char *text, char **ret_why)
{
	_cleanup_free_ char *url = proxy_url_read(text);

	return json_text(url);
}

static json_t *read_exception(const char *text, char **ret_why)
{
	_cleanup_free_ char *exception = proxy_exception_read(text);

	return json_text(exception);
}

/* clang-format off */
static const struct config_field fields[] = {
	{"url", .flags = FIELD_NEEDED, .form = "PROXY_URL", .help = "the proxy, as http://HOST:PORT", .read = read_url},
	{"except", OPT_PROXY_EXCEPT, SHAPE_LIST, FIELD_COMMAS | FIELD_SET, .form = "TEXT", .none = "none", .read = read_exception,
	 .help = "the domains, addresses and subnets that hosts reach directly"},
	{"user", OPT_PROXY_USER, .none = "none"},
	{"password", OPT_PROXY_PASSWORD, SHAPE_SECRET, .help = "the user's password"},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(proxy_fields, fields)

static enum hv_rc fetch_proxy(struct present *p, const char *name, json_t *into)
{
	Hv__ProxyRequest query = HV__PROXY_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool is_known = false;
	enum hv_rc rc = present_has(p, GATE_PROXY, &is_known);
	const Hv__Proxy *now;
	json_t *object;

	if (is_known)
		rc = PRESENT_ASK(p, PROXY, &query, &r);
	if (rc != HV_OK || !r || !proxy_is_set(r->proxy->proxy))
		return rc;
	now = r->proxy->proxy;
	object = json_pack("{so so so}", "url", json_text(now->url), "except",
			   value_of_names(now->exceptions, now->n_exceptions), "user",
			   json_text(now->user));
	if (*now->user)
		json_object_set_new(object, "password", json_null());
	json_object_set_new(into, NAME, object);
	return HV_OK;
}

static enum hv_rc tidy_proxy(struct plan *plan, json_t *want, const json_t *have)
{
	const char *user = text_at(json_object_get(want, "user") ? want : have, "user");
	const char *url = text_at(json_object_get(want, "url") ? want : have, "url");

	if (strcmp(plan->name, NAME) != 0)
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "there is one proxy, named '" NAME "'");
	if (*user && !*text_at(want, "password") &&
	    !(is_at(have, "user", user) && is_at(have, "url", url)))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "it needs its secret 'password' as " SECRET_FORMS);
	return HV_OK;
}

static void add_password(const struct cluster *c, const char *name, json_t *have)
{
	_cleanup_message_ Hv__Proxy *now = cluster_proxy(c);

	if (now)
		json_object_set_new(have, "password", json_text(now->password));
}

static void add_proxy(struct plan *plan, json_t *want)
{
	step_options(step_add(plan, ACTION_ADD, "proxy set", text_at(want, "url")), fields, want,
		     true);
}

static enum hv_rc change_proxy(struct plan *plan, json_t *changed, json_t *whole,
			       const json_t *have)
{
	if (*text_at(whole, "user") &&
	    (json_object_get(changed, "url") || json_object_get(changed, "user")))
		json_object_set(changed, "password", json_object_get(whole, "password"));
	step_options(step_add(plan, ACTION_CHANGE, "proxy set", text_at(whole, "url")), fields,
		     changed, false);
	return HV_OK;
}

static void remove_proxy(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "proxy remove", NULL);
}

/* It is set before the targets, whose buckets are tried at once. */
const struct kind kind_proxy = {
    .name = "proxy",
    .noun = "proxy",
    .help = "The HTTP proxy, as in 'hvcluster proxy set'. Its name is 'cluster'.",
    .fields = proxy_fields,
    .phase = PHASE_SETTINGS,
    .removal = PHASE_SETTINGS,
    .fetch = fetch_proxy,
    .add = add_proxy,
    .change = change_proxy,
    .remove = remove_proxy,
    .tidy = tidy_proxy,
    .add_secrets = add_password};
