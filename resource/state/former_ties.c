/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/former_ties.h"

#include "base/sorted.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

/* clang-format off */
#define OF struct trashed_vm
static const struct field trashed_vm_fields[] = {
	NAME(1, uuid),
	NAME(2, name),
	NUMBER(3, expires_us),
	NUMBER(4, leaving),
	NUMBER(5, was_started),
	TEXTS(6, jobs, BACKUP_JOBS_MAX),
	TEXTS(7, excluding_jobs, BACKUP_JOBS_MAX),
	TEXTS(8, rules, HV_MAX_RULES),
	TEXTS(9, offered_to, PROJECTS_MAX),
	TEXTS(10, grantees, GRANTS_MAX),
	TEXT(11, site),
	TEXT(12, copy_host),
	RECORD(13, copy_settings, replica_settings),
	NUMBER(14, max_loss_s),
	NUMBER(15, replica_declined),
	TEXTS(16, gone_jobs, BACKUP_JOBS_MAX),
	NUMBER(17, paired_index),
};
TABLE(trashed_vm, "the ties of a VM in the trash are damaged");
#undef OF

#define OF struct former_ties
static const struct field former_ties_fields[] = {
	OWNED(1, vms, trashed_vm, HV_MAX_VMS),
	OWNED(2, rules, former_rule, FORMER_RULES_MAX),
};
TABLE(former_ties, "the ties of the VMs in the trash are damaged");
#undef OF
/* clang-format on */

/* ---- VMs */

static size_t vm_place(const struct former_ties *all, const char *uuid)
{
	return LOWER_BOUND(i, all->n_vms, strcmp(all->vms[i].uuid, uuid) < 0);
}

const struct trashed_vm *cluster_trashed_vm(const struct cluster *c, const char *uuid)
{
	const struct former_ties *all = &c->former_ties;
	size_t at = vm_place(all, uuid);

	return at < all->n_vms && strcmp(all->vms[at].uuid, uuid) == 0 ? &all->vms[at] : NULL;
}

struct trashed_vm *trashed_vm_get(struct cluster *c, const char *uuid)
{
	const struct trashed_vm *t = cluster_trashed_vm(c, uuid);

	c->former_ties.touched |= t != NULL;
	return (struct trashed_vm *)t;
}

static void drop_vm(struct former_ties *all, struct trashed_vm *t)
{
	all->touched = true;
	record_list_remove(all->vms, &all->n_vms, &record_trashed_vm, t);
}

void trashed_vm_forget(struct cluster *c, const char *uuid)
{
	if (cluster_trashed_vm(c, uuid))
		drop_vm(&c->former_ties, trashed_vm_get(c, uuid));
}

static void drop_oldest(struct former_ties *all)
{
	struct trashed_vm *oldest = all->vms;

	for (size_t i = 1; i < all->n_vms; i++)
		if (all->vms[i].expires_us < oldest->expires_us)
			oldest = &all->vms[i];
	drop_vm(all, oldest);
}

struct trashed_vm *trashed_vm_add(struct cluster *c, const char *uuid, const char *name)
{
	struct former_ties *all = &c->former_ties;
	struct trashed_vm *t;

	trashed_vm_forget(c, uuid);
	if (all->n_vms == HV_MAX_VMS)
		drop_oldest(all);
	all->touched = true;
	t = record_list_insert(&all->vms, &all->n_vms, sizeof(*t), vm_place(all, uuid));
	t->uuid = hv_xstrdup(uuid);
	t->name = hv_xstrdup(name);
	return t;
}

/* ---- rules */

static size_t rule_place(const struct former_ties *all, const char *name)
{
	size_t at = 0;

	while (at < all->n_rules && strcmp(all->rules[at].name, name) < 0)
		at++;
	return at;
}

struct rule *former_rule_get(struct cluster *c, const char *name)
{
	struct former_ties *all = &c->former_ties;
	size_t at = rule_place(all, name);

	if (at == all->n_rules || strcmp(all->rules[at].name, name) != 0)
		return NULL;
	all->touched = true;
	return &all->rules[at];
}

struct rule *former_rule_add(struct cluster *c, const char *name)
{
	struct former_ties *all = &c->former_ties;
	struct rule *r;

	if (all->n_rules == FORMER_RULES_MAX)
		return NULL;
	all->touched = true;
	r = record_list_insert(&all->rules, &all->n_rules, sizeof(*r), rule_place(all, name));
	r->name = hv_xstrdup(name);
	return r;
}

static void drop_rule(struct former_ties *all, struct rule *r)
{
	all->touched = true;
	record_list_remove(all->rules, &all->n_rules, &record_rule, r);
}

void former_rule_forget(struct cluster *c, const char *name)
{
	struct rule *r = former_rule_get(c, name);

	if (r)
		drop_rule(&c->former_ties, r);
}

void former_rules_follow_node(struct cluster *c, hv_node_id from, hv_node_id to)
{
	struct former_ties *all = &c->former_ties;

	for (size_t i = all->n_rules; i-- > 0;) {
		struct rule *r = &all->rules[i];
		size_t kept = 0;

		for (size_t k = 0; k < r->n_nodes; k++) {
			if (r->nodes[k].node == from)
				r->nodes[k].node = to;
			if (r->nodes[k].node)
				r->nodes[kept++] = r->nodes[k];
		}
		r->n_nodes = kept;
		all->touched = true;
		if (!rule_is_complete(r))
			drop_rule(all, r);
	}
}

/* ---- both */

static bool waits_for_vm(const struct cluster *c, const struct rule *r)
{
	for (size_t i = 0; i < r->n_vms; i++)
		if (cluster_trashed_vm(c, r->vms[i]))
			return rule_is_complete(r);
	return false;
}

void former_ties_tidy(struct cluster *c)
{
	struct former_ties *all = &c->former_ties;

	for (size_t i = all->n_vms; i-- > 0;)
		if (all->vms[i].expires_us < c->now_us && !cluster_vm(c, all->vms[i].uuid))
			drop_vm(all, &all->vms[i]);
	for (size_t i = all->n_rules; i-- > 0;)
		if (!waits_for_vm(c, &all->rules[i]))
			drop_rule(all, &all->rules[i]);
}
