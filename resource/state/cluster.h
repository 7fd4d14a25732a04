/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster.h - the replicated state: nodes, VMs, operations, journal, failovers, settings.
 * No policy.
 *
 * PURE, integers only. Changed only by brain_step(); everyone else reads. Iteration orders are
 * defined (nodes by id, VMs by name, operations by id) and never depend on addresses or hashes.
 * All times are cluster time in µs (event.at_us), 0 means "none".
 */
#ifndef HV_RESOURCE_STATE_CLUSTER_H
#define HV_RESOURCE_STATE_CLUSTER_H

#include "proto/log.pb-c.h"
#include "proto/rc.h"
#include "resource/state/host_list.h"
#include "resource/state/node.h"
#include "resource/state/op_kind.h"
#include "resource/state/setting.h"
#include "resource/state/storage.h"
#include "resource/state/vm.h"

/* ---- rules: which VMs may or should run where (rule.h says what each kind means) */
struct rule_node {
	hv_node_id node;
	int32_t priority; /* higher is better */
};
struct rule {
	char *name;
	Hv__RuleKind kind;
	bool hard, mandatory;
	bool agent;		   /* (readiness.h) */
	uint32_t delay_s, limit_s; /* limit_s 0: the rule does not wait for readiness */
	uint64_t first_boot_us;	   /* of those that the dependent VM has waited for; 0: none */
	char **vms;		   /* uuids, in the order given */
	size_t n_vms;
	struct rule_node nodes[HV_MAX_NODES];
	size_t n_nodes;
	bool followed; /* another site has sent it, and takes it back */
	char *tags; /* select `vms`, of which there may be none (tagging.h); NULL: they are named */
	/* derived: */
	struct vm **members; /* the same as vms */
	uint64_t hash;
	bool touched;
};

/* Whole-cluster hands-off (arm.h). */
enum arm_state { ARMED, DISARMED_FREEZE, DISARMED_IGNORE, ARMING };

/*
 * ---- operations: pending work as part of the state. Executors are level-triggered on these.
 * Behind a barrier (cluster_barrier()) they carry out FENCE operations only. Their kinds:
 * op_kind.h.
 */
enum op_state { OP_RUNNING, OP_DONE, OP_FAILED };

/* operation.flags */
#define OP_F_FINAL                                                                                 \
	0x01 /* FENCE: last device of its level, its success proves the victim off: set            \
		fenced_node */
#define OP_F_POWER_ON 0x02 /* FENCE: not off but on, best effort, after the proof */
#define OP_F_PAUSED 0x04   /* VM_MIGRATE: it is paused and stays so */
#define OP_F_FORCE 0x08	   /* VM_REQUEST to stop: destroy at once */
#define OP_F_NAMED 0x10	   /* VM_REQUEST to migrate: the administrator named the target */
#define OP_F_OFFLINE 0x20  /* VM_REQUEST to migrate: begun, by stop and start */
#define OP_F_UNFENCE 0x80  /* FENCE, POWER_ON: of a member, by itself (unfence.h) */
#define OP_F_REBOOTED 0x40 /* VM_MIGRATE: its node has booted since it was begun */
#define OP_REQUEST_SHIFT 8 /* VM_REQUEST: enum vm_request, 8 bits */
#define VM_REQUEST_LIST(X)                                                                         \
	X(NONE, "")                                                                                \
	X(START, "start")                                                                          \
	X(STOP, "stop")                                                                            \
	X(REMOVE, "remove")                                                                        \
	X(MIGRATE, "migrate")                                                                      \
	X(PAUSE, "pause")                                                                          \
	X(RESUME, "resume")                                                                        \
	X(RESET, "reset")                                                                          \
	X(SAVE, "save")                                                                            \
	X(RESTART, "restart")
enum vm_request {
#define X(name, text) REQ_##name,
	VM_REQUEST_LIST(X)
#undef X
};
#define X(name, text) +1
enum { REQ_COUNT = VM_REQUEST_LIST(X) };
#undef X
#define OP_F_READ_ONLY 0x40000 /* TASK_STEP: its host need not be fenced for it */
#define OP_F_VACANT 0x20000    /* FENCE: nothing is done, since the victim runs nothing */
#define OP_F_ENDING 0x100      /* VM_MIGRATE: it has nearly sent its guest (migration_link.h) */
#define OP_F_SAVE 0x80000      /* VM_REQUEST to migrate: by save and restore */
#define OP_F_ASKED 0x4000000   /* FENCE, POWER_ON (power_on.h), FENCE_TEST: for an administrator */
#define OP_F_BALANCE 0x8000000 /* VM_REQUEST to migrate: a step of balance */
#define OP_F_POINT 0x20000000  /* BACKUP: its point is made, whatever a later check finds */
#define OP_F_CROSS 0x1000000 /* VM_REQUEST: a forced move or start, to any vendor (cpu_vendor.h) */
#define OP_F_RUNS_ON 0x40000000 /* FENCE: its device has only cut the victim off from the storage */
#define OP_F_WATCHDOG 0x10000	/* FENCE: no agent; wait for wait_us since the victim left */
#define OP_RESET_SHIFT 20	/* VM_RESET: enum reset_if, 2 bits */
#define OP_F_RESET(i) ((uint32_t)(i) << OP_RESET_SHIFT)
/* Why a guest is reset, and what its host makes sure of right before: as HvResetIf. */
enum reset_if { RESET_ASKED, RESET_LOST, RESET_PANICKED, RESET_WATCHDOG };
#define OP_F_REQUEST(r) ((uint32_t)(r) << OP_REQUEST_SHIFT)

struct operation {
	hv_op_id id;
	enum op_kind kind;
	enum op_state state;
	char *vm;	 /* uuid, or NULL */
	hv_node_id node; /* executor; 0: the brain itself */
	hv_node_id target, victim;
	char *device;
	uint32_t attempt; /* starts at 1; a result of another attempt is ignored */
	uint32_t timeout_s;
	uint64_t wait_us;
	bool cancel; /* the executor is asked to give up; it still answers */
	uint64_t began_us, ended_us, deadline_us;
	uint64_t wall_ms;
	uint32_t rc;
	char *text;
	hv_op_id parent; /* what this is part of (a drain, a request) */
	uint32_t done, total;
	uint32_t flags;
	uint32_t codes;		/* of `text` (proto/code_list.h); 0: begun before GATE_CODES */
	uint32_t switched_off;	/* guests that did not shut down for it (switched_off.h) */
	char *switched_off_vms; /* the first of them: "web1, web2" */
	char *nfs_client;	/* NFS_RELEASE: whose locks; `device` is the server (proto/nfs.h) */
	struct storage_drain *drain;  /* of a STORAGE_DRAIN (storage_drain.h); else NULL */
	size_t n_drain;		      /* 0 or 1 */
	struct restore_list *restore; /* of a RESTORE (restore_list.h); else NULL */
	struct prune_list *prune;     /* of a PRUNE (prune_list.h); else NULL */
	size_t n_restore, n_prune;    /* 0 or 1 */
	/* derived: */
	uint64_t hash;
	bool touched;
};

/* ---- journal: each change of state in one line */
enum severity { SEV_INFO, SEV_NOTICE, SEV_WARNING, SEV_ERROR };
struct journal_line {
	uint64_t id, index, at_us, wall_ms;
	char *object;		 /* "vm web1", "node host2", "cluster" */
	char *from, *to, *cause; /* behind it, in the same block */
	char *source, *target;	 /* likewise: the hosts of a VM's move, else "" */
	char *uuid;		 /* likewise: of the VM that `object` names, else "" */
	enum severity severity;
};

struct failover_vm {
	char *name;
	hv_node_id node;
	uint64_t decided_us, began_us, ended_us, running_us;
	uint32_t result; /* enum hv_rc; meaningful when running_us or ended_us is set */
	/* derived: */
	uint64_t hash; /* 0: not known, the digest computes it anew */
};
struct failover {
	uint64_t id;
	hv_node_id victim;
	uint64_t wall_ms, detected_us, view_us, fence_began_us, fence_ended_us, fenced_us;
	char *proof, *victim_name;
	uint32_t codes; /* of `proof` (proto/code_list.h) */
	bool done;
	bool unacknowledged;
	struct failover_vm *vms; /* ascending name */
	size_t n_vms;
	/* derived: */
	uint64_t hash;
	bool touched;
};

struct cluster;

/* ---- life cycle and queries; every returned pointer is borrowed and valid until the next
 * brain_step() */
struct cluster *cluster_new(void);
void cluster_free(struct cluster *c);

uint64_t cluster_index(const struct cluster *c); /* of the last entry applied */
uint64_t cluster_now_us(const struct cluster *c);
uint64_t cluster_wall_ms(const struct cluster *c);
uint64_t cluster_digest(const struct cluster *c); /* O(1): kept up to date by each step */
/* O(1). Changes when a VM comes or goes, or is managed or not, or a storage changes. */
uint64_t cluster_inventory(const struct cluster *c);
/* The digest without what no placement depends on: clocks, counters, operations, reports. */
uint64_t cluster_forecast_stamp(const struct cluster *c);
uint32_t cluster_feature(const struct cluster *c); /* its level (level.h) */
/* The level that every host speaks; when the upgrade to it ends by itself, 0: it has not begun
 * (upgrade.h). */
uint32_t cluster_level_spoken(const struct cluster *c);
uint64_t cluster_trial_us(const struct cluster *c);
bool cluster_barrier(
    const struct cluster *c); /* a lost member of a reduced-quorum epoch is not yet proven off */

size_t cluster_node_count(const struct cluster *c);
const struct node *cluster_node_at(const struct cluster *c, size_t i); /* ascending id */
const struct node *cluster_node(const struct cluster *c, hv_node_id id);
const struct node *cluster_node_by_name(const struct cluster *c, const char *name);
size_t cluster_vm_count(const struct cluster *c);
const struct vm *cluster_vm_at(const struct cluster *c, size_t i); /* ascending name */
const struct vm *cluster_vm(const struct cluster *c, const char *uuid);
const struct vm *cluster_vm_by_name(const struct cluster *c, const char *name);
size_t cluster_vm_lower_bound(const struct cluster *c,
			      const char *name); /* first i with name > `name` */
size_t cluster_node_vm_count(const struct cluster *c,
			     hv_node_id node); /* VMs that this node owns */
const struct vm *cluster_node_vm_at(const struct cluster *c, hv_node_id node,
				    size_t i); /* ascending name */
size_t cluster_op_count(const struct cluster *c);
const struct operation *cluster_op_at(const struct cluster *c,
				      size_t i); /* ascending id, running and recently ended */
const struct operation *cluster_op(const struct cluster *c, hv_op_id id);
uint64_t cluster_journal_first(const struct cluster *c); /* ids first..next-1 are held */
uint64_t cluster_journal_next(const struct cluster *c);
const struct journal_line *cluster_journal(const struct cluster *c, uint64_t id);
size_t cluster_failover_count(const struct cluster *c);
const struct failover *cluster_failover_at(const struct cluster *c, size_t i); /* ascending id */
/* Unacknowledged failovers whose records have been dropped. */
uint32_t cluster_failovers_unseen(const struct cluster *c);
enum arm_state cluster_arm(const struct cluster *c);
const struct host_list *cluster_host_list(const struct cluster *c);
size_t cluster_rule_count(const struct cluster *c);
const struct rule *cluster_rule_at(const struct cluster *c, size_t i); /* ascending name */
const struct rule *cluster_rule_by_name(const struct cluster *c, const char *name);
uint32_t cluster_vms_in_state(const struct cluster *c, enum vm_state state);

/* Watchdogs (watchdog.h): are they in force; in which generation; when time proves this node off
 * (cluster time, for display; 0: never); its figures as a sentence (caller frees; NULL: none). */
bool cluster_watchdogs_on(const struct cluster *c);
uint64_t cluster_watchdog_generation(const struct cluster *c);
uint64_t cluster_watchdog_proof_us(const struct cluster *c, const struct node *n);
char *cluster_watchdog_text(const struct cluster *c, const struct node *n);
/* Is this level of its devices no proof unless they have all seen it off, not waited? */
bool cluster_must_see(const struct cluster *c, const struct node *n, uint32_t level);
/* Will time prove it off when it is lost, or does it? */
bool cluster_watchdog_proves(const struct cluster *c, const struct node *n);

enum vm_request op_request(const struct operation *op); /* of a VM_REQUEST */
const char *vm_request_name(enum vm_request r);
const char *node_state_name(enum node_state s);
const char *node_state_meaning(enum node_state s); /* a sentence */
const char *node_admin_name(enum node_admin a);
const char *vm_state_name(enum vm_state s);
const char *vm_state_shown(const struct vm *vm); /* or "saved", "template", "copy", "superseded" */
const char *vm_state_meaning(enum vm_state s);
const char *vm_intent_name(enum vm_intent i);
const char *fence_said_name(enum fence_said s);
const char *node_leaving_name(enum node_leaving l);
const char *arm_state_name(enum arm_state a);
const char *list_change_name(enum list_change change);
const char *list_phase_name(enum list_phase phase);
const char *list_phase_meaning(enum list_phase phase); /* a sentence */
const char *rule_kind_name(Hv__RuleKind k);
const char *op_kind_name(enum op_kind k);
const char *op_state_name(enum op_state s);
const char *severity_name(enum severity s);

/* ---- attributes of VMs that the administrator sets: a table as well */
struct vm_attribute_info {
	const char *key, *help;
};
size_t vm_attribute_count(void);
const struct vm_attribute_info *vm_attribute_at(size_t i);
/* Word n of those that attribute i takes. NULL: there are no more. Caller frees. */
char *vm_attribute_choice(size_t i, size_t n);
/* "on", "3", "unlimited": of attribute i. Caller frees. */
char *vm_attribute_text(const struct vm *vm, size_t i);
bool vm_attribute_is_default(const struct vm *vm, size_t i);
/* False for a newer attribute at its default: a cluster of a lower level would refuse it. */
bool vm_attribute_in_backup(const struct vm *vm, size_t i);

#endif
