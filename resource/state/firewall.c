/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/firewall.h"

#include "base/sorted.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/network.h"
#include "resource/state/state_fields.h"

const struct firewall *cluster_firewall(const struct cluster *c)
{
	return &c->firewall;
}

const struct firewall_group *cluster_firewall_group(const struct cluster *c, const char *name)
{
	const struct firewall *f = &c->firewall;
	size_t at = LOWER_BOUND(i, f->n_groups, strcmp(f->groups[i].name, name) < 0);

	return at < f->n_groups && strcmp(f->groups[at].name, name) == 0 ? &f->groups[at] : NULL;
}

bool firewall_belongs_to(const char *group, const char *project)
{
	return project ? text_starts(group, project) && group[strlen(project)] == ':'
		       : !strchr(group, ':');
}

Hv__FirewallSet *firewall_command(const struct firewall_group *g)
{
	Hv__FirewallSet *set = MESSAGE_NEW(firewall_set);

	message_set(&set->name, g->name);
	message_set(&set->description, g->description);
	set->adds = set->replaces = set->describes = true;
	if (g->incoming)
		message_set(&set->incoming, firewall_default_word(g->incoming, false));
	if (g->outgoing)
		message_set(&set->outgoing, firewall_default_word(g->outgoing, true));
	set->added = MESSAGE_NEW(firewall_parts);
#define X(list) texts_set(&set->added->list, &set->added->n_##list, g->list, g->n_##list);
	FIREWALL_LISTS(X)
#undef X
	return set;
}

/* ---- the index */

static int order_of(const struct firewall_use *use, const char *key, unsigned how)
{
	int order = strcmp(use->key, key);

	return order ? order : (int)use->how - (int)how;
}

static int by_key(const void *a, const void *b)
{
	const struct firewall_use *x = a, *y = b;
	int order = order_of(x, y->key, y->how);

	return order ? order : strcmp(x->group->name, y->group->name);
}

static char *key_new(const char *project, const char *kind, const char *name)
{
	return hv_xasprintf("%s%s%s:%s", project ? project : "", project ? "/" : "", kind, name);
}

/* Takes `key`, which may be NULL. */
static void add_use(struct firewall *f, const struct firewall_group *g, char *key, unsigned how)
{
	const struct firewall_use use = {key, g, how};

	if (key && !set_find(&f->uses, &use))
		set_add(&f->uses, hv_xmemdup(&use, sizeof(use)));
	else
		free(key);
}

static char *peer_of(const struct firewall_group *g, const char *text)
{
	struct firewall_rule rule;
	_cleanup_free_ char *fault = firewall_rule_read(text, &rule);

	return fault ? NULL : firewall_peer_name(g->name, &rule);
}

/* `g` NULL: of all groups. */
static void forget_uses(struct firewall *f, const struct firewall_group *g)
{
	size_t kept = 0;

	for (size_t i = 0; i < f->uses.count; i++) {
		struct firewall_use *use = f->uses.items[i];

		if (g && use->group != g) {
			f->uses.items[kept++] = use;
			continue;
		}
		free(use->key);
		free(use);
	}
	f->uses.count = kept;
	f->uses.cmp = by_key;
	f->touched = true;
}

static void add_uses(struct firewall *f, const struct firewall_group *g)
{
	_cleanup_free_ char *project = firewall_group_project(g->name);

	for (size_t k = 0; k < g->n_tags; k++)
		add_use(f, g, key_new(project, "tag", g->tags[k]), FIREWALL_SELECTS);
	for (size_t k = 0; k < g->n_projects; k++)
		add_use(f, g, key_new(project, "project", g->projects[k]), FIREWALL_SELECTS);
	for (size_t k = 0; k < g->n_allow; k++)
		add_use(f, g, peer_of(g, g->allow[k]), FIREWALL_ALLOWS);
	for (size_t k = 0; k < g->n_deny; k++)
		add_use(f, g, peer_of(g, g->deny[k]), FIREWALL_DENIES);
	for (size_t k = 0; k < g->n_block; k++)
		add_use(f, g, peer_of(g, g->block[k]), FIREWALL_DENIES);
	for (size_t k = 0; k < g->n_except; k++)
		add_use(f, g, peer_of(g, g->except[k]), FIREWALL_ALLOWS);
}

void firewall_changed(struct cluster *c)
{
	forget_uses(&c->firewall, NULL);
	for (size_t i = 0; i < c->firewall.n_groups; i++)
		add_uses(&c->firewall, &c->firewall.groups[i]);
}

/* Makes room for a group at this place, or takes the one there out. The others keep their uses. */
static void shift_groups(struct firewall *f, size_t at, bool inserts)
{
	_cleanup_free_ size_t *places = hv_xcalloc(f->uses.count + 1, sizeof(*places));

	for (size_t i = 0; i < f->uses.count; i++)
		places[i] =
		    (size_t)(((const struct firewall_use *)f->uses.items[i])->group - f->groups);
	if (inserts)
		record_list_insert(&f->groups, &f->n_groups, sizeof(*f->groups), at);
	else
		record_list_remove(f->groups, &f->n_groups, &record_firewall_group, &f->groups[at]);
	for (size_t i = 0; i < f->uses.count; i++)
		((struct firewall_use *)f->uses.items[i])->group =
		    &f->groups[places[i] < at ? places[i]
			       : inserts      ? places[i] + 1
					      : places[i] - 1];
}

void firewall_swap_group(struct cluster *c, struct firewall_group *g)
{
	struct firewall *f = &c->firewall;
	const size_t at = LOWER_BOUND(i, f->n_groups, strcmp(f->groups[i].name, g->name) < 0);
	struct firewall_group old;

	if (!cluster_firewall_group(c, g->name))
		shift_groups(f, at, true);
	forget_uses(f, &f->groups[at]);
	old = f->groups[at];
	f->groups[at] = *g;
	*g = old;
	add_uses(f, &f->groups[at]);
}

void firewall_drop_group(struct cluster *c, const struct firewall_group *g)
{
	forget_uses(&c->firewall, g);
	shift_groups(&c->firewall, (size_t)(g - c->firewall.groups), false);
}

void firewall_done(struct cluster *c)
{
	forget_uses(&c->firewall, NULL);
	set_done(&c->firewall.uses);
	record_clear(&record_firewall, &c->firewall);
}

/* The n-th group that uses the key in this one way; NULL: there are no more. Thousands of rules may share a key. */
static const struct firewall_group *user_at(const struct cluster *c, const char *key, unsigned how,
					    size_t n)
{
	const struct set *uses = &c->firewall.uses;
	size_t at = LOWER_BOUND(i, uses->count, order_of(uses->items[i], key, how) < 0) + n;
	const struct firewall_use *use = at < uses->count ? uses->items[at] : NULL;

	return use && order_of(use, key, how) == 0 ? use->group : NULL;
}

const struct firewall_group *firewall_user_of(const struct cluster *c, const char *key,
					      unsigned how)
{
	const struct firewall_group *g = NULL;

	for (unsigned one = FIREWALL_SELECTS; !g && one <= how; one <<= 1)
		g = how & one ? user_at(c, key, one, 0) : NULL;
	return g;
}

const struct firewall_group *firewall_tag_user(const struct cluster *c, const char *tag,
					       unsigned how)
{
	_cleanup_free_ char *key = key_new(NULL, "tag", tag);

	return firewall_user_of(c, key, how);
}

/* ---- a VM */

static void add_keys(struct name_list *keys, const struct vm *vm, const char *kind,
		     const char *name)
{
	_cleanup_free_ char *key = key_new(vm->project, kind, name);

	name_list_add(keys, key);
	if (vm->project)
		name_list_add(keys, key + strlen(vm->project) + 1);
}

static bool may_apply(const char *group, const struct vm *vm)
{
	return firewall_belongs_to(group, NULL) || firewall_belongs_to(group, vm->project);
}

struct name_list firewall_keys_of(const struct vm *vm, const struct name_list *groups)
{
	struct name_list keys = {0};

	EACH_TAG (tag, vm->tags)
		add_keys(&keys, vm, "tag", tag);
	if (vm->project)
		add_keys(&keys, vm, "project", vm->project);
	for (size_t i = 0; i < groups->count; i++)
		if (may_apply(groups->at[i], vm))
			add_keys(&keys, vm, "group", groups->at[i]);
	if (vm->name)
		add_keys(&keys, vm, "vm", vm->name);
	return keys;
}

struct name_list firewall_keys_of_nic(const struct vm *vm, const char *network)
{
	_cleanup_free_ char *name = hv_xasprintf("%s@%s", vm->name, network);
	struct name_list keys = {0};

	add_keys(&keys, vm, "vm", name);
	return keys;
}

const struct firewall_group *firewall_naming_vm(const struct cluster *c, const char *project,
						const char *vm)
{
	_cleanup_free_ char *key = key_new(project, "vm", vm);
	const struct set *uses = &c->firewall.uses;

	for (size_t at = LOWER_BOUND(i, uses->count, order_of(uses->items[i], key, 0) < 0);
	     at < uses->count; at++) {
		const struct firewall_use *use = uses->items[at];
		const char *rest = text_after(use->key, key);

		if (!rest || !*rest || *rest == '@')
			return rest ? use->group : NULL;
	}
	return NULL;
}

const struct firewall_group *firewall_naming_network(const struct cluster *c, const char *network)
{
	for (size_t i = 0; i < c->firewall.n_groups; i++)
		if (texts_have(c->firewall.groups[i].networks, c->firewall.groups[i].n_networks,
			       network))
			return &c->firewall.groups[i];
	for (size_t i = 0; i < c->firewall.uses.count; i++) {
		const struct firewall_use *use = c->firewall.uses.items[i];
		const char *at = strchr(use->key, '@');
		_cleanup_free_ char *project = firewall_group_project(use->group->name);

		/* An owner can write any name there. */
		if (at && strcmp(at + 1, network) == 0 &&
		    (!project ||
		     project_may_use(cluster_project(c, project), cluster_network(c, network))))
			return use->group;
	}
	return NULL;
}

bool firewall_is_for_network(const struct cluster *c, const struct firewall_group *g,
			     const char *network)
{
	for (size_t i = 0; i < g->n_networks; i++)
		if (!cluster_network(c, g->networks[i]))
			return true;
	return !g->n_networks || (network && texts_have(g->networks, g->n_networks, network));
}

struct name_list firewall_groups_of(const struct cluster *c, const struct vm *vm)
{
	struct name_list groups = name_list_read(vm->firewall.groups);
	_cleanup_name_list_ struct name_list keys = {0};
	const struct firewall_group *g;

	if (c->firewall.uses.count)
		keys = firewall_keys_of(vm, &(struct name_list){0});
	for (size_t i = 0; i < keys.count; i++)
		for (size_t n = 0; (g = user_at(c, keys.at[i], FIREWALL_SELECTS, n)); n++)
			name_list_add(&groups, g->name);
	return groups;
}

bool firewall_selects(const struct firewall_group *g, const struct vm *vm)
{
	bool selects = g && g->n_projects && vm->project &&
		       texts_have(g->projects, g->n_projects, vm->project);

	for (size_t i = 0; g && !selects && i < g->n_tags; i++)
		selects = tags_have(vm->tags, g->tags[i]);
	return selects && may_apply(g->name, vm);
}

bool firewall_is_named(const char *group, const struct vm *vm)
{
	const char *text = vm->firewall.groups;
	_cleanup_name_list_ struct name_list named =
	    name_list_read(text && strstr(text, group) ? text : NULL);

	return name_list_has(&named, group);
}

bool firewall_has_vm(const struct firewall_group *g, const struct vm *vm)
{
	return g && (firewall_selects(g, vm) ||
		     (firewall_is_named(g->name, vm) && may_apply(g->name, vm)));
}

bool firewall_lacks(const struct cluster *c, const struct vm *vm, const char *group)
{
	return !cluster_firewall_group(c, group) || !may_apply(group, vm);
}

char *firewall_first_lacking(const struct cluster *c, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list named = name_list_read(vm->firewall.groups);

	for (size_t i = 0; i < named.count; i++)
		if (firewall_lacks(c, vm, named.at[i]))
			return hv_xstrdup(named.at[i]);
	return NULL;
}

bool firewall_binds(const struct cluster *c, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	_cleanup_nic_guards_ struct nic_guards nics = {0};

	nic_guards_read(&vm->firewall, &nics);
	return groups.count || nics.other.guards;
}

bool firewall_is_lost_at_site(const struct cluster *c, const struct vm *vm)
{
	const struct peer_site *s = vm_replica(vm) && !vm_is_replica_copy(vm)
					? cluster_peer_site_by_ca(c, vm->replica->ca)
					: NULL;

	return s && s->version && !s->filters && firewall_binds(c, vm);
}

char *firewall_carried(const struct cluster *c, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	struct vm_firewall f = {0};

	vm_firewall_set_groups(&f, &groups);
	return f.groups;
}

uint64_t firewall_vm_hash(const struct vm *vm)
{
	const char *const texts[] = {vm->tags,		 vm->project,	    vm->firewall.groups,
				     vm->firewall.guard, vm->firewall.nics, vm->nic_addresses};
	uint64_t h = 0;

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		if (texts[i])
			h = record_hash_bytes(record_mix(h, i + 1), texts[i], strlen(texts[i]));
	return h ? record_hash_bytes(h, vm->uuid, HV_UUID_LEN) : 0;
}
