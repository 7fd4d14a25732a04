/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ties.h - a VM's ties on its way into the trash and back (resource/state/former_ties.h). PURE.
 *
 * Each tie that returns, or does not, gets a line in the journal, whose `from` names it: "backup job nightly".
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_TIES_H
#define HV_RESOURCE_CONTROLLER_VM_TIES_H

#include "proto/trashkept.pb-c.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/login.h"

/* The `to` of those lines. */
#define TIE_BACK "regained"
#define TIE_LOST "not regained"

/* ---- ties_keep.c */
/* The VM's removal begins, which ends its replication and its intent before the VM goes. */
void ties_begin_removal(struct cluster *c, const struct vm *vm, bool to_trash);
/* Any VM leaves the cluster. */
void ties_keep(struct cluster *c, const struct vm *vm);
/* A backup job is removed. One that gets its name is another. */
void ties_forget_job(struct cluster *c, const char *name);
/* The users of a directory or provider that is removed lose their grants on the VMs in the trash. */
void ties_forget_grants(struct cluster *c, enum login_source source);

/* ---- ties_return.c */
/*
 * The task "untrash" has given the VM its files. If it `starts`, the rules that would stop another VM until
 * it runs are left for the second function.
 */
void ties_return(struct cluster *c, struct vm *vm, const Hv__TrashReturn *back, bool starts);
void ties_return_after_start(struct cluster *c, struct vm *vm);

/* ---- ties_rules.c */
/* `why` is NULL for a tie that is back. */
typedef void tie_teller(void *user, const char *kind, const char *name, const char *why);
/* Before the VM leaves this rule. */
void ties_keep_rule(struct cluster *c, const struct rule *r, const struct vm *vm);
/* An administrator has added `r`. `old` had its name, and may be NULL. */
void ties_rule_replaced(struct cluster *c, const struct rule *old, const struct rule *r);
/* Adds those rules to the list in `t` that had gone with another VM before. They get the VM's new UUID. */
void ties_list_rules(struct cluster *c, const struct vm *vm, struct trashed_vm *t);
/* Takes the rules that it has dealt with off the list in `t`. */
void ties_return_rules(struct cluster *c, struct vm *vm, struct trashed_vm *t, bool final,
		       tie_teller *tell, void *user);

#endif
