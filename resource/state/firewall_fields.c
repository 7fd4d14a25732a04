/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored form of firewall groups, and of a VM's attributes for them. */
#include "resource/state/field_rows.h"
#include "resource/state/firewall.h"
#include "resource/state/state_fields.h"

/* clang-format off */
#define OF struct vm_firewall
static const struct field vm_firewall_fields[] = {
	TEXT(1, groups),
	TEXT(2, guard),
	TEXT(3, nics),
};
TABLE(vm_firewall, "a VM's firewall is damaged");
#undef OF

#define OF struct firewall_group
static const struct field firewall_group_fields[] = {
	NAME(1, name),
	NAME(2, description),
	TEXTS(3, allow, FIREWALL_GROUP_RULES_MAX),
	TEXTS(4, deny, FIREWALL_GROUP_RULES_MAX),
	TEXTS(5, tags, FIREWALL_SELECTORS_MAX),
	TEXTS(6, projects, FIREWALL_SELECTORS_MAX),
	TEXTS(7, block, FIREWALL_GROUP_RULES_MAX),
	TEXTS(8, except, FIREWALL_GROUP_RULES_MAX),
	TEXTS(9, networks, FIREWALL_SELECTORS_MAX),
	UPTO(10, incoming, DEFAULT_ALLOW),
	UPTO(11, outgoing, DEFAULT_ALLOW),
};
TABLE(firewall_group, "a firewall group is damaged");
#undef OF

#define OF struct firewall
static const struct field firewall_fields[] = {
	OWNED(1, groups, firewall_group, FIREWALL_GROUPS_MAX),
};
TABLE(firewall, "the firewall groups are damaged");
#undef OF
/* clang-format on */

bool attribute_is_firewall(const char *key)
{
	return strcmp(key, "firewall") == 0 || strcmp(key, "guard") == 0 ||
	       strcmp(key, "nic_guards") == 0;
}

bool vm_firewall_valid(const struct vm_firewall *f)
{
	_cleanup_nic_guards_ struct nic_guards nics = {0};
	_cleanup_name_list_ struct name_list groups = {0};
	_cleanup_free_ char *stored = NULL;

	if ((f->groups && strlen(f->groups) > FIREWALL_TEXT_MAX) || !nic_guards_read(f, &nics))
		return false;
	groups = name_list_read(f->groups);
	for (size_t i = 0; i < groups.count; i++)
		if (!firewall_group_name_valid(groups.at[i]))
			return false;
	stored = nic_guards_text(&nics);
	return !stored || strlen(stored) <= FIREWALL_TEXT_MAX;
}

void vm_firewall_set_groups(struct vm_firewall *f, const struct name_list *groups)
{
	free(f->groups);
	f->groups = name_list_text(groups);
	if (f->groups && strlen(f->groups) > FIREWALL_TEXT_MAX)
		text_set(&f->groups, FIREWALL_UNKNOWN);
}

void vm_firewall_name(struct vm_firewall *f, const char *group, bool named)
{
	_cleanup_name_list_ struct name_list groups = name_list_read(f->groups);

	(named ? name_list_add : name_list_remove)(&groups, group);
	vm_firewall_set_groups(f, &groups);
}

bool vm_firewall_put(struct vm_firewall *f, const char *key, const char *value)
{
	const struct vm_firewall typed = {
	    .groups = strcmp(key, "firewall") == 0 ? (char *)value : NULL,
	    .guard = strcmp(key, "guard") == 0 ? (char *)value : NULL,
	    .nics = strcmp(key, "nic_guards") == 0 ? (char *)value : NULL,
	};
	_cleanup_nic_guards_ struct nic_guards nics = {0};
	_cleanup_name_list_ struct name_list groups = {0};

	if (!attribute_is_firewall(key) || !vm_firewall_valid(&typed))
		return false;
	nic_guards_read(&typed, &nics);
	if (typed.groups) {
		groups = name_list_read(value);
		vm_firewall_set_groups(f, &groups);
	} else if (typed.guard) {
		free(f->guard);
		f->guard = nics.other.guards ? firewall_guards_text(nics.other.guards) : NULL;
	} else {
		free(f->nics);
		f->nics = nic_guards_text(&nics);
	}
	return true;
}

void vm_firewall_copy(struct vm_firewall *to, const struct vm_firewall *from)
{
	vm_firewall_done(to);
	to->groups = from->groups ? hv_xstrdup(from->groups) : NULL;
	to->guard = from->guard ? hv_xstrdup(from->guard) : NULL;
	to->nics = from->nics ? hv_xstrdup(from->nics) : NULL;
}

void vm_firewall_done(struct vm_firewall *f)
{
	record_clear(&record_vm_firewall, f);
	*f = (struct vm_firewall){0};
}

void firewall_group_done(struct firewall_group *g)
{
	record_clear(&record_firewall_group, g);
	*g = (struct firewall_group){0};
}
