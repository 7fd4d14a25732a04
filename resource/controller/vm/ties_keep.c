/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers the ties of a VM that goes to the trash. */
#include "resource/controller/vm/ties.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/state/level.h"
#include "resource/state/setting.h"
#include "resource/state/state_fields.h"
#include "resource/state/vm_ties.h"

#define DAY_US (86400 * HV_US_PER_S)
#define SLACK_DAYS 31 /* an entry stays longer while its host is away, or a task holds it */

static void keep_replication(const struct cluster *c, const struct vm *vm, struct trashed_vm *t)
{
	_cleanup_message_ Hv__ReplicaSettings *settings = NULL;

	t->replica_declined = vm->replica_declined;
	if (vm_replica(vm) && role_may_run(vm->replica->role) && !vm->replica->removed) {
		const struct peer_site *s = cluster_peer_site_by_ca(c, vm->replica->ca);

		t->site = hv_xstrdup(vm->replica->site);
		t->paired_index = s ? s->paired_index : 0;
		settings = replica_settings_message(&vm->replica->settings, false);
	} else if (vm_copy_host(vm)) {
		t->copy_host = hv_xstrdup(node_name(c, vm_copy_host(vm)));
		t->max_loss_s = vm->copy->max_loss_s;
		settings = replica_settings_message(&vm->copy->rounds.settings, false);
	}
	if (settings)
		replica_settings_set(&t->copy_settings, settings, false);
}

void ties_begin_removal(struct cluster *c, const struct vm *vm, bool to_trash)
{
	struct trashed_vm *t;

	if (!gate_open(c, GATE_WHOLE_UNDO))
		return;
	if (!to_trash) {
		trashed_vm_forget(c, vm->uuid);
		return;
	}
	t = trashed_vm_add(c, vm->uuid, vm->name);
	t->leaving = true;
	t->was_started = vm->intent == INTENT_STARTED;
	keep_replication(c, vm, t);
}

static void keep_lists(const struct cluster *c, const struct vm *vm, struct trashed_vm *t)
{
	_cleanup_message_ Hv__VmTies *names = vm_ties_of(c, vm);
	const struct projects *all = &c->projects;

	texts_set(&t->jobs, &t->n_jobs, names->jobs, names->n_jobs);
	texts_set(&t->excluding_jobs, &t->n_excluding_jobs, names->excluding_jobs,
		  names->n_excluding_jobs);
	for (size_t i = 0; i < vm->n_rules; i++)
		if (!vm->rules[i]->tags && !vm->rules[i]->followed)
			MESSAGE_APPEND(t, rules, hv_xstrdup(vm->rules[i]->name));
	for (size_t i = 0; vm->is_template && i < all->n_items; i++)
		if (project_lists(&all->items[i], templates, vm->uuid))
			MESSAGE_APPEND(t, offered_to, hv_xstrdup(all->items[i].name));
	for (size_t i = 0; i < all->n_grants; i++)
		if (strcmp(all->grants[i].uuid, vm->uuid) == 0)
			MESSAGE_APPEND(t, grantees, hv_xstrdup(all->grants[i].who));
}

void ties_keep(struct cluster *c, const struct vm *vm)
{
	struct trashed_vm *t = trashed_vm_get(c, vm->uuid);

	if (t && t->leaving) {
		t->leaving = false;
		t->expires_us = c->now_us + (cluster_trash_days(c) + SLACK_DAYS) * DAY_US;
		keep_lists(c, vm, t);
	}
	for (size_t i = 0; i < vm->n_rules; i++)
		ties_keep_rule(c, vm->rules[i], vm);
	former_ties_tidy(c);
}

void ties_forget_job(struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->former_ties.n_vms; i++) {
		struct trashed_vm *t = &c->former_ties.vms[i];

		c->former_ties.touched |= texts_drop(t->excluding_jobs, &t->n_excluding_jobs, name);
		if (!texts_drop(t->jobs, &t->n_jobs, name))
			continue;
		MESSAGE_APPEND(t, gone_jobs, hv_xstrdup(name));
		c->former_ties.touched = true;
	}
}

void ties_forget_grants(struct cluster *c, enum login_source source)
{
	for (size_t i = c->projects.n_grants; i-- > 0;) {
		struct grant *g = &c->projects.grants[i];
		const struct login_who who = login_who_read(g->who);

		if (who.name && who.source == source && cluster_trashed_vm(c, g->uuid) &&
		    !cluster_vm(c, g->uuid))
			record_list_remove(projects_touch(c)->grants, &c->projects.n_grants,
					   &record_grant, g);
	}
}
