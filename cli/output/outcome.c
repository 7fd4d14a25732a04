/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/outcome.h"

#include "base/text.h"
#include "cli/backups/jobs.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define ADDED "added"
#define ONLY_HOSTS "only on"

struct object_kind {
	int request;		 /* for the list */
	const char *list, *name; /* the keys of the list, and of an item's identity */
	const char *settings;	 /* "TITLE=key|key|..."; NULL: job_settings() */
};

static const struct object_kind rules = {
    HV__CONTROL_REQUEST__BODY_RULE_LIST, "rules", "name",
    "kind|hard|mandatory|VMs=vms|hosts=nodes|tags|waits for the agent=agent|delay_s|limit_s"};
static const struct object_kind storages = {
    HV__CONTROL_REQUEST__BODY_STORAGE_LIST, "storages", "place",
    "name|kind|source|blocklist|full size=full_size|unmap|zone|" ONLY_HOSTS "=only_hosts"};
static const struct object_kind networks = {
    HV__CONTROL_REQUEST__BODY_NETWORK_LIST, "networks", "name",
    "bridge|VLAN=vlan|uplink|uplinks of hosts=host_uplinks|" ONLY_HOSTS "=only_hosts"};
static const struct object_kind targets = {
    HV__CONTROL_REQUEST__BODY_BACKUP_TARGETS, "targets", "name",
    "location|region|key_id|bytes_per_s|parallel|capacity_bytes|keep_removed_days"};
static const struct object_kind devices = {HV__CONTROL_REQUEST__BODY_FENCE_LIST, "devices",
					   "device",
					   "agent|level|options|secrets=secret_names|timeout_s|"
					   "delay_s|delay_random_s|proof|unfence|require"};
static const struct object_kind receivers = {
    HV__CONTROL_REQUEST__BODY_ALERT_LIST, "programs", "name",
    "kind|min_severity|server|tls|own_ca|recipients=to|from|user|has_headers|format|incidents"};
static const struct object_kind jobs = {HV__CONTROL_REQUEST__BODY_BACKUP_JOBS, "jobs", "name",
					NULL};

/* Numbers with a unit. JSON has the key and the bare number; people get a title, and what 0 means. */
static const struct measure {
	const char *key, *title, *zero;
} measures[] = {
    {"bytes_per_s", "bandwidth", "no limit"},
    {"capacity_bytes", "capacity", "not set"},
    {"delay_random_s", "random delay", "none"},
    {"delay_s", "delay", "none"},
    {"keep_removed_days", "keeps removed VMs", "for ever"},
    {"limit_s", "time limit", "none"},
    {"timeout_s", "timeout", "default"},
};

static struct outcome object_of(const Hv__Command *c)
{
	switch ((int)c->body_case) {
	case HV__COMMAND__BODY_RULE_ADD:
		return (struct outcome){.kind = &rules, .name = c->rule_add->name};
	case HV__COMMAND__BODY_STORAGE_ADD:
		return (struct outcome){.kind = &storages, .name = c->storage_add->place};
	case HV__COMMAND__BODY_ALERT_ADD:
		return (struct outcome){.kind = &receivers, .name = c->alert_add->name};
	case HV__COMMAND__BODY_NETWORK_ADD:
		return (struct outcome){.kind = &networks, .name = c->network_add->name};
	case HV__COMMAND__BODY_BACKUP_TARGET_ADD:
		return (struct outcome){.kind = &targets,
					.name = c->backup_target_add->target->name};
	case HV__COMMAND__BODY_BACKUP_JOB_ADD:
		return (struct outcome){.kind = &jobs, .name = c->backup_job_add->name};
	case HV__COMMAND__BODY_BACKUP_JOB_SET:
		return (struct outcome){.kind = &jobs, .name = c->backup_job_set->job->name};
	case HV__COMMAND__BODY_FENCE_ADD: /* `fence add` refuses a name that is taken */
		return (struct outcome){.kind = &devices,
					.name = c->fence_add->change ? c->fence_add->device : NULL,
					.node = c->fence_add->node};
	default:
		return (struct outcome){0};
	}
}

/* ---- settings */

static bool has_text(const json_t *item, const char *key, const char *text)
{
	const char *own = json_string_value(json_object_get(item, key));

	return own && strcmp(own, text) == 0;
}

static json_t *settings_of(const struct object_kind *kind, const json_t *item)
{
	_cleanup_free_ char *titles = hv_xstrdup(kind->settings);
	json_t *settings = json_object();

	for (char *rest = titles, *key; (key = strsep(&rest, "|"));) {
		const char *title = strsep(&key, "=");

		json_object_set(settings, title, json_object_get(item, key ? key : title));
	}
	return settings;
}

static json_t *ask_settings(struct cli *cli, const struct outcome *o)
{
	const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field(
	    &hv__control_request__descriptor, (unsigned)o->kind->request);
	const ProtobufCMessageDescriptor *type = field->descriptor;
	_cleanup_free_ ProtobufCMessage *query = hv_xcalloc(1, type->sizeof_message);
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	json_auto_t *answer = NULL;
	const json_t *list;

	protobuf_c_message_init(type, query);
	if (cli_ask_list_quietly(cli, o->kind->request, query, &r) != HV_OK)
		return NULL;
	answer = json_of(response_body(r));
	list = json_object_get(answer, o->kind->list);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);

		if (has_text(item, o->kind->name, o->name) &&
		    (!o->node || has_text(item, "node", o->node)) &&
		    !json_is_true(json_object_get(item, "automatic")))
			return o->kind->settings ? settings_of(o->kind, item)
						 : job_settings(r->backup_jobs->jobs[i]);
	}
	return NULL;
}

/* An item of a list is a name, or a pair such as a host and its priority. */
static const char *name_of(json_t *item)
{
	return json_string_value(
	    json_is_object(item) ? json_object_iter_value(json_object_iter(item)) : item);
}

static void add_scalar(struct buffer *b, const char *between, const json_t *value)
{
	if (json_is_integer(value))
		buffer_join(b, between, "%lld", (long long)json_integer_value(value));
	else if (json_is_boolean(value))
		buffer_join(b, between, "%s", json_is_true(value) ? "yes" : "no");
	else if (json_string_length(value))
		buffer_join(b, between, "%s", json_string_value(value));
}

static json_t *text_of(const char *title, const json_t *value)
{
	_cleanup_buffer_ struct buffer b = {0};

	add_scalar(&b, "", value);
	for (size_t i = 0; i < json_array_size(value); i++) {
		json_t *item = json_array_get(value, i);
		const json_t *second =
		    json_object_iter_value(json_object_iter_next(item, json_object_iter(item)));

		buffer_join(&b, ", ", "%s", name_of(item));
		if (json_is_string(second) || json_integer_value(second))
			add_scalar(&b, "=", second);
	}
	if (b.len)
		return json_text(b.data);
	return json_string(strcmp(title, ONLY_HOSTS) == 0 ? "all hosts" : "none");
}

static json_t *changes_of(const struct outcome *o)
{
	json_t *changes = json_array(), *was;
	const char *title;

	json_object_foreach(o->before, title, was)
	{
		const json_t *is = json_object_get(o->after, title);

		if (is && !json_equal(was, is))
			json_array_append_new(changes, json_pack("{ss so so}", "setting", title,
								 "from", text_of(title, was), "to",
								 text_of(title, is)));
	}
	return changes;
}

/* ---- losses */

static bool has_name(const json_t *list, const char *name)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (strcmp(name_of(json_array_get(list, i)), name) == 0)
			return true;
	return false;
}

static void warn_of_loss(struct cli *cli, const struct outcome *o, const char *subject,
			 const char *title)
{
	const json_t *was = json_object_get(o->before, title),
		     *is = json_object_get(o->after, title);
	_cleanup_buffer_ struct buffer lost = {0};

	for (size_t i = 0; i < json_array_size(was); i++)
		if (!has_name(is, name_of(json_array_get(was, i))))
			buffer_join(&lost, ", ", "%s", name_of(json_array_get(was, i)));
	if (strcmp(title, ONLY_HOSTS) != 0) {
		if (lost.len)
			cli_notice(cli, NOTICE_REPLACED, "%s has lost these %s: %s", subject, title,
				   lost.data);
	} else if (json_array_size(is) && (lost.len || !json_array_size(was))) {
		cli_notice(cli, NOTICE_REPLACED, "%s is no longer on %s", subject,
			   lost.len ? lost.data : "all hosts");
	}
}

/* ---- the answer */

void outcome_begin(struct cli *cli, const Hv__Command *command, struct outcome *ret)
{
	*ret = object_of(command);
	if (ret->name)
		ret->before = ask_settings(cli, ret);
}

const char *outcome_judge(struct cli *cli, struct outcome *o, const Hv__CommandResponse *r,
			  const char *done)
{
	bool adds = text_starts(done, ADDED);

	if (!o->kind)
		return done;
	if (!r->changed) {
		o->word = "unchanged";
		return o->word;
	}
	if (o->before)
		o->after = ask_settings(cli, o);
	if (!adds) {
		o->word = "changed";
		return done;
	}
	/* A clusterd up to release 0.17.0 does not fill `replaced`. */
	o->word = r->replaced || o->before ? "replaced" : ADDED;
	o->done = hv_xasprintf("%s%s", o->word, done + strlen(ADDED));
	return o->done;
}

static bool is_replaced(const struct outcome *o)
{
	return o->word && strcmp(o->word, "replaced") == 0;
}

static const char *measure_text(char buf[FORMAT_LEN], const struct measure *m, const char *number)
{
	uint64_t n = strtoull(number, NULL, 10);

	return n ? format_by_key(buf, m->key, n) : m->zero;
}

static void show_change(const struct out *o, const char *title, const char *from, const char *to)
{
	char a[FORMAT_LEN], b[FORMAT_LEN];

	for (const struct measure *m = measures; m < measures + ARRAY_SIZE(measures); m++) {
		const char *was = measure_text(a, m, from), *is = measure_text(b, m, to);

		/* A change that rounding would hide keeps its numbers. */
		if (strcmp(m->key, title) == 0 && strcmp(was, is) != 0) {
			out_printf(o, PLAIN, "  %s: %s -> %s\n", m->title, was, is);
			return;
		}
	}
	out_printf(o, PLAIN, "  %s: %s -> %s\n", title, from, to);
}

void outcome_tell(struct cli *cli, const struct outcome *o, const char *subject)
{
	json_auto_t *changes = changes_of(o);
	const char *title = "", *from = "", *to = "";

	for (size_t i = 0; i < json_array_size(changes); i++) {
		json_unpack(json_array_get(changes, i), "{ss ss ss}", "setting", &title, "from",
			    &from, "to", &to);
		if (!cli->options.json)
			show_change(&cli->out, title, from, to);
		if (is_replaced(o))
			warn_of_loss(cli, o, subject, title);
	}
	if (is_replaced(o) && !o->after)
		cli_notice(cli, NOTICE_INCOMPLETE, "%s could not be compared with the former one",
			   subject);
}

void outcome_json(const struct outcome *o, json_t *object)
{
	if (!o->kind)
		return;
	json_object_set_new(object, "outcome", json_string(o->word));
	json_object_set_new(object, "replaced", json_boolean(is_replaced(o)));
	json_object_set_new(object, "changes", changes_of(o));
}

void outcome_done(struct outcome *o)
{
	json_decref(o->before);
	json_decref(o->after);
	free(o->done);
}
