/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * executor.h - carries out the operations that the state addresses to this node.
 *
 * Level-triggered: the truth is the set of running operations in the state; the brain's actions are
 * hints where to look. A full scan is made at the start, when the state was replaced, and when
 * hypervisord came (back), which gets all running VM jobs again. Results are proposed until
 * the state shows that the operation is over or has another attempt.
 *
 *   VM operations  -> a job of hypervisord (id = the operation's, attempt)
 *   fence          -> fence_off: off, then status until off; the only thing that carries proof
 *   fence-test     -> the agent's status action
 *   nfs-release    -> the program nfs-locks
 *
 * A view change takes milliseconds; a fence that runs goes on meanwhile. A node that is not current
 * again after EXECUTOR_FENCE_GRACE_US stops: a partition without quorum fences nobody. VM jobs go
 * on: they are about VMs that this node owns.
 */
#ifndef HV_CLUSTERD_JOBS_EXECUTOR_H
#define HV_CLUSTERD_JOBS_EXECUTOR_H

#include "proto/hypervisor.pb-c.h"
#include "resource/brain.h"

#include <qb/qbloop.h>

#define EXECUTOR_FENCE_GRACE_US (2 * HV_US_PER_S)

struct executor;
struct executor_ops {
	/* A request for hypervisord. */
	void (*request)(void *user, const Hv__HvRequest *req);
	/*
	 * Proposes an event; `fence`: it may pass a barrier; `fenced`: the node that it proves off.
	 * Returns its mark, or 0.
	 */
	uint64_t (*propose)(void *user, const Hv__Event *ev, bool fence, hv_node_id fenced);
	bool (*pending)(void *user, uint64_t mark);
	/* Why a VM is not on this host any more; as intake_cause(). */
	Hv__Cause (*cause)(void *user, const char *uuid, Hv__Cause said);
	/* Cluster time at a moment of CLOCK_MONOTONIC. */
	uint64_t (*time_at)(void *user, uint64_t mono_us);
	/* An agent ended: reconcile. Called from the loop. */
	void (*wake)(void *user);
	/* The XML that a VM is to be started with. False: none can be made, and why. */
	bool (*xml)(const struct vm *vm, char **ret, size_t *ret_len, char **ret_why);
	/* As need_question(). NULL: the hosts have no files. */
	bool (*question)(void *user, const struct cluster *c, const struct operation *op,
			 Hv__NeedQuestion **ret);
	/* Until when the operation's job waits at most (CLOCK_MONOTONIC); 0 or NULL: it may begin. */
	uint64_t (*held)(void *user, const struct operation *op);
	/* Does the node still show life, in the boot in which it was a member? NULL: no. */
	bool (*hears)(void *user, hv_node_id node);
	/* The disk witness on which this node has won; 0 or NULL: none. */
	uint32_t (*won)(void *user);
};
struct executor *executor_new(qb_loop_t *loop, hv_node_id self, const struct executor_ops *ops,
			      void *user);
/* Kills running agents. VM jobs end with hypervisord. */
void executor_free(struct executor *e);

/* Hints and events. */
void executor_hint(struct executor *e, hv_op_id op);
void executor_rescan(struct executor *e);
void executor_installed(struct executor *e); /* the whole state was replaced */
void executor_hypervisor_up(struct executor *e);
void executor_result(struct executor *e, const Hv__HvResult *result);
/* Proposes that a migration has nearly ended, or no longer, if the state says otherwise and waits for that. */
void executor_progress(struct executor *e, const struct cluster *c, const Hv__HvProgress *p);
/* The target resumes a guest only on the log's word, which a host without a ring cannot give. */
void executor_call_off_migrations(struct executor *e);
/* Does a guest that has left this host wait for that word? */
bool executor_owes_handover(const struct executor *e);
/* Does this node carry out the operation? Progress of other jobs is not passed on. */
bool executor_knows(const struct executor *e, hv_op_id op);
/* The operation is a migration or a save, and hypervisord is at work on it. */
bool executor_departs(const struct executor *e, hv_op_id op);
/* The same has failed, and has left the guest paused on this host. The log may not know that yet. */
bool executor_left_paused(const struct executor *e, hv_op_id op);

/*
 * Looks at the operations that were hinted at, starts and cancels jobs, proposes results.
 * `current`: this node may act (behind the barrier of a reduced-quorum epoch it only fences).
 * Returns when to call again even if nothing happens (CLOCK_MONOTONIC), 0: never.
 */
uint64_t executor_reconcile(struct executor *e, const struct cluster *c, bool current,
			    bool hypervisor_up, uint64_t now_us);
size_t executor_jobs(const struct executor *e);

#endif
