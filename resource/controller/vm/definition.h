/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * definition.h - disks and network interfaces that a VM has got, lost or changed while it ran.
 *
 * PURE. The host that runs a VM says how these differ from its XML (VmDefinition). The XML stays as
 * the administrator gave it; the difference is kept beside it, and every later start uses both
 * (hypervisor/definition/changes.h joins them). What the brain reads of it is the storage that the
 * VM needs.
 *
 * Each report is about one run of the VM: one that comes after the VM has got another owner, or was
 * started anew, is ignored.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_DEFINITION_H
#define HV_RESOURCE_CONTROLLER_VM_DEFINITION_H

#include "resource/state/cluster_priv.h"

void definition_seen(struct cluster *c, const Hv__VmDefinition *ev);
/* Of VMs from before GATE_STORAGES: the brain cannot read their XML itself. */
void definition_media_places(struct cluster *c, const Hv__MediaPlaces *ev);

#endif
