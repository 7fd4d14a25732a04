/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nfs_release.h - NFS servers are told that a fenced host has rebooted, which ends its locks.
 *
 * PURE. Against a living host that call breaks its guests' disks. So:
 *
 * - The host's power was seen off, or its watchdog's deadline has passed. After any other proof the
 *   locks are the last guard.
 * - The server has confirmed the host's name while it lived, and no other host may have that name.
 * - The call is an operation, which ends only with its caller's answer or when the caller is proven
 *   off. Until then each host that it could hit is *held*: it gets no VM and no job.
 * - After a failure a request may lie in the server's queue, also one of the caller's former clusterd.
 *   The host stays held for a lease, after which the server has dropped what that would confirm.
 *
 * The program has a guard of its own (hypervisor/nfs/nfs_locks.c). Without a release, or after a
 * failed one, the VMs wait for the lease (lock_wait.h).
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_NFS_RELEASE_H
#define HV_RESOURCE_CONTROLLER_FENCE_NFS_RELEASE_H

#include "resource/state/cluster_priv.h"

/* The lost host's VMs wait at most so long for the answer. An earlier start would only fail. */
#define NFS_RELEASE_WAIT_US (10 * HV_US_PER_S)

/* Before node_proven_off(), with the level of fencing that has given the proof. */
void nfs_release_begin(struct cluster *c, const struct node *victim, uint32_t level);
void nfs_release_result(struct cluster *c, struct operation *op, const Hv__OpResult *res);
void nfs_release_caller_off(struct cluster *c, const struct node *caller);
/* After each event, before VMs or jobs are given out. */
void nfs_release_settle(struct cluster *c);
/* 0: none. */
uint64_t nfs_release_deadline_us(const struct cluster *c);
/* A running release that holds the node; NULL: none. */
const struct operation *nfs_release_holding(const struct cluster *c, const struct node *n);
/* Is the VM's start to wait for a release? */
bool nfs_release_awaited(const struct cluster *c, const struct vm *vm);
/* Is the VM yet to be recovered from the release's victim, with something on its server? */
bool nfs_release_is_for(const struct cluster *c, const struct operation *op, const struct vm *vm);

#endif
