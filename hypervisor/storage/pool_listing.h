/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pool_listing.h - keeps libvirt's list of a pool's volumes up to date. libvirt opens only volumes
 * that it has listed, and does not notice files that others make or delete.
 *
 * A failed refresh stops the pool. So a pool is refreshed only if its storage has just answered, and
 * has shown that the list is wrong. Only pools of files are: stopping an iSCSI pool would take the
 * disks from running guests. Any thread but the main loop's.
 */
#ifndef HV_HYPERVISOR_STORAGE_POOL_LISTING_H
#define HV_HYPERVISOR_STORAGE_POOL_LISTING_H

#include "hypervisor/conn.h"

/* For repeated probes. True: the pool is active, and libvirt still does not list the volume. */
bool pool_listing_lacks(virConnectPtr v, const char *pool, const char *volume);
/* Call it after a file was deleted, which may have been a volume. */
void pool_listing_forget(virConnectPtr v, const char *path);
/* The same for the volumes of a definition. */
void pool_listing_forget_disks(virConnectPtr v, const char *xml);

/* The verbs have the volumes of an XML listed before libvirt opens them. */
extern const struct host_verbs pool_host_verbs;

#endif
