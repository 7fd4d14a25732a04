/* SPDX-License-Identifier: GPL-2.0-or-later */
/* executor_priv.h - the executor's table of jobs, shared by the files executor*.c. */
#ifndef HV_CLUSTERD_JOBS_EXECUTOR_PRIV_H
#define HV_CLUSTERD_JOBS_EXECUTOR_PRIV_H

#include "clusterd/jobs/executor.h"
#include "clusterd/fence/fence_job.h"
#include "clusterd/host_control.h"
#include "clusterd/fence/watchdog/absence.h"

enum phase { PHASE_WAITING, PHASE_RUNNING, PHASE_DONE };

struct job {
	bool held; /* by executor_ops.held */
	struct executor *owner;
	hv_op_id id;
	uint32_t attempt;
	enum op_kind kind;
	enum phase phase;
	bool cancelled;
	bool proves; /* success is the proof: the last device of its level, and not a power-on */
	bool waits;  /* until the victim's own watchdog has reset it; no agent runs */
	struct fence_job *fence;
	struct host_control *release; /* of NFS locks */
	/* the result */
	enum hv_rc rc;
	char *text;
	char *evidence;	     /* RESET: folder of the evidence; NULL: none */
	char *device_models; /* START: as in HvResult; NULL: none */
	uint32_t codes;	     /* of `text` (proto/code_list.h) */
	Hv__HvResult *found; /* overlays that START found, or a STEP's changes; NULL: none */
	Hv__Observed observed;
	Hv__Power power;  /* the host's power state before, as the fence device reported it */
	char machine[33]; /* in which the fence device is (fence/fence_agent.h) */
	Hv__Cause cause;  /* why the VM is absent; NONE: not known */
	uint64_t began_us, ended_us;	      /* CLOCK_MONOTONIC */
	uint64_t paused_us, link_bytes_per_s; /* as in HvResult */
	hv_node_id victim;
	uint64_t mark, ending_mark;
};

struct executor {
	qb_loop_t *loop;
	hv_node_id self;
	struct executor_ops ops;
	void *user;
	struct job **jobs; /* pointers, because agents' callbacks hold them */
	size_t count, cap;
	hv_op_id *hints;
	size_t n_hints, cap_hints;
	bool rescan;
	uint64_t held_us;	/* the first job that is held begins by then; 0: none is */
	bool question_waits;	/* a job is to be tried again in the next turn */
	uint64_t idle_since_us; /* since when this node is not current; 0: it is */
	struct absence absence;
	/* When the next wait for a watchdog is over; 0: none is known to end. */
	uint64_t proof_due_us;
};

static inline bool is_fence(enum op_kind kind)
{
	return kind == OP_FENCE || kind == OP_FENCE_TEST;
}

void executor_job_done(struct job *j, enum hv_rc rc, const char *text, Hv__Observed observed);
void executor_job_remove(struct executor *e, struct job *j);

/* executor_fence.c */
void executor_start_fence(struct executor *e, struct job *j, const struct cluster *c,
			  const struct operation *op);
void executor_wait_for_watchdogs(struct executor *e, const struct cluster *c, uint64_t now_us);
/* Gives up fence jobs after EXECUTOR_FENCE_GRACE_US. Returns when that is due, or 0. */
uint64_t executor_wait_to_be_current(struct executor *e, uint64_t now_us);
void executor_forget_proofs(struct executor *e);

/* executor_nfs.c: starts or kills the program of an OP_NFS_RELEASE. */
void executor_look_at_release(struct job *j, const struct cluster *c, const struct operation *op);

#endif
