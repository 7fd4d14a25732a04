/* SPDX-License-Identifier: GPL-2.0-or-later */
/* revert_question.h - completes the host query REVERT_NEEDS from the VM's snapshots. */
#ifndef HV_CLUSTERD_REQUESTS_REVERT_QUESTION_H
#define HV_CLUSTERD_REQUESTS_REVERT_QUESTION_H

#include "proto/query.pb-c.h"
#include "resource/state/cluster.h"

/* Takes only the snapshot's name and `memory` from the client. False: there is no such snapshot. */
bool revert_question(const struct cluster *c, const struct vm *vm, Hv__Query *query);

#endif
