/* SPDX-License-Identifier: GPL-2.0-or-later */
/* image_question.h - plans the host queries IMAGE_LIST and IMAGE_REMOVE. Touches no storage. */
#ifndef HV_CLUSTERD_REQUESTS_IMAGE_QUESTION_H
#define HV_CLUSTERD_REQUESTS_IMAGE_QUESTION_H

#include "clusterd/views/view_items.h"
#include "proto/query_kind.h"

/* Fills query->images, and chooses a host that has the storage. A failure is written to `r`. */
enum hv_rc image_question(const struct view *v, const struct vm *user, Hv__Query *query,
			  const struct node **ret_host, Hv__ControlResponse *r);

#endif
