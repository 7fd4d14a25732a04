/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewall.h - the firewall groups, and which VMs they have (doc/internals/firewall.md). PURE.
 *
 * A VM *names* groups in its attribute firewall, and a group *selects* VMs by tag or project. A VM
 * *lacks* a group that it names if that does not exist, or belongs to another project.
 *
 * Of a `struct vm` these functions read only `name`, `tags`, `project` and `firewall`,
 * so it may be a planned one.
 */
#ifndef HV_RESOURCE_STATE_FIREWALL_H
#define HV_RESOURCE_STATE_FIREWALL_H

#include "resource/state/cluster.h"
#include "resource/state/nic_guards.h"

#define FIREWALL_GROUPS_MAX 1024
#define FIREWALL_RULES_MAX 8192
#define FIREWALL_GROUP_RULES_MAX 100
#define FIREWALL_SELECTORS_MAX 32 /* tags of a group, and projects */
#define FIREWALL_VM_GROUPS_MAX 16 /* that a command may make a VM name */
#define FIREWALL_PROJECT_GROUPS_MAX 32
#define FIREWALL_PROJECT_RULES_MAX 256
#define FIREWALL_DESCRIPTION_MAX 200
/* No group has this name. It closes a VM whose attributes were too long to travel, or unreadable. */
#define FIREWALL_UNKNOWN "unknown-groups"

/* The members that a group shares with FirewallParts. */
#define FIREWALL_LISTS(X) X(allow) X(deny) X(block) X(except) X(tags) X(projects) X(networks)

struct firewall_group {
	char *name, *description;
	char **allow, **deny, **block, **except, **tags, **projects, **networks;
	size_t n_allow, n_deny, n_block, n_except, n_tags, n_projects, n_networks;
	uint32_t incoming, outgoing; /* enum firewall_default */
};

/* A block counts as denying, and an exception as allowing. */
enum { FIREWALL_SELECTS = 1, FIREWALL_ALLOWS = 2, FIREWALL_DENIES = 4, FIREWALL_ANY_USE = 7 };
struct firewall_use {
	char *key; /* as firewall_peer_name() makes it */
	const struct firewall_group *group;
	unsigned how;
};

const struct firewall *cluster_firewall(const struct cluster *c);
const struct firewall_group *cluster_firewall_group(const struct cluster *c, const char *name);
/* `project` NULL: the administrators. */
bool firewall_belongs_to(const char *group, const char *project);
/* A group that uses "tag:app" or the like in one of these ways; NULL: none. */
const struct firewall_group *firewall_user_of(const struct cluster *c, const char *key,
					      unsigned how);
/* The same for a tag, among the administrators' groups. */
const struct firewall_group *firewall_tag_user(const struct cluster *c, const char *tag,
					       unsigned how);
/* A group of this project, or of the administrators, whose rule has vm:NAME; NULL: none. */
const struct firewall_group *firewall_naming_vm(const struct cluster *c, const char *project,
						const char *vm);
/* A group that has this among its networks; NULL: none. */
const struct firewall_group *firewall_naming_network(const struct cluster *c, const char *network);
/* `network` NULL: a bridge without a name. A group that lacks one of its networks is for all. */
bool firewall_is_for_network(const struct cluster *c, const struct firewall_group *g,
			     const char *network);
/* The command that makes the group again, without the VMs that name it. The caller frees. */
Hv__FirewallSet *firewall_command(const struct firewall_group *g);
void firewall_group_done(struct firewall_group *g);

/* ---- a VM */
/* All groups that it names, or that select it. */
struct name_list firewall_groups_of(const struct cluster *c, const struct vm *vm);
/* The names of peers that stand for it, if it has these groups. */
struct name_list firewall_keys_of(const struct vm *vm, const struct name_list *groups);
/* The names of peers that stand only for the VM's NICs on this network. */
struct name_list firewall_keys_of_nic(const struct vm *vm, const char *network);
/* `g` may be NULL, or a planned one. */
bool firewall_selects(const struct firewall_group *g, const struct vm *vm);
bool firewall_is_named(const char *group, const struct vm *vm);
bool firewall_has_vm(const struct firewall_group *g, const struct vm *vm);
bool firewall_lacks(const struct cluster *c, const struct vm *vm, const char *group);
/* The first group that it lacks, or NULL. The caller frees. */
char *firewall_first_lacking(const struct cluster *c, const struct vm *vm);
bool firewall_binds(const struct cluster *c, const struct vm *vm);
/* Is this real VM filtered, and replicated to a site that has no firewall? */
bool firewall_is_lost_at_site(const struct cluster *c, const struct vm *vm);
/* The attribute firewall for a backup or another site: with the groups that select it. NULL: none. The caller frees. */
char *firewall_carried(const struct cluster *c, const struct vm *vm);

bool attribute_is_firewall(const char *key);
bool vm_firewall_valid(const struct vm_firewall *f);
/* Stores an attribute in its usual form. False: the key is another one, or the value is malformed. */
bool vm_firewall_put(struct vm_firewall *f, const char *key, const char *value);
void vm_firewall_set_groups(struct vm_firewall *f, const struct name_list *groups);
/* Adds a group to those that it names, or removes it. */
void vm_firewall_name(struct vm_firewall *f, const char *group, bool named);
void vm_firewall_copy(struct vm_firewall *to, const struct vm_firewall *from);
void vm_firewall_done(struct vm_firewall *f);
#define _cleanup_vm_firewall_ _cleanup_(vm_firewall_done)

/* ---- for the brain */
/* Stores the group. *g becomes the former one of its name, or is zeroed. */
void firewall_swap_group(struct cluster *c, struct firewall_group *g);
void firewall_drop_group(struct cluster *c, const struct firewall_group *g);
/* Call after any other change of the groups, before they are read again. */
void firewall_changed(struct cluster *c);
uint64_t firewall_vm_hash(const struct vm *vm);
void firewall_done(struct cluster *c);

#endif
