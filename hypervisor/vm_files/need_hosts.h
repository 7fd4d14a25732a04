/* SPDX-License-Identifier: GPL-2.0-or-later */
/* need_hosts.h - passes a NeedQuestion on to the hosts that have disks which this host cannot read. */
#ifndef HV_HYPERVISOR_VM_FILES_NEED_HOSTS_H
#define HV_HYPERVISOR_VM_FILES_NEED_HOSTS_H

#include "proto/ids.h"
#include "proto/vmfiles.pb-c.h"

#include <stdbool.h>

/* hypervisord tells its children where query-relay is. */
#define NEED_RELAY_VARIABLE "HVCLUSTER_RELAY"

/* Begins zeroed, and borrows from the question. */
struct need_hosts {
	struct asked_host {
		const Hv__DiskHost *host;
		Hv__KeptFile **disks;
		size_t n_disks;
		char *doubt; /* holds unless the host answers; or NULL */
	} at[HV_MAX_NODES];
	size_t count;
};

/*
 * The disk's host will be asked, and with a doubt all hosts of its storage. The disk's host must
 * answer then, or all if that host is not known. False: such a host cannot.
 */
bool need_hosts_add(struct need_hosts *h, const Hv__LackedStorage *storage,
		    const Hv__KeptFile *disk, const char *doubt);
/* Asks all at once, and empties `h`. Fails if a file is needed. Returns a doubt that is left (malloc'ed), or NULL. */
char *need_hosts_ask(struct need_hosts *h, const Hv__NeedQuestion *q);

#endif
