/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm.h - a VM in the replicated state (cluster.h). PURE. */
#ifndef HV_RESOURCE_STATE_VM_H
#define HV_RESOURCE_STATE_VM_H

#include "proto/image.h"
#include "resource/state/backup.h"
#include "resource/state/downtime.h"
#include "resource/state/firewall_types.h"
#include "resource/state/guest.h"
#include "resource/state/host_copy.h"
#include "resource/state/node.h"
#include "resource/state/replica.h"
#include "resource/state/snapshot_tree.h"
#include "resource/state/vm_fitness.h"
#include "resource/state/vm_move.h"
#include "resource/state/vm_task.h"

struct rule;
struct vm_group;

#define VM_STATE_LIST(X)                                                                           \
	X(STOPPED, "stopped", "runs nowhere, and is meant to")                                     \
	X(STARTING, "starting", "its host has been told to start it")                              \
	X(RUNNING, "running", "runs on its host")                                                  \
	X(MIGRATING, "migrating", "moves live from its host to the target")                        \
	X(RESUMING, "resuming",                                                                    \
	  "its paused copy is told to run, after a migration or as requested")                     \
	X(STOPPING, "stopping", "its host has been told to stop it")                               \
	X(RECOVERING, "recovering", "its host is lost; waits for proof that it is off")            \
	X(PAUSED, "paused", "its vCPUs are stopped on its host")                                   \
	X(CHECKING, "checking",                                                                    \
	  "its host is asked what became of it; nothing is done before the answer")                \
	X(PENDING, "pending", "proven stopped, meant to run, waits for its turn to be placed")     \
	X(FAILED, "failed", "could not be started; tried again at retry_us")                       \
	X(BLOCKED, "blocked", "no host can run it now; tried again when that may have changed")    \
	X(FROZEN, "frozen", "waits for its host, which went down as announced")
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
	uint32_t page_kib; /* as in VmAdd */
	char *devices;	   /* the attribute: "a100:2,dongle" (device.h); NULL: none */
	uint32_t vcpus;
	int32_t priority;
	uint32_t stop_timeout_s;
	enum vm_intent intent;
	bool want_paused;	/* the administrator paused it */
	bool removing;		/* is deleted once stopped */
	bool arriving;		/* to be resumed by its owner when it is found paused there */
	bool find_overlays;	/* before its next start: its host was lost (overlay.h) */
	bool overlays_named;	/* by an administrator: that search is only for the other disks */
	bool restored;		/* from a backup, and has not run since (overlay.h) */
	bool compare_snapshots; /* before its next start (task/snapshot_compare.h) */
	bool is_template;	/* never starts, and its disks do not change (task/template.c) */
	uint64_t template_id;	/* differs each time that it becomes one; 0: before GATE_RECOVERY */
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
	bool too_busy; /* for a live migration; ends with retry_us (vm_migration_given_up()) */
	hv_node_id *refused; /* nodes to which its migration failed (vm_limits.c) */
	size_t n_refused;
	uint64_t refused_us; /* the latest of them */
	struct obstacle *obstacles;
	size_t n_obstacles;
	struct vm_fitness fitness;
	struct vm_uplink uplink;
	hv_op_id carry; /* the migration that copies its local disks to `target`; 0: none */
	bool via_copy;	/* that migration may send them as rounds, to the VM's copy there */
	enum vm_departure departure;
	struct vm_saved saved;
	uint64_t retry_us;
	uint64_t since_us;
	uint64_t ran_since_us; /* since_us from before a task's pause; 0: there was no such pause */
	hv_node_id *avoid;     /* where its start failed since it last ran */
	size_t n_avoid;
	hv_node_id recover_from; /* the lost node, for the failover's report */
	hv_node_id reserved;	 /* it waits, and has room kept on this node (reservation.h) */
	uint64_t lock_wait_us;	 /* when its start first met that node's lock (lock_wait.h) */
	hv_node_id route_source; /* of its move, for events (route.h) */
	hv_node_id route_target;
	hv_node_id roll_host; /* a roll has shut it down there (roll_tied.h) */
	/* attributes that the administrator sets */
	char *tags, *notes;	   /* as in proto/tags.h; NULL: none */
	uint32_t freeze_timeout_s; /* for its guest to freeze its file systems; 0: the default */
	uint32_t max_pause_ms;	   /* at the end of a live migration; 0: VM_MAX_PAUSE_MS */
	bool never_frozen;	   /* the attribute freeze is off */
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
	bool load_known; /* the next two are measured (vm_load.h) */
	uint32_t load_cpu, load_mib;
	hv_node_id balance_from;  /* of its latest planned move for balance; 0: it had none */
	uint64_t balance_rest_us; /* no other one until then (balance_step.h) */
	struct guest guest;	  /* health of what runs in it */
	hv_node_id *sought;	  /* hosts that have not said whether they run it */
	size_t n_sought;
	uint64_t sought_index, sought_us; /* when it was added */
	enum sought_wish sought_wish;
	struct vm_downtime downtime;
	struct vm_backup backup;
	struct vm_replica *replica;	/* NULL: none; see vm_replica() */
	size_t n_replica;		/* 0 or 1 */
	struct host_copy *copy;		/* NULL: none */
	size_t n_copy;			/* 0 or 1 */
	bool tests_replica;		/* a clone of a copy, for a test failover */
	bool replica_declined;		/* no tag begins its replication (replica/by_tag.c) */
	bool was_replicated;		/* another site may still have it */
	char *stopped_by, *stop_reason; /* (stop_note.h) */
	uint64_t stopped_wall_ms;
	char *restore_run;	  /* VmFiles.restore_run of its latest restore; NULL: none */
	uint64_t restored_index;  /* the log entry of that restore */
	struct vm_task *task;	  /* NULL: none */
	size_t n_task;		  /* 0 or 1 */
	hv_op_id held_by_task;	  /* of another VM; 0: none */
	uint64_t defined_epoch;	  /* a task has outdated the devices of runs up to this epoch */
	bool awaits_start;	  /* a change applies only once the present run has ended */
	struct vm_size next_size; /* once the present run has ended; all 0: unchanged */
	struct nvram_move nvram_move;
	char *project;	     /* its name (project.h); NULL: none */
	uint64_t disk_mib;   /* in a project: its disks together (quota.h) */
	bool disks_measured; /* `disk_mib` has all of them */
	bool had_backups;    /* when it was a project's former VM */
	struct vm_firewall firewall;
	char *nic_addresses; /* nic_addresses.h; NULL: none */
	struct reason reason;
	/* derived, rebuilt on decode, never encoded: */
	hv_op_id request;   /* the VM_REQUEST in progress, 0 none */
	uint32_t stale_ops; /* copies being destroyed: it is not started while there are any */
	uint32_t written; /* where its record for the next image is (snapshot_vms.c), 0: nowhere */
	struct rule **rules; /* those that name it, ascending name */
	size_t n_rules;
	struct vm_group *group; /* hard together rules tie it to these; NULL none */
	uint64_t hash, inventory_hash, firewall_hash;
	uint64_t
	    forecast_hash; /* without the figures of its replica, which change with each round */
	bool uneasy;	   /* its rules want it elsewhere, or not to run now (rule.h) */
	bool ails;	   /* there is something to think about: its guest (guest_plan.h) */
	bool noticed;	   /* in this step: is looked at anew for `uneasy` */
	bool touched, dirty, ready, gone;
};

/* VMs that hard together rules tie to one node, directly or through others; ascending name. */
struct vm_group {
	struct vm **vms;
	size_t n_vms;
};

/* As hosts get it. */
static inline uint32_t vm_freeze_timeout_s(const struct vm *vm)
{
	return vm->never_frozen ? HV_FREEZE_OFF : vm->freeze_timeout_s;
}

#define VM_RELOCATE_UNLIMITED UINT32_MAX
#define VM_RESTART_LIMIT 3
#define VM_MAX_PAUSE_MS 2000
#define MOVES_SPENT_MAX 3 /* move_budget.h */

#endif
