/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_checklist.h - the steps of doc/guide/checklist.md that the cluster's state shows as open. */
#ifndef HV_CLUSTERD_VIEWS_VIEW_CHECKLIST_H
#define HV_CLUSTERD_VIEWS_VIEW_CHECKLIST_H

#include "clusterd/views/views.h"

/* STEP_SAFE_COPY is always among them: only the command asks the targets. */
void view_open_steps(const struct view *v, Hv__CheckResponse *check);

#endif
