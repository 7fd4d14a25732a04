/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * former_ties.h - the jobs, rules and replications of the VMs that are in the trash. PURE.
 *
 * An entry of the trash lies on a storage that others may write, and knows one moment only. So the cluster
 * remembers the ties itself, and resource/controller/vm/ties.h brings them back.
 *
 * A *former rule* is a rule with all its VMs in their order, also those in the trash. If the cluster has no
 * rule of its name, that has gone with a VM: a rule that an administrator removes is forgotten.
 */
#ifndef HV_RESOURCE_STATE_FORMER_TIES_H
#define HV_RESOURCE_STATE_FORMER_TIES_H

#include "resource/state/cluster.h"

#define FORMER_RULES_MAX (4 * HV_MAX_RULES)

struct trashed_vm {
	char *uuid, *name;
	uint64_t expires_us; /* its entry is gone by then; 0: the VM is in the cluster */
	bool leaving;	     /* its removal has begun, and the lists are still empty */
	bool was_started;
	char **jobs, **excluding_jobs, **rules;
	size_t n_jobs, n_excluding_jobs, n_rules;
	char **gone_jobs; /* named it, and were removed since; a later job may have such a name */
	size_t n_gone_jobs;
	char **offered_to; /* the projects that listed it as a template */
	char **grantees;   /* had a grant on it */
	size_t n_offered_to, n_grantees;
	char *site, *copy_host; /* of its replication; NULL: none */
	struct replica_settings copy_settings;
	uint64_t paired_index; /* of that site */
	uint32_t max_loss_s;
	bool replica_declined;
};

struct former_ties {
	struct trashed_vm *vms; /* ascending UUID */
	size_t n_vms;
	struct rule *rules; /* ascending name */
	size_t n_rules;
	/* derived: */
	uint64_t hash;
	bool touched;
};

/* NULL: it is not remembered. */
const struct trashed_vm *cluster_trashed_vm(const struct cluster *c, const char *uuid);

/* For a change: the digest hashes the lists only after one of these calls. Pointers last until a list changes. */
struct trashed_vm *trashed_vm_get(struct cluster *c, const char *uuid);
struct rule *former_rule_get(struct cluster *c, const char *name);
/* An empty record, in place of one with that UUID. */
struct trashed_vm *trashed_vm_add(struct cluster *c, const char *uuid, const char *name);
void trashed_vm_forget(struct cluster *c, const char *uuid);
/* An empty rule with only its name; NULL: the list is full. There is none of that name. */
struct rule *former_rule_add(struct cluster *c, const char *name);
void former_rule_forget(struct cluster *c, const char *name);
/* Forgets the VMs whose time is over, and the rules that wait for no VM. */
void former_ties_tidy(struct cluster *c);
/* With `to` 0 the host has left the cluster. */
void former_rules_follow_node(struct cluster *c, hv_node_id from, hv_node_id to);

#endif
