/* SPDX-License-Identifier: GPL-2.0-or-later */
/* event_log.h - writes the cluster's events into the daemon's log, with fields for journalctl. */
#ifndef HV_CLUSTERD_EVENT_LOG_H
#define HV_CLUSTERD_EVENT_LOG_H

#include "resource/brain.h"

/* `a` is an ACTION_JOURNAL. Entries that are `replayed` after a restart go to the blackbox only. */
void event_log(const struct cluster *c, const struct action *a, bool replayed);

#endif
