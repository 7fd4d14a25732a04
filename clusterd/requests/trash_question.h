/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash_question.h - adds to a host query about the trash what only the cluster knows. */
#ifndef HV_CLUSTERD_REQUESTS_TRASH_QUESTION_H
#define HV_CLUSTERD_REQUESTS_TRASH_QUESTION_H

#include "clusterd/requests/query_plan.h"

enum hv_rc trash_question(const struct view *v, Hv__Query *query, Hv__ControlResponse *r);
/* For the audit trail. The caller frees. */
Hv__TrashNote *trash_question_note(const Hv__Query *query);

#endif
