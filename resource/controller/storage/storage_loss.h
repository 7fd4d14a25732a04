/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_loss.h - what becomes of VMs on a node where their storage fails (setting storage_loss).
 *
 * PURE. Each host probes the places of all VMs (hypervisor/storage/storage.h) and tells its faults.
 * A host gets no VM that needs a failing place (placement/storage.h). VMs that run there:
 *  - errors: leave live, to a node where it works, with the bounds of every other migration;
 *  - it hangs: stay. A migration would hang with it: QEMU waits for its disks before it goes, and
 *    libvirtd looks at the file system (seen: the call did not return, nor did others after it).
 * The guest waits, and goes on when the storage does; it does not run twice by being left alone.
 * With storage_loss=stay all stay. A node is fenced for it only with storage_loss=fence: when it
 * has hung for a minute, or a VM has failed to leave drain_tries times; and another node could run
 * the VM. A storage that was away for all returns to one host first, so each return gives the others
 * a *grace*, in which they are not fenced. member_fence.h has the last word. The guests of a host
 * that is apart do not count as hung in its grace (clusterd/fence/lease/listener.h).
 */
#ifndef HV_RESOURCE_CONTROLLER_STORAGE_STORAGE_LOSS_H
#define HV_RESOURCE_CONTROLLER_STORAGE_STORAGE_LOSS_H

#include "resource/state/cluster_priv.h"

/* An NFS client tries again after up to a minute, and then a probe has to notice. */
#define STORAGE_GRACE_US (75 * HV_US_PER_S)

/* A node has told which storage fails there: kept, with an event for each change. */
void storage_seen(struct cluster *c, struct node *n, Hv__StorageSeen *const *list, size_t count);
/* A node has come online, and its probes have yet to tell: all faults get a new grace. */
void storage_await_news(struct cluster *c);
/* The end of its grace; 0: nothing waits for that. */
uint64_t storage_deadline_us(const struct cluster *c, const struct node *n);

/* Both of an armed cluster only. Nodes are fenced for it; before anything is moved or started in a
 * step, so that nothing goes where all is about to end. */
void storage_fence(struct cluster *c);
/* VMs leave. */
void storage_settle(struct cluster *c);
/* Does a storage of the VM not answer on that host; `for_long`: for a minute? */
bool storage_hangs(const struct vm *vm, const struct node *n, bool for_long);

#endif
