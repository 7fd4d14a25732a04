/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd.h - the disks of a VM that are images of Ceph. rbd-volume does the work. */
#ifndef HV_HYPERVISOR_VM_FILES_RBD_H
#define HV_HYPERVISOR_VM_FILES_RBD_H

#include "hypervisor/vm_files/vm_files.h"
#include "proto/usage.pb-c.h"

/* `image` is "POOL/IMAGE". Fails if it is not among them. */
Hv__RbdImage *rbd_find(Hv__RbdImage *const *images, size_t count, const char *image);
/* Run a verb of rbd-volume, which must succeed. The first returns its output. */
char *rbd_ask(const char *verb, const Hv__RbdImage *image);
void rbd_do(const char *verb, const Hv__RbdImage *image);

/* Makes images of the plan's new disks, if the spec asks for that. */
void rbd_place_disks(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec);
/* Turns those disks' files in the VM's folder into images. */
void rbd_make(const Hv__VmPlan *plan);
void rbd_undo(const Hv__VmPlan *plan);
/* Runs "check-remove" or "remove" on the images that go with the VM. */
void rbd_each_old(const Hv__VmPlan *plan, const char *verb);
/* Is the disk in a pool that rbd_measure() reads? */
bool rbd_is_measured(const Hv__UsageQuestion *q, const Hv__KeptFile *kept);
void rbd_measure(const Hv__UsageQuestion *q, Hv__Usage *usage);

#endif
