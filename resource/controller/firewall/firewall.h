/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewall.h - the decisions about firewall groups and guards (doc/internals/firewall.md). PURE.
 *
 * A *draft* is a `struct vm` that has only a name, tags, a project and a firewall: the VM as a command
 * would leave it. The brain stores drafts, and clusterd takes its warnings from the same ones.
 */
#ifndef HV_RESOURCE_CONTROLLER_FIREWALL_FIREWALL_H
#define HV_RESOURCE_CONTROLLER_FIREWALL_FIREWALL_H

#include "resource/controller/answer.h"
#include "resource/state/firewall.h"
#include "resource/state/rights.h"

#define FIREWALL_LIST_HINT "hvcluster firewall list"

/* ---- group_check.c */
/* Checks the command, and makes the group as it would be. `ret` must be freed in any case. */
struct answer firewall_set_plan(const struct cluster *c, const Hv__FirewallSet *cmd,
				struct firewall_group *ret);

/* ---- admin_group.c */
/* Refuses a project that an administrators' rule names. Else its groups and selectors go. */
struct answer firewall_forget_project(struct cluster *c, const char *project);

/* ---- admin_guard.c */
struct answer nic_guard_check(const struct cluster *c, const Hv__NicGuard *cmd);

/* ---- membership.c */
void firewall_draft(const struct vm *vm, struct vm *ret);
void firewall_draft_set(const struct vm *vm, const Hv__VmSet *cmd, struct vm *ret);
void firewall_draft_assign(const struct cluster *c, const struct vm *vm,
			   const Hv__ProjectAssign *cmd, struct vm *ret);
void firewall_draft_done(struct vm *draft);
#define _cleanup_draft_ _cleanup_(firewall_draft_done)
bool firewall_guards_projects(const struct cluster *c);
void firewall_drop_groups_of(struct vm_firewall *f, const char *project);
struct answer answer_no_firewall_group(const char *name);
/* Checks the groups that a VM would newly name. */
struct answer firewall_check_named(const struct cluster *c, const struct vm *vm,
				   const struct vm *draft);
/* The groups that the VM has and the draft has not, or NULL. The caller frees. */
char *firewall_left(const struct cluster *c, const struct vm *vm, const struct vm *draft);
/* Writes those to the journal. */
void firewall_note_left(struct cluster *c, const struct vm *vm, const struct vm *draft);
void firewall_store(struct cluster *c, struct vm *vm, const struct vm_firewall *f);

/* ---- arrival.c */
/* The VM from which a task makes a new one, as it is now or was at its removal. False: the cluster knows none. */
bool firewall_draft_source(const struct cluster *c, const Hv__VmTask *task, struct vm *ret);
/* The VM that the command adds. False: it adds none. */
bool firewall_draft_new(const struct cluster *c, const Hv__Command *cmd, struct vm *ret);
/* Has the definition a MAC address with an entry of its own? */
bool firewall_has_entry_in(const struct nic_guards *nics, const char *xml);
void firewall_arrive(struct cluster *c, const struct vm *draft);
/* A replica takes the groups and guards of its source. */
void firewall_follow(struct cluster *c, struct vm *vm, const Hv__ReplicaWord *word);

/* ---- owner_check.c: F5 */
struct answer firewall_grant_group(const struct rights *r, const char *group,
				   const Hv__FirewallSet *set);
/* For a command on a VM, once its other checks have passed. */
struct answer firewall_grant_vm(const struct cluster *c, const Hv__Command *cmd);

#endif
