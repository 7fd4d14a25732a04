/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd.h - the disks of a VM that are images of Ceph. rbd-volume does the work. */
#ifndef HV_HYPERVISOR_VM_FILES_VOLUMES_H
#define HV_HYPERVISOR_VM_FILES_VOLUMES_H

#include "hypervisor/vm_files/vm_files.h"
#include "proto/usage.pb-c.h"

/* `image` is "POOL/IMAGE". Fails if it is not among them. */
Hv__RbdImage *rbd_find(Hv__RbdImage *const *images, size_t count, const char *image);
/* Run a verb of rbd-volume, which must succeed. The first returns its output. */
char *rbd_ask(const char *verb, const Hv__RbdImage *image);
void rbd_do(const char *verb, const Hv__RbdImage *image);
/* The verb "import", which fails as soon as the pool is full. */
void rbd_fill(const Hv__RbdImage *image);
/* Removes an image that no guest has used, without waiting for the lock of a writer that was killed. */
void rbd_discard(const Hv__RbdImage *image);

/* The way to "POOL/IMAGE" with the key of its storage. The caller frees. */
Hv__RbdImage *rbd_in_storage(const char *image);
void rbd_do_in_storage(const char *verb, const char *image);
/* Copies the bytes of such an image into an empty file. */
void rbd_read_into(const char *image, int fd);
void rbd_fetch(const char *image, const char *new_path);

/* The name of a new VM's image, without the pool. `part` is the disk's target. */
char *rbd_new_name(const char *folder, const char *part);
/* Makes images of the plan's new disks, if the spec asks for that; with files->pool also of its seed. */
void rbd_place_disks(Hv__VmFiles *files, xmlDocPtr doc, const Hv__VmSpec *spec);
/* Makes the image anew with this size, and copies `from` into it, as qemu-img names that. */
void rbd_import(const char *image, uint64_t bytes, const char *from, const char *format);
/* Turns the files in the VM's folder into their images. One without a file must be in the pool already. */
void rbd_make(const Hv__VmPlan *plan);
/* Deletes the VM's firmware state, and the state of a copy's keeper, if they are in a pool. */
void rbd_delete_firmware(const Hv__VmPlan *plan);
void rbd_undo(const Hv__VmPlan *plan);
/* Runs "check-remove" or "remove" on the images that go with the VM. */
void rbd_each_old(const Hv__VmPlan *plan, const char *verb);
/* Is the disk in a pool that rbd_measure() reads? */
bool rbd_is_measured(const Hv__UsageQuestion *q, const Hv__KeptFile *kept);
void rbd_measure(const Hv__UsageQuestion *q, Hv__Usage *usage);

#endif
