/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * audit.h - every accepted command leaves a line in the journal that names its user.
 *
 * PURE. Most commands write such a line themselves. The others, such as one that has to wait or
 * that repeats an earlier one with --force, get theirs here.
 */
#ifndef HV_RESOURCE_CONTROLLER_ACCESS_AUDIT_H
#define HV_RESOURCE_CONTROLLER_ACCESS_AUDIT_H

#include "resource/state/cluster_priv.h"

/* Call at the end of a step. */
void audit_settle(struct cluster *c, const Hv__Event *ev);

#endif
