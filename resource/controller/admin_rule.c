/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rules: administrators' requests. */
#include "proto/tags.h"
#include "resource/controller/admin.h"
#include "resource/controller/moves.h"
#include "resource/controller/vm/tagging.h"
#include "resource/controller/vm/ties.h"
#include "resource/placement/readiness.h"
#include "resource/placement/rule.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#define ALL_RULES "hvcluster rule list"
#define RULE_HELP "hvcluster help rule add"

static struct answer check_counts(const Hv__RuleAdd *cmd, bool by_tags)
{
	if (rule_counts_right(cmd->kind, by_tags ? 2 : cmd->n_vms, cmd->n_nodes))
		return answer_ok(0);
	switch (cmd->kind) {
	case HV__RULE_KIND__RULE_NODES:
	case HV__RULE_KIND__RULE_BAN:
		return answer_no(HV_BAD_INPUT, RULE_HELP,
				 "a rule of this kind names VMs, and hosts for them");
	case HV__RULE_KIND__RULE_FOLLOW:
	case HV__RULE_KIND__RULE_AFTER:
		return answer_no(HV_BAD_INPUT, RULE_HELP,
				 "a rule of this kind names two VMs, and no hosts");
	case HV__RULE_KIND__RULE_TOGETHER:
	case HV__RULE_KIND__RULE_APART:
	case HV__RULE_KIND__RULE_NONE:
	case _HV__RULE_KIND_IS_INT_SIZE:
		break;
	}
	return answer_no(HV_BAD_INPUT, RULE_HELP,
			 "a rule of this kind names two VMs or more, and no hosts");
}

static struct answer fill_vms(struct cluster *c, struct rule *r, const Hv__RuleAdd *cmd)
{
	r->vms = hv_xcalloc(cmd->n_vms, sizeof(*r->vms));
	for (size_t i = 0; i < cmd->n_vms; i++) {
		const struct vm *vm = vm_find_name(c, cmd->vms[i]);

		if (!vm)
			return answer_no_vm(cmd->vms[i]);
		for (size_t k = 0; k < i; k++)
			if (strcmp(r->vms[k], vm->uuid) == 0)
				return answer_no(HV_BAD_INPUT, NULL,
						 "VM " SUBJECT " is named twice", vm->name);
		r->vms[r->n_vms++] = hv_xstrdup(vm->uuid);
	}
	return answer_ok(0);
}

static struct answer fill_tagged(struct cluster *c, struct rule *r, const Hv__RuleAdd *cmd)
{
	if (cmd->kind == HV__RULE_KIND__RULE_FOLLOW || cmd->kind == HV__RULE_KIND__RULE_AFTER)
		return answer_no(HV_BAD_INPUT, RULE_HELP,
				 "a rule of this kind names two VMs, and takes no tag");
	if (cmd->n_vms)
		return answer_no(HV_BAD_INPUT, RULE_HELP, "a rule has either tags or named VMs");
	if (!tags_valid(cmd->tags))
		return answer_no(HV_BAD_INPUT, RULE_HELP, TAG_FORM);
	r->tags = hv_xstrdup(cmd->tags);
	r->vms = hv_xcalloc(HV_MAX_RULE_VMS, sizeof(*r->vms));
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (!tags_have_any(vm->tags, r->tags))
			continue;
		if (r->n_vms == HV_MAX_RULE_VMS)
			return answer_no(HV_LIMIT, "hvcluster tag list",
					 "a rule has at most %u VMs", HV_MAX_RULE_VMS);
		r->vms[r->n_vms++] = hv_xstrdup(vm->uuid);
	}
	return answer_ok(0);
}

static struct answer fill_nodes(struct cluster *c, struct rule *r, const Hv__RuleAdd *cmd)
{
	for (size_t i = 0; i < cmd->n_nodes; i++) {
		const struct node *n = node_find_name(c, cmd->nodes[i]->node);

		if (!n)
			return answer_no_node(cmd->nodes[i]->node);
		for (size_t k = 0; k < i; k++)
			if (r->nodes[k].node == n->id)
				return answer_no(HV_BAD_INPUT, NULL,
						 "host " SUBJECT " is named twice", n->name);
		r->nodes[r->n_nodes++] = (struct rule_node){n->id, cmd->nodes[i]->priority};
	}
	return answer_ok(0);
}

/* Former releases ignore these fields, so clusterd refuses them while the gate is closed. */
static struct answer fill_readiness(const struct cluster *c, struct rule *r, const Hv__RuleAdd *cmd)
{
	if (!gate_open(c, GATE_READINESS) || (!cmd->agent && !cmd->delay_s && !cmd->limit_s))
		return answer_ok(0);
	if (cmd->kind != HV__RULE_KIND__RULE_AFTER)
		return answer_no(HV_BAD_INPUT, RULE_HELP,
				 "only a rule of kind 'after' takes " OPT("--agent") ", " OPT(
				     "--delay") " and " OPT("--limit"));
	if (!cmd->agent && !cmd->delay_s)
		return answer_no(HV_BAD_INPUT, RULE_HELP,
				 OPT("--limit") " needs something to wait for: " OPT(
				     "--agent") " or " OPT("--delay"));
	if (cmd->delay_s > READINESS_MAX_S || cmd->limit_s > READINESS_MAX_S + READINESS_LIMIT_S)
		return answer_no(HV_BAD_INPUT, RULE_HELP, "a rule waits for 12 hours at most");
	if (cmd->limit_s && cmd->limit_s < cmd->delay_s + cmd->agent)
		return answer_no(HV_BAD_INPUT, RULE_HELP,
				 "the limit of %u s includes the delay of %u s, and must be longer",
				 cmd->limit_s, cmd->delay_s);
	r->agent = cmd->agent;
	r->delay_s = cmd->delay_s;
	r->limit_s = cmd->limit_s ? cmd->limit_s : cmd->delay_s + READINESS_LIMIT_S;
	return answer_ok(0);
}

/* In the place of one of the same name; as before if it contradicts the others. */
static struct answer put(struct cluster *c, const char *actor, struct rule *r)
{
	struct rule *old = rule_get(c, r->name);
	_cleanup_free_ char *why = NULL;

	if (old)
		rule_unlink(c, old);
	else if (c->n_rules == HV_MAX_RULES) {
		rule_free(r);
		return answer_no(HV_LIMIT, ALL_RULES, "the cluster has the maximum of %u rules",
				 HV_MAX_RULES);
	}
	hv_assert(rule_index(c, r));
	why = rule_contradicts(c, r);
	if (why) {
		rule_forget(c, r);
		if (old)
			hv_assert(rule_index(c, old));
	} else {
		journal_why(c, SEV_NOTICE, "rule", r->name,
			    old ? rule_kind_name(old->kind) : "none", rule_kind_name(r->kind),
			    WHY(ADMIN, .subject = actor));
		ties_rule_replaced(c, old, r);
		rule_free(old);
		moves_forget(c, r);
	}
	rules_group(c);
	if (old && !why)
		tag_rules_retry(c);
	return why ? answer_no(HV_REFUSED, ALL_RULES, "%s", why) : answer_ok(0);
}

struct answer admin_rule_add(struct cluster *c, const char *actor, const Hv__RuleAdd *cmd)
{
	bool by_tags = *cmd->tags && gate_open(c, GATE_TAGS);
	struct answer a = check_counts(cmd, by_tags);
	struct rule *r;

	if (a.rc != HV_OK)
		return a;
	r = hv_xcalloc(1, sizeof(*r));
	r->name = hv_xstrdup(cmd->name);
	r->kind = cmd->kind;
	r->hard = cmd->hard || cmd->kind == HV__RULE_KIND__RULE_BAN;
	r->mandatory = cmd->mandatory && cmd->kind == HV__RULE_KIND__RULE_AFTER;
	a = (by_tags ? fill_tagged : fill_vms)(c, r, cmd);
	if (a.rc == HV_OK)
		a = fill_nodes(c, r, cmd);
	if (a.rc == HV_OK)
		a = fill_readiness(c, r, cmd);
	if (a.rc == HV_OK)
		return put(c, actor, r);
	rule_free(r);
	return a;
}

struct answer admin_rule_remove(struct cluster *c, const char *actor, const Hv__RuleRemove *cmd)
{
	struct rule *r = rule_get(c, cmd->name);

	if (!r && !hv_name_valid(cmd->name))
		return answer_no(HV_NOT_FOUND, ALL_RULES, "there is no rule of that name");
	if (!r)
		return answer_no(HV_NOT_FOUND, ALL_RULES, "there is no rule " SUBJECT, cmd->name);
	journal_why(c, SEV_NOTICE, "rule", r->name, rule_kind_name(r->kind), "removed",
		    WHY(ADMIN, .subject = actor));
	moves_forget(c, r);
	former_rule_forget(c, r->name);
	rule_forget(c, r);
	rules_group(c);
	tag_rules_retry(c);
	return answer_ok(0);
}
