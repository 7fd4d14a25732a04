/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rules: added, removed, shown. */
#include "cli/cli.h"

#include "cli/output/format.h"
#include "cli/vm/labels.h"
#include "cli/placement/what_if.h"
#include "cli/stored.h"
#include "resource/placement/readiness.h"
#include "proto/message.h"

#include <string.h>

static const struct {
	const char *name;
	Hv__RuleKind kind;
	const char *fourth; /* the word after the VMs: "host", "VM" or none */
} kinds[] = {
    {"hosts", HV__RULE_KIND__RULE_NODES, "host"},     {"ban", HV__RULE_KIND__RULE_BAN, "host"},
    {"together", HV__RULE_KIND__RULE_TOGETHER, NULL}, {"apart", HV__RULE_KIND__RULE_APART, NULL},
    {"follow", HV__RULE_KIND__RULE_FOLLOW, "VM"},     {"after", HV__RULE_KIND__RULE_AFTER, "VM"},
    {"nodes", HV__RULE_KIND__RULE_NODES, "host"}, /* as in JSON */
};

/* The request; all that it points to belongs to it. */
struct request {
	Hv__RuleAdd add;
	char *vm_text, *node_text; /* the lists, cut into words */
	char *tags;
	char *vms[HV_MAX_RULE_VMS];
	Hv__RuleNode node[HV_MAX_NODES];
	Hv__RuleNode *nodes[HV_MAX_NODES];
};

static void request_done(struct request *r)
{
	free(r->vm_text);
	free(r->tags);
	free(r->node_text);
}

/* Cuts "a,b,c"; false: an empty word, or more than `max`. */
static bool cut(char *text, char **words, size_t max, size_t *n)
{
	for (char *end; text; text = end) {
		end = strchr(text, ',');
		if (end)
			*end++ = '\0';
		if (!*text || *n == max)
			return false;
		words[(*n)++] = text;
	}
	return true;
}

static enum hv_rc take_vms(struct cli *cli, struct request *r, const char *list)
{
	r->vm_text = hv_xstrdup(list);
	r->add.vms = r->vms;
	if (!cut(r->vm_text, r->vms, HV_MAX_RULE_VMS, &r->add.n_vms))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help rule add",
				"VMs are given as VM,VM,... without spaces, at most %d",
				HV_MAX_RULE_VMS);
	for (size_t i = 0; i < r->add.n_vms; i++) {
		enum hv_rc rc = cli_check_name(cli, "VM", r->vms[i]);

		if (rc != HV_OK)
			return rc;
	}
	return HV_OK;
}

static enum hv_rc take_node(struct cli *cli, Hv__RuleNode *n, char *word)
{
	char *equals = strchr(word, '=');
	int64_t priority = 0;

	if (equals)
		*equals++ = '\0';
	if (equals && !hv_parse_number(equals, -1000000, 1000000, &priority))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help rule add",
				"the priority of host " SUBJECT_CUT(
				    64) " is a whole number, not " SUBJECT_CUT(64),
				word, equals);
	hv__rule_node__init(n);
	n->node = word;
	n->priority = (int32_t)priority;
	return cli_check_name(cli, "host", word);
}

static enum hv_rc take_nodes(struct cli *cli, struct request *r, const char *list)
{
	char *words[HV_MAX_NODES];
	enum hv_rc rc = HV_OK;

	r->node_text = hv_xstrdup(list);
	r->add.nodes = r->nodes;
	if (!cut(r->node_text, words, HV_MAX_NODES, &r->add.n_nodes))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster help rule add",
				"hosts are given as HOST=PRIORITY,HOST,... without spaces");
	for (size_t i = 0; rc == HV_OK && i < r->add.n_nodes; i++) {
		r->nodes[i] = &r->node[i];
		rc = take_node(cli, &r->node[i], words[i]);
	}
	return rc;
}

/* Reads the word after the VMs, as the kind of rule demands. */
static enum hv_rc take_fourth(struct cli *cli, struct request *r, const char *fourth)
{
	const char *word = cli->args[3];

	if (!word != !fourth)
		return cli_fail(cli, HV_USAGE, "hvcluster help rule add",
				fourth ? "a rule of kind " SUBJECT " needs a %s after the VM"
				       : "a rule of kind " SUBJECT
					 " names VMs only, as VM,VM,...%s",
				cli->args[1], fourth ? fourth : "");
	if (!fourth)
		return HV_OK;
	if (strcmp(fourth, "host") == 0)
		return take_nodes(cli, r, word);
	if (r->add.n_vms != 1)
		return cli_fail(cli, HV_USAGE, "hvcluster help rule add",
				"a rule of kind " SUBJECT " is about one VM and another",
				cli->args[1]);
	r->vms[r->add.n_vms++] = (char *)word;
	return cli_check_name(cli, "VM", word);
}

static enum hv_rc take_tags(struct cli *cli, struct request *r, const char *fourth)
{
	enum hv_rc rc;

	if (fourth && strcmp(fourth, "host") != 0)
		return cli_fail(cli, HV_USAGE, "one rule for each VM",
				"a rule of kind " SUBJECT
				" is about one VM and another, and takes no " OPT("--tag"),
				cli->args[1]);
	if (cli->n_args != (fourth ? 3 : 2))
		return cli_fail(cli, HV_USAGE, "hvcluster help rule add",
				"with " OPT("--tag") " a rule of kind " SUBJECT " names %s",
				cli->args[1], fourth ? "hosts, and no VMs" : "no VMs");
	rc = labels_selecting_tags(cli, &r->tags);
	r->add.tags = r->tags;
	return rc == HV_OK && fourth ? take_nodes(cli, r, cli->args[2]) : rc;
}

static enum hv_rc take_all(struct cli *cli, struct request *r)
{
	enum hv_rc rc = cli_check_name(cli, "rule", cli->args[0]);
	size_t k = 0;

	if (rc != HV_OK)
		return rc;
	while (k < ARRAY_SIZE(kinds) && strcmp(kinds[k].name, cli->args[1]) != 0)
		k++;
	hv_assert(k < ARRAY_SIZE(kinds));
	r->add.name = (char *)cli->args[0];
	r->add.kind = kinds[k].kind;
	r->add.hard = r->add.mandatory = !cli->options.soft;
	r->add.agent = cli->options.ready_agent;
	r->add.delay_s = cli->options.delay_s;
	r->add.limit_s = cli->options.limit_s;
	if (cli->options.tags.count)
		return take_tags(cli, r, kinds[k].fourth);
	if (!cli->args[2])
		return cli_fail(cli, HV_USAGE, "hvcluster help rule add",
				"'rule add' needs VM[,VM...], or " OPT("--tag"));
	rc = take_vms(cli, r, cli->args[2]);
	return rc == HV_OK ? take_fourth(cli, r, kinds[k].fourth) : rc;
}

static enum hv_rc rule_command(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("rule %s", cli->args[0]);

	if (strcmp(cli->command->group, "what-if") == 0)
		return what_if_show_command(cli, command);
	return cli_command(
	    cli, command,
	    &(struct request_words){subject, done, "hvcluster rule list", NULL, NULL});
}

enum hv_rc cmd_rule_add(struct cli *cli)
{
	_cleanup_(request_done) struct request r = {.add = HV__RULE_ADD__INIT};
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = take_all(cli, &r);

	if (rc != HV_OK)
		return rc;
	command.body_case = HV__COMMAND__BODY_RULE_ADD;
	command.rule_add = &r.add;
	return rule_command(cli, &command, "added");
}

static void change_terms(const struct options *o, Hv__RuleAdd *add)
{
	if (o->soft || o->hard)
		add->hard = add->mandatory = o->hard;
	if (o->ready_agent || o->no_agent)
		add->agent = o->ready_agent;
	/* The default limit follows the delay. */
	if (o->given[OPT_READY_LIMIT] || add->limit_s == add->delay_s + READINESS_LIMIT_S)
		add->limit_s = o->limit_s;
	if (o->given[OPT_READY_DELAY])
		add->delay_s = o->delay_s;
}

static enum hv_rc change_members(struct cli *cli, struct request *r)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = HV_OK;

	if (o->only_hosts && r->add.kind != HV__RULE_KIND__RULE_NODES &&
	    r->add.kind != HV__RULE_KIND__RULE_BAN)
		return cli_fail(cli, HV_USAGE, "hvcluster help rule add",
				"rule %s is of a kind that names no hosts", r->add.name);
	if (o->vm || o->tags.count) {
		r->add.n_vms = 0;
		rc = o->vm ? take_vms(cli, r, o->vm) : labels_selecting_tags(cli, &r->tags);
		r->add.tags = r->tags ? r->tags : (char *)"";
	}
	if (rc != HV_OK || !o->only_hosts)
		return rc;
	r->add.n_nodes = 0;
	return take_nodes(cli, r, o->only_hosts);
}

enum hv_rc cmd_rule_set(struct cli *cli)
{
	_cleanup_(request_done) struct request r = {.add = HV__RULE_ADD__INIT};
	_cleanup_message_ Hv__Command *stored = NULL;
	const struct options *o = &cli->options;
	Hv__Command command = HV__COMMAND__INIT;
	const char *both = o->soft && o->hard ? OPT("--soft") " and " OPT("--hard")
			   : o->ready_agent && o->no_agent
			       ? OPT("--agent") " and " OPT("--no-agent")
			   : o->vm && o->tags.count ? OPT("--vms") " and " OPT("--tag")
						    : NULL;
	enum hv_rc rc;

	if (both)
		return cli_fail(cli, HV_USAGE, "one of them", AS_WORDED " exclude each other",
				both);
	rc = stored_fetch(cli, &stored);
	if (rc != HV_OK)
		return rc;
	r.add = *stored->rule_add; /* borrowed */
	change_terms(o, &r.add);
	rc = change_members(cli, &r);
	command.body_case = HV__COMMAND__BODY_RULE_ADD;
	command.rule_add = &r.add;
	return rc == HV_OK ? rule_command(cli, &command, "changed") : rc;
}

enum hv_rc cmd_rule_remove(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__RuleRemove remove = HV__RULE_REMOVE__INIT;
	enum hv_rc rc = cli_check_name(cli, "rule", cli->args[0]);

	if (rc != HV_OK)
		return rc;
	remove.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_RULE_REMOVE;
	command.rule_remove = &remove;
	return rule_command(cli, &command, "removed");
}

/* ---------------------------------------------------------------- rule list */

static char *join(char *text, const char *word)
{
	char *longer = hv_xasprintf("%s%s%s", text ? text : "", text ? " " : "", word);

	free(text);
	return longer;
}

static char *nodes_text(const Hv__RuleInfo *rule)
{
	char *text = NULL;

	for (size_t i = 0; i < rule->n_nodes; i++) {
		const Hv__RuleNodeInfo *n = rule->nodes[i];
		_cleanup_free_ char *word =
		    n->priority ? hv_xasprintf("%s=%d", n->node, n->priority) : hv_xstrdup(n->node);

		text = join(text, word);
	}
	return text ? text : hv_xstrdup("");
}

static char *names_text(char *const *names, size_t n)
{
	char *text = NULL;

	for (size_t i = 0; i < n; i++)
		text = join(text, names[i]);
	return text ? text : hv_xstrdup("");
}

/* "after" is hard when it is mandatory. */
static const char *strength(const Hv__RuleInfo *rule)
{
	if (strcmp(rule->kind, "after") == 0)
		return rule->mandatory ? "hard" : "soft";
	return rule->hard || strcmp(rule->kind, "follow") == 0 ? "hard" : "soft";
}

static void waits_cell(struct table *t, const Hv__RuleInfo *rule)
{
	if (!rule->limit_s)
		table_cell(t, PLAIN, "%s", "");
	else if (rule->delay_s)
		table_cell(t, PLAIN, "%s%u s, limit %u s", rule->agent ? "agent + " : "",
			   rule->delay_s, rule->limit_s);
	else
		table_cell(t, PLAIN, "agent, limit %u s", rule->limit_s);
}

void show_rules(struct cli *cli, Hv__RuleInfo *const *rules, size_t n, unsigned indent)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, indent, "RULE|KIND|STRENGTH|TAGS|VMS|HOSTS|BROKEN BY|WAITS FOR");
	for (size_t i = 0; i < n; i++) {
		_cleanup_free_ char *vms = names_text(rules[i]->vms, rules[i]->n_vms);
		_cleanup_free_ char *nodes = nodes_text(rules[i]);
		_cleanup_free_ char *tags = names_text(rules[i]->tags, rules[i]->n_tags);
		_cleanup_free_ char *broken =
		    names_text(rules[i]->broken_by, rules[i]->n_broken_by);

		table_cell(&t, PLAIN, "%s", rules[i]->name);
		table_cell(&t, PLAIN, "%s",
			   strcmp(rules[i]->kind, "nodes") == 0 ? "hosts" : rules[i]->kind);
		table_cell(&t, PLAIN, "%s", strength(rules[i]));
		table_cell(&t, CYAN, "%s", tags);
		table_cell(&t, PLAIN, "%s", vms);
		table_cell(&t, PLAIN, "%s", nodes);
		table_cell(&t, RED, "%s", broken);
		waits_cell(&t, rules[i]);
	}
	table_print(&t, &cli->out);
}

enum hv_rc cmd_rule_list(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__RuleListRequest query = HV__RULE_LIST_REQUEST__INIT;
	enum hv_rc rc = cli->options.vm ? cli_check_name(cli, "VM", cli->options.vm) : HV_OK;

	query.vm = (char *)(cli->options.vm ? cli->options.vm : "");
	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_RULE_LIST, &query.base, &response);
	if (rc == HV_OK)
		rc = cli_keep_shown(cli, response);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, response, json_of(&response->rule_list->base), false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_rules(cli, response->rule_list->rules, response->rule_list->n_rules, 0);
	if (!response->rule_list->n_rules)
		out_printf(&cli->out, PLAIN, "No rules. Add one: hvcluster help rule add\n");
	return HV_OK;
}
