/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * host_copy.h - replicas on other hosts of the cluster (doc/internals/host-replica.md).
 *
 * PURE. The commands, duties and reports are those of replicas at other sites, and controller/replica/
 * passes them on. No VM has a host copy while GATE_HOST_COPY is closed.
 */
#ifndef HV_RESOURCE_CONTROLLER_HOST_COPY_HOST_COPY_H
#define HV_RESOURCE_CONTROLLER_HOST_COPY_HOST_COPY_H

#include "resource/controller/replica/replica.h"
#include "resource/placement/copy_takeover.h"

/* ---- direction.c: which host has what */
bool copy_node_has_left(const struct cluster *c, hv_node_id node);
void copy_add_chores(struct cluster *c, struct vm *vm, hv_node_id node, uint32_t chores);
void copy_cancel_chores(struct cluster *c, struct vm *vm, hv_node_id node, uint32_t chores);
/* Gives the host the chore to delete its copy. */
void copy_drop(struct cluster *c, struct vm *vm, hv_node_id node);
void copy_set_source(struct cluster *c, struct vm *vm, hv_node_id node);
/* Begins a term with an empty copy on that host. */
void copy_begin_term(struct cluster *c, struct vm *vm, hv_node_id host);
/* The two hosts change parts. `chores` are for the former source. */
void copy_turn(struct cluster *c, struct vm *vm, uint32_t chores);
/* The same for a VM that goes on with other disks there: no copy is deleted. */
void copy_turn_keeping(struct cluster *c, struct vm *vm, uint32_t chores);
/* The VM goes on with other disks on `node`, which has no copy. Its dead host is to set its files aside. */
void copy_to_third_host(struct cluster *c, struct vm *vm, hv_node_id node);
/* A restore has replaced the VM's disks. True: rounds are paused, because of copy_why_last(). */
bool copy_pause_if_last(struct cluster *c, struct vm *vm);
/* A restore has replaced these files. True: their host is away, and makes them old disks when it is back. */
bool copy_restored(struct cluster *c, struct vm *vm, char **files, size_t count);
/* The VM's migration has arrived. False: not at the copy's host, so the former disks are of no use. */
bool copy_migrated(struct cluster *c, struct vm *vm);
void copy_end(struct cluster *c, struct vm *vm, enum severity severity, const char *cause);
/* Follows disks that have moved, and hosts that have left. */
void copy_follow(struct cluster *c, struct vm *vm);

/* ---- takeover.c */
void copy_begin_failover(struct cluster *c, struct vm *vm, bool asked);
void copy_call_off(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *cause);
void copy_failover_settle(struct cluster *c, struct vm *vm);

/* ---- copy_snapshots.c */
/* Before the chores of leaving: notes which files the VM has on that host. */
void copy_note_left_files(const struct cluster *c, const struct vm *vm, hv_node_id node);
void copy_forget_left_files(struct copy_holder *h);
/* A copy has only what the guest sees, so a failover ends the VM's snapshots. */
void copy_lose_snapshots(struct cluster *c, struct vm *vm, hv_node_id former);

/* ---- new_copy.c */
/* Moves the copy to `host`. If that has the former copy, the move is called off. */
void new_copy_begin(struct cluster *c, struct vm *vm, hv_node_id host, enum new_copy how,
		    const char *why);
/* Gives the former copy up. */
void new_copy_end(struct cluster *c, struct vm *vm);
/* False: no other host takes the copy, and no new machine replaces that host. */
bool new_copy_for_removed_host(struct cluster *c, struct vm *vm);
void new_copy_note_room(struct cluster *c, struct vm *vm, bool no_room);
void new_copy_settle(struct cluster *c, struct vm *vm);
void new_copies_admit(struct cluster *c);
uint64_t new_copy_deadline_us(const struct cluster *c, const struct host_copy *k);
/* The former copy, or else the present one if it has been a state of the VM. */
struct former_copy copy_worth_keeping(const struct host_copy *k);
bool copy_host_is_fixed(const struct vm *vm);

/* ---- rescue.c */
/* Would a start on that host, which may be NULL, make other files the VM's disks? */
bool start_is_rescue(const struct cluster *c, const struct vm *vm, const struct node *n);
struct answer rescue_check(const struct cluster *c, const struct vm *vm, const struct node *n,
			   bool force);
void rescue_settle(struct cluster *c, struct vm *vm);

/* ---- copy_settle.c: as the functions of replica_settle.c */
void copies_settle(struct cluster *c);
void copies_close(struct cluster *c);
uint64_t copies_deadline_us(const struct cluster *c);

/* ---- copy_duty.c */
void copy_duty_settle(struct cluster *c, struct vm *vm);
Hv__ReplicaDuty *copy_duty(const struct cluster *c, const struct vm *vm, hv_node_id node);
void copy_reported(struct cluster *c, struct vm *vm, const Hv__ReplicaSeen *seen,
		   const Hv__Event *ev);
bool copy_seen_is_awaited(const struct vm *vm, hv_node_id node, const Hv__ReplicaSeen *seen);

/* ---- admin_copy.c */
/* The refusal while copy_is_way_out(). */
struct answer answer_last_copy(const struct cluster *c, const struct vm *vm);
/* The host that `replica add` names; NULL: it names a site, or nothing. */
const struct node *copy_host_named(const struct cluster *c, const Hv__ReplicaAdd *cmd);
struct answer admin_copy_add(struct cluster *c, const char *actor, const Hv__ReplicaAdd *cmd);
/* For a VM that is back from the trash, and whose task has not ended yet. */
struct answer copy_add_again(struct cluster *c, const char *actor, const Hv__ReplicaAdd *cmd);
struct answer admin_copy_set(struct cluster *c, const char *actor, const Hv__ReplicaSet *cmd);
struct answer admin_copy_move(struct cluster *c, const char *actor, const Hv__ReplicaSet *cmd);
struct answer admin_copy_remove(struct cluster *c, struct vm *vm, const char *cause, bool purge);
/* For the VM's removal: ends its copy and discards all old disks. `rounds.op` lasts until that is over. */
struct answer copy_check_delete_all(const struct cluster *c, const struct vm *vm);
struct answer copy_delete_all(struct cluster *c, struct vm *vm, const char *cause);
struct answer admin_copy_switch(struct cluster *c, const Hv__ReplicaSwitch *cmd, const char *cause);
/* False: the operation has no failover that can be called off. */
bool admin_copy_cancel(struct cluster *c, const struct operation *op, const char *cause);

#endif
