/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `rules`. */
#include "base/text.h"
#include "cli/apply/kind.h"
#include "cli/parse/values.h"
#include "resource/placement/readiness.h"

/* clang-format off */
static const struct config_field fields[] = {
	{"kind", .flags = FIELD_NEEDED, .form = "KIND", .help = "see 'hvcluster help rule add'",
	 .ends = "hosts,agent,delay,limit"},
	{"vms", .shape = SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SELECTS, .form = "VM", .ends = "tags", .names = "vms",
	 .help = "its VMs; for 'follow' and 'after' first the one that depends on the other"},
	{"tags", OPT_ANY_TAGS, SHAPE_LIST, FIELD_COMMAS | FIELD_SET | FIELD_LOWER_CASE | FIELD_SELECTS, .ends = "vms",
	 .help = "in place of vms: the VMs with one of these tags"},
	{"hosts", .shape = SHAPE_LIST, .flags = FIELD_COMMAS | FIELD_SET | FIELD_NO_DEFAULT, .form = "HOST", .names = "hosts",
	 .help = "'hosts' and 'ban': each is HOST or HOST=PRIORITY"},
	{"soft", .option = OPT_SOFT},
	{"agent", .option = OPT_READY_AGENT},
	{"delay", .option = OPT_READY_DELAY},
	{"limit", .option = OPT_READY_LIMIT},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(rule_fields, fields)

bool rule_kind_is_ordered(const char *kind)
{
	return value_is(kind, "follow") || value_is(kind, "after");
}

static json_t *rule_object(const Hv__RuleInfo *r)
{
	json_t *vms = json_array(), *hosts = json_array(), *object;

	for (size_t i = 0; !r->n_tags && i < r->n_vms; i++)
		json_array_append_new(vms, json_text(r->vms[i]));
	if (!rule_kind_is_ordered(r->kind))
		value_sort(vms);
	for (size_t i = 0; i < r->n_nodes; i++)
		json_array_append_new(
		    hosts, r->nodes[i]->priority
			       ? json_sprintf("%s=%d", r->nodes[i]->node, r->nodes[i]->priority)
			       : json_text(r->nodes[i]->node));
	value_sort(hosts);
	object =
	    json_pack("{so so so so sb sb sI sI}", "kind",
		      json_text(value_is(r->kind, "nodes") ? "hosts" : r->kind), "vms", vms, "tags",
		      value_of_names(r->tags, r->n_tags), "hosts", hosts, "soft", !r->hard, "agent",
		      r->agent, "delay", (json_int_t)r->delay_s, "limit", (json_int_t)r->limit_s);
	mark_usual(object, "limit", !r->limit_s || r->limit_s == r->delay_s + READINESS_LIMIT_S);
	if (r->followed)
		json_object_set_new(object, ".foreign", json_string("another site has sent it"));
	return object;
}

static enum hv_rc fetch_rules(struct present *p, const char *name, json_t *into)
{
	Hv__RuleListRequest query = HV__RULE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_free_ char *before = NULL;
	enum hv_rc rc;

	/* No name lies between this text and `name`, so the page begins with that rule. */
	if (name && hv_name_valid(name))
		query.after = before = hv_xasprintf("%.*s%c~", (int)strlen(name) - 1, name,
						    name[strlen(name) - 1] - 1);
	rc = name ? present_look(p, HV__CONTROL_REQUEST__BODY_RULE_LIST, &query.base, &r)
		  : PRESENT_ASK(p, RULE_LIST, &query, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->rule_list->n_rules; i++)
		json_object_set_new(into, r->rule_list->rules[i]->name,
				    rule_object(r->rule_list->rules[i]));
	return rc;
}

static enum hv_rc tidy_rule(struct plan *plan, json_t *want, const json_t *have)
{
	json_t *vms = json_object_get(want, "vms"), *hosts = json_object_get(want, "hosts");
	const char *kind = text_at(*text_at(want, "kind") ? want : have, "kind");
	bool has_tags = json_array_size(json_object_get(want, "tags"));

	if (has_tags ? json_array_size(vms) : !json_array_size(vms) && !have)
		return plan_refuse(plan, HV_BAD_INPUT, NULL, "it needs either 'vms' or 'tags'");
	if (vms && rule_kind_is_ordered(kind) && json_array_size(vms) != 2)
		return plan_refuse(
		    plan, HV_BAD_INPUT, NULL,
		    "a rule of kind '%s' has two vms: one, and the one that it needs", kind);
	if (vms && !rule_kind_is_ordered(kind))
		value_sort(vms);
	for (size_t i = 0; text_in(hosts, i); i++)
		if (text_ends(text_in(hosts, i), "=0"))
			json_array_set_new(
			    hosts, i,
			    json_stringn(text_in(hosts, i), strlen(text_in(hosts, i)) - 2));
	if (hosts)
		value_sort(hosts);
	return HV_OK;
}

static void put_rule(struct plan *plan, enum step_action action, const json_t *rule)
{
	struct step *step = step_add(plan, action, "rule add", plan->name);
	const json_t *list = json_object_get(rule, "vms");
	_cleanup_free_ char *vms = value_word(list),
			    *hosts = value_word(json_object_get(rule, "hosts"));

	step_word(step, "%s", text_at(rule, "kind"));
	for (size_t i = 0; rule_kind_is_ordered(text_at(rule, "kind")) && text_in(list, i); i++)
		step_word(step, "%s", text_in(list, i));
	if (*vms && !rule_kind_is_ordered(text_at(rule, "kind")))
		step_word(step, "%s", vms);
	if (*hosts)
		step_word(step, "%s", hosts);
	step_options(step, fields, rule, true);
}

static void add_rule(struct plan *plan, json_t *want)
{
	put_rule(plan, ACTION_ADD, want);
}

/* `rule set` cannot change the kind. */
static enum hv_rc change_rule(struct plan *plan, json_t *changed, json_t *whole, const json_t *have)
{
	put_rule(plan, ACTION_CHANGE, whole);
	return HV_OK;
}

static void remove_rule(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "rule remove", plan->name);
}

const struct kind kind_rules = {.name = "rules",
				.noun = "rule",
				.help = "A placement rule, as in 'hvcluster rule add'.",
				.fields = rule_fields,
				.phase = PHASE_RULES,
				.removal = PHASE_REMOVE_USERS,
				.fetch = fetch_rules,
				.add = add_rule,
				.change = change_rule,
				.remove = remove_rule,
				.tidy = tidy_rule};
