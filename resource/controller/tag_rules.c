/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The members of rules by tags. */
#include "proto/tags.h"
#include "resource/controller/moves.h"
#include "resource/controller/vm/tagging.h"
#include "resource/placement/rule.h"
#include "resource/state/journal.h"

bool rule_has_vm(const struct rule *r, const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (vm->rules[i] == r)
			return true;
	return false;
}

static bool would_have(const struct rule *r, const struct vm *vm, const char *tags)
{
	return r->tags ? tags_have_any(tags, r->tags) : rule_has_vm(r, vm);
}

/* `r` has the VM already. */
static char *objection(const struct cluster *c, const struct rule *r, struct vm *vm)
{
	_cleanup_free_ char *why = r->n_vms > HV_MAX_RULE_VMS
				       ? hv_xasprintf("a rule has at most %u VMs", HV_MAX_RULE_VMS)
				       : rule_contradicts_for(c, r, vm);

	return why ? hv_xasprintf("rule '%s' selects VM '%s' by a tag, but %s", r->name, vm->name,
				  why)
		   : NULL;
}

/* ---- a trial, which swaps the lists that rule_contradicts_for() reads, and swaps them back */

struct members {
	struct vm **vms;
	size_t count;
	bool swapped, joined;
};

static struct members swap_members(struct rule *r, struct vm *vm, bool joins)
{
	struct members old = {r->members, r->n_vms, true, joins};

	r->members = hv_xcalloc(old.count + 1, sizeof(struct vm *));
	r->n_vms = 0;
	for (size_t i = 0; i < old.count; i++)
		if (old.vms[i] != vm)
			r->members[r->n_vms++] = old.vms[i];
	if (joins)
		r->members[r->n_vms++] = vm;
	return old;
}

char *tag_rules_object(struct cluster *c, struct vm *vm, const char *tags)
{
	_cleanup_free_ struct members *old = hv_xcalloc(c->n_rules + 1, sizeof(*old));
	_cleanup_free_ struct rule **wanted = hv_xcalloc(c->n_rules + 1, sizeof(struct rule *));
	struct rule **own = vm->rules;
	size_t n_own = vm->n_rules, n_wanted = 0;
	char *why = NULL;

	for (size_t i = 0; i < c->n_rules; i++) {
		struct rule *r = c->rules[i];
		bool has = rule_has_vm(r, vm);
		/* A rule that has left the VM out already is no reason to refuse anything. */
		bool wants = would_have(r, vm, tags) && (has || !would_have(r, vm, vm->tags));

		if (wants)
			wanted[n_wanted++] = r;
		if (wants != has)
			old[i] = swap_members(r, vm, wants);
	}
	vm->rules = wanted;
	vm->n_rules = n_wanted;
	for (size_t i = 0; !why && i < c->n_rules; i++)
		if (old[i].joined)
			why = objection(c, c->rules[i], vm);
	vm->rules = own;
	vm->n_rules = n_own;
	for (size_t i = 0; i < c->n_rules; i++) {
		if (!old[i].swapped)
			continue;
		free(c->rules[i]->members);
		c->rules[i]->members = old[i].vms;
		c->rules[i]->n_vms = old[i].count;
	}
	return why;
}

/* ---- changes */

static bool join(struct cluster *c, struct rule *r, struct vm *vm, bool warns)
{
	_cleanup_free_ char *why = NULL;

	rule_add_vm(c, r, vm, r->n_vms);
	why = objection(c, r, vm);
	if (!why) {
		moves_forget(c, r);
		return true;
	}
	rule_drop_vm(c, r, vm);
	if (warns)
		journal(c, SEV_WARNING, "vm", vm->name, "rule", "left out", why);
	return false;
}

static void follow(struct cluster *c, struct vm *vm, bool warns)
{
	bool changed = false;

	for (size_t i = vm->n_rules; i-- > 0;) {
		struct rule *r = vm->rules[i];

		if (would_have(r, vm, vm->tags))
			continue;
		moves_forget(c, r);
		rule_drop_vm(c, r, vm);
		changed = true;
	}
	for (size_t i = 0; i < c->n_rules; i++)
		if (would_have(c->rules[i], vm, vm->tags) && !rule_has_vm(c->rules[i], vm))
			changed |= join(c, c->rules[i], vm, warns);
	if (!changed)
		return;
	rules_group(c);
	c->freed = true;
}

void tag_rules_follow(struct cluster *c, struct vm *vm)
{
	follow(c, vm, true);
}

void tag_rules_retry(struct cluster *c)
{
	for (size_t i = 0; i < c->vms.count; i++)
		if (((struct vm *)c->vms.items[i])->tags)
			follow(c, c->vms.items[i], false);
}
