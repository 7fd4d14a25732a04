/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reach.h - judges an earlier definition that an owner wants back (doc/internals/rights.md).
 *
 * The definition must not bring a network, disk, medium or host device that the VM lacks and its
 * project does not list: an administrator may have taken that away. Nor may it leave a disk behind,
 * which no quota counts.
 * These return the cause of a refusal (malloc'ed), or NULL. They read nothing but XML and libvirt's pools.
 */
#ifndef HV_HYPERVISOR_TASK_REACH_H
#define HV_HYPERVISOR_TASK_REACH_H

#include "proto/projects.pb-c.h"
#include "proto/snapshot.pb-c.h"
#include "proto/vmfiles.pb-c.h"

/* `xml` is the definition after the revert. */
char *reach_of_revert(const Hv__ProjectReach *reach, const char *present, const char *xml,
		      const Hv__SnapshotTask *d);
char *reach_of_replacement(const Hv__ProjectReach *reach, const char *present,
			   const Hv__VmFiles *files);

#endif
