/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_disk_witness.h - the state of the disk witness, as all views tell it. */
#ifndef HV_CLUSTERD_VIEWS_VIEW_DISK_WITNESS_H
#define HV_CLUSTERD_VIEWS_VIEW_DISK_WITNESS_H

#include "clusterd/views/views.h"

/* Sets the fields `disk*`. After a removal the state is "ending" until no member is bound. */
void view_disk_witness(const struct view *v, Hv__QuorumResponse *q);
/* Why a witness that two hosts need is not used. Malloc'ed, or NULL. Its faults are conditions. */
char *view_disk_witness_warning(const struct view *v);
/* The warning that both hosts live apart, with the time of the decision. Malloc'ed, or NULL. */
char *view_disk_witness_tie(const struct view *v);
/* As cluster_watchdog_text(), but a host that has gone on alone is not told to get a witness. */
char *view_watchdog_text(const struct view *v, const struct node *n);

#endif
