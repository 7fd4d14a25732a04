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

#include "fence/timing.h"
#include "proto/base.h"
#include "proto/ids.h"
#include "proto/image.h"
#include "proto/log.pb-c.h"
#include "proto/rc.h"
#include "resource/state/downtime.h"
#include "resource/state/guest.h"
#include "resource/state/host_list.h"
#include "resource/state/op_kind.h"
#include "resource/state/set.h"
#include "resource/state/setting.h"
#include "resource/state/snapshot_tree.h"
#include "resource/state/storage.h"
#include "resource/state/vm_task.h"
#include "resource/state/vm_move.h"

/* ---- reasons: why, as data; reason_sentence() makes the text */
#include "resource/state/reason.h"

/* ---- nodes */
#define NODE_STATE_LIST(X)                                                                         \
	X(OFFLINE, "offline",                                                                      \
	  "not a member; no VM of the cluster can run there (never seen, left cleanly, or proven " \
	  "off)")                                                                                  \
	X(JOINING, "joining", "a member that has not yet reported what it runs")                   \
	X(ONLINE, "online", "a member that may run VMs")                                           \
	X(MANAGER_DOWN, "manager-down",                                                            \
	  "corosync sees the node, but its clusterd is gone or silent: its VMs are left alone "    \
	  "for a grace period")                                                                    \
	X(LOST, "lost",                                                                            \
	  "gone, and not proven off: its VMs start elsewhere only after it is fenced")             \
	X(FENCING, "fencing", "lost, and a fence device is at work")
enum node_state {
#define X(name, text, meaning) NODE_##name,
	NODE_STATE_LIST(X)
#undef X
};
enum node_admin { NODE_ACTIVE, NODE_DRAINING, NODE_MAINTENANCE };
/* Announced: the host is about to go down on purpose. */
enum node_leaving { NODE_STAYS, NODE_SHUTS_DOWN, NODE_REBOOTS };

struct option {
	char *key, *value;
};
/* The latest test of a device by this node. */
struct fence_path {
	hv_node_id node;
	uint32_t rc;
	uint64_t wall_ms;
};
/* The latest clear answer of a device about its host while that was a member (fence_trust.h). */
enum fence_said {
	SAID_UNKNOWN, /* not asked since GATE_FENCE_TRUST opened: it counts, as before */
	SAID_NOTHING, /* it is new */
	SAID_ON,
	SAID_OFF, /* although the host lived: it is another host's device */
};
struct fence_device {
	char *name, *agent;
	uint32_t level, timeout_s;
	uint32_t delay_s, delay_random_s; /* waited before it is used */
	bool shared;			  /* of several hosts: it does one thing at a time */
	bool waited;   /* its success says that time has passed, not that the node was seen off */
	bool unfence;  /* is to be told `on` before the node gets VMs */
	bool unfenced; /* was, since the node booted or was fenced last */
	struct option options[HV_MAX_DEVICE_OPTIONS];
	size_t n_options;
	struct option secrets[HV_MAX_DEVICE_OPTIONS]; /* never in any output, dump or journal */
	size_t n_secrets;
	bool tested;
	uint32_t test_rc;
	uint64_t test_wall_ms;
	char *test_text;
	uint64_t test_us;		       /* when its latest self-test was begun */
	uint32_t test_round;		       /* of its self-tests: who runs the next */
	struct fence_path paths[HV_MAX_NODES]; /* ascending node */
	size_t n_paths;
	enum fence_said said;
	bool off_heard;	  /* it said "off", and its host is asked whether it lives */
	uint64_t said_us; /* when it said "on" last */
	hv_node_id doubt; /* the member that vanished while the device was at work, 0: none */
	bool unsure;	  /* that member is off now, perhaps by this device */
	hv_node_id other; /* it says that it is in the machine of this node, 0: it does not */
};

/* A folder or device that VMs' disks are in, and that cannot be used on a node. */
struct storage_fault {
	char *path, *text;
	bool hangs; /* it does not answer, else with errors */
	bool lasts; /* for a minute */
};

/* What a host said of its own configuration: sentences for people, "" where all is well. */
struct host_setup {
	char *hook, *certificate;	    /* NULL: it has not said */
	char *disk_lock, *disk_lock_text;   /* its lock manager; what is wrong with that */
	char *tls_address, *tcp_address;    /* of its libvirtd; "": its name leads there */
	char *memory_address;		    /* of its QEMUs, for migrations; "": libvirt tells it */
	char *host_uuid;		    /* of its libvirt */
	char *unknown_names;		    /* of other nodes, with a space between them */
	char *listener;			    /* why its libvirtd takes no connections by TLS */
	char *cpu_models, *cpu_features;    /* (cluster_cpu.h) */
	char *machines;			    /* QEMU's machine types */
	char *uncopied_vms, *uncopied_text; /* VMs whose firmware copy fails; the cause */
};
/* The texts of a host_setup, each with its greatest length. */
#define HOST_SETUP_TEXTS(X)                                                                        \
	X(hook, HV_TEXT_MAX)                                                                       \
	X(certificate, HV_TEXT_MAX)                                                                \
	X(disk_lock, HV_NAME_MAX)                                                                  \
	X(disk_lock_text, HV_TEXT_MAX)                                                             \
	X(tls_address, HV_NAME_MAX)                                                                \
	X(tcp_address, HV_NAME_MAX)                                                                \
	X(memory_address, HV_NAME_MAX)                                                             \
	X(host_uuid, HV_NAME_MAX)                                                                  \
	X(unknown_names, HV_TEXT_MAX)                                                              \
	X(cpu_models, HV_OPTION_MAX)                                                               \
	X(cpu_features, HV_TEXT_MAX)                                                               \
	X(machines, HV_OPTION_MAX)                                                                 \
	X(uncopied_vms, HV_OPTION_MAX)                                                             \
	X(uncopied_text, HV_TEXT_MAX)                                                              \
	X(listener, HV_TEXT_MAX)

/* What a VM's memory is made of. Stored as numbers. */
enum vm_pages {
	PAGES_UNKNOWN, /* it was added before that was asked */
	PAGES_SMALL,
	PAGES_HUGE,
	PAGES_COUNT
};

struct node {
	hv_node_id id;
	char *name; /* "node7" until the node list told us */
	uint32_t votes;
	bool configured; /* in corosync's nodelist */
	enum node_state state;
	enum node_admin admin;
	uint64_t since_us;    /* of this state */
	uint64_t deadline_us; /* MANAGER_DOWN: grace ends; LOST: the fence is tried again */
	char *boot_id;
	uint64_t incarnation; /* of its clusterd, from the view */
	uint32_t feature;     /* the highest level that it spoke, from the view (level.h) */
	char *version;	      /* of its clusterd, for people; NULL: it has not said */
	uint64_t mem_mib;
	uint64_t huge_mib; /* of mem_mib: reserved for huge pages */
	uint32_t cpus;
	bool inventory_known, hypervisor_ok;
	char *health_text;
	uint64_t
	    log_lost_us; /* since when its disk does not take the log (log_loss.h), 0: it does */
	struct storage_fault *bad_storage; /* ascending path (storage.h) */
	size_t n_bad_storage;
	char *storage_boot; /* the boot in which it has shown storages (storage.h); NULL: never */
	struct host_setup setup; /* (setup.h) */
	bool barrier;		 /* lost member of a reduced-quorum epoch, not yet proven off */
	uint64_t seen_incarnation, seen_seq; /* highest event of this proposer that was applied */
	struct fence_device *devices[HV_MAX_FENCE_DEVICES];
	size_t n_devices;
	uint32_t fence_attempt;		    /* attempts since it was lost */
	uint32_t fence_level, fence_device; /* where its fencing stands (fence/fence_plan.h) */
	hv_op_id fence_op, drain_op;
	enum node_leaving leaving;
	hv_op_id leaving_op;  /* what the announcer waits for, 0 none */
	bool frozen;	      /* its VMs wait for its return (setting node_shutdown) */
	bool fence_wanted;    /* is fenced although it is a member */
	bool fence_forced;    /* an administrator asked for it: no brake holds it */
	bool fence_delayed;   /* the delay of the device that is next has been waited for */
	bool braked;	      /* LOST: not fenced yet (fence_window.h) */
	bool waited_only;     /* LOST: fenced, but only by devices that wait and do not see */
	uint32_t seen_levels; /* bit N: level N demands to have seen it off (fencing.h) */
	struct timing watch;  /* its watchdog, as it said (watchdog.h); all 0: none */
	bool both_go_on;      /* and feeds it without the others, too: time proves nothing */
	uint64_t away_index, away_us; /* since the view of this entry it is no member; 0: it is one
				       */
	uint64_t fences_us[8];	      /* latest proven fences, for the brakes */
	size_t n_fences;
	bool found_off;		/* its latest fence found it off already */
	bool quarantined;	/* holds no VMs before it is released */
	uint64_t quarantine_us; /* when that is over, 0: for ever */
	hv_op_id unfence_op;	/* a device of it is being told `on` */
	uint64_t unfence_us;	/* when that is tried again, 0 at once */
	uint32_t unfence_tries;
	uint64_t
	    unobserved_ms; /* the cluster was down, and the node's VMs are not accounted for yet */
	char **alert_programs; /* installed there (alert.h) */
	size_t n_alert_programs;
	struct reason reason;
	/* in corosync's node list (host_list.h) */
	bool listed;	       /* the cluster wants it there */
	uint32_t list_votes;   /* with so many votes */
	uint32_t list_version; /* of the corosync.conf that it has got */
	char **addresses;      /* of link 0, 1 and so on; "": none */
	size_t n_addresses;
	hv_op_id list_op;  /* it is writing that file */
	bool in_transit;   /* joins or leaves: gets no VMs */
	bool never_online; /* since it came into the list: it can hold nothing of the cluster's */
	bool in_ring;	   /* no member, but corosync sees it */
	bool said_goodbye; /* drained, and its clusterd has ended on purpose */
	bool link_checked; /* has passed the check of this phase (list_address.h) */
	char *replaces;	   /* an unfinished replacement of the node of this name (node_replace.h) */
	/* derived, rebuilt on decode, never encoded: */
	uint64_t mem_used_mib; /* VMs that run here, start here, or migrate here */
	uint32_t vcpus_used, vm_count;
	uint32_t starts_running;
	uint32_t migrations_running;	 /* counted at both ends */
	uint32_t stale_ops;		 /* copies that may be here and are to be destroyed */
	uint64_t stale_mem_mib;		 /* what they hold until then */
	uint32_t task_steps;		 /* steps of VM tasks that may be writing here */
	uint64_t pages_mib[PAGES_COUNT]; /* all of that, by kind */
	struct set by_rank;		 /* the same as owned, by priority descending, then name */
	struct set owned;		 /* VMs whose owner this is, by name */
	struct set incoming;		 /* VMs whose migration's target this is, by name */
	uint64_t hash;			 /* in the digest */
	bool touched;			 /* changed in this step */
};

/* ---- VMs */
struct rule;
struct vm_group;

#define VM_STATE_LIST(X)                                                                           \
	X(STOPPED, "stopped", "runs nowhere, and is meant to")                                     \
	X(STARTING, "starting", "its node has been told to start it")                              \
	X(RUNNING, "running", "runs on its node")                                                  \
	X(MIGRATING, "migrating", "moves live from its node to the target")                        \
	X(RESUMING, "resuming",                                                                    \
	  "its paused copy is told to run, after a migration or as requested")                     \
	X(STOPPING, "stopping", "its node has been told to stop it")                               \
	X(RECOVERING, "recovering", "its node is lost; waits for proof that it is off")            \
	X(PAUSED, "paused", "its vCPUs are stopped on its node")                                   \
	X(CHECKING, "checking",                                                                    \
	  "its node is asked what became of it; nothing is done before the answer")                \
	X(PENDING, "pending", "proven stopped, meant to run, waits for its turn to be placed")     \
	X(FAILED, "failed", "could not be started; tried again at retry_us")                       \
	X(BLOCKED, "blocked", "no node can run it now; tried again when that may have changed")    \
	X(FROZEN, "frozen", "waits for its node, which went down as announced")
enum vm_state {
#define X(name, text, meaning) VM_##name,
	VM_STATE_LIST(X)
#undef X
};
enum vm_intent { INTENT_STOPPED, INTENT_STARTED };
/* An administrator's wish for a VM that is still looked for (whereabouts.h). */
enum sought_wish { SOUGHT_AS_ADDED, SOUGHT_FORCED, SOUGHT_STOPPED };

struct vm {
	char *uuid, *name;
	struct content *xml;	 /* its domain XML, as it was given */
	struct content *changes; /* what its disks and interfaces became since; NULL: nothing */
	char **overlays;	 /* its next start puts these on its disks */
	size_t n_overlays;
	struct snapshot_tree snapshots;
	uint64_t mem_mib;
	uint32_t memory_floor_mib, memory_ceiling_mib; /* dynamic memory (vm_memory.h); 0: off */
	int32_t memory_priority;
	enum vm_pages pages;
	uint32_t vcpus;
	int32_t priority;
	uint32_t stop_timeout_s;
	enum vm_intent intent;
	bool want_paused;	/* the administrator paused it */
	bool removing;		/* is deleted once stopped */
	bool arriving;		/* to be resumed by its owner when it is found paused there */
	bool find_overlays;	/* before its next start: its host was lost (overlay.h) */
	bool restored;		/* from a backup, and has not run since (overlay.h) */
	bool compare_snapshots; /* before its next start (task/snapshot_compare.h) */
	enum vm_state state;
	hv_node_id node;    /* owner: where it runs or may run; 0 only when proven to run nowhere */
	hv_node_id target;  /* MIGRATING; CHECKING when a migration's outcome is not known */
	hv_node_id seen_on; /* CHECKING: a running copy was seen there, the owner is asked first */
	hv_node_id prefer;  /* asked for by the administrator, one time */
	uint64_t epoch;	    /* ownership epoch: strictly increases with every new owner */
	hv_op_id op;	    /* the operation in progress, 0 none */
	uint32_t attempts;  /* failed starts in a row */
	uint32_t restarts;  /* times it ended by itself soon after it had started, in a row */
	uint32_t tries;	    /* of this state's operation: stop, resume, probe */
	uint32_t migrate_attempts;
	hv_node_id *refused; /* nodes to which its migration failed (vm_limits.c) */
	size_t n_refused;
	uint64_t refused_us; /* the latest of them */
	struct obstacle *obstacles;
	size_t n_obstacles;
	enum vm_departure departure;
	struct vm_saved saved;
	uint64_t retry_us;
	uint64_t since_us;
	hv_node_id *avoid; /* where its start failed since it last ran */
	size_t n_avoid;
	hv_node_id recover_from; /* the lost node, for the failover's report */
	uint64_t lock_wait_us;	 /* when its start first met that node's lock (lock_wait.h) */
	/* attributes that the administrator sets */
	uint32_t freeze_timeout_s; /* for its guest to freeze its file systems; 0: the default */
	bool failback;		   /* goes back to a node that its rules prefer (default: yes) */
	bool live_migration; /* may be migrated live; else it is moved by stop and start (default:
				   yes) */
	bool managed;	     /* the cluster acts on it (default: yes) */
	bool stays_off;	     /* when its guest shuts itself down (default: no) */
	uint32_t start_retries; /* further tries on a node after the first (default: 0) */
	uint32_t restart_limit; /* restarts on a node after crashes in a row (default: 3) */
	uint32_t max_relocate;	/* other nodes that are tried before it is given up;
				   VM_RELOCATE_UNLIMITED */
	char **storage;		/* the places of what it keeps, ascending (storage.h) */
	size_t n_storage;
	uint32_t media_places; /* as in VmAdd */
	char *lock; /* a job outside needs it as it is: not moved, not stopped; NULL none */
	/* what follows from them */
	uint32_t local_tries;	  /* failed starts on its present node, in a row */
	uint32_t relocations;	  /* nodes that its start was taken to since it last ran */
	uint32_t crashes_here;	  /* in a row, on its present node */
	uint32_t crash_moves;	  /* to other nodes because of them, in a row */
	bool given_up;		  /* FAILED, and not tried again by itself */
	bool relocating;	  /* is stopped so that it can be started elsewhere */
	hv_node_id home;	  /* goes back there when its maintenance is over, 0 none */
	uint32_t own_moves;	  /* weight of those within the period that began then (moves.h) */
	uint32_t own_moves_spent; /* periods in a row that had as many as may be */
	uint64_t own_moves_us;
	struct guest guest; /* health of what runs in it */
	hv_node_id *sought; /* hosts that have not said whether they run it */
	size_t n_sought;
	uint64_t sought_index, sought_us; /* when it was added */
	enum sought_wish sought_wish;
	struct vm_downtime downtime;
	char *stopped_by, *stop_reason; /* (stop_note.h) */
	uint64_t stopped_wall_ms;
	struct vm_task *task;	  /* NULL: none */
	size_t n_task;		  /* 0 or 1 */
	hv_op_id held_by_task;	  /* of another VM; 0: none */
	uint64_t defined_epoch;	  /* a task has outdated the devices of runs up to this epoch */
	struct vm_size next_size; /* once the present run has ended; all 0: unchanged */
	struct reason reason;
	/* derived, rebuilt on decode, never encoded: */
	hv_op_id request;   /* the VM_REQUEST in progress, 0 none */
	uint32_t stale_ops; /* copies being destroyed: it is not started while there are any */
	uint32_t written; /* where its record for the next image is (snapshot_vms.c), 0: nowhere */
	struct rule **rules; /* those that name it, ascending name */
	size_t n_rules;
	struct vm_group *group; /* hard together rules tie it to these; NULL none */
	uint64_t hash, inventory_hash;
	bool uneasy;  /* its rules want it elsewhere, or not to run now (rule.h) */
	bool ails;    /* there is something to think about: its guest (guest_plan.h) */
	bool noticed; /* in this step: is looked at anew for `uneasy` */
	bool touched, dirty, ready, gone;
};

/* VMs that hard together rules tie to one node, directly or through others; ascending name. */
struct vm_group {
	struct vm **vms;
	size_t n_vms;
};

#define VM_RELOCATE_UNLIMITED UINT32_MAX
#define VM_RESTART_LIMIT 3
#define MOVES_SPENT_MAX 3 /* move_budget.h */

/* ---- rules: which VMs may or should run where (rule.h says what each kind means) */
struct rule_node {
	hv_node_id node;
	int32_t priority; /* higher is better */
};
struct rule {
	char *name;
	Hv__RuleKind kind;
	bool hard, mandatory;
	char **vms; /* uuids, in the order given */
	size_t n_vms;
	struct rule_node nodes[HV_MAX_NODES];
	size_t n_nodes;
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
	X(SAVE, "save")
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
#define OP_F_SAVE 0x80000      /* VM_REQUEST to migrate: by save and restore */
#define OP_F_WATCHDOG 0x10000  /* FENCE: no agent; wait for wait_us since the victim left */
#define OP_RESET_SHIFT 20      /* VM_RESET: enum reset_if, 2 bits */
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
	bool done;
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
/* Fence devices' secrets become empty. */
void cluster_forget_secrets(struct cluster *c);

uint64_t cluster_index(const struct cluster *c); /* of the last entry applied */
uint64_t cluster_now_us(const struct cluster *c);
uint64_t cluster_wall_ms(const struct cluster *c);
uint64_t cluster_digest(const struct cluster *c); /* O(1): kept up to date by each step */
/* O(1). Changes when a VM comes or goes, or is managed or not, or a storage changes. */
uint64_t cluster_inventory(const struct cluster *c);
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
const char *vm_state_shown(const struct vm *vm); /* the same, or "saved" */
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
/* "on", "3", "unlimited": of attribute i. Caller frees. */
char *vm_attribute_text(const struct vm *vm, size_t i);
/* False for a newer attribute at its default: a cluster of a lower level would refuse it. */
bool vm_attribute_in_backup(const struct vm *vm, size_t i);

#endif
