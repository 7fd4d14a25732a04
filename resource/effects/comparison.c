/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/effects/comparison.h"

#include "base/text.h"
#include "proto/message.h"

#include <string.h>

#define IS(BODY) (cmd->body_case == HV__COMMAND__BODY_##BODY)
#define ENDS_GUEST (EFFECT(VM_STOPS) | EFFECT(VM_RESTARTS))

struct asked_of_vm {
	const char *name;
	uint32_t kinds;
};

struct group {
	enum effect_kind kind;
	Hv__Effect *effect;
	struct set vms;
};

static int asked_cmp(const void *a, const void *b)
{
	return strcmp(((const struct asked_of_vm *)a)->name, ((const struct asked_of_vm *)b)->name);
}

static int name_cmp(const void *a, const void *b)
{
	return strcmp(a, b);
}

static int group_cmp(const void *a, const void *b)
{
	const struct group *x = a, *y = b;
	int order = strcmp(x->effect->object, y->effect->object);

	if (x->effect->asked != y->effect->asked)
		return x->effect->asked ? 1 : -1;
	if (x->kind != y->kind)
		return x->kind < y->kind ? -1 : 1;
	return order ? order : strcmp(x->effect->detail, y->effect->detail);
}

static void note_asked_of(struct comparison *cmp, const char *name, uint32_t kinds)
{
	const struct asked_of_vm key = {name, kinds};
	struct asked_of_vm *known = set_find(&cmp->asked_of_vms, &key);

	if (known)
		known->kinds |= kinds;
	else
		set_add(&cmp->asked_of_vms, hv_xmemdup(&key, sizeof(key)));
}

static bool is_on(const struct cluster *c, const struct vm *vm, const char *host)
{
	return vm->node && cluster_node(c, vm->node) == cluster_node_by_name(c, host);
}

static bool is_switched(const struct vm *vm, const Hv__ReplicaSwitch *s)
{
	if (*s->site)
		return vm_replica(vm) && strcmp(vm->replica->site, s->site) == 0;
	return texts_have(s->vms, s->n_vms, vm->name);
}

/* For a command without a subject: is the VM one of those that it is meant to stop or restart? */
static bool is_meant(const struct cluster *c, const Hv__Command *cmd, const struct vm *vm)
{
	if (IS(REPLICA_SWITCH))
		return is_switched(vm, cmd->replica_switch);
	if (IS(REPLICA_RESTORE))
		return strcmp(cmd->replica_restore->replace->name, vm->name) == 0;
	if (IS(NODE_FENCE))
		return is_on(c, vm, cmd->node_fence->node);
	if (IS(FENCE_CONFIRM))
		return is_on(c, vm, cmd->fence_confirm->node);
	/* The cancelled operation is gone, so a VM with a rule may be its own or a dependent one. */
	return !IS(OP_CANCEL) || !vm->n_rules;
}

static void note_asked(struct comparison *cmp, const Hv__Command *cmd)
{
	const uint32_t kinds = effect_row_of(cmd->body_case).asked, grave = kinds & ENDS_GUEST;

	if (effect_subject_of(cmd)) {
		note_asked_of(cmp, effect_subject_of(cmd), kinds);
		return;
	}
	cmp->asked_of_all |= kinds & ~grave;
	for (size_t i = 0; grave && i < cluster_vm_count(cmp->before); i++)
		if (is_meant(cmp->before, cmd, cluster_vm_at(cmp->before, i)))
			note_asked_of(cmp, cluster_vm_at(cmp->before, i)->name, grave);
}

void comparison_begin(struct comparison *cmp, const struct trial *t)
{
	*cmp = (struct comparison){.trial = t, .before = t->without.r.c, .after = t->with.r.c};
	set_init(&cmp->asked_of_vms, asked_cmp);
	set_init(&cmp->groups, group_cmp);
	for (size_t i = 0; i < t->n_accepted; i++)
		note_asked(cmp, t->accepted[i]);
}

static bool is_asked(const struct comparison *cmp, const struct found_effect *found)
{
	const struct asked_of_vm *own =
	    found->vm ? set_find(&cmp->asked_of_vms, &(struct asked_of_vm){found->vm, 0}) : NULL;

	if (found->asked != ASKED_BY_ROW)
		return found->asked == ASKED;
	return (cmp->asked_of_all | (own ? own->kinds : 0)) >> found->kind & 1;
}

void comparison_add(struct comparison *cmp, struct found_effect found)
{
	Hv__Effect like = HV__EFFECT__INIT;
	struct group *group;

	like.kind = (char *)effect_kind_info(found.kind)->code;
	like.asked = is_asked(cmp, &found);
	like.object = (char *)(found.object ? found.object : "");
	like.detail = (char *)(found.detail ? found.detail : "");
	group = set_find(&cmp->groups, &(struct group){.kind = found.kind, .effect = &like});
	if (!group) {
		group = hv_xcalloc(1, sizeof(*group));
		*group = (struct group){.kind = found.kind, .effect = message_copy(&like.base)};
		set_init(&group->vms, name_cmp);
		set_add(&cmp->groups, group);
	}
	group->effect->bytes += found.bytes;
	if (found.vm && !set_find(&group->vms, found.vm))
		set_add(&group->vms, hv_xstrdup(found.vm));
}

void comparison_gives_up(struct comparison *cmp, enum effect_topic topic)
{
	cmp->not_computed |= UINT32_C(1) << topic;
}

Hv__Effects *comparison_end(struct comparison *cmp)
{
	Hv__Effects *all = MESSAGE_NEW(effects);

	for (size_t i = 0; i < cmp->groups.count; i++) {
		_cleanup_free_ struct group *group = cmp->groups.items[i];

		for (size_t k = 0; k < group->vms.count; k++)
			MESSAGE_APPEND(group->effect, vms, group->vms.items[k]);
		set_done(&group->vms);
		MESSAGE_APPEND(all, effects, group->effect);
	}
	set_done(&cmp->groups);
	for (size_t i = 0; i < cmp->asked_of_vms.count; i++)
		free(cmp->asked_of_vms.items[i]);
	set_done(&cmp->asked_of_vms);
	effects_not_computed(all, cmp->not_computed);
	return all;
}
