/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vms_world.h - the data of the simulated VMs, hosts and daemons. vms.h has the functions. */
#ifndef HV_TESTS_SIM_VMS_WORLD_H
#define HV_TESTS_SIM_VMS_WORLD_H

#include "clusterd/alerts/alert_sender.h"
#include "clusterd/cluster_time.h"
#include "clusterd/mirrors/intake.h"
#include "clusterd/proposer.h"
#include "clusterd/background/restorer.h"
#include "clusterd/background/storage_drainer.h"
#include "clusterd/ticker.h"
#include "clusterd/fence/watchdog/absence.h"
#include "clusterd/fence/watchdog/feeder.h"
#include "clusterd/fence/watchdog/quorum_loss.h"
#include "clusterd/jobs/own_guests.h"
#include "proto/unpack.h"
#include "resource/brain.h"
#include "tests/sim/sim.h"
#include "tests/sim/vms_backup.h"
#include "tests/sim/vms_fitness.h"
#include "tests/sim/vms_host.h"
#include "tests/sim/vms_load.h"
#include "tests/sim/vms_site.h"

/* A planned fault: asked before each call has its effect; NULL: none. */
struct vms_hooks {
	bool (*start_fails)(struct sim *s, hv_node_id host, int vm);
	bool (*stop_fails)(struct sim *s, hv_node_id host, int vm);
	bool (*move_fails)(struct sim *s, hv_node_id src, hv_node_id dst, int vm);
	bool (*move_waits)(struct sim *s, hv_node_id src, int vm); /* its memory is on the way */
};

/* A host's /dev/watchdog, and what is up with it. */
struct watchdog {
	bool there, running, looked_at; /* looked_at: its event is on the way */
	bool opened;			/* by the present clusterd */
	bool locked;			/* which is stopped between its check and its feed */
	uint64_t expires_us;
	int rate_ppm;		     /* of its clock */
	struct feeder_record record; /* in /run */
	uint32_t timeout_ms;	     /* that the device has now */
	uint32_t token_ms;  /* that its host has read since the seed began; 0: none (vms_lease.c) */
	uint64_t ambush_us; /* until then the next feed is held up */
	unsigned ambush_permille; /* of the lease: not before so much of it has gone by */
	uint64_t in_touch_us;	  /* last seen a working member, feeding, or without VMs: I6 */
	uint64_t crash_until_us;
	uint64_t said_us, closed_us; /* its host told the cluster of it; it was closed */
};
struct watchdogs {
	bool on;
	struct timing timing;
	uint64_t token_us, left_us; /* as fence/selfguard.h has them */
	uint32_t consensus_ms;
	struct watchdog hosts[SIM_HOSTS];
	uint64_t checked_index; /* vms_lease_check() */
	uint64_t resets;
};

struct vms_swarm { /* permille of the chance steps, or of the calls */
	unsigned start_fails, start_slow, start_cut, call_fails, crash, shut_down, deaf, stall,
	    storage, io_error, libvirt_hangs, libvirt_ends, hvd_ends, move_fails, outside,
	    fence_breaks, fence_cut, foolish, garbage, wishes;
};

struct let_go {
	uint64_t index; /* of the state in which it was last seen */
	bool yes;	/* not managed there */
};
struct asked {
	bool added, removed; /* answered with OK; asked for at any time */
};
/* A command, from its proposal to its fate: what was answered is never lost (I5). */
struct request {
	int added_vm;	     /* -1: it does not add one */
	uint64_t index;	     /* of its entry; 0: not seen yet */
	uint32_t applied_by; /* bit of each host whose state holds it */
	bool acked;
	bool answered;
	enum hv_rc rc;
};
/* The stakes on each host, as one side of a duel sees them (vms_brakes.c). */
struct duel_view {
	bool there;
	uint64_t at_us, vms[2], priority[2];
};
/* vms_sought.c's memory of a VM that ran when it was added. */
struct seek {
	uint64_t index, seen; /* of its addition; of the state that was looked at last */
	hv_node_id copy;      /* where it runs; 0: nowhere, or that is settled */
	bool word;	      /* a person wants it started or stopped meanwhile */
};
struct reset_log {
	uint64_t begun[16]; /* as entries tell: cluster time */
	size_t n_begun;
	uint64_t own, told; /* by its own devices: really, and events of it */
	uint64_t at_us[32];
	size_t n;
	hv_op_id op; /* the latest that was begun, when, and what might be then */
	uint64_t begun_us;
	uint32_t limit, window_s;
};
/* A VM that ends soon after each start, so many times more (vms_crash.c). */
struct ending {
	unsigned left;
	bool armed;
	Hv__Cause cause;
};

/* A VM's record in vms_stack.c: where it was stopped to be started elsewhere, and how often
 * it was started there all the same. */
struct vain_watch {
	hv_node_id left;
	unsigned times;
};

/* A guest's latest boot by the cluster, in cluster time. */
struct boot_watch {
	bool starting;
	uint64_t booted_us, answered_us;
	uint64_t latest_us, earlier_us; /* its last two boots, also while it is down */
	uint64_t waits_us;		/* since when it waits to be started */
};

/* The latest delivery of an alert to one receiver. */
#define SIM_ALERT_PROGRAMS 2
#define SIM_ALERTS 2048
struct alert_receipt {
	uint64_t id, index, epoch;
	hv_node_id sender;
};

/* The files of a VM's latest restore in place (vms_task_replace.c). */
struct restored {
	bool folder, whole; /* folder: it is there, and the VM does not have it */
	unsigned disks;	    /* their number; 0: no switch has given them one */
	bool attached;
	unsigned new_point; /* of which the new disks are overlays; 0: they are copies */
	unsigned point;	    /* the same for the VM's present disks */
	bool filled;
};

struct vms_world {
	struct days *days; /* NULL: none (days.h) */
	struct restored restored[VMS];
	struct sim_step *steps;	     /* the latest of each host and VM (vms_task.h) */
	struct sim_backups *backups; /* NULL: none (vms_backup.h) */
	struct sim_rolls *rolls;     /* NULL: none (vms_roll.h) */
	struct vm_images *images;    /* of each VM (vms_images.h) */
	bool new_file[VMS];	     /* of a change task: made, and not attached */
	bool spare_volume[VMS];	     /* of a move: both the old and the new one exist */
	struct alert_receipt receipts[SIM_ALERT_PROGRAMS][SIM_ALERTS]; /* by id, a ring */
	uint64_t alert_runs;
	uint64_t summary_id; /* of the latest summary that the receiver has got */
	struct sim_loads loads;
	unsigned endings; /* permille of the chance steps */
	struct ending ending[VMS];
	uint32_t crashes[SIM_HOSTS][VMS]; /* there, since it last ran elsewhere */
	unsigned guests; /* permille of the chance steps; 0: nothing befalls them */
	bool agents[VMS], busy[VMS];
	uint64_t guest_gen, resets;
	struct reset_log reset_log[VMS];
	struct site_world site;
	uint64_t self_resets[SIM_HOSTS]; /* by quorum_loss=self-fence, or their watchdog */
	struct watchdogs watch;
	struct probes *probes; /* NULL without --probes */
	struct duel_view duel[2];
	char uuid[VMS][HV_UUID_LEN + 1], name[VMS][HV_NAME_MAX + 1];
	uint64_t mem_mib[VMS];
	uint64_t floor_mib[VMS], floor_index[VMS]; /* as last granted, and in which entry */
	struct domain dom[SIM_HOSTS][VMS];
	struct hyper hyper[SIM_HOSTS];
	uint64_t host_mem_mib[SIM_HOSTS];
	uint32_t host_cpus[SIM_HOSTS];
	bool card_gone[SIM_HOSTS][SIM_NAMED_DEVICES]; /* (vms_units.h) */
	struct device devices[SIM_HOSTS][DEVICES];
	size_t n_devices[SIM_HOSTS];
	bool fencing; /* a device is switching a host off just now */
	struct call *calls;
	size_t n_calls, cap_calls;
	struct move *moves;
	size_t n_moves, cap_moves;
	struct asked asked[VMS];
	struct let_go let_go[VMS];
	struct seek seek[VMS];
	bool brakes_set;  /* once, when the devices are there */
	bool healed;	  /* administrators will do nothing more */
	uint64_t checked; /* highest index whose state was looked at */
	struct vain_watch vain[VMS];
	struct boot_watch boots[VMS];
	uint64_t boots_index; /* the entry up to which `boots` is kept */
	uint64_t asked_calls;
	struct request *requests;
	size_t n_requests, cap_requests;
	unsigned max_vms;
	struct vms_swarm swarm;
	struct vms_hooks hooks;
	struct world_fitness fitness;
	struct local_copy { /* vms_local.h */
		bool exists, whole;
		bool awaits_writes;		       /* of a migration via the copy */
		hv_op_id migration;		       /* in the host's record */
		uint64_t current_us;		       /* when it was whole last */
		uint64_t term, round_us, round_serial; /* of the replica there; no round: 0 */
		bool has_old_disks;
	} local_copies[HV_MAX_NODES][VMS];
	struct local_history {
		bool has_run, failover_asked;
		uint64_t written_us;
	} local_history[VMS];
	uint32_t most_starts, most_migrations; /* highest settings so far */
	hv_op_id said_ending[VMS]; /* the latest migration that has been reported as ending */
	uint64_t starts, stops, migrations, fences, commands;
	struct vms_event *log;
	size_t n_log, cap_log;
	bool keep_log;
	unsigned disks_change; /* how often, in permille; 0: never */
	unsigned disks[VMS], disks_known[VMS], disks_made;
	bool host_died[VMS]; /* and the VM with it: the next start finds its latest disks */
	uint64_t lease_us,
	    locked_us[VMS]; /* the storage keeps a dead host's locks so long; until */
	hv_node_id locked_by[VMS];
	struct memory_file memory[VMS];
	bool saves; /* administrators do, and targets may have obstacles */
	uint64_t disks_index;
	uint64_t must_go_us[SIM_HOSTS];	       /* since when it is to reset itself (vms_guard.c) */
	uint64_t view_index, view_us;	       /* the latest view, and when it was applied first */
	uint64_t outage_over_us, outage_index; /* the first view after an outage of all */
	bool storage_fences;		       /* storage_loss=fence from the beginning */
	bool short_freeze;		       /* frozen_timeout_s is short, and not 1800 */
	unsigned disarmed_at_word;	       /* permille of what is said of a watchdog */
	uint64_t watch_index;		       /* of the last of that which was applied by anyone */
	bool mute[SIM_HOSTS];		       /* its clusterd does not report what runs */
};

/* A job of the executor. */
struct job {
	hv_op_id op;
	uint32_t attempt;
	enum op_kind kind;
	bool running, done, cancelled;
	enum hv_rc rc;
	Hv__Observed observed;
	hv_node_id fenced;
	Hv__Power power;
	hv_node_id machine;
	uint64_t began_us, ended_us, mark, ending_mark;
};

/* The record in vms_brakes.c of a node, and of a device's latest tester. */
struct fence_watch {
	enum node_state was;
	bool forced, barrier, found_off; /* found_off: its latest fence did nothing to it */
	uint32_t seen_levels;		 /* as commands have asked */
	uint64_t lost_us, fenced_us[8], quarantined_until;
	uint64_t frozen_us, frozen_most_us; /* since when it is waited for, and how long at most */
	size_t n_fenced;
};
struct tester {
	hv_node_id by;
	uint32_t online;
};

/* A node's record in vms_outage.c. */
struct outage_watch {
	enum node_state was;
	uint64_t patient_us; /* cluster time: until then it is not fenced for being away */
};

/* The record in vms_turn.c of the latest try to fence a node. */
struct fence_tried {
	uint32_t attempt, able; /* who could have run the agent: bit of each host */
	hv_node_id by;
	hv_op_id op;
	uint32_t level; /* 0: of no device */
	bool failed;
};

/* A VM's record in vms_crash.c. */
struct crash_watch {
	enum vm_state was;
	uint64_t since_us; /* cluster time */
	hv_node_id on, last_on;
	bool busy; /* an operation was under way */
	/* crashes in a row where it is: the brain must have counted so many, and cannot have more
	 */
	uint32_t surely, perhaps;
	uint32_t moves, moves_perhaps; /* for its crashes, in a row: at least, at most */
	hv_node_id ended_on; /* by itself, and was not started yet; 0: nothing is said of it */
	bool to_leave;	     /* it must be started elsewhere, if that can be */
	bool may_stay;	     /* its node could hold it then */
};

struct mind {
	struct crash_watch crash[VMS];
	struct fence_watch watch[SIM_HOSTS];
	struct tester tester[SIM_HOSTS][DEVICES];
	hv_op_id self_test;
	struct sim *s;
	struct host *h;
	struct cluster *c;
	struct unpack_room room; /* of the event that is applied */
	struct cluster_time time;
	struct action_list actions;
	struct proposer *proposer;
	struct intake *intake;
	struct mind_fitness fitness;
	struct ticker ticker;
	struct mind_load load;
	struct storage_drainer drainer;
	struct restorer restorer;
	struct alert_sender alerts;
	uint64_t alert_run; /* tells the calls of this process from those of earlier ones */
	struct nodelist list;
	struct job *jobs;
	size_t n_jobs, cap_jobs;
	bool was_current, unsettled, inventory_sent;
	uint64_t due_us; /* cluster time */
	struct quorum_loss *guard;
	struct own_guests *own_guests;
	uint64_t own_guests_due_us; /* host's clock */
	uint64_t lost_us;	    /* since when it does not work; 0: it does */
	uint64_t guard_due_us;	    /* host's clock */
	struct feeder *feeder;	    /* NULL: no watchdog */
	uint64_t feeder_due_us;
	struct absence absence;
	uint64_t heard_mark, departure_mark;
	struct mind_site site;
	uint64_t proof_due_us; /* a wait that is over then */
	bool ignoring;	       /* quorum_loss=ignore is in force */
	/* what the checks remember of each VM */
	uint64_t vm_epoch[VMS];
	hv_node_id vm_node[VMS];
	hv_node_id guest_on[VMS];
	uint64_t log_late_us[HV_MAX_NODES]; /* VMs could leave the node since (cluster time) */
	uint64_t guest_well_us[VMS]; /* runs there, and has its storage, since (cluster time) */
	bool guest_waits[VMS];	     /* for its storage */
	bool guest_held[VMS];
	unsigned devices_told[VMS]; /* disks, plus 1; 0: not told */
	uint64_t guests_index;	    /* of the state that hypervisord was told of last */
	bool wanted[VMS];
	bool sought[VMS];
	struct fence_tried fence_tried[SIM_HOSTS];
	struct outage_watch outage[SIM_HOSTS];
	bool seen_entry;   /* since it was made */
	unsigned to_check; /* a state that was decoded: its books, too */
};

#endif
