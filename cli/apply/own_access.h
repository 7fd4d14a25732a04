/* SPDX-License-Identifier: GPL-2.0-or-later */
/* own_access.h - a remote caller's plan may end that caller's own access. */
#ifndef HV_CLI_APPLY_OWN_ACCESS_H
#define HV_CLI_APPLY_OWN_ACCESS_H

#include "cli/apply/plan.h"

/* Ranks such a step last, for plan_sort(). Refuses a plan that cannot be finished in any order. */
enum hv_rc own_access_goes_last(struct plan *plan);

#endif
