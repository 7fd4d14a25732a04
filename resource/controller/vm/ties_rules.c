/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules of VMs in the trash. Their VMs may go and return in any order. */
#include "resource/controller/vm/ties.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/controller/moves.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/rule.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

static bool is_ordered(const struct rule *r)
{
	return r->kind == HV__RULE_KIND__RULE_FOLLOW || r->kind == HV__RULE_KIND__RULE_AFTER;
}

/* Where the VM belongs in `r`: before the first of those that followed it. */
static size_t former_place(const struct rule *r, const struct rule *former, const char *uuid)
{
	for (size_t i = texts_place(former->vms, former->n_vms, uuid); i < former->n_vms; i++)
		if (texts_have(r->vms, r->n_vms, former->vms[i]))
			return texts_place(r->vms, r->n_vms, former->vms[i]);
	return r->n_vms;
}

/* All but the name and the VMs. */
static void copy_terms(struct rule *to, const struct rule *from)
{
	to->kind = from->kind;
	to->hard = from->hard;
	to->mandatory = from->mandatory;
	to->agent = from->agent;
	to->delay_s = from->delay_s;
	to->limit_s = from->limit_s;
	to->n_nodes = from->n_nodes;
	memcpy(to->nodes, from->nodes, sizeof(to->nodes));
}

/* ---- into the trash */

void ties_keep_rule(struct cluster *c, const struct rule *r, const struct vm *vm)
{
	struct rule *former = former_rule_get(c, r->name), all = {0};

	if (!former && !r->tags && !r->followed && cluster_trashed_vm(c, vm->uuid))
		former = former_rule_add(c, r->name);
	if (!former)
		return;
	texts_set(&all.vms, &all.n_vms, r->vms, r->n_vms);
	for (size_t i = former->n_vms; !is_ordered(r) && i-- > 0;) {
		const char *uuid = former->vms[i];

		if (cluster_trashed_vm(c, uuid) && !texts_have(all.vms, all.n_vms, uuid) &&
		    all.n_vms < HV_MAX_RULE_VMS)
			*(char **)record_list_insert(&all.vms, &all.n_vms, sizeof(*all.vms),
						     former_place(&all, former, uuid)) =
			    hv_xstrdup(uuid);
	}
	texts_set(&former->vms, &former->n_vms, all.vms, all.n_vms);
	copy_terms(former, r);
	record_clear(&record_rule, &all);
}

/* A list that was changed is still the same rule. */
void ties_rule_replaced(struct cluster *c, const struct rule *old, const struct rule *r)
{
	if (!old || old->kind != r->kind || r->tags || is_ordered(r))
		former_rule_forget(c, r->name);
}

/* ---- back */

enum verdict { JOINS, WAITS, STOPS_OTHER, REFUSED };

static const struct vm *present(const struct cluster *c, const char *uuid)
{
	const struct vm *vm = cluster_vm(c, uuid);

	return vm && !vm->removing && !(vm->task && vm->task->provisional) ? vm : NULL;
}

/* The VM that the rule would stop, or move by a restart; or NULL. */
static const struct vm *victim_of(const struct rule *r, const struct vm *vm, bool is_new)
{
	for (size_t i = 0; is_new && i < r->n_vms; i++) {
		const struct vm *other = r->members[i], *needs;

		if (other == vm || !other->node || other->intent != INTENT_STARTED)
			continue;
		if (rule_stops(other, &needs) == r ||
		    (!other->live_migration && rule_is_broken(r, other)))
			return other;
	}
	return NULL;
}

/* `r` is among the cluster's rules, and has the VM. */
static enum verdict judge(struct cluster *c, const struct rule *r, struct vm *vm, bool is_new,
			  char **ret_why)
{
	const struct vm *victim;

	*ret_why = is_new ? rule_contradicts(c, r) : rule_contradicts_for(c, r, vm);
	if (*ret_why)
		return REFUSED;
	victim = victim_of(r, vm, is_new);
	if (!victim)
		return JOINS;
	*ret_why = hv_xasprintf("it would stop VM %s", victim->name);
	return STOPS_OTHER;
}

static enum verdict join(struct cluster *c, struct rule *r, const struct rule *former,
			 struct vm *vm, char **ret_why)
{
	enum verdict v;

	if (texts_have(r->vms, r->n_vms, vm->uuid))
		return JOINS;
	if (r->n_vms == HV_MAX_RULE_VMS || is_ordered(r)) {
		*ret_why = hv_xstrdup("it has no room for another VM");
		return REFUSED;
	}
	rule_add_vm(c, r, vm, former_place(r, former, vm->uuid));
	v = judge(c, r, vm, false, ret_why);
	if (v == JOINS)
		moves_forget(c, r);
	else
		rule_drop_vm(c, r, vm);
	return v;
}

static enum verdict lacks_partner(const struct cluster *c, const struct rule *former,
				  char **ret_why)
{
	for (size_t i = 0; i < former->n_vms; i++) {
		const struct trashed_vm *t = cluster_trashed_vm(c, former->vms[i]);

		if (t && !present(c, t->uuid)) {
			*ret_why = hv_xasprintf("it needs VM %s, and returns with that", t->name);
			return WAITS;
		}
	}
	*ret_why = hv_xstrdup("its other VM is gone");
	return REFUSED;
}

static enum verdict revive(struct cluster *c, const struct rule *former, struct vm *vm,
			   char **ret_why)
{
	struct rule *r = hv_xcalloc(1, sizeof(*r));
	enum verdict v;

	r->name = hv_xstrdup(former->name);
	copy_terms(r, former);
	for (size_t i = 0; i < former->n_vms; i++)
		if (present(c, former->vms[i]))
			MESSAGE_APPEND(r, vms, hv_xstrdup(former->vms[i]));
	if (!rule_is_complete(r)) {
		rule_free(r);
		return lacks_partner(c, former, ret_why);
	}
	if (!rule_index(c, r)) {
		rule_free(r);
		*ret_why = hv_xstrdup("the cluster has the maximum of rules");
		return REFUSED;
	}
	v = judge(c, r, vm, true, ret_why);
	if (v != JOINS) {
		rule_forget(c, r);
		return v;
	}
	journal(c, SEV_NOTICE, "rule", r->name, "none", rule_kind_name(r->kind),
		"a VM that it needs is back from the trash");
	moves_forget(c, r);
	return v;
}

/* A leader that starts on its follower's host moves nobody. */
static void prefer_follower(struct cluster *c, struct vm *vm, const struct rule *former)
{
	const struct vm *follower = cluster_vm(c, former->vms[0]);

	if (former->kind == HV__RULE_KIND__RULE_FOLLOW && follower && follower->node)
		vm_prefer(c, vm, follower->node);
}

/* False: the rule is tried again when the VM has started. */
static bool return_to(struct cluster *c, struct vm *vm, struct rule *former, bool final,
		      char **ret_why)
{
	struct rule *r = rule_get(c, former->name);
	enum verdict v = r ? join(c, r, former, vm, ret_why) : revive(c, former, vm, ret_why);

	rules_group(c);
	if (v == STOPS_OTHER && !final) {
		prefer_follower(c, vm, former);
		return false;
	}
	if (v == STOPS_OTHER || v == REFUSED)
		texts_drop(former->vms, &former->n_vms, vm->uuid);
	return true;
}

void ties_list_rules(struct cluster *c, const struct vm *vm, struct trashed_vm *t)
{
	for (size_t i = 0; i < c->former_ties.n_rules; i++) {
		struct rule *former = &c->former_ties.rules[i];
		size_t at = texts_place(former->vms, former->n_vms, t->uuid);

		if (at == former->n_vms)
			continue;
		c->former_ties.touched = true;
		text_set(&former->vms[at], vm->uuid);
		if (!texts_have(t->rules, t->n_rules, former->name) && t->n_rules < HV_MAX_RULES)
			MESSAGE_APPEND(t, rules, hv_xstrdup(former->name));
	}
}

void ties_return_rules(struct cluster *c, struct vm *vm, struct trashed_vm *t, bool final,
		       tie_teller *tell, void *user)
{
	for (size_t i = 0; i < t->n_rules;) {
		struct rule *former = former_rule_get(c, t->rules[i]);
		_cleanup_free_ char *why = NULL;

		if (!former || !texts_have(former->vms, former->n_vms, vm->uuid)) {
			why = hv_xstrdup("it was removed or replaced");
		} else if (!return_to(c, vm, former, final, &why)) {
			i++;
			continue;
		}
		tell(user, "rule", t->rules[i], why);
		texts_drop(t->rules, &t->n_rules, t->rules[i]);
	}
	c->freed = true;
}
