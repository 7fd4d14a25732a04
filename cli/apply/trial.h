/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trial.h - the effects of a whole file, for `apply --dry-run`. */
#ifndef HV_CLI_APPLY_TRIAL_H
#define HV_CLI_APPLY_TRIAL_H

#include "cli/apply/plan.h"

/* Tries all steps together, and prints their effects. Returns the code of the first obstacle, or HV_OK. */
enum hv_rc plan_try(struct plan *plan);

#endif
