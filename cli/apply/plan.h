/* SPDX-License-Identifier: GPL-2.0-or-later */
/* plan.h - the commands that `apply` is going to run. */
#ifndef HV_CLI_APPLY_PLAN_H
#define HV_CLI_APPLY_PLAN_H

#include "cli/apply/present.h"

/* The order of steps, as in restore_plan.c. What others need is added early, and removed late. */
enum phase {
	PHASE_SETTINGS,
	PHASE_FENCING,
	PHASE_STORAGES,
	PHASE_NETWORKS,
	PHASE_ALERTS,
	PHASE_PROJECTS,
	PHASE_PROJECT_NETWORKS,
	PHASE_GROUPS,	    /* of the firewall; firewall.h explains the order */
	PHASE_REMOVE_USERS, /* of VMs: rules, jobs, replicas */
	PHASE_MANAGE,
	PHASE_STOPS,
	PHASE_VMS,
	PHASE_RULES,
	PHASE_TARGETS,
	PHASE_JOBS,
	PHASE_GRANTS, /* and the projects' templates and targets */
	PHASE_REMOVE_VMS,
	PHASE_LEAVE_GROUPS,
	PHASE_REPLICAS,
	PHASE_STARTS,
	PHASE_REMOVE_REST,
	PHASE_SURVIVE,	 /* earlier, the room that it keeps would refuse starts */
	PHASE_DEMOTIONS, /* of administrators */
};

enum step_action { ACTION_ADD, ACTION_CHANGE, ACTION_REMOVE };

struct step {
	const struct kind *kind;
	char *name;
	enum step_action action;
	enum phase phase;
	int64_t rank; /* within the phase; steps of one rank stay in their order */
	size_t number;
	const char *title; /* of the command */
	json_t *words, *options;
	json_t *files; /* name: content */
	char *loss;    /* a sentence; NULL: nothing is lost */
	bool needs_restart;
	bool makes_vm; /* the VM's further steps are a forecast, and are planned again afterwards */
	const char *result;
};

struct plan {
	struct present *present;
	struct cli *cli;
	json_t *wish;
	struct step **steps;
	size_t count;
	const json_t *file;  /* as `wish`, with the parts that the command line has not chosen */
	bool prunes_objects; /* and not only their parts */
	json_t *held;	     /* new VMs that may not start (vm.h), by name */
	json_t *renamed;     /* the new name for each former name of a VM */
	json_t *pruned;	     /* a set of names for each section */
	json_t *references;  /* references.c */
	json_t *left_out;    /* left_out.c */
	json_t *namesakes;   /* identity.c: VMs whose project is not that of their entry */
	const char *other_cluster; /* has the file, which so changes nothing that exists; or NULL */

	/* Of the steps that are added now: */
	const struct kind *kind;
	const char *name;
	enum phase phase;
	const json_t *removed; /* the present object, for a kind's `remove` */
};
void plan_done(struct plan *plan);
#define _cleanup_plan_ _cleanup_(plan_done)

/* Reports why the object of `plan` cannot become as wanted. */
enum hv_rc plan_refuse(struct plan *plan, enum hv_rc rc, const char *hint, const char *fmt, ...)
    _printf_(4, 5);
/* Is an object that a section lacks to be pruned, or else named? */
bool plan_has_whole_sections(const struct plan *plan);
/* Notes that --prune removes the object of `plan`. */
void plan_note_pruned(struct plan *plan);
void plan_sort(struct plan *plan);
/* Reports the first step that the gate would refuse, so that no half of such a file is applied. */
enum hv_rc plan_pass_gate(struct plan *plan);
/* Replaces `count` steps from `first` on with all of `other`. */
void plan_splice(struct plan *plan, size_t first, size_t count, struct plan *other);

/* The step belongs to the plan. Its first word is `word`, unless that is NULL. */
struct step *step_add(struct plan *plan, enum step_action action, const char *title,
		      const char *word);
void step_word(struct step *step, const char *fmt, ...) _printf_(2, 3);
/* KEY=VALUE. */
void step_pair(struct step *step, const char *key, const json_t *value);
/* `value` is NULL for a flag. */
void step_option(struct step *step, enum option_id id, const char *value);
/* Gives the command a file, and returns its name, which lives as long as the step. */
const char *step_file(struct step *step, const char *key, const json_t *content);
/* The option of each field that `values` has. An add command gets no defaults. */
void step_options(struct step *step, const struct config_field *fields, const json_t *values,
		  bool adds);
void step_field(struct step *step, const struct config_field *f, const json_t *value);
void step_loses(struct step *step, const char *fmt, ...) _printf_(2, 3);

/* As it would be typed. The caller frees. */
char *step_command(const struct step *step);
/* *ret_document is that of --json, or NULL. Reports nothing. */
enum hv_rc step_run(struct cli *cli, const struct step *step, json_t **ret_document);

#endif
