/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_replica.h - the verbs of the program vm-replica (main.c). Every error ends it. */
#ifndef HV_HYPERVISOR_VM_REPLICA_VM_REPLICA_H
#define HV_HYPERVISOR_VM_REPLICA_VM_REPLICA_H

#include "proto/fail.h"
#include "proto/replicawire.pb-c.h"

#define ROUND_VERSION 1
#define BLOCK_BYTES 65536U

/* Called by fail() before the end, unless it is NULL. */
extern void (*replica_last_words)(enum hv_rc rc, const char *text);

_noreturn_ void replica_send(const Hv__ReplicaRun *run);
/* Both return the exit status. */
int replica_keep(const Hv__ReplicaRun *run);
int replica_plan(void);

#endif
