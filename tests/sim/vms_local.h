/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_local.h - seeds with --local: each host has the second storage for itself.
 *
 * I9: no VM runs on a copy of its disks that lacks a write, and the last whole copy is never deleted.
 * A replica takes its place only on request or within the accepted loss, and lacks no more than is said.
 * At the end each VM has one copy.
 */
#ifndef HV_TESTS_SIM_VMS_LOCAL_H
#define HV_TESTS_SIM_VMS_LOCAL_H

#include "tests/sim/vms.h"

bool local_vm(struct sim *s, int k);
struct local_copy *local_copy_on(struct sim *s, hv_node_id host, int k);
void local_replicas_setup(struct sim *s); /* vms_copies.c */
/* No VM is added before the storage: asks for that instead, and returns true. */
bool local_storage_comes_first(struct sim *s, struct host *h);
bool local_lacks_disk(struct sim *s, hv_node_id host, int k);
void local_runs(struct sim *s, hv_node_id host, int k);
/* The target of this migration makes empty disks. False: it refuses. */
bool local_receive(struct sim *s, const struct call *call);
void local_copied(struct sim *s, const struct move *v);
/* The VM has left. Via its copy, its last writes follow only now. */
enum hv_rc local_deliver(struct sim *s, const struct call *call);
/* The migration of a stopped VM: the command, and the step. */
void local_ask_stopped(struct sim *s);
enum hv_rc local_send_stopped(struct sim_step *step, bool fails);
void local_drop(struct sim *s, struct host *h, size_t n);
bool local_wrong(struct sim *s, char *buf, size_t size);

#endif
