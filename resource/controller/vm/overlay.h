/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overlay.h - which disks a VM is started with after its host died.
 *
 * PURE. A host reports the disks of its VMs every few seconds (definition.h). Of a snapshot that was
 * taken after its last report only the overlay tells: a file that names the VM's disk as its base, in
 * which is what the guest has written since. So the first start after the loss of a host looks for
 * overlays (vm->find_overlays). Where there are any nothing is started; the result has them, and one
 * of these is decided here for each disk:
 *
 *   use      the top of the disk's only chain, if each file was written after the one below it
 *   ignore   overlays that say nothing new: empty ones, the disks of other VMs, and those that the
 *            disk was written OVERLAY_LEFT_US after: the VM was on the disk itself then, so they were
 *            merged into it, or are clones of it
 *   hold     in all other cases, and where the disk is a device, whose times say nothing. The VM is
 *            FAILED until `vm overlay` decides. The search is then repeated, and holds the VM again
 *            if a disk in doubt has got no file.
 *
 * All times are of the storage's own clock.
 *
 * A replicated VM that stays stopped is looked at by its sender, which ends the doubt if it finds none.
 *
 * The first start of a VM from a backup looks for overlays, too. Times prove nothing then, because the
 * files may have been copied: the VM is held unless the overlay is empty or another VM's disk.
 */
#ifndef HV_RESOURCE_CONTROLLER_VM_OVERLAY_H
#define HV_RESOURCE_CONTROLLER_VM_OVERLAY_H

#include "resource/controller/vm/overlay_chain.h"
#include "resource/state/cluster_priv.h"

/* The VM's start was held (HV_HELD), and the VM is absent. */
void overlay_found(struct cluster *c, struct vm *vm, const Hv__OpResult *res);

#endif
