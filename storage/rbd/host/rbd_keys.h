/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rbd_keys.h - the keys of the Ceph storages, and libvirt's secrets for them. Any thread.
 *
 * A disk with a storage's pool and user gets the secret that it names, if libvirt has none. That
 * secret is private and only in libvirtd's memory, so it is provided again before each use. A secret
 * that an administrator has defined is never changed.
 */
#ifndef HV_STORAGE_RBD_HOST_RBD_KEYS_H
#define HV_STORAGE_RBD_HOST_RBD_KEYS_H

#include "hypervisor/definition/rbd_disk.h"
#include "proto/hypervisor.pb-c.h"

#include <libvirt/libvirt.h>

void rbd_keys_set(const Hv__HvStorages *list);
/* The pool of an added storage, with its key; else NULL. The caller frees. */
Hv__RbdImage *rbd_keys_pool(const char *place);
/* As rbd_disk_read(), with the storage's settings, and QEMU's key if this host has it. */
Hv__RbdImage *rbd_keys_image(virConnectPtr v, xmlNodePtr disk);

/* Failures are left to whoever needs the secret. */
void rbd_keys_provide(virConnectPtr v, const Hv__RbdImage *image);
/* rbd_follow() with this host's storages. */
bool rbd_keys_follow(Hv__RbdImage *image);
/* For host_open_disks(). True: the XML has changed. */
bool rbd_keys_open(virConnectPtr v, xmlNodePtr top);

#endif
