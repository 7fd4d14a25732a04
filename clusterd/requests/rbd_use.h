/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_use.h - what commands need to know of VMs' disks on Ceph before they are proposed. */
#ifndef HV_CLUSTERD_REQUESTS_RBD_USE_H
#define HV_CLUSTERD_REQUESTS_RBD_USE_H

#include "clusterd/requests/command.h"
#include "hypervisor/definition/domain_xml.h"
#include "proto/change.pb-c.h"
#include "proto/vmfiles.pb-c.h"

/* The storage of "POOL/IMAGE", if an administrator has added it; else NULL. Takes NULL. */
const struct storage *rbd_storage_of(const struct cluster *c, const char *image);
/* Is "rbd:POOL/..." in a pool that may hold firmware state, seeds and stored images? */
bool rbd_keeps_files(const struct cluster *c, const char *name);
/* All places of the VM, if the state lacks its Ceph pools; else NULL. The caller frees. */
Hv__VmMediaPlaces *rbd_places_of(const struct vm *vm);
/* A warning if the VM's firmware state has neither a folder nor such a pool, else NULL. Malloc'ed. */
char *rbd_firmware_warning(const struct cluster *c, const char *xml);

/* Warnings are malloc'ed, or NULL. */
char *rbd_unadded_warning(const char *place);
char *rbd_pool_warning(const struct cluster *c, const struct domain_info *info);
char *rbd_source_warning(const struct cluster *c, const Hv__StorageAdd *add);

/* Before a change is planned: names the storage of the disk that it adds or deletes. */
enum hv_rc rbd_resolve_change(const struct cluster *c, Hv__VmChange *change, const char *xml,
			      struct command_plan *plan);
/* Lists the images that are deleted with the VM. Returns a warning of one that stays. */
char *rbd_list_own(const struct cluster *c, const struct vm *vm, Hv__VmFiles *files);

#endif
