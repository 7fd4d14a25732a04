/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/effects/excerpt.h"

#include "proto/tags.h"
#include "resource/controller/vm/tagging.h"
#include "resource/effects/comparison.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/firewall.h"

#define IS(BODY) (cmd->body_case == HV__COMMAND__BODY_##BODY)
#define LARGEST_PART 2 /* of all VMs; the whole state is mostly encoded already */

/* A project's groups are taken to select and name all projects' VMs, which only adds some. */
struct search {
	const struct cluster *c;
	struct excerpt *found;
	struct name_list keys; /* "tag:app" or "group:db", which VMs may get or lose */
	struct vm_labels wanted;
};

void vm_labels_done(struct vm_labels *l)
{
	name_list_done(&l->tags);
	name_list_done(&l->projects);
	name_list_done(&l->groups);
}

static void search_done(struct search *s)
{
	name_list_done(&s->keys);
	vm_labels_done(&s->wanted);
}

static void add_all(struct name_list *to, char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++)
		name_list_add(to, names[i]);
}

static void add_key(struct search *s, const char *kind, const char *name)
{
	_cleanup_free_ char *key = hv_xasprintf("%s:%s", kind, name);

	name_list_add(&s->keys, key);
}

static bool has_key(const struct search *s, const struct firewall_use *use)
{
	const char *slash = strchr(use->key, '/');

	return name_list_has(&s->keys, slash ? slash + 1 : use->key);
}

/* `vm` may be NULL. */
static void take_vm(struct search *s, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = {0};

	if (!vm || !set_add(&s->found->vms, (void *)vm))
		return;
	groups = firewall_groups_of(s->c, vm);
	add_all(&s->found->groups, groups.at, groups.count);
	if (vm->task && vm->task->other)
		take_vm(s, cluster_vm(s->c, vm->task->other));
}

/* `parts` may be NULL. */
static void take_vms_of(struct search *s, const Hv__FirewallParts *parts)
{
	for (size_t i = 0; parts && i < parts->n_vms; i++)
		take_vm(s, cluster_vm_by_name(s->c, parts->vms[i]));
}

static void want_members(struct search *s, const char *group)
{
	const struct firewall_group *g = cluster_firewall_group(s->c, group);

	name_list_add(&s->wanted.groups, group);
	name_list_add(&s->found->groups, group);
	if (!g)
		return;
	add_all(&s->wanted.tags, g->tags, g->n_tags);
	add_all(&s->wanted.projects, g->projects, g->n_projects);
}

/* ---- where the search begins */

static void begin_with_tags(struct search *s, const Hv__VmSet *set, const char *tags)
{
	const struct set *uses = &cluster_firewall(s->c)->uses;

	take_vm(s, cluster_vm_by_name(s->c, set->name));
	EACH_TAG (tag, tags)
		add_key(s, "tag", tag);
	for (size_t i = 0; i < uses->count; i++) {
		const struct firewall_use *use = uses->items[i];

		if (use->how != FIREWALL_SELECTS || !has_key(s, use))
			continue;
		name_list_add(&s->found->groups, use->group->name);
		add_key(s, "group", use->group->name);
	}
}

static void begin_with_group(struct search *s, const char *group, const Hv__FirewallParts *added)
{
	want_members(s, group);
	add_key(s, "group", group);
	take_vms_of(s, added);
	if (!added)
		return;
	add_all(&s->wanted.tags, added->tags, added->n_tags);
	add_all(&s->wanted.projects, added->projects, added->n_projects);
}

static bool begin(struct search *s, const Hv__Command *cmd)
{
	_cleanup_free_ char *tags = IS(VM_SET) ? tags_in_play(s->c, cmd->vm_set) : NULL;

	if (tags && attributes_are_labels(cmd->vm_set)) {
		begin_with_tags(s, cmd->vm_set, tags);
	} else if (IS(FIREWALL_SET)) {
		begin_with_group(s, cmd->firewall_set->name, cmd->firewall_set->added);
		take_vms_of(s, cmd->firewall_set->removed);
	} else if (IS(FIREWALL_REMOVE)) {
		begin_with_group(s, cmd->firewall_remove->name, NULL);
	} else if (
	    IS(VM_ADD)) { /* a new VM is nobody's peer that changes, but any group may select it */
		for (size_t i = 0; i < cluster_firewall(s->c)->n_groups; i++)
			name_list_add(&s->found->groups, cluster_firewall(s->c)->groups[i].name);
	} else {
		return false;
	}
	return true;
}

/* ---- what follows */

static bool is_wanted(const struct search *s, const struct vm *vm)
{
	if (s->wanted.projects.count && vm->project &&
	    name_list_has(&s->wanted.projects, vm->project))
		return true;
	EACH_TAG (tag, s->wanted.tags.count ? vm->tags : NULL)
		if (name_list_has(&s->wanted.tags, tag))
			return true;
	for (size_t i = 0; vm->firewall.groups && i < s->wanted.groups.count; i++)
		if (firewall_is_named(s->wanted.groups.at[i], vm))
			return true;
	return false;
}

/* The brain goes on with the work under way, and needs its VMs. False: they are too many. */
static bool take_members_and_busy_vms(struct search *s, vm_finder find)
{
	_cleanup_(set_done) struct set likely = find(s->c, &s->wanted);
	const size_t count = cluster_vm_count(s->c);

	for (size_t i = 0; i < cluster_op_count(s->c); i++) {
		const struct operation *op = cluster_op_at(s->c, i);

		if (op->state == OP_RUNNING && op->vm)
			take_vm(s, cluster_vm(s->c, op->vm));
	}
	for (size_t i = 0; i < s->c->tasks.count; i++)
		take_vm(s, s->c->tasks.items[i]);
	for (size_t i = 0; i < likely.count && s->found->vms.count <= count / LARGEST_PART + 1; i++)
		if (is_wanted(s, likely.items[i]))
			take_vm(s, likely.items[i]);
	return s->found->vms.count <= count / LARGEST_PART + 1;
}

/* A rule for one VM is compared by that VM's NICs, and a new rule's group must exist. */
static void take_peers_of(struct search *s, struct rule_texts rules)
{
	for (size_t i = 0; i < rules.count; i++) {
		struct firewall_rule r;
		_cleanup_free_ char *fault = firewall_rule_read(rules.at[i], &r);

		if (!fault && r.peer == PEER_GROUP)
			name_list_add(&s->found->groups, r.name);
		if (fault || r.peer != PEER_VM)
			continue;
		r.name[strcspn(r.name, "@")] = '\0';
		take_vm(s, cluster_vm_by_name(s->c, r.name));
	}
}

/* `added` may be NULL. */
static void take_peers(struct search *s, const Hv__FirewallParts *added)
{
	_cleanup_name_list_ struct name_list groups = {0};

	add_all(&groups, s->found->groups.at, s->found->groups.count);
	for (enum firewall_action k = 0; k < RULE_ACTIONS; k++) {
		for (size_t i = 0; i < groups.count; i++)
			if (cluster_firewall_group(s->c, groups.at[i]))
				take_peers_of(
				    s, RULES_OF(cluster_firewall_group(s->c, groups.at[i]), k));
		if (added)
			take_peers_of(s, RULES_OF(added, k));
	}
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct vm *)a)->name, ((const struct vm *)b)->name);
}

bool effects_excerpt(const struct cluster *c, const Hv__Command *cmd, uint32_t topics,
		     vm_finder find, struct excerpt *ret)
{
	const struct set *uses = &cluster_firewall(c)->uses;
	_cleanup_(search_done) struct search s = {.c = c, .found = ret};

	*ret = (struct excerpt){0};
	set_init(&ret->vms, by_name);
	if ((topics & ~(TOPIC(BACKUPS) | TOPIC(FIREWALL))) || !begin(&s, cmd))
		return false;
	for (size_t i = 0; i < uses->count; i++) {
		const struct firewall_use *use = uses->items[i];

		if (use->how != FIREWALL_SELECTS && has_key(&s, use))
			want_members(&s, use->group->name);
	}
	if (!take_members_and_busy_vms(&s, find)) {
		excerpt_done(ret);
		return false;
	}
	take_peers(&s, IS(FIREWALL_SET) ? cmd->firewall_set->added : NULL);
	return true;
}

void excerpt_done(struct excerpt *e)
{
	set_done(&e->vms);
	name_list_done(&e->groups);
}
