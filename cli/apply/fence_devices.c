/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `fence_devices`, by HOST:DEVICE. A device that hosts share is there once for each. */
#include "cli/apply/defaults.h"
#include "cli/apply/kind.h"
#include "cli/apply/left_out.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "fence/bmc_agent.h"
#include "proto/redact.h"

#include <string.h>

/* clang-format off */
static const struct config_field fields[] = {
	{"agent", OPT_AGENT, .flags = FIELD_NEEDED},
	{"level", OPT_LEVEL, .preset = "1"},
	{"timeout", .option = OPT_AGENT_TIMEOUT},
	{"options", OPT_OPTION, SHAPE_MAP, FIELD_NO_DEFAULT, .form = "TEXT", .help = "the agent's options"},
	{"secrets", OPT_SECRET_FILE, SHAPE_SECRETS, .help = "those of its options that are secret, such as password"},
	{"plug", .flags = FIELD_NO_DEFAULT, .form = "PLUG", .help = "the host's outlet of a device that several hosts share"},
	{"delay", .option = OPT_DELAY},
	{"delay_random", .option = OPT_DELAY_RANDOM},
	{"proof", .option = OPT_PROOF},
	{"require", OPT_REQUIRE, .preset = "any"},
	{"unfence", OPT_UNFENCE, .flags = FIELD_FIXED},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(device_fields, fields)

static json_t *device_object(const Hv__FenceDeviceInfo *d, bool admin)
{
	const char *proof = fence_agent_usual_proof(d->agent);
	json_t *options = json_object(), *secrets = json_object();
	json_t *object =
	    json_pack("{so sI sI so so sI sI so so sb}", "agent", json_text(d->agent), "level",
		      (json_int_t)d->level, "timeout", (json_int_t)d->timeout_s, "options", options,
		      "secrets", secrets, "delay", (json_int_t)d->delay_s, "delay_random",
		      (json_int_t)d->delay_random_s, "proof", json_text(d->proof), "require",
		      json_text(d->require), "unfence", d->unfence);

	for (size_t i = 0; i < d->n_secret_names; i++)
		json_object_set_new(secrets, d->secret_names[i], json_null());
	for (size_t i = 0; admin && i < d->n_options; i++) {
		const Hv__KeyValue *o = d->options[i];

		if (name_suggests_secret(o->key))
			json_object_set_new(secrets, o->key, json_null());
		else
			json_object_set_new(d->shared && value_is(o->key, "plug") ? object
										  : options,
					    o->key, json_text(o->value));
	}
	mark_usual(object, "proof", value_is(d->proof, proof));
	/* A file of 0.18.0 leaves out the "seen" of fence_scsi, which a stored device keeps. */
	default_set(object, "proof",
		    json_string(fence_agent_cuts_storage(d->agent) ? d->proof : proof));
	return object;
}

static enum hv_rc fetch_devices(struct present *p, const char *name, json_t *into)
{
	_cleanup_free_ char *host = name ? hv_xstrndup(name, strcspn(name, ":")) : hv_xstrdup("");
	Hv__FenceListRequest query = HV__FENCE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	json_auto_t *settings = json_object();
	enum hv_rc rc;

	query.node = host;
	rc = present_look(p, HV__CONTROL_REQUEST__BODY_FENCE_LIST, &query.base, &r);
	if (rc != HV_OK || !r || !r->fence_list->n_devices)
		return rc;
	rc = kind_settings.fetch(p, "fence_proof", settings);
	for (size_t i = 0; i < r->fence_list->n_devices; i++) {
		const Hv__FenceDeviceInfo *d = r->fence_list->devices[i];
		_cleanup_free_ char *key = hv_xasprintf("%s:%s", d->node, d->device);
		json_t *object = device_object(d, p->admin);

		/* The setting hides what the device's own level demands. */
		if (is_at(settings, "fence_proof", "seen"))
			json_object_set_new(object, ".all_see", json_true());
		mark_usual(object, "require",
			   is_at(settings, "fence_proof", d->require) ||
			       value_is(d->require, "any"));
		json_object_set_new(into, key, object);
	}
	if (!p->admin)
		cli_notice(p->cli, NOTICE_NOT_EXPORTED,
			   "only an administrator gets the options of fence agents");
	return rc;
}

static void keep_options(struct plan *plan, json_t *wanted, const json_t *have)
{
	const char *key;
	json_t *value;

	json_object_foreach(json_object_get(have, "options"), key, value)
	{
		if (!wanted || json_object_get(wanted, key))
			continue;
		json_object_set(wanted, key, value);
		left_out_part(plan, LEFT_UNPRUNED, "option %s", key);
	}
}

static enum hv_rc check_device(struct plan *plan, json_t *want, const json_t *have)
{
	const char *key;
	json_t *value;

	if (flag_at(have, ".all_see"))
		json_object_del(want, "require");
	json_object_foreach(json_object_get(want, "options"), key, value)
	{
		if (name_suggests_secret(key))
			return plan_refuse(plan, HV_BAD_INPUT, NULL,
					   "its option '%s' belongs into "
					   "'secrets', as " SECRET_FORMS,
					   key);
	}
	if (!plan->cli->options.prune && !plan->cli->options.exact)
		keep_options(plan, json_object_get(want, "options"), have);
	if (have && *text_at(want, "plug") && !*text_at(have, "plug"))
		return plan_refuse(plan, HV_REFUSED,
				   "plug among its options" OR_ELSE "remove it, and apply again",
				   "it is one host's own device, and cannot become a shared one");
	return HV_OK;
}

static void add_secrets(const struct cluster *c, const char *name, json_t *have)
{
	_cleanup_free_ char *host = hv_xstrndup(name, strcspn(name, ":"));
	const struct node *n = cluster_node_by_name(c, host);

	for (size_t i = 0; n && i < n->n_devices; i++) {
		const struct fence_device *d = n->devices[i];

		for (size_t k = 0; value_is(d->name, strchr(name, ':') + 1) && k < d->n_secrets;
		     k++)
			json_object_set_new(json_object_get(have, "secrets"), d->secrets[k].key,
					    json_string_nocheck(d->secrets[k].value));
	}
}

static struct step *step_of_host(struct plan *plan, enum step_action action, const char *title)
{
	struct step *step = step_add(plan, action, title, NULL);

	step_word(step, "%.*s", (int)strcspn(plan->name, ":"), plan->name);
	return step;
}

static struct step *step_of_device(struct plan *plan, enum step_action action, const char *title)
{
	struct step *step = step_of_host(plan, action, title);

	step_word(step, "%s", strchr(plan->name, ':') + 1);
	return step;
}

static void add_device(struct plan *plan, json_t *want)
{
	struct step *step = step_of_device(plan, ACTION_ADD, "fence add");
	_cleanup_free_ char *map =
	    hv_xasprintf("%s=%s", text_in(step->words, 0), text_at(want, "plug"));

	if (*text_at(want, "plug")) {
		json_array_remove(step->words, 0);
		step_option(step, OPT_MAP, map);
	}
	step_options(step, fields, want, true);
}

/* An empty value removes an option. */
static json_t *changed_options(const json_t *changed, const json_t *have)
{
	json_t *wanted = json_object_get(changed, "options"), *options = json_object(), *value;
	const char *key;

	json_object_foreach(wanted ? json_object_get(have, "options") : NULL, key, value)
	{
		json_object_set_new(options, key, json_string(""));
	}
	json_object_update(options, wanted);
	if (json_object_get(changed, "plug"))
		json_object_set(options, "plug", json_object_get(changed, "plug"));
	return options;
}

static enum hv_rc change_device(struct plan *plan, json_t *changed, json_t *whole,
				const json_t *have)
{
	bool sets_level = json_object_get(changed, "require") ||
			  (json_object_get(changed, "level") && is_at(whole, "require", "seen"));
	struct step *step;

	if (json_object_get(changed, "timeout") && !number_at(changed, "timeout"))
		return plan_refuse(plan, HV_REFUSED, "a time" OR_ELSE "remove it, and apply again",
				   "its timeout cannot go back to the default");
	json_object_del(changed, "require");
	if (json_object_size(changed)) {
		json_object_set_new(changed, "options", changed_options(changed, have));
		step_options(step_of_device(plan, ACTION_CHANGE, "fence set"), fields, changed,
			     false);
	}
	if (!sets_level)
		return HV_OK;
	step = step_of_host(plan, ACTION_CHANGE, "fence level");
	step_word(step, "%d", number_at(whole, "level") ? (int)number_at(whole, "level") : 1);
	step_option(step, OPT_REQUIRE, text_at(whole, "require"));
	return HV_OK;
}

static void remove_device(struct plan *plan)
{
	step_of_device(plan, ACTION_REMOVE, "fence remove");
}

const struct kind kind_fence_devices = {
    .name = "fence_devices",
    .noun = "fence device",
    .help = "A fence device, named HOST:DEVICE, as in 'hvcluster fence add'.",
    .fields = device_fields,
    .phase = PHASE_FENCING,
    .removal = PHASE_REMOVE_REST,
    .fetch = fetch_devices,
    .add = add_device,
    .change = change_device,
    .remove = remove_device,
    .tidy = check_device,
    .add_secrets = add_secrets};
