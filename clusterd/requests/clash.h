/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clash.h - does a VM use a disk or a MAC address that is another VM's?
 *
 * Two VMs that write to one disk destroy its file system, and nothing below stops them: on two
 * hosts QEMU's locks do not meet on a block device. It happens when an XML is copied and its disk
 * is forgotten. Both VMs may have the disk if both say <shareable/> or <readonly/>.
 *
 * The other VMs are looked up in the daemon's index (kept_cache.h), so this is for the main thread.
 */
#ifndef HV_CLUSTERD_REQUESTS_CLASH_H
#define HV_CLUSTERD_REQUESTS_CLASH_H

#include "resource/state/cluster.h"
#include "proto/wording.h"

#define CLASH_HINT                                                                                 \
	"another file" OR_ELSE QUOTED_CMD(                                                         \
	    "hvcluster disk remove") " for that VM, and delete its snapshots"

/*
 * "disk /dev/lun1 is that of VM db1" for the VM with this UUID and XML, malloc'ed. NULL: no other
 * VM has one of its files. With `devices_only` just disks and media count: earlier releases let VMs
 * have one NVRAM file, and such a VM can still be restored and changed.
 */
char *clash_disk(const struct cluster *c, const char *uuid, const void *xml, size_t len,
		 bool devices_only);
/* The same for the disks of a snapshot, which were the VM's first. */
char *clash_former_disk(const struct cluster *c, const char *uuid, const char *xml);
/* The same for a VM of the cluster, with the disks that it has now. */
char *clash_disk_of(const struct cluster *c, const struct vm *vm);
/* The same for an NVRAM file that the VM would get by this XML. */
char *clash_nvram(const struct cluster *c, const struct vm *vm, const char *xml);
/* "MAC address 52:54:00:00:00:01 is that of VM db1", the same way. */
char *clash_mac(const struct cluster *c, const char *uuid, const char *xml);
char *clash_one_mac(const struct cluster *c, const char *uuid, const char *mac);
/* As clash_disk(), for files that are to be written. */
char *clash_files(const struct cluster *c, const char *uuid, char *const *paths, size_t n);
/* The same for files that the VM's own snapshots need unchanged. */
char *clash_snapshot_files(const struct vm *vm, char *const *paths, size_t n);

#endif
