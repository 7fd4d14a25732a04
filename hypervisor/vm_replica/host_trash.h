/* SPDX-License-Identifier: GPL-2.0-or-later */
/* host_trash.h - a copy that ends, and old disks that are discarded, go to the trash. */
#ifndef HV_HYPERVISOR_VM_REPLICA_HOST_TRASH_H
#define HV_HYPERVISOR_VM_REPLICA_HOST_TRASH_H

#include "hypervisor/vm_replica/host_files.h"

/* Is the trash to take what this duty deletes? */
bool host_trash_is_on(const Hv__ReplicaDuty *duty);
/* Before the folder is deleted. Returns a sentence for the answer, or ""; malloc'ed. */
char *host_trash_folder(const Hv__ReplicaDuty *duty, const char *folder, const char *state_dir);

#endif
