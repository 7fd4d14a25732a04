/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `alerts`: the receivers. The hosts' alert programs are not in it. */
#include "base/text.h"
#include "cli/config_backup/backup.h"
#include "cli/apply/defaults.h"
#include "cli/apply/kind.h"
#include "cli/output/notice.h"
#include "cli/parse/values.h"
#include "proto/message.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"kind", .flags = FIELD_NEEDED | FIELD_FIXED, .form = "mail|webhook", .help = "how alerts are sent"},
	{"to", OPT_MAIL_TO, SHAPE_LIST, FIELD_COMMAS | FIELD_NO_DEFAULT, .help = "mail: the recipients"},
	{"min_severity", OPT_MIN_SEVERITY, .preset = "notice"},
	{"incidents", OPT_INCIDENTS, .flags = FIELD_ALWAYS | FIELD_NO_DEFAULT},
	{"format", OPT_ALERT_FORMAT, .flags = FIELD_NO_DEFAULT},
	{"server", OPT_MAIL_SERVER, .flags = FIELD_NO_DEFAULT},
	{"tls", .option = OPT_MAIL_TLS},
	{"from", OPT_MAIL_FROM, .none = "none"},
	{"user", OPT_MAIL_USER, .none = "none"},
	{"password", OPT_MAIL_PASSWORD, SHAPE_SECRET, .help = "mail: the user's password"},
	{"ca", OPT_CA_FILE, SHAPE_CONTENT, .none = "none"},
	{"url", OPT_URL_FILE, SHAPE_SECRET, .help = "webhook: the URL"},
	{"headers", OPT_HEADERS_FILE, .shape = SHAPE_SECRET},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(alert_fields, fields)

static json_t *receiver_object(const Hv__AlertProgramInfo *a)
{
	json_t *object = json_pack("{so so sb}", "kind", json_text(a->kind), "min_severity",
				   json_text(a->min_severity), "incidents", a->incidents);
	json_auto_t *to = json_array();

	if (a->has_headers)
		json_object_set_new(object, "headers", json_null());
	if (!value_is(a->kind, "mail")) {
		json_object_set_new(object, "url", json_null());
		json_object_set_new(object, "format", json_text(*a->format ? a->format : "json"));
		return object;
	}
	for (size_t i = 0; i < a->n_to; i++)
		json_array_append_new(to, json_text(a->to[i]));
	json_object_update_new(object,
			       json_pack("{sO so so so so}", "to", to, "server",
					 json_text(a->server), "tls", json_text(a->tls), "from",
					 json_text(a->from), "user", json_text(a->user)));
	default_set(object, "tls",
		    json_string(text_ends(a->server, ":465") ? "implicit" : "starttls"));
	if (*a->user)
		json_object_set_new(object, "password", json_null());
	return object;
}

/* No view has the certificates. */
static enum hv_rc add_ca(struct present *p, const char *name, json_t *object)
{
	_cleanup_message_ Hv__Command *command = NULL;
	const struct cluster *c = NULL;
	enum hv_rc rc = p->admin ? present_state(p, &c) : HV_OK;

	command = c ? backup_receiver(c, name) : NULL;
	if (command)
		json_object_set_new(object, "ca", json_text(command->alert_add->ca));
	if (!p->admin)
		cli_notice(p->cli, NOTICE_NOT_EXPORTED,
			   "only an administrator gets the certificates of receiver %s", name);
	return rc;
}

static enum hv_rc fetch_alerts(struct present *p, const char *name, json_t *into)
{
	Hv__AlertListRequest query = HV__ALERT_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = PRESENT_ASK(p, ALERT_LIST, &query, &r);

	for (size_t i = 0; rc == HV_OK && i < r->alert_list->n_programs; i++) {
		const Hv__AlertProgramInfo *a = r->alert_list->programs[i];

		if ((!value_is(a->kind, "mail") && !value_is(a->kind, "webhook")) ||
		    (name && !value_is(a->name, name)))
			continue;
		json_object_set_new(into, a->name, receiver_object(a));
		if (a->own_ca)
			rc = add_ca(p, a->name, json_object_get(into, a->name));
	}
	return rc;
}

static enum hv_rc check_receiver(struct plan *plan, json_t *want, const json_t *have)
{
	const char *secret = !have && is_at(want, "kind", "webhook")		 ? "url"
			     : *text_at(want, "user") && !*text_at(have, "user") ? "password"
										 : NULL;

	if (secret && !*text_at(want, secret))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "it needs its secret '%s' as " SECRET_FORMS, secret);
	if (!have && is_at(want, "kind", "mail") &&
	    (!*text_at(want, "server") || !json_array_size(json_object_get(want, "to"))))
		return plan_refuse(plan, HV_BAD_INPUT, NULL,
				   "mail needs the keys 'server' and 'to'");
	return HV_OK;
}

static void add_secrets(const struct cluster *c, const char *name, json_t *have)
{
	_cleanup_message_ Hv__Command *command = backup_receiver(c, name);

	if (!command)
		return;
	json_object_set_new(have, "password", json_string_nocheck(command->alert_add->password));
	json_object_set_new(have, "url", json_string_nocheck(command->alert_add->url));
	json_object_set_new(have, "headers", json_string_nocheck(command->alert_add->headers));
}

static void add_receiver(struct plan *plan, json_t *want)
{
	struct step *step = step_add(plan, ACTION_ADD, "alert add", text_at(want, "kind"));
	_cleanup_free_ char *to = value_word(json_object_get(want, "to"));

	if (*to)
		step_word(step, "%s", to);
	json_object_del(want, "to");
	step_option(step, OPT_RECEIVER_NAME, plan->name);
	step_options(step, fields, want, true);
}

static enum hv_rc change_receiver(struct plan *plan, json_t *changed, json_t *whole,
				  const json_t *have)
{
	step_options(step_add(plan, ACTION_CHANGE, "alert set", plan->name), fields, changed,
		     false);
	return HV_OK;
}

static void remove_receiver(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "alert remove", plan->name);
}

const struct kind kind_alerts = {.name = "alerts",
				 .noun = "receiver",
				 .help = "A receiver of alerts, as in 'hvcluster alert add'.",
				 .fields = alert_fields,
				 .phase = PHASE_ALERTS,
				 .removal = PHASE_REMOVE_REST,
				 .fetch = fetch_alerts,
				 .add = add_receiver,
				 .change = change_receiver,
				 .remove = remove_receiver,
				 .tidy = check_receiver,
				 .add_secrets = add_secrets};
