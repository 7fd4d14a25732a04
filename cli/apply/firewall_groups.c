/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The section `firewall_groups`. Which VMs name a group is each VM's key `firewall`. */
#include "base/text.h"
#include "cli/apply/firewall.h"
#include "cli/apply/references.h"
#include "proto/firewall_rule.h"
#include "proto/tags.h"

#include <ctype.h>

#define RULES "allow,deny,block,except"
#define SELECTORS "tags,projects"

static json_t *read_rule(const char *text, char **ret_why)
{
	struct firewall_rule rule;
	_cleanup_free_ char *fault = firewall_rule_read(text, &rule);
	bool is_cut = isdigit((unsigned char)*text) || text_starts(text, "from=") ||
		      text_starts(text, "to=") || text_starts(text, "comment=");

	if (!fault)
		return json_text(text);
	*ret_why = hv_xasprintf(
	    "rule '%.80s': %s", text,
	    is_cut ? "it has no service; within [ ] a rule with a comma needs quotes" : fault);
	return NULL;
}

/* clang-format off */
static const struct config_field fields[] = {
	{"description", .option = OPT_FIREWALL_DESCRIPTION},
	{"tags", OPT_FIREWALL_TAGS, SHAPE_LIST, FIELD_COMMAS | FIELD_SET | FIELD_LOWER_CASE,
	 .help = "it applies to the VMs with one of these tags"},
	{"projects", OPT_FIREWALL_PROJECTS, SHAPE_LIST, FIELD_COMMAS | FIELD_SET, .names = "projects",
	 .help = "it applies to the VMs of these projects"},
	{"allow", OPT_FIREWALL_ALLOW, SHAPE_LIST, .read = read_rule, .help = "what passes, such as tcp/22,from=10.0.5.0/24"},
	{"deny", OPT_FIREWALL_DENY, SHAPE_LIST, .read = read_rule, .help = "what is dropped, whatever any group allows"},
	{"block", OPT_FIREWALL_BLOCK, SHAPE_LIST, .read = read_rule, .help = "forbidden connections; answers are spared"},
	{"except", OPT_FIREWALL_EXCEPT, SHAPE_LIST, .read = read_rule, .help = "what this group's `block` spares"},
	{"networks", OPT_FIREWALL_NETWORKS, SHAPE_LIST, FIELD_COMMAS | FIELD_SET, .names = "networks",
	 .help = "it applies only to the NICs on these networks"},
	{"incoming", .option = OPT_FIREWALL_INCOMING},
	{"outgoing", .option = OPT_FIREWALL_OUTGOING},
	{0},
};
/* clang-format on */
FIELDS_FUNCTION(group_fields, fields)

static json_t *rules_of(char *const *rules, size_t count)
{
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(list, json_text(rules[i]));
	return list;
}

static json_t *group_object(const Hv__FirewallGroupInfo *g)
{
	const bool has_incoming = strcmp(g->incoming, "deny") != 0,
		   has_outgoing = strcmp(g->outgoing, "auto") != 0;

	return json_pack("{so so so so so so so so so so so sI sb}", "block",
			 rules_of(g->block, g->n_block), "except", rules_of(g->except, g->n_except),
			 "networks", value_of_names(g->networks, g->n_networks), "incoming",
			 json_text(has_incoming ? g->incoming : ""), "outgoing",
			 json_text(has_outgoing ? g->outgoing : ""), "description",
			 json_text(g->description), "tags", value_of_names(g->tags, g->n_tags),
			 "projects", value_of_names(g->projects, g->n_projects), "allow",
			 rules_of(g->allow, g->n_allow), "deny", rules_of(g->deny, g->n_deny),
			 ".vms", value_of_names(g->names, g->n_names), ".count", (json_int_t)g->vms,
			 ".readonly", !g->editable);
}

static enum hv_rc fetch_groups(struct present *p, const char *name, json_t *into)
{
	Hv__FirewallListRequest query = HV__FIREWALL_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool known;
	enum hv_rc rc = present_has(p, GATE_FIREWALL, &known);

	if (!known)
		return rc;
	query.name = (char *)(name ? name : "");
	rc = name ? present_look(p, HV__CONTROL_REQUEST__BODY_FIREWALL_LIST, &query.base, &r)
		  : PRESENT_ASK(p, FIREWALL_LIST, &query, &r);
	for (size_t i = 0; rc == HV_OK && r && i < r->firewall_list->n_groups; i++)
		json_object_set_new(into, r->firewall_list->groups[i]->name,
				    group_object(r->firewall_list->groups[i]));
	return rc;
}

/* A rule may name what does not exist yet, but not what --prune removes. */
static void note_peers(struct plan *plan, const json_t *rules)
{
	for (size_t i = 0; text_in(rules, i); i++) {
		struct firewall_rule rule;
		_cleanup_free_ char *fault = firewall_rule_read(text_in(rules, i), &rule);

		if (!fault && (rule.peer == PEER_GROUP || rule.peer == PEER_PROJECT))
			references_add(
			    plan, (rule.peer == PEER_GROUP ? plan->kind : &kind_projects)->name,
			    rule.name, true);
	}
}

static enum hv_rc tidy_group(struct plan *plan, json_t *want, const json_t *have)
{
	_cleanup_free_ char *project = firewall_group_project(plan->name);

	if (project)
		references_add(plan, kind_projects.name, project, have != NULL);
	if (strcmp(text_at(want, "incoming"), "deny") == 0)
		json_object_set_new(want, "incoming", json_string(""));
	if (strcmp(text_at(want, "outgoing"), "auto") == 0)
		json_object_set_new(want, "outgoing", json_string(""));
	EACH_TAG (key, RULES) {
		const json_t *given = json_object_get(want, key);

		if (given) /* the cluster stores each rule once */
			json_object_set_new(want, key, value_union(NULL, given));
		if (given || !plan->cli->options.exact)
			note_peers(plan, json_object_get(given ? want : have, key));
	}
	return HV_OK;
}

static void add_group(struct plan *plan, json_t *want)
{
	step_options(step_add(plan, ACTION_ADD, "firewall add", plan->name), fields, want, true);
}

/* A group without networks is for all, so it gets its first ones as late as it loses others. */
static void split_networks(json_t *early, const json_t *have, json_t *late)
{
	const json_t *had = json_object_get(have, "networks"),
		     *wanted = json_object_get(early, "networks");
	json_t *both;

	if (!json_array_size(wanted))
		return;
	both = json_array_size(had) ? value_union(had, wanted) : json_array();
	value_sort(both);
	json_object_set_new(late, "networks", value_without(had, wanted));
	json_object_set_new(late, ".networks", value_without(wanted, both));
	json_object_set_new(early, "networks", both);
}

static void add_late_step(struct plan *plan, const json_t *late)
{
	static const struct {
		const char *key;
		int option;
	} parts[] = {{"tags", OPT_FIREWALL_NO_TAGS},
		     {"projects", OPT_FIREWALL_NO_PROJECTS},
		     {"networks", OPT_FIREWALL_NO_NETWORKS},
		     {".networks", OPT_FIREWALL_NETWORKS}};
	struct step *step = NULL;

	plan->phase = PHASE_LEAVE_GROUPS;
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
		const json_t *names = json_object_get(late, parts[i].key);
		_cleanup_free_ char *list = json_array_size(names) ? value_word(names) : NULL;

		if (!list)
			continue;
		step = step ? step : step_add(plan, ACTION_CHANGE, "firewall set", plan->name);
		step_option(step, parts[i].option, list);
	}
}

/* The group gives up tags, projects and networks only when its VMs have their new groups and networks. */
static enum hv_rc change_group(struct plan *plan, json_t *changed, json_t *whole,
			       const json_t *have)
{
	json_auto_t *early = json_copy(whole), *dropped = json_object(), *now = NULL;
	struct step *step;

	EACH_TAG (key, SELECTORS) {
		const json_t *had = json_object_get(have, key);
		json_t *both = value_union(had, json_object_get(whole, key));

		value_sort(both);
		json_object_set_new(early, key, both);
		json_object_set_new(dropped, key, value_without(had, json_object_get(whole, key)));
	}
	split_networks(early, have, dropped);
	now = compare_keys(fields, early, have);
	if (json_object_size(now)) {
		step = step_add(plan, ACTION_CHANGE, "firewall set", plan->name);
		step_option(step, OPT_FIREWALL_REPLACE, NULL);
		if (json_object_get(changed, "description"))
			step_option(step, OPT_FIREWALL_DESCRIPTION,
				    text_at(changed, "description"));
		json_object_del(early, "description");
		step_options(step, fields, early, true);
	}
	add_late_step(plan, dropped);
	return HV_OK;
}

/* firewall_check.c adds --force where that opens no VM. */
static void remove_group(struct plan *plan)
{
	step_add(plan, ACTION_REMOVE, "firewall remove", plan->name);
}

const struct kind kind_firewall_groups = {
    .name = "firewall_groups",
    .noun = "firewall group",
    .help = "A group of firewall rules, as in 'hvcluster firewall add'.",
    .fields = group_fields,
    .phase = PHASE_GROUPS,
    .removal = PHASE_LEAVE_GROUPS,
    .fetch = fetch_groups,
    .add = add_group,
    .change = change_group,
    .remove = remove_group,
    .tidy = tidy_group};
