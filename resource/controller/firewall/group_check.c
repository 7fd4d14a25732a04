/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks `firewall add` and `firewall set`, and plans the group. */
#include "proto/tags.h"
#include "resource/controller/admin.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/state/level.h"
#include "resource/state/network.h"

#define HELP "hvcluster help firewall add"
#define PARTS_MAX 1024 /* of a command; far above what a group takes */

static const char *shown(const char *text)
{
	return strlen(text) <= FIREWALL_RULE_MAX && notes_valid(text) && !strchr(text, '\n')
		   ? text
		   : "...";
}

static struct answer check_rule(const struct cluster *c, const char *project, const char *option,
				const char *text)
{
	struct firewall_rule rule;
	_cleanup_free_ char *fault = firewall_rule_read(text, &rule);

	if (!fault && rule.has_new_word && !gate_open(c, GATE_RULE_WORDS))
		return answer_no(HV_BAD_INPUT, "hvcluster upgrade finish",
				 OPT("--%s") " %s: the cluster's level lacks this form", option,
				 text);
	if (fault)
		return answer_no(HV_BAD_INPUT, HELP, OPT("--%s") " %s: %s", option, shown(text),
				 fault);
	if (!project && rule.peer == PEER_GROUP && !firewall_belongs_to(rule.name, NULL))
		return answer_no(HV_BAD_INPUT, "project:PROJECT or tag:TAG in its place",
				 OPT("--%s") " %s: the administrators' rules cannot name a "
					     "project's group, because owners choose its VMs",
				 option, text);
	if (project && ((rule.peer == PEER_PROJECT && strcmp(rule.name, project) != 0) ||
			(rule.peer == PEER_GROUP && !firewall_belongs_to(rule.name, NULL) &&
			 !firewall_belongs_to(rule.name, project))))
		return answer_no(
		    HV_BAD_INPUT, "an address or a network in its place",
		    OPT("--%s") " %s: a group of project %s names only that project's VMs", option,
		    text, project);
	return answer_ok(0);
}

static struct answer check_added(const struct cluster *c, const char *project,
				 const Hv__FirewallParts *p)
{
	struct answer a = answer_ok(0);

	for (size_t i = 0; i < p->n_tags; i++)
		if (!*p->tags[i] || strchr(p->tags[i], ',') || !tags_valid(p->tags[i]))
			return answer_no(HV_BAD_INPUT, HELP, OPT("--tag") " " SUBJECT ": " TAG_FORM,
					 shown(p->tags[i]));
	for (size_t i = 0; i < p->n_projects; i++) {
		if (project && strcmp(p->projects[i], project) != 0)
			return answer_no(HV_BAD_INPUT, HELP,
					 OPT("--project") ": a group of project %s applies only to "
							  "that project's VMs",
					 project);
		if (!cluster_project(c, p->projects[i]))
			return answer_no_project(p->projects[i]);
	}
	for (size_t i = 0; i < p->n_networks; i++) {
		const struct network *net = cluster_network(c, p->networks[i]);

		if (!net || (project && !project_may_use(cluster_project(c, project), net)))
			return answer_no(HV_NOT_FOUND, "hvcluster network list",
					 OPT("--network") ": %s has no network " SUBJECT,
					 project ? "the project" : "the cluster",
					 shown(p->networks[i]));
	}
	for (enum firewall_action k = 0; k < RULE_ACTIONS; k++)
		for (size_t i = 0; a.rc == HV_OK && i < RULES_OF(p, k).count; i++)
			a = check_rule(c, project, firewall_action_word(k), RULES_OF(p, k).at[i]);
	return a;
}

static struct answer check_vm(const struct cluster *c, const char *group, const char *name,
			      bool joins)
{
	const struct vm *vm = cluster_vm_by_name(c, name);
	_cleanup_name_list_ struct name_list named =
	    name_list_read(vm ? vm->firewall.groups : NULL);

	if (!vm)
		return answer_no_vm(shown(name));
	if (!joins && !name_list_has(&named, group))
		return answer_no(
		    HV_NOT_FOUND,
		    OPT("--remove-tag") " or " OPT("--remove-project") ", if those select it",
		    OPT("--remove-vm") ": VM " SUBJECT " does not name the group", name);
	if (joins && !firewall_belongs_to(group, NULL) && !firewall_belongs_to(group, vm->project))
		return answer_no(HV_REFUSED, "hvcluster project assign",
				 OPT("--vm") ": VM " SUBJECT " is not in the project of group %s",
				 name, group);
	if (joins && !name_list_has(&named, group) && named.count >= FIREWALL_VM_GROUPS_MAX)
		return answer_no(HV_LIMIT, "a tag that selects it",
				 OPT("--vm") ": VM " SUBJECT " names the maximum of %d groups",
				 name, FIREWALL_VM_GROUPS_MAX);
	return conflicts_check_vm(c, vm, DOES(SET), CONFLICTS_ALL);
}

/* A rule can be removed without its comment. */
static bool is_meant(const char *item, const char *typed)
{
	const char *rest = text_after(item, typed);

	return rest &&
	       (!*rest || (*rest == ',' && text_starts(rest + strspn(rest, ", "), "comment=")));
}

static void remove_item(char **list, size_t *count, size_t at)
{
	free(list[at]);
	memmove(list + at, list + at + 1, (--*count - at) * sizeof(*list));
}

/* From level 20 on the twins of an allowing rule with comments go, too, or they would keep the port open. */
static struct answer remove_items(const struct cluster *c, char **list, size_t *count,
				  char *const *typed, size_t n, const char *option)
{
	for (size_t i = 0; i < n; i++) {
		const bool exact = texts_have(list, *count, typed[i]);
		size_t at = 0;

		while (at < *count &&
		       (exact ? strcmp(list[at], typed[i]) != 0 : !is_meant(list[at], typed[i])))
			at++;
		if (at == *count)
			return answer_no(
			    HV_NOT_FOUND,
			    "write it as " QUOTED_CMD("hvcluster firewall show") " does",
			    OPT("--remove-%s") ": the group has no " SUBJECT, option,
			    shown(typed[i]));
		remove_item(list, count, at);
	}
	for (size_t i = 0;
	     i < n && tags_have("allow,except", option) && gate_open(c, GATE_RULE_WORDS); i++)
		for (size_t at = *count; at-- > 0;)
			if (is_meant(list[at], typed[i]))
				remove_item(list, count, at);
	return answer_ok(0);
}

static void add_items(char ***list, size_t *count, char *const *typed, size_t n)
{
	for (size_t i = 0; i < n && *count < PARTS_MAX; i++) {
		if (texts_have(*list, *count, typed[i]))
			continue;
		*list = hv_xrealloc(*list, *count + 1, sizeof(**list));
		(*list)[(*count)++] = hv_xstrdup(typed[i]);
	}
}

static struct answer remove_parts(const struct cluster *c, struct firewall_group *g,
				  const Hv__FirewallParts *p)
{
	struct answer a = answer_ok(0);

#define REMOVE(list, option)                                                                       \
	a = a.rc == HV_OK ? remove_items(c, g->list, &g->n_##list, p->list, p->n_##list, option) : a
	REMOVE(allow, "allow");
	REMOVE(deny, "deny");
	REMOVE(block, "block");
	REMOVE(except, "except");
	REMOVE(tags, "tag");
	REMOVE(projects, "project");
	REMOVE(networks, "network");
#undef REMOVE
	for (size_t i = 0; a.rc == HV_OK && i < p->n_vms; i++)
		a = check_vm(c, g->name, p->vms[i], false);
	return a;
}

static struct answer add_parts(const struct cluster *c, const char *project,
			       struct firewall_group *g, const Hv__FirewallParts *p)
{
	struct answer a = check_added(c, project, p);

	for (size_t i = 0; a.rc == HV_OK && i < p->n_vms; i++)
		a = check_vm(c, g->name, p->vms[i], true);
#define X(list) add_items(&g->list, &g->n_##list, p->list, p->n_##list);
	FIREWALL_LISTS(X)
#undef X
	return a;
}

/* The projects together leave a quarter to the administrators. */
static struct answer check_limits(const struct cluster *c, const char *project,
				  const struct firewall_group *g)
{
	struct {
		const char *who;
		size_t max_groups, max_rules, groups, rules;
	} shares[] = {
	    {"the cluster", FIREWALL_GROUPS_MAX, FIREWALL_RULES_MAX, 0, 0},
	    {"all projects together", FIREWALL_GROUPS_MAX / 4 * 3, FIREWALL_RULES_MAX / 4 * 3, 0,
	     0},
	    {"a project", FIREWALL_PROJECT_GROUPS_MAX, FIREWALL_PROJECT_RULES_MAX, 0, 0},
	};

	if (RULE_COUNT(g) > FIREWALL_GROUP_RULES_MAX || g->n_tags > FIREWALL_SELECTORS_MAX ||
	    g->n_projects > FIREWALL_SELECTORS_MAX || g->n_networks > FIREWALL_SELECTORS_MAX)
		return answer_no(
		    HV_LIMIT, "a second group",
		    "a group has at most %d rules, %d tags, and as many projects and networks",
		    FIREWALL_GROUP_RULES_MAX, FIREWALL_SELECTORS_MAX);
	for (size_t i = 0; i < c->firewall.n_groups; i++) {
		const struct firewall_group *other = &c->firewall.groups[i];
		const bool counts[] = {true, !firewall_belongs_to(other->name, NULL),
				       firewall_belongs_to(other->name, project)};

		for (size_t k = 0; k < ARRAY_SIZE(shares) && strcmp(other->name, g->name) != 0;
		     k++) {
			shares[k].groups += counts[k];
			shares[k].rules += counts[k] * RULE_COUNT(other);
		}
	}
	for (size_t k = 0; k < (project ? ARRAY_SIZE(shares) : 1); k++)
		if (shares[k].groups >= shares[k].max_groups ||
		    shares[k].rules + RULE_COUNT(g) > shares[k].max_rules)
			return answer_no(HV_LIMIT, FIREWALL_LIST_HINT,
					 "%s can have at most %zu firewall groups with %zu rules",
					 shares[k].who, shares[k].max_groups, shares[k].max_rules);
	return answer_ok(0);
}

static bool has_new_parts(const Hv__FirewallParts *p)
{
	return p && (p->n_block || p->n_except || p->n_networks);
}

static struct answer plan_defaults(const struct cluster *c, const Hv__FirewallSet *cmd,
				   struct firewall_group *g)
{
	if (!gate_open(c, GATE_RULE_WORDS) &&
	    (*cmd->incoming || *cmd->outgoing || has_new_parts(cmd->added) ||
	     has_new_parts(cmd->removed)))
		return answer_closed(gate_level(GATE_RULE_WORDS), gate_what(GATE_RULE_WORDS));
	if (*cmd->incoming && !firewall_default_read(cmd->incoming, false, &g->incoming))
		return answer_no(HV_BAD_INPUT, HELP, OPT("--incoming") " is deny or allow");
	if (*cmd->outgoing && !firewall_default_read(cmd->outgoing, true, &g->outgoing))
		return answer_no(HV_BAD_INPUT, HELP, OPT("--outgoing") " is auto, deny or allow");
	return answer_ok(0);
}

struct answer firewall_set_plan(const struct cluster *c, const Hv__FirewallSet *cmd,
				struct firewall_group *ret)
{
	const struct firewall_group *old = cluster_firewall_group(c, cmd->name);
	_cleanup_free_ char *project = firewall_group_project(cmd->name);
	struct answer a = answer_ok(0);

	if (!firewall_group_name_valid(cmd->name) || strcmp(cmd->name, FIREWALL_UNKNOWN) == 0)
		return answer_no(
		    HV_BAD_INPUT,
		    "NAME or PROJECT:NAME, each of up to 63 letters, digits, '.', '_' and '-'",
		    "a firewall group cannot be called " SUBJECT, shown(cmd->name));
	if (!old && !cmd->adds)
		return answer_no_firewall_group(cmd->name);
	if (old && cmd->adds && !cmd->replaces)
		return answer_no(HV_EXISTS, "hvcluster help firewall set",
				 "there is a firewall group " SUBJECT " already", cmd->name);
	if (project && !cluster_project(c, project))
		return answer_no_project(project);
	if (strlen(cmd->description) > FIREWALL_DESCRIPTION_MAX ||
	    shown(cmd->description) != cmd->description)
		return answer_no(HV_BAD_INPUT, "a shorter " OPT("--description"),
				 "a description is one line of at most %d bytes",
				 FIREWALL_DESCRIPTION_MAX);
	ret->name = hv_xstrdup(cmd->name);
	ret->description = hv_xstrdup(old && !cmd->describes ? old->description : cmd->description);
#define X(list) texts_set(&ret->list, &ret->n_##list, old->list, old->n_##list);
	if (old && !cmd->replaces) {
		FIREWALL_LISTS(X)
		ret->incoming = old->incoming;
		ret->outgoing = old->outgoing;
	}
#undef X
	a = plan_defaults(c, cmd, ret);
	if (a.rc == HV_OK && cmd->removed)
		a = remove_parts(c, ret, cmd->removed);
	if (a.rc == HV_OK && cmd->added)
		a = add_parts(c, project, ret, cmd->added);
	return a.rc == HV_OK ? check_limits(c, project, ret) : a;
}
