/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_task.h - the replicated part of a VM task (resource/controller/task/task.h). PURE. */
#ifndef HV_RESOURCE_STATE_VM_TASK_H
#define HV_RESOURCE_STATE_VM_TASK_H

#include "proto/ids.h"
#include "proto/image.h"
#include "resource/state/project.h"

#define TASKS_MAX 256 /* in a cluster; each is looked at after every event */
#define TASK_CLAIMS_MAX 64
#define TASK_DATA_MAX (HV_XML_MAX + 8192) /* a domain XML and some paths */

/* Stored as numbers. */
enum task_flag {
	/* Of a step that the brain carries out itself, without a job: */
	STEP_SHUT_DOWN = 1 << 0, /* stops the VM gracefully; the intent stays */
	STEP_DESTROY = 1 << 1,	 /* the same at once */
	STEP_START = 1 << 2,	 /* one attempt to start the VM; the intent becomes "started" */
	/* Of a job: */
	STEP_CANCELLABLE = 1 << 3,   /* `op cancel` makes the step fail with HV_CANCELLED */
	STEP_YIELDS = 1 << 4,	     /* a VM that has died starts again before this step */
	STEP_PAUSES = 1 << 5,	     /* a pause of the VM is the task's own, and no failure */
	STEP_ON_EVERY_HOST = 1 << 7, /* changes nothing; runs on each host that answers, in turn */
	STEP_ON_NAMED_HOST = 1 << 8, /* runs on VmTask.node; fails if that host is off */
	STEP_FILLS = 1 << 9, /* the VM may be started, stopped, paused and reset (task/fill.h) */
	STEP_AFTER_FILL = 1 << 10, /* in no table: `step_op` is still that of the superseded fill */
	STEP_DISPENSABLE =
	    1 << 11, /* of a stopped VM, is cancelled when its host's libvirt fails */
	/* Without a job, too: */
	STEP_TAKE_OVER = 1 << 12, /* waits for the failover of a copy that began with the task */
	/* Of a kind: */
	TASK_CREATES = 1 << 16, /* adds the VM, and removes it if the task fails */
	TASK_NEEDS_STOPPED = 1 << 17,
	TASK_NEEDS_RUNNING = 1 << 18, /* or paused */
	/* No overlay search follows a host's loss. */
	TASK_OWNS_DISKS = 1 << 19,
	TASK_ALLOWS_SAVED = 1 << 24,	/* only stored; controller/conflicts.c decides */
	TASK_SUPERSEDES_FILL = 1 << 25, /* its data is a VmFiles */
	TASK_LETS_MOVE = 1 << 29, /* in no table: a drain may migrate the VM before the next step */
	TASK_OVERRULED =
	    1 << 26, /* in no table: `vm start` or `vm stop` has set the intent meanwhile */
};

struct vm_task {
	char *kind, *step;
	uint32_t flags;	      /* of both: enum task_flag */
	struct content *data; /* NULL: empty */
	char *summary;
	hv_op_id op;	    /* clients wait for this operation */
	hv_op_id step_op;   /* 0: no host works on the step */
	hv_node_id node;    /* of the latest step */
	hv_node_id named;   /* VmTask.node */
	hv_node_id target;  /* of the kind "carry": gets the VM's local disks */
	hv_node_id writer;  /* of a restore: must get the local disks; 0: any host may */
	hv_node_id visited; /* STEP_ON_EVERY_HOST: hosts up to this id are done */
	char *other;	    /* UUID of the second VM; NULL: none */
	bool
	    shares_other; /* it is not held: the files that are read do not change (task/clone.h) */
	char **claims;
	size_t n_claims;
	bool live;	   /* the VM had an owner when the latest step began */
	uint64_t epoch;	   /* the VM's at that time */
	bool begun;	   /* a step has ended */
	uint32_t repeats;  /* failures of the present step, in a row */
	char *last_error;  /* the latest of them */
	bool host_lost;	   /* the step's host is proven off, and the kind has not been told */
	bool recovering;   /* the VM has died, and has not had its turn to start again */
	bool paused;	   /* by a step */
	bool provisional;  /* the VM is removed if the task fails; a hook may clear this */
	uint64_t retry_us; /* a failed step is repeated then */
	uint32_t rc;	   /* of the first step that failed: the task's outcome */
	char *text;	   /* of that step, else the latest text of a step */
	uint32_t codes;	   /* of `text` (proto/code_list.h), without CODE_KNOWN */
	struct project_amounts reserved; /* the VM counts with at least this much (quota.h) */
	bool bound;			 /* its project's quota may end it */
	bool by_grant;			 /* an owner has asked for it */
	bool trashes;			 /* what it discards goes to the trash (storage/trash.h) */
	char *trash_text;		 /* what has become of that; NULL: nothing yet */
	hv_node_id *barred; /* cannot run what its step "start" starts (task/revert.h) */
	size_t n_barred;
};

/* The move of an NVRAM file that waits for the VM's next start. The names are those of diskmove.proto. */
struct nvram_move {
	char *from, *to, *place; /* NULL: none waits */
	char *former_firmware, *new_firmware;
	bool from_shared, shared, asks_hosts, keep_old;
};

/* Memory and vCPUs of a definition. */
struct vm_size {
	uint32_t mem_mib, vcpus;
	uint32_t pages; /* enum vm_pages */
	uint32_t page_kib;
};

#endif
