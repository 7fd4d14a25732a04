/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * farewell.h - clusterd is told to stop: does only the daemon stop, or the whole host?
 *
 * systemd is asked which of its targets is on its way (`systemctl list-jobs`, a child process, at
 * most FAREWELL_ASK_US). When the host goes down, clusterd goes on until going_down.h is done. A
 * second signal ends it at once.
 */
#ifndef HV_CLUSTERD_MAINTENANCE_FAREWELL_H
#define HV_CLUSTERD_MAINTENANCE_FAREWELL_H

#include "proto/ids.h"
#include "resource/state/cluster.h"

#include <qb/qbloop.h>

#define FAREWELL_ASK_US (3 * HV_US_PER_S)

struct farewell;
/* Called once, from the loop. NODE_STAYS: only the daemon stops. */
typedef void farewell_known(void *user, enum node_leaving leaving);
/* NULL: there is no systemd to ask. */
struct farewell *farewell_begin(qb_loop_t *loop, farewell_known *known, void *user);
void farewell_free(struct farewell *f);

/* What systemd is doing, by the output of list-jobs. */
enum node_leaving farewell_read_jobs(const char *text);

#endif
