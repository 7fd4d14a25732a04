/* SPDX-License-Identifier: GPL-2.0-or-later */
/* shown.h - the effects of a trial as its caller may see them, and as the log keeps them. */
#ifndef HV_CLUSTERD_EFFECTS_SHOWN_H
#define HV_CLUSTERD_EFFECTS_SHOWN_H

#include "clusterd/requests/command.h"
#include "clusterd/views/views.h"

/* Each function takes effects that are not worded yet. */

/* Would a side effect end the last copy of a disk? Then `plan` has the refusal. */
bool effects_refuse(const struct view *v, const Hv__Effects *all, struct command_plan *plan);
/* The same for a command whose trial has failed. */
bool effects_refuse_untried(const struct view *v, const Hv__Command *cmd,
			    struct command_plan *plan);
/* Drops what a member may not know. `v` has the caller's rights, and the state before the command. */
void effects_keep_visible(const struct view *v, Hv__Effects *all);
void effects_keep_unasked(Hv__Effects *all);
/* For history and events. NULL: the command has no effect beyond its purpose. The caller frees. */
Hv__Consequences *effects_for_log(const Hv__Effects *all, const Hv__Command *cmd);

#endif
