/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_merge.h - one layer of a chain that a migration has taken along becomes the copy's disk.
 *
 * The *heir* is the largest of the VM's own layers. The layers above are merged into it, and it is filled
 * from those below. The snapshots are spoiled by that, but the top reads the same until the heir is renamed.
 */
#ifndef HV_HYPERVISOR_VM_REPLICA_HOST_MERGE_H
#define HV_HYPERVISOR_VM_REPLICA_HOST_MERGE_H

#include "hypervisor/vm_replica/host_files.h"

/* Does nothing if no layer can be the heir. Fails if another image needs one of the VM's files. */
void host_merge(const Hv__ReplicaDuty *duty, const struct host_file *f, const char *state_dir);
/* Must follow a merge that may have been cut short, before anything reads the chains. */
void host_merge_recover(const Hv__ReplicaDuty *duty, const char *state_dir);

#endif
