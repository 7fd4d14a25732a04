/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restart_need.h - what a VM's start needs from the log, so that it is not restarted in place
 * (clusterd/jobs/own_guests.h). PURE. The host decides by this, and `status` warns by it.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_RESTART_NEED_H
#define HV_RESOURCE_CONTROLLER_VM_RESTART_NEED_H

#include "resource/state/cluster.h"

enum restart_need {
	RESTART_NEEDS_NOTHING,
	RESTART_NEEDS_SITE,  /* the word of its replica's site, which may have taken it over */
	RESTART_NEEDS_ROOM,  /* for a size that waits; the host may have none */
	RESTART_NEEDS_HOLDS, /* on a LUN: a change that waits may bring another volume */
	RESTART_NEED_COUNT,
};
enum restart_need vm_restart_need(const struct cluster *c, const struct vm *vm);

#endif
