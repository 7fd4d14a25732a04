/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admin.h - administrators' requests: accepted or refused, each answered exactly once.
 *
 * PURE. An answer says the result, the cause in one sentence, the next command to try, and the
 * operation to wait on (0: nothing to wait for). A request sets intent; the machines do the rest.
 */
#ifndef HV_RESOURCE_CONTROLLER_ADMIN_H
#define HV_RESOURCE_CONTROLLER_ADMIN_H

#include "resource/controller/answer.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/command_list.h"

void admin_command(struct cluster *c, const Hv__Event *ev);
/* For an operation that gives a command in its administrator's name, under the same checks. */
struct answer admin_carry_out(struct cluster *c, const Hv__Command *cmd);
/*
 * For a dry run of a refused command: reports each check that refuses it, and changes nothing. Without
 * `is_sound` only those that read no more than the VM's name.
 */
void admin_each_obstacle(struct cluster *c, const Hv__Command *cmd, bool is_sound,
			 void (*report)(void *user, const struct answer *refusal), void *user);

/* Handlers, in admin_*.c: admin_vm_add(c, actor, cmd) and so on. */
#define X(BODY, member, Type, ...)                                                                 \
	struct answer admin_##member(struct cluster *c, const char *actor, const Hv__##Type *cmd);
COMMAND_LIST(X)
#undef X
/* Adds a VM without a request. `seek`: hosts are asked whether they run it (whereabouts.h). */
struct answer admin_vm_insert(struct cluster *c, const char *actor, const Hv__VmAdd *cmd,
			      bool seek);
/* The largest node's memory; 0 when not every node has told its size. */
uint64_t largest_node_mib(const struct cluster *c);
struct answer answer_no_more_storages(void);
/* Cancels a VM_REQUEST. */
struct answer admin_vm_cancel(struct cluster *c, const char *actor, struct operation *op);
struct answer admin_balance_cancel(struct cluster *c, const char *actor, struct operation *op);
struct answer admin_storage_drain_cancel(struct cluster *c, const char *actor,
					 struct operation *op);
struct answer admin_restore_cancel(struct cluster *c, const char *actor, struct operation *op);
struct answer admin_prune_cancel(struct cluster *c, const char *actor, struct operation *op);
/* Does `op cancel` apply to the operation now? */
bool admin_op_cancellable(const struct cluster *c, const struct operation *op);
/* May the VM be moved now, wherever to? */
struct answer admin_check_migrate(const struct cluster *c, const struct vm *vm);
struct answer admin_migrate_guest(struct cluster *c, const char *actor, struct vm *vm,
				  const Hv__VmMigrate *cmd);
/* May a VM get these attributes? */
struct answer admin_check_attributes(const struct cluster *c, Hv__KeyValue *const *pairs, size_t n);

/* Before a change of corosync.conf: refuses during another one, else takes over the present file. */
struct answer admin_list_prepare(struct cluster *c, const Hv__RingText *ring);

#endif
