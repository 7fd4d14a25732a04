/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * forced_start.h - the probes' veto on `vm start --force` for a VM that hosts are still asked for.
 *
 * Only this host knows what it hears, so the brain cannot refuse. The check holds at every level.
 * The veto never allows a start that the brain forbids (resource/controller/vm/whereabouts.h).
 */
#ifndef HV_CLUSTERD_REQUESTS_FORCED_START_H
#define HV_CLUSTERD_REQUESTS_FORCED_START_H

#include "clusterd/requests/command.h"
#include "clusterd/views/views.h"

/* Refuses if a host that is apart names the guest in its probes, or if they do not tell. */
enum hv_rc forced_start_check(const struct view *v, const Hv__VmStart *start,
			      struct command_plan *plan);

#endif
