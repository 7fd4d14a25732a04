/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * references.h - refuses a plan that would fail half-way over the name of another object.
 *
 * A dry run cannot ask the cluster about a step whose predecessors have not run. So these checks
 * refuse only what is certain to fail, and each command still makes its own.
 */
#ifndef HV_CLI_APPLY_REFERENCES_H
#define HV_CLI_APPLY_REFERENCES_H

#include "cli/apply/kind.h"

/* Collects the objects that plan->name refers to in the file. `have` is NULL if it is new. */
void references_note(struct plan *plan, const json_t *want, const json_t *have);
/* Notes one that no key has. With `may_lack` it need not exist, but must not be pruned. */
void references_add(struct plan *plan, const char *sort, const char *name, bool may_lack);
/* Each of those must exist after the plan. A refusal is reported. */
enum hv_rc references_check(struct plan *plan);
/* in_use.c: a pruned object must have no user left. A refusal is reported. */
enum hv_rc references_check_pruned(struct plan *plan);

#endif
