/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_planner.h - shared by the files of restore_plan.h. */
#ifndef HV_CLI_CONFIG_BACKUP_RESTORE_PLANNER_H
#define HV_CLI_CONFIG_BACKUP_RESTORE_PLANNER_H

#include "cli/cli.h"
#include "cli/config_backup/restore_plan.h"

#include <jansson.h>
#include <string.h>

struct planner {
	struct restore_plan *plan;
	const Hv__Backup *backup;
	const struct cluster *c;
	const struct restore_options *options;
	/* Sets of VM names; `restored` has their UUIDs. */
	json_t *restored; /* added by this restore, or by an earlier one and not run since */
	json_t
	    *refilled; /* never run here, and no longer `restored`: their disks are from a point */
	json_t *lacks_rule; /* in a rule that is skipped */
	json_t *targets;    /* the name that each backup target will have, by its saved name */
	json_t *doubts;	    /* why a VM's disks may be stale, by its name */
};

static inline void set_put(json_t *set, const char *name)
{
	json_object_set_new(set, name, json_true());
}

static inline bool list_has(const char *const *list, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(list[i], name) == 0)
			return true;
	return false;
}

static inline bool is_selected(const struct planner *p, const char *vm)
{
	return !p->options->n_vms || list_has(p->options->vms, p->options->n_vms, vm);
}

/* Takes `object`. */
static inline struct restore_step *step_new(struct planner *p, Hv__Command *cmd, char *object)
{
	struct restore_step *step = &p->plan->steps[p->plan->n_steps++];

	*step = (struct restore_step){
	    .action = RESTORE_PRESENT, .object = object, .remark = hv_xstrdup(""), .command = cmd};
	return step;
}

static inline _printf_(3, 4) void decide(struct restore_step *step, enum restore_action action,
					 const char *fmt, ...)
{
	va_list ap;

	step->action = action;
	step->partial = false;
	free(steal_ptr(step->closed));
	free(step->remark);
	va_start(ap, fmt);
	step->remark = hv_xvasprintf(fmt, ap);
	va_end(ap);
}

static inline _printf_(2, 3) void append(char **text, const char *fmt, ...)
{
	_cleanup_free_ char *before = *text, *more = NULL;
	va_list ap;

	va_start(ap, fmt);
	more = hv_xvasprintf(fmt, ap);
	va_end(ap);
	*text = hv_xasprintf("%s%s", before, more);
}

/* For an object that exists. Frees `present`. */
static inline void compare(struct restore_step *step, Hv__Command *present)
{
	json_t *a = json_of(&step->command->base), *b = json_of(&present->base);

	if (!json_equal(a, b))
		decide(step, RESTORE_KEEP, "exists, and differs from the backup");
	json_decref(a);
	json_decref(b);
	hv__command__free_unpacked(present, NULL);
}

static inline const struct backup_target *target_at(const struct cluster *c,
						    const Hv__BackupTarget *saved)
{
	for (size_t i = 0; i < cluster_backup_target_count(c); i++)
		if (strcmp(cluster_backup_target_at(c, i)->location, saved->location) == 0 &&
		    cluster_backup_target_at(c, i)->as_of_s == saved->as_of_s)
			return cluster_backup_target_at(c, i);
	return NULL;
}

/* NULL: the step is skipped. */
static inline const struct node *need_node(const struct planner *p, struct restore_step *step,
					   const char *name)
{
	const struct node *n = cluster_node_by_name(p->c, name);

	if (!n)
		decide(step, RESTORE_SKIP, "%s has not joined this cluster", name);
	return n;
}

/* ---- restore_plan_vms.c. Each plans one command of the backup. */
void restore_plan_fill(struct planner *p, Hv__Command *cmd);
void restore_plan_vm(struct planner *p, Hv__Command *cmd);
void restore_plan_rule(struct planner *p, Hv__Command *cmd);
void restore_plan_start(struct planner *p, Hv__Command *cmd);
void restore_plan_replica(struct planner *p, Hv__Command *cmd);
void restore_plan_replicated_tag(struct planner *p, Hv__Command *cmd);

/* ---- restore_plan_firewall.c */
void restore_plan_group(struct planner *p, Hv__Command *cmd);
/* The step's VM names each saved group that would no longer select it, and so is closed if that is missing. */
void restore_keep_groups(struct planner *p, struct restore_step *step);

/* ---- restore_plan_projects.c. Ignores a command that is not about projects, users or grants. */
void restore_plan_rights(struct planner *p, Hv__Command *cmd);

#endif
