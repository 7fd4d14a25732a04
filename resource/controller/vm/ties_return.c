/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a VM from the trash its ties back, and names those that it cannot have. */
#include "resource/controller/vm/ties.h"

#include "base/text.h"
#include "proto/message.h"
#include "proto/role.h"
#include "resource/controller/access/admin_grant.h"
#include "resource/controller/admin.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/task/trash.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define ACTOR "the trash"
#define GONE "it was removed"
#define NAMES_MAX (HV_TEXT_MAX / 2)

struct returning {
	struct cluster *c;
	struct vm *vm;
	struct buffer lost; /* for the task's answer */
	size_t unnamed;	    /* did not fit there */
};

static void tell(void *user, const char *kind, const char *name, const char *why)
{
	struct returning *r = user;
	_cleanup_free_ char *tie = hv_xasprintf("%s%s%s", kind, *name ? " " : "", name);

	journal(r->c, why ? SEV_WARNING : SEV_NOTICE, "vm", r->vm->name, tie,
		why ? TIE_LOST : TIE_BACK, why ? why : "the VM is back from the trash");
	if (why && r->lost.len + strlen(tie) > NAMES_MAX)
		r->unnamed++;
	else if (why)
		buffer_join(&r->lost, ", ", "%s", tie);
}

static void answer_end(struct returning *r)
{
	_cleanup_free_ char *remark = NULL;

	if (r->unnamed)
		buffer_printf(&r->lost, " and %zu more", r->unnamed);
	if (r->lost.len)
		remark = hv_xasprintf("it lacks %s: 'hvcluster events' says why", r->lost.data);
	trash_take_remark(r->c, r->vm, remark);
	free(r->lost.data);
}

/* ---- jobs and templates */

static void return_job(struct returning *r, const char *name, bool excludes)
{
	const struct backup_job *job = cluster_backup_job(r->c, name);

	if (job && excludes) {
		r->vm->backup.excluded |= backup_job_bit(job);
		backup_job_release(r->c, job, r->vm);
	} else if (job && !job->all) {
		r->vm->backup.named |= backup_job_bit(job);
	}
	vm_touch(r->c, r->vm);
	tell(r, excludes ? "its exclusion from backup job" : "backup job", name, job ? NULL : GONE);
}

static void return_offer(struct returning *r, const char *project)
{
	struct project *p = (struct project *)cluster_project(r->c, project);
	const char *why = NULL;

	if (!p)
		why = GONE;
	else if (!r->vm->is_template)
		why = "the VM is no template";
	else if (p->n_templates == PROJECT_LIST_MAX)
		why = "its list is full";
	else if (projects_touch(r->c) && !project_lists(p, templates, r->vm->uuid))
		MESSAGE_APPEND(p, templates, hv_xstrdup(r->vm->uuid));
	tell(r, "its place among the templates of project", project, why);
}

/* ---- grants, which outlive their VM for the sake of its backups */

static struct grant *grant_of(const struct cluster *c, char *who, char *uuid)
{
	const struct grant key = {.who = who, .project = (char *)"", .uuid = uuid};
	size_t at = grant_place(c, &key);

	return at < c->projects.n_grants && grant_compare(&c->projects.grants[at], &key) == 0
		   ? &c->projects.grants[at]
		   : NULL;
}

/* An owner is not told who had them. */
static void end_grants(struct returning *r, const struct trashed_vm *t)
{
	struct cluster *c = r->c;

	for (size_t i = 0; i < t->n_grantees; i++) {
		struct grant *g = grant_of(c, t->grantees[i], r->vm->uuid);
		_cleanup_free_ char *name = hv_xasprintf("of %s on VM %s", t->grantees[i], t->name);

		if (!g)
			continue;
		journal(c, SEV_NOTICE, "grant", name, role_name((enum role)g->role),
			role_name(NO_ROLE), "an owner has brought the VM back from the trash");
		record_list_remove(projects_touch(c)->grants, &c->projects.n_grants, &record_grant,
				   g);
	}
	if (t->n_grantees)
		tell(r, "the grants on it", "", "only an administrator can give them");
}

static void return_grant(struct returning *r, const struct trashed_vm *t, char *who)
{
	const struct grant *g = grant_of(r->c, who, t->uuid);
	Hv__GrantSet set = HV__GRANT_SET__INIT;
	struct answer a = answer_ok(0);

	if (g && strcmp(t->uuid, r->vm->uuid) != 0) {
		set.who = who;
		set.role = (char *)role_name((enum role)g->role);
		set.vm = r->vm->uuid;
		a = admin_grant_set(r->c, ACTOR, &set);
	}
	tell(r, "the grant of", who, g ? a.text : "the grant or its holder was removed");
	free(a.text);
	answer_drop_hint(&a);
}

/* ---- replication */

static void return_copy(struct returning *r, const struct trashed_vm *t)
{
	_cleanup_message_ Hv__ReplicaSettings *settings =
	    replica_settings_message(&t->copy_settings, false);
	_cleanup_free_ char *link = replica_own_link(r->c);
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	struct answer a;

	settings->max_loss_s = t->max_loss_s;
	add.vm = r->vm->name;
	add.site = t->copy_host;
	add.link = link;
	add.settings = settings;
	a = copy_add_again(r->c, ACTOR, &add);
	tell(r, "its replica on", t->copy_host, a.text);
	free(a.text);
	answer_drop_hint(&a);
}

/* The VM has its UUID only if that site has said that it did not take the VM over. */
static void return_to_site(struct returning *r, const struct trashed_vm *t)
{
	_cleanup_message_ Hv__ReplicaSettings *settings =
	    replica_settings_message(&t->copy_settings, false);
	_cleanup_free_ char *link = replica_own_link(r->c);
	const struct peer_site *s = trashed_vm_site(r->c, t);
	const char *why = NULL;

	if (!s)
		why = "that pairing has ended";
	else if (strcmp(t->uuid, r->vm->uuid) != 0)
		why = "that site may keep the former replica, or run it: remove that, then "
		      "'hvcluster replica add'";
	else if (r->c->sites.vms.count >= REPLICAS_MAX)
		why = "the cluster has the maximum of replicas";
	if (why) /* else a tag would begin it */
		replica_decline(r->c, r->vm);
	else
		replica_begin(r->c, r->vm, s, link, settings, "the VM is back from the trash");
	tell(r, "its replication to site", t->site, why);
}

static void return_replication(struct returning *r, const struct trashed_vm *t)
{
	if (t->replica_declined)
		replica_decline(r->c, r->vm);
	if (t->site)
		return_to_site(r, t);
	if (t->copy_host)
		return_copy(r, t);
}

/* ---- all */

static void tell_each(struct returning *r, const char *kind, char *const *names, size_t count,
		      const char *why)
{
	for (size_t i = 0; i < count && i < BACKUP_JOBS_MAX; i++)
		if (hv_name_valid(names[i]))
			tell(r, kind, names[i], why);
}

/* Whoever can write to the storage may have made these names up, so none of them is applied. */
static void name_stored(struct returning *r, const Hv__VmTies *ties, const char *why)
{
	tell_each(r, "backup job", ties->jobs, ties->n_jobs, why);
	tell_each(r, "its exclusion from backup job", ties->excluding_jobs, ties->n_excluding_jobs,
		  why);
	for (size_t i = 0; i < ties->n_rules && i < HV_MAX_RULES; i++) {
		const struct rule *rule = cluster_rule_by_name(r->c, ties->rules[i]);

		if (!rule || !texts_have(rule->vms, rule->n_vms, r->vm->uuid))
			tell_each(r, "rule", &ties->rules[i], 1, why);
	}
	tell_each(r, "its replication to site", &ties->replica_site, 1, why);
	tell_each(r, "its replica on", &ties->replica_host, 1, why);
}

/* From now on the record goes by the VM's present UUID, and has only the rules that are left. */
static void keep_rules_only(struct cluster *c, const struct vm *vm, const char *former)
{
	struct trashed_vm *t = trashed_vm_get(c, former);
	char **rules = steal_ptr(t->rules);
	size_t count = t->n_rules;

	t->n_rules = 0;
	trashed_vm_forget(c, former);
	t = trashed_vm_add(c, vm->uuid, vm->name);
	t->rules = rules;
	t->n_rules = count;
}

static void return_rules(struct returning *r, bool final)
{
	struct trashed_vm *t = trashed_vm_get(r->c, r->vm->uuid);

	if (!t)
		return;
	ties_return_rules(r->c, r->vm, t, final, tell, r);
	if (final)
		trashed_vm_forget(r->c, r->vm->uuid);
	former_ties_tidy(r->c);
}

static void return_remembered(struct returning *r, const char *former, bool starts)
{
	struct trashed_vm *t = trashed_vm_get(r->c, former);

	for (size_t i = 0; i < t->n_jobs; i++)
		return_job(r, t->jobs[i], false);
	for (size_t i = 0; i < t->n_excluding_jobs; i++)
		return_job(r, t->excluding_jobs[i], true);
	for (size_t i = 0; i < t->n_gone_jobs; i++)
		tell(r, "backup job", t->gone_jobs[i],
		     cluster_backup_job(r->c, t->gone_jobs[i]) ? GONE
			 ", and another job has its name"
							       : GONE);
	for (size_t i = 0; i < t->n_offered_to; i++)
		return_offer(r, t->offered_to[i]);
	if (r->vm->task->by_grant)
		end_grants(r, t);
	for (size_t i = 0; !r->vm->task->by_grant && i < t->n_grantees; i++)
		return_grant(r, t, t->grantees[i]);
	return_replication(r, t);
	ties_list_rules(r->c, r->vm, t);
	keep_rules_only(r->c, r->vm, former);
	return_rules(r, !starts);
}

void ties_return(struct cluster *c, struct vm *vm, const Hv__TrashReturn *back, bool starts)
{
	const struct trashed_vm *t = cluster_trashed_vm(c, back->uuid);
	const struct vm *same = cluster_vm(c, back->uuid);
	bool is_second = same && same != vm;
	struct returning r = {.c = c, .vm = vm};

	if (!gate_open(c, GATE_WHOLE_UNDO) || strcmp(back->kind, TRASH_VM) != 0)
		return;
	if (hv_name_valid(back->project) && !vm->project)
		tell(&r, "project", back->project,
		     cluster_project(c, back->project) ? "it no longer knows the VM" : GONE);
	if (t && !t->leaving && !is_second)
		return_remembered(&r, back->uuid, starts);
	else if (back->record->ties)
		name_stored(&r, back->record->ties,
			    is_second ? "another VM has its former UUID"
				      : "this cluster does not remember the VM");
	answer_end(&r);
}

void ties_return_after_start(struct cluster *c, struct vm *vm)
{
	struct returning r = {.c = c, .vm = vm};
	const struct trashed_vm *t = cluster_trashed_vm(c, vm->uuid);

	if (t && !t->expires_us && !t->leaving)
		return_rules(&r, true);
	answer_end(&r);
}
