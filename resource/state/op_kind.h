/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * op_kind.h - the kinds of operations: one row says everything that tells them apart.
 *
 * PURE. A new kind is a row at the end (its place is its number in stored states) and the function
 * that takes its result.
 */
#ifndef HV_RESOURCE_STATE_OP_KIND_H
#define HV_RESOURCE_STATE_OP_KIND_H

#include "proto/log.pb-c.h"

#include <stdbool.h>

/*
 * As a timeout: none. The work ends after stall_timeout_s without progress (clusterd/jobs/vm_job.h). Hosts
 * before level 18 take the number as it is.
 */
#define OP_UNTIMED_S (7 * 86400)

/* Members of struct operation that each one of the kind has, and what it may do. */
enum op_trait {
	OP_HAS_VM = 1,
	OP_HAS_NODE = 2, /* an executor carries it out; without it: the brain itself */
	OP_HAS_TARGET = 4,
	OP_HAS_VICTIM = 8,
	OP_HAS_DEVICE = 16,
	OP_HAS_ALL = 31,
	OP_WAITABLE = 32, /* a client may wait for it: its end is remembered longer */
	OP_URGENT = 64,	  /* may use the room that others must leave (op_room()) */
	OP_YIELDS = 128,  /* is called off when its VM is to stop */
	OP_ASIDE = 256,	  /* has no effect on its VM, which may even be gone */
	OP_VM_JOB = OP_HAS_VM | OP_HAS_NODE,
	OP_FENCE_JOB = OP_HAS_NODE | OP_HAS_VICTIM | OP_HAS_DEVICE | OP_WAITABLE | OP_URGENT,
	OP_VM_PLAN = OP_HAS_VM | OP_WAITABLE,
	OP_NODE_PLAN = OP_HAS_TARGET | OP_WAITABLE | OP_URGENT,
};

/* What its node must see of the VM for success; 0: its result code says it. */
enum op_success {
	SEEN_ABSENT = 1 << HV__OBSERVED__OBSERVED_ABSENT,
	SEEN_RUNNING = 1 << HV__OBSERVED__OBSERVED_RUNNING,
	SEEN_PAUSED = 1 << HV__OBSERVED__OBSERVED_PAUSED,
	SEEN_AT_ALL =
	    SEEN_ABSENT | SEEN_RUNNING | SEEN_PAUSED | 1 << HV__OBSERVED__OBSERVED_INCOMING,
	AND_RC_OK = 1 << 30, /* both */
};

/*
 * kind       OP_kind
 * name       in JSON, dumps and logs: never changed
 * words      for people, as in "migration of web1"
 * traits     enum op_trait
 * timeout    when nobody says another: of the settings `t` (struct tuning); 0: none
 * job        HV_JOB_job is what hypervisord is asked to do (NONE: nothing)
 * success    enum op_success
 * states     of its VM while this is the VM's own operation: IN(...)
 * on_result  takes the result of a VM's own operation (vm_result.c); NULL: others do
 * on_cancel  answers an administrator who wants it cancelled (admin_op.c)
 */
/* clang-format off */
#define OP_KIND_LIST(X) \
	/* kind, name, words, traits, timeout,   job, success, states, on_result, on_cancel */ \
	X(NONE,          "none",          "nothing",         0,            0, \
	  NONE, 0, 0, NULL, refuse_cancel) \
	X(VM_START,      "vm-start",      "start",           OP_VM_JOB | OP_YIELDS, t->start_timeout_s, \
	  START, SEEN_RUNNING, IN(STARTING), start_result, refuse_cancel) \
	X(VM_STOP,       "vm-stop",       "stop",            OP_VM_JOB,    t->stop_timeout_s, \
	  STOP, SEEN_ABSENT, IN(STOPPING), stop_result, refuse_cancel) \
	X(VM_DESTROY,    "vm-destroy",    "switching off",   OP_VM_JOB,    t->start_timeout_s, \
	  DESTROY, SEEN_ABSENT, IN(STOPPING), stop_result, refuse_cancel) \
	X(VM_MIGRATE,    "vm-migrate",    "migration",       OP_VM_JOB | OP_YIELDS, t->migrate_timeout_s, \
	  MIGRATE, SEEN_ABSENT | AND_RC_OK, IN(MIGRATING), migrate_result, cancel_job) \
	X(VM_RESUME,     "vm-resume",     "resuming",        OP_VM_JOB,    t->start_timeout_s, \
	  RESUME, SEEN_RUNNING, IN(RESUMING), resume_result, refuse_cancel) \
	X(VM_PAUSE,      "vm-pause",      "pausing",         OP_VM_JOB,    t->start_timeout_s, \
	  PAUSE, SEEN_PAUSED, IN(RUNNING), pause_result, refuse_cancel) \
	X(VM_PROBE,      "vm-probe",      "check",           OP_VM_JOB,    t->start_timeout_s, \
	  PROBE, SEEN_AT_ALL, IN(CHECKING), probe_result, refuse_cancel) \
	X(FENCE,         "fence",         "fencing",         OP_FENCE_JOB, t->fence_timeout_s, \
	  NONE, 0, 0, NULL, refuse_cancel_fence) \
	X(FENCE_TEST,    "fence-test",    "test of fencing", OP_FENCE_JOB, t->fence_timeout_s, \
	  NONE, 0, 0, NULL, cancel_job) \
	X(NODE_DRAIN,    "node-drain",    "drain",           OP_NODE_PLAN, 0, \
	  NONE, 0, 0, NULL, cancel_drain) \
	X(VM_REQUEST,    "vm-request",    "request",         OP_VM_PLAN,   0, \
	  NONE, 0, 0, NULL, admin_vm_cancel) \
	X(NODE_SHUTDOWN, "node-shutdown", "shutdown",        OP_NODE_PLAN, 0, \
	  NONE, 0, 0, NULL, cancel_shutdown) \
	X(VM_RESET,      "vm-reset",      "reset",           OP_VM_JOB | OP_YIELDS, t->start_timeout_s, \
	  RESET, SEEN_RUNNING | AND_RC_OK, IN(RUNNING) | IN(PAUSED), guest_reset_result, refuse_cancel) \
	X(VM_REBOOT,     "vm-reboot",     "reboot",          OP_VM_JOB | OP_YIELDS | OP_WAITABLE, t->stop_timeout_s, \
	  REBOOT, SEEN_RUNNING | AND_RC_OK, IN(RUNNING), probe_result, cancel_job) \
	X(NODE_REMOVE,   "node-remove",   "removal",         OP_NODE_PLAN, 0, \
	  NONE, 0, 0, NULL, cancel_remove) \
	X(RING_FILE,     "ring-file",     "writing of corosync.conf", OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(RING_RELOAD,   "ring-reload",   "reload of corosync.conf", OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(RING_LEAVE,    "ring-leave",    "stop of corosync and clusterd", OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(NODE_ADDRESS,  "node-address",  "address change",  OP_NODE_PLAN, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(RING_PREPARE,  "ring-prepare",  "address check",   OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(RING_CHECK,    "ring-check",    "link check",      OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(QUORUM_DEVICE, "quorum-device", "quorum device change", OP_WAITABLE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(RING_DEVICE,   "ring-device",   "quorum device setup", OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(VM_TASK,       "vm-task",       "task",            OP_VM_PLAN,   0, \
	  NONE, 0, 0, NULL, admin_task_cancel) \
	X(TASK_STEP,     "task-step",     "task step",       OP_VM_JOB,    120, \
	  STEP, SEEN_AT_ALL | AND_RC_OK, 0, NULL, admin_task_cancel) \
	X(VM_SAVE,       "vm-save",       "saving",          OP_VM_JOB,    t->migrate_timeout_s, \
	  SAVE, SEEN_ABSENT | AND_RC_OK, IN(STOPPING), save_result, cancel_job) \
	X(VM_RECHECK,    "vm-recheck",    "target check",    OP_VM_JOB,    t->start_timeout_s, \
	  RECHECK, SEEN_AT_ALL | AND_RC_OK, IN(RUNNING) | IN(PAUSED), recheck_result, refuse_cancel) \
	X(ROLL,          "roll",          "roll",            OP_WAITABLE,  0, \
	  NONE, 0, 0, NULL, cancel_roll) \
	X(ROLL_CHECK,    "roll-check",    "update check",    OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, cancel_roll) \
	X(ROLL_UPDATE,   "roll-update",   "update",          OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, cancel_roll) \
	X(ROLL_REBOOT,   "roll-reboot",   "host reboot",     OP_HAS_NODE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, cancel_roll) \
	X(BALANCE,       "balance",       "balancing",       OP_WAITABLE,  0, \
	  NONE, 0, 0, NULL, admin_balance_cancel) \
	X(SITE_SHUTDOWN, "site-shutdown", "shutdown of the site", OP_WAITABLE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_site) \
	X(BACKUP,        "backup",        "backup",          OP_VM_PLAN | OP_ASIDE, 0, \
	  NONE, 0, 0, NULL, admin_backup_cancel) \
	X(BACKUP_READ,   "backup-read",   "reading for a backup", OP_VM_JOB | OP_ASIDE, OP_UNTIMED_S, \
	  BACKUP_READ, 0, 0, NULL, admin_backup_cancel) \
	X(BACKUP_KEEP,   "backup-keep",   "work on backups", OP_VM_JOB | OP_ASIDE, OP_UNTIMED_S, \
	  BACKUP_KEEP, 0, 0, NULL, admin_backup_cancel) \
	X(REPLICA,       "replica",       "change of replication", OP_WAITABLE, 0, \
	  NONE, 0, 0, NULL, admin_replica_cancel) \
	X(DROP_COPY,     "drop-copy",     "deletion of an unused disk copy", OP_VM_JOB | OP_ASIDE | OP_URGENT, 600, \
	  DROP_COPY, 0, 0, NULL, refuse_cancel) \
	X(NFS_RELEASE,   "nfs-release",   "release of NFS locks", OP_FENCE_JOB, 0, \
	  NONE, 0, 0, NULL, cancel_job) \
	X(STORAGE_DRAIN, "storage-drain", "storage drain",   OP_WAITABLE,  0, \
	  NONE, 0, 0, NULL, admin_storage_drain_cancel) \
	X(QUORUM_TUNE,   "quorum-tune",   "change of corosync's timers", OP_WAITABLE | OP_URGENT, 0, \
	  NONE, 0, 0, NULL, refuse_cancel_list) \
	X(RESTORE,       "restore",       "restore",         OP_WAITABLE,  0, \
	  NONE, 0, 0, NULL, admin_restore_cancel) \
	X(PRUNE,         "prune",         "prune",           OP_WAITABLE,  0, \
	  NONE, 0, 0, NULL, admin_prune_cancel)
/* clang-format on */

enum op_kind {
#define X(kind, ...) OP_##kind,
	OP_KIND_LIST(X)
#undef X
};

static inline bool op_is_backup_step(enum op_kind kind)
{
	return kind == OP_BACKUP_READ || kind == OP_BACKUP_KEEP;
}

struct op_kind_info {
	const char *name, *words;
	uint32_t traits;
	uint32_t success;
	uint32_t states; /* 1 << enum vm_state */
};
/* NULL: NONE, and numbers that this version does not know. */
const struct op_kind_info *op_kind_info(uint32_t kind);
/* "migration" for "vm-migrate"; a name that is not known is its own. */
const char *op_kind_words(const char *name);

#endif
