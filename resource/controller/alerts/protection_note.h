/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protection_note.h - what the coordinator has reported about unprotected VMs.
 *
 * PURE. Nothing is decided by it. It makes one line in the journal, and so one alert, when VMs lose
 * their protection, and one when all have it again, whichever host is the coordinator by then.
 */
#ifndef HV_RESOURCE_CONTROLLER_ALERTS_PROTECTION_NOTE_H
#define HV_RESOURCE_CONTROLLER_ALERTS_PROTECTION_NOTE_H

#include "resource/state/cluster_priv.h"

#define PROTECTION_NOTE_ALL UINT32_MAX /* as `unprotected`: for a reason of the whole cluster */

const struct protection_note *cluster_protection_note(const struct cluster *c);
void protection_seen(struct cluster *c, const Hv__ProtectionSeen *seen);

#endif
