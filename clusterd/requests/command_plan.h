/* SPDX-License-Identifier: GPL-2.0-or-later */
/* command_plan.h - the refusal and the warning that several commands share. */
#ifndef HV_CLUSTERD_REQUESTS_COMMAND_PLAN_H
#define HV_CLUSTERD_REQUESTS_COMMAND_PLAN_H

#include "clusterd/requests/command.h"
#include "resource/state/level.h"

enum hv_rc command_refuse_closed(const struct cluster *c, enum gate gate,
				 struct command_plan *plan);
/* Adds `text` to the warning, and frees it. It may be NULL. */
void command_plan_warn(struct command_plan *plan, char *text);

#endif
