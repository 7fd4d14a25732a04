/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_condition.h - the hosts' conditions (proto/condition_list.h) in all views. Nothing here knows
 * a single row. Those of a host that is off or lost do not count.
 */
#ifndef HV_CLUSTERD_VIEWS_VIEW_CONDITION_H
#define HV_CLUSTERD_VIEWS_VIEW_CONDITION_H

#include "clusterd/requests/setup_condition.h"
#include "clusterd/views/view_protection.h"
#include "resource/controller/alerts/node_condition.h"

/* The i-th of those that the host has reported. False: it has no more. */
bool view_condition_at(const struct view *v, const struct node *n, size_t i, Hv__Condition *ret);

/* A walk begins as {0}, or with `only`. The texts of `it` are valid until the next step. */
struct condition_walk {
	const struct node *only; /* NULL: all hosts */
	size_t node, next;
	struct setup_walk setup;
	Hv__Condition it;
};
bool view_next_condition(const struct view *v, struct condition_walk *w);

/* A condition that takes the protection of all VMs away; of this VM on its host `n`. */
struct lack view_cluster_condition(const struct view *v);
struct lack view_vm_condition(const struct view *v, const struct node *n, const struct vm *vm);
/* Why a forecast may not come true, by a condition or view_unrecorded(). NULL: no doubt. The caller frees. */
char *view_forecast_doubt(const struct view *v);

/* Errors first. `only` NULL: of all hosts. */
void view_conditions(const struct view *v, const struct node *only, struct view_budget *b,
		     Hv__Condition ***list, size_t *count);
/* Adds a warning for each code among s->conditions; for a configuration, one for each host. */
void view_condition_warnings(struct view_budget *b, Hv__StatusResponse *s);
/* NodeInfo.setup, for scripts that are older than conditions. */
void view_setup_lines(const struct view *v, const struct node *n, Hv__NodeInfo *info);

#endif
