/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * devices.h - which disks and network interfaces the VMs of this host have now
 * (definition/changes.h), told to clusterd when a VM has started or arrived, and on change.
 *
 * libvirt has events for most changes, but none for a snapshot. So all VMs are looked at every
 * DEVICES_EVERY_MS, soon after such an event, and each once more right before we shut it down. A
 * look asks libvirtd for each VM's XML, which it has in its memory, and no QEMU; what has not
 * changed is not even parsed. One look at a time; one that hangs holds one worker, which the pool
 * replaces.
 *
 * A change in a guest that ends by itself before the next look is not seen.
 */
#ifndef HV_HYPERVISOR_RUNNING_DEVICES_H
#define HV_HYPERVISOR_RUNNING_DEVICES_H

#include "hypervisor/conn.h"
#include "hypervisor/job/pool.h"

#define DEVICES_EVERY_MS 5000
#define DEVICES_SOON_MS 100
#define DEVICES_GIVE_UP_MS 10000

typedef void (*devices_fn)(const char *uuid, const char *devices, void *user);

struct devices;
struct devices *devices_new(qb_loop_t *loop, struct mailbox *mailbox, struct pool *pool,
			    devices_fn tell, void *user);
/* Begins to look. */
void devices_use(struct devices *d, struct conn *conn);
/* A VM's devices may have changed. */
void devices_soon(struct devices *d);
/* The devices of all VMs are told again. */
void devices_tell_all(struct devices *d);
/* A task may have changed the VM: withdraws its last report, and those of a look in progress. */
void devices_outdated(struct devices *d, const char *uuid);
/* Called on a worker. The XML for definition_devices(), malloc'ed; NULL: libvirt does not answer. */
char *devices_xml(virDomainPtr d);
/* Called on a worker: reports the devices of this VM now, even if they have not changed. */
void devices_tell_now(virDomainPtr d);

#endif
