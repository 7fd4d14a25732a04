/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each step makes a dry run that hands its commands over (cli/dry_run.h). A step plans by the cluster as it
 * is, and a trial does not learn what hosts make of a new disk or storage. So a step that builds on such
 * work may be refused only in the trial, and its refusal does not count. That of an earlier step does.
 */
#include "cli/apply/trial.h"

#include "cli/apply/vm.h"
#include "cli/dry_run.h"
#include "cli/output/effects.h"

#define STEPS_NAMED 3

/* False: the step has no command to show yet. */
static bool hold_step(struct cli *cli, const struct step *step)
{
	json_auto_t *options = json_copy(step->options), *document = NULL;
	const size_t before = dry_run_held();
	struct step tried = *step;

	tried.options = options;
	step_option(&tried, OPT_DRY_RUN, NULL);
	return step_run(cli, &tried, &document) == HV_OK && dry_run_held() > before;
}

enum hv_rc plan_try(struct plan *plan)
{
	struct plan_trial how = {.as_view = true, .tells_obstacles = true, .warns = true};
	_cleanup_buffer_ struct buffer untried = {0};
	size_t count = 0, certain = 0;
	enum hv_rc rc, refusal;

	dry_run_collect();
	for (size_t i = 0; i < plan->count; i++) {
		const struct step *step = plan->steps[i];

		if (!hold_step(plan->cli, step) && count++ < STEPS_NAMED)
			buffer_join(&untried, ", ", "'%s %s'", step->title, step->name);
		if (!count && !how.incomplete)
			certain = dry_run_held();
		if (count ||
		    (i + 1 < plan->count && (step->kind == &kind_vms || step->kind->await)))
			how.incomplete = true;
	}
	refusal = how.incomplete ? dry_run_try_first(plan->cli, certain, how) : HV_OK;
	rc = dry_run_try(plan->cli, NULL, how);
	if (count > STEPS_NAMED)
		buffer_printf(&untried, " and %zu more steps", count - STEPS_NAMED);
	if (count || (how.incomplete && rc != HV_OK))
		effects_lack(plan->cli, count ? untried.data : "some steps");
	return how.incomplete ? refusal : rc;
}
