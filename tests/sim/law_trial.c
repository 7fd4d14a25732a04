/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `hvsim law --commands`: a dry run against the real command, in a cluster that earlier steps and commands
 * have left in any state.
 *
 * E1 the dry run's first obstacle is the real command's answer.
 * E2 its effects on VMs, rules, jobs, groups and projects are exactly what has happened once the cluster
 *    is at rest. The VMs' truth is the rack's, and the memberships are read from the state by other code.
 * E3 the real command, whose trial is narrowed or spared, tells all of them that were not asked for.
 */
#include "clusterd/effects/trial_answer.h"
#include "proto/tags.h"
#include "resource/effects/comparison.h"
#include "resource/state/firewall.h"
#include "tests/sim/law_priv.h"

#include <string.h>

#define QUIET_US (40 * SEC)
#define REST_US (1200 * SEC)
#define BODY(name) HV__COMMAND__BODY_##name
#define JUDGED_KINDS                                                                               \
	"vm-stops,vm-restarts,vm-moves,vm-starts,vm-removed,vm-leaves-rule,vm-leaves-job,"         \
	"vm-leaves-group,vm-leaves-project"

/* The hosts of this rack cannot carry these out. So a copy of the state gets them, for E1 alone. */
static const Hv__Command__BodyCase not_simulated[] = {
    BODY(VM_ADD),	 BODY(VM_TASK),	      BODY(VM_BACKUP),	   BODY(BACKUP_JOB_RUN),
    BODY(BACKUP_UPKEEP), BODY(ROLL),	      BODY(DRILL),	   BODY(NODE_SHUTDOWN),
    BODY(SITE_SHUTDOWN), BODY(NODE_REMOVE),   BODY(NODE_ADDRESS),  BODY(NODE_JOIN),
    BODY(QUORUM_DEVICE), BODY(QUORUM_TUNE),   BODY(FENCE_ADD),	   BODY(FENCE_CONFIRM),
    BODY(REPLICA_ADD),	 BODY(STORAGE_DRAIN), BODY(BACKUP_RESTORE)};

static void note(struct name_list *facts, const char *kind, const char *vm, const char *object)
{
	_cleanup_free_ char *fact = hv_xasprintf("%s:%s:%s", kind, vm, object);

	name_list_add(facts, fact);
}

/* ---- the oracle */

static bool shares_tag(const char *tags, char *const *wanted, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (tags_have(tags, wanted[i]))
			return true;
	return false;
}

static bool is_in_group(const struct firewall_group *g, const struct vm *vm)
{
	const char *colon = strchr(g->name, ':');

	if (tags_have(vm->firewall.groups, g->name))
		return true;
	if (colon &&
	    !(vm->project && strncmp(g->name, vm->project, (size_t)(colon - g->name)) == 0))
		return false;
	return shares_tag(vm->tags, g->tags, g->n_tags) ||
	       (vm->project && texts_have(g->projects, g->n_projects, vm->project));
}

/* Each as the effect that its end would be. */
static struct name_list memberships(const struct cluster *c)
{
	const struct firewall *f = cluster_firewall(c);
	struct name_list facts = {0};

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		for (size_t k = 0; k < cluster_rule_count(c); k++)
			if (texts_have(cluster_rule_at(c, k)->vms, cluster_rule_at(c, k)->n_vms,
				       vm->uuid))
				note(&facts, "vm-leaves-rule", vm->name,
				     cluster_rule_at(c, k)->name);
		for (size_t k = 0; k < cluster_backup_job_count(c); k++)
			if (backup_job_covers(cluster_backup_job_at(c, k), vm))
				note(&facts, "vm-leaves-job", vm->name,
				     cluster_backup_job_at(c, k)->name);
		for (size_t k = 0; k < f->n_groups; k++)
			if (is_in_group(&f->groups[k], vm))
				note(&facts, "vm-leaves-group", vm->name, f->groups[k].name);
		if (vm->project)
			note(&facts, "vm-leaves-project", vm->name, vm->project);
	}
	return facts;
}

/* A paused guest is still there. */
static const struct host *host_of(struct law *l, int vm)
{
	LAW_EACH_HOST (l, h) {
		const struct domain *d = vms_dom(&l->s, h->id, vm);

		if (h->power && (d->state == DOM_RUNNING || d->state == DOM_PAUSED ||
				 (d->state == DOM_INCOMING && d->whole)))
			return h;
	}
	return NULL;
}

struct moment {
	const struct host *host[LAW_VMS];
	bool known[LAW_VMS];
	size_t n_log;
	struct name_list memberships;
};

static struct moment moment_of(struct law *l, const struct cluster *c)
{
	struct moment m = {.n_log = vms_of(&l->s)->n_log, .memberships = memberships(c)};

	for (int vm = 0; vm < l->n_vms; vm++) {
		m.known[vm] = cluster_vm(c, vms_of(&l->s)->uuid[vm]);
		m.host[vm] = m.known[vm] ? host_of(l, vm) : NULL;
	}
	return m;
}

static bool has_booted(struct law *l, int vm, size_t since)
{
	const struct vms_world *w = vms_of(&l->s);

	for (const struct vms_event *e = w->log + since; e < w->log + w->n_log; e++)
		if (e->vm == vm && e->kind == VMS_STARTED)
			return true;
	return false;
}

/* The rack does not log a guest's own boot. */
static bool is_reset(const Hv__Command *cmd, const char *name)
{
	return (cmd->body_case == BODY(VM_RESET) || cmd->body_case == BODY(VM_REBOOT)) &&
	       strcmp(effect_subject_of(cmd), name) == 0;
}

static struct name_list happened(struct law *l, const Hv__Command *cmd, const struct moment *was,
				 const struct moment *is)
{
	struct name_list facts = {0};

	for (int vm = 0; vm < l->n_vms; vm++) {
		const char *name = vms_of(&l->s)->name[vm];
		_cleanup_free_ char *mark = hv_xasprintf(":%s:", name);

		if (was->host[vm] && !is->host[vm] && (is->known[vm] || !host_of(l, vm)))
			note(&facts, "vm-stops", name, "");
		else if (is->host[vm] && !was->host[vm])
			note(&facts, "vm-starts", name, is->host[vm]->name);
		else if (is->host[vm] && (has_booted(l, vm, was->n_log) ||
					  (is_reset(cmd, name) && law_is_well(l, is->host[vm]))))
			note(&facts, "vm-restarts", name, is->host[vm]->name);
		else if (is->host[vm] && is->host[vm] != was->host[vm])
			note(&facts, "vm-moves", name, is->host[vm]->name);
		if (was->known[vm] && !is->known[vm])
			note(&facts, "vm-removed", name, "");
		for (size_t i = 0; is->known[vm] && i < was->memberships.count; i++)
			if (strstr(was->memberships.at[i], mark) &&
			    !name_list_has(&is->memberships, was->memberships.at[i]))
				name_list_add(&facts, was->memberships.at[i]);
	}
	return facts;
}

/* ---- the dry run */

static Hv__TryResponse *dry_run(struct law *l, struct host *h, Hv__Command *cmd, uint32_t topics)
{
	Hv__TrialCommand item = HV__TRIAL_COMMAND__INIT, *list = &item;
	Hv__ForecastTrial q = HV__FORECAST_TRIAL__INIT;
	struct image *state = brain_encode(h->proc.mind->c);
	Hv__TryResponse *answer;

	item.command = cmd;
	item.prepared = true;
	q.commands = &list;
	q.n_commands = 1;
	q.proposer = h->id;
	q.now_us = process_cluster_us(&l->s, h);
	q.topics = topics;
	answer = trial_answer(&q, state);
	image_unref(state);
	return answer;
}

static struct name_list foretold(const Hv__Effects *all, bool only_unasked)
{
	struct name_list facts = {0};

	for (size_t i = 0; i < all->n_effects; i++) {
		const Hv__Effect *e = all->effects[i];

		for (size_t k = 0; k < e->n_vms; k++)
			if (only_unasked ? !e->asked && effect_kind_of(e)->topic != TOPIC_PROTECTION
					 : tags_have(JUDGED_KINDS, e->kind))
				note(&facts, e->kind, e->vms[k], e->object);
	}
	return facts;
}

static const char *row_of(const Hv__Command *cmd)
{
	return protobuf_c_message_descriptor_get_field(&hv__command__descriptor, cmd->body_case)
	    ->name;
}

/* Frees both lists. */
static void must_agree(struct law *l, const char *law, const Hv__Command *cmd,
		       struct name_list said, struct name_list truth)
{
	_cleanup_free_ char *a = name_list_text(&said), *b = name_list_text(&truth);

	if (strcmp(a ? a : "", b ? b : "") != 0)
		sim_fail(&l->s, "%s: %s %s told [%s], and not [%s]", law, row_of(cmd),
			 effect_subject_of(cmd) ? effect_subject_of(cmd) : "", a ? a : "",
			 b ? b : "");
	coverage_add(&l->s.result->coverage, "effects compared", truth.count);
	name_list_done(&said);
	name_list_done(&truth);
}

/* ---- the real command */

static bool is_busy(const struct cluster *c)
{
	for (size_t i = 0; i < cluster_op_count(c); i++)
		if (cluster_op_at(c, i)->state == OP_RUNNING && cluster_op_at(c, i)->node &&
		    cluster_op_at(c, i)->kind != OP_BACKUP_KEEP)
			return true;
	return false;
}

/* A host that takes commands, when no guest has changed for a while. NULL: there is none. */
static struct host *at_rest(struct law *l)
{
	const uint64_t end_us = l->s.now_us + REST_US;

	while (!l->s.failed && l->s.now_us < end_us) {
		const size_t n_log = vms_of(&l->s)->n_log;
		struct host *h;

		law_wait(l, QUIET_US);
		h = admin_host(&l->s);
		if (h && n_log == vms_of(&l->s)->n_log && !is_busy(h->proc.mind->c))
			return rl_status(h->proc.log)->barrier ? NULL : h;
	}
	return NULL;
}

static bool is_simulated(const Hv__Command *cmd)
{
	for (size_t i = 0; i < ARRAY_SIZE(not_simulated); i++)
		if (not_simulated[i] == cmd->body_case)
			return false;
	return true;
}

static enum hv_rc answer_of_copy(struct law *l, struct host *h, Hv__Event *ev)
{
	struct image *state = brain_encode(h->proc.mind->c);
	struct cluster *c = brain_copy(state);
	enum hv_rc rc = HV_INTERNAL;
	struct action_list out;

	action_list_init(&out);
	ev->at_us = process_cluster_us(&l->s, h);
	brain_step(c, cluster_index(c) + 1, ev, &out);
	for (size_t i = 0; i < out.count; i++)
		if (out.items[i].kind == ACTION_REPLY)
			rc = out.items[i].rc;
	action_list_done(&out);
	cluster_free(c);
	image_unref(state);
	return rc;
}

/* HV_UNCERTAIN: there was no answer, as when the host has fenced itself. */
static enum hv_rc answer_of_cluster(struct law *l, struct host *h, const Hv__Command *cmd)
{
	Hv__Command sent = *cmd; /* admin_ask() puts a static actor into it */
	struct vms_world *w = vms_of(&l->s);
	const struct request *q;

	if (!admin_ask(&l->s, h, &sent, 0))
		return HV_UNCERTAIN;
	law_wait(l, 2 * SEC);
	q = &w->requests[sent.request - 1];
	return q->answered ? q->rc : HV_UNCERTAIN;
}

/* A trial takes every step for a success, and on a host that is not well the steps wait. */
static bool needs_unwell_host(struct law *l, const Hv__Effects *all, const struct moment *was)
{
	for (size_t i = 0; i < all->n_effects; i++)
		for (int vm = 0; vm < l->n_vms; vm++)
			if (effect_kind_of(all->effects[i])->topic == TOPIC_VMS && was->host[vm] &&
			    !law_is_well(l, was->host[vm]) &&
			    texts_have(all->effects[i]->vms, all->effects[i]->n_vms,
				       vms_of(&l->s)->name[vm]))
				return true;
	return false;
}

/* Returns a host at rest, or NULL. */
static struct host *judge(struct law *l, struct host *h, Hv__Event *ev)
{
	Hv__Command *cmd = ev->command;
	const struct cluster *c = h->proc.mind->c;
	_cleanup_message_ Hv__TryResponse *dry = dry_run(l, h, cmd, ~TOPIC(PROTECTION));
	_cleanup_message_ Hv__TryResponse *real = dry_run(l, h, cmd, effects_beyond(c, cmd));
	const enum hv_rc said = dry->n_obstacles ? (enum hv_rc)dry->obstacles[0]->rc : HV_OK;
	struct moment was = moment_of(l, c), is;
	const enum hv_rc rc =
	    is_simulated(cmd) ? answer_of_cluster(l, h, cmd) : answer_of_copy(l, h, ev);

	sim_trace(&l->s, "COMMAND %s: %s", row_of(cmd), hv_rc_name(rc));
	coverage_add(&l->s.result->coverage, rc ? "command refused" : "command accepted", 1);
	if (rc != said && rc != HV_UNCERTAIN)
		sim_fail(&l->s, "E1: %s gave %s, and its dry run %s", row_of(cmd), hv_rc_name(rc),
			 hv_rc_name(said));
	must_agree(l, "E3", cmd, foretold(real->effects, true), foretold(dry->effects, true));
	if (is_simulated(cmd) && (rc == HV_OK || rc == HV_UNCERTAIN))
		h = at_rest(l);
	if (needs_unwell_host(l, dry->effects, &was)) {
		coverage_add(&l->s.result->coverage, "step on a host that is not well", 1);
	} else if (h && is_simulated(cmd) && rc == HV_OK) {
		is = moment_of(l, h->proc.mind->c);
		must_agree(l, "E2", cmd, foretold(dry->effects, false),
			   happened(l, cmd, &was, &is));
		name_list_done(&is.memberships);
	}
	name_list_done(&was.memberships);
	return h;
}

static struct host *judge_if_valid(struct law *l, struct host *h, Hv__Command *cmd)
{
	Hv__Event ev = HV__EVENT__INIT;
	const char *why;

	message_set(&cmd->actor, "root@sim");
	ev.proposer = h->id;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	if (event_valid(&ev, &why))
		h = judge(l, h, &ev);
	else /* clusterd refuses it before the trial, as it does the real one */
		coverage_add(&l->s.result->coverage, "command malformed", 1);
	message_freep(&cmd);
	return h;
}

void law_try_commands(struct law *l, struct prng *r, uint64_t seed)
{
	static const Hv__Command__BodyCase first[] = {
	    BODY(BACKUP_TARGET_ADD), BODY(BACKUP_TARGET_ADD), BODY(PROJECT_SET), BODY(PROJECT_SET),
	    BODY(BACKUP_JOB_ADD),    BODY(FIREWALL_SET),      BODY(FIREWALL_SET)};
	struct host *h = at_rest(l);

	for (size_t i = 0; h && !l->s.failed && i < LAW_COMMANDS; i++)
		h = judge_if_valid(l, h,
				   i < ARRAY_SIZE(first)
				       ? law_command_of(l, r, first[i])
				       : law_any_command(l, r, seed * LAW_COMMANDS + i));
}
