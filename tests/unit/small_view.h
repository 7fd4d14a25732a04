/* SPDX-License-Identifier: GPL-2.0-or-later */
/* small_view.h - the small cluster as clusterd on host1 shows it to its clients. */
#ifndef HV_TESTS_SMALL_VIEW_H
#define HV_TESTS_SMALL_VIEW_H

#include "clusterd/views/views.h"
#include "tests/unit/small_cluster.h"

static struct rl_status active = {
    .phase = RL_ACTIVE, .coordinator = 1, .quorate = true, .n_members = 2};
static struct progress progress;

static inline struct view view_of(const struct small *s)
{
	return (struct view){.c = s->c,
			     .status = &active,
			     .progress = &progress,
			     .self = 1,
			     .role = ADMIN,
			     .current = true,
			     .now_us = s->at_us,
			     .cluster_name = "demo"};
}

static inline Hv__ControlResponse *response(void)
{
	Hv__ControlResponse *r = hv_xcalloc(1, sizeof(*r));

	hv__control_response__init(r);
	return r;
}

static inline size_t packed(const Hv__ControlResponse *r)
{
	return hv__control_response__get_packed_size(r);
}

#endif
