/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_host.h - what the simulated hosts have: VMs with their guests, a hypervisor layer, fence
 * devices, and the jobs that they work on.
 */
#ifndef HV_TESTS_SIM_VMS_HOST_H
#define HV_TESTS_SIM_VMS_HOST_H

#include "resource/brain.h"
#include "tests/sim/sim.h"

#define VMS 48
#define SIM_NAMED_DEVICES 2
#define DEVICES 3 /* of one host */
#define HOST_MEM_MIB 4096
#define HOST_CPUS 8

enum dom { DOM_ABSENT, DOM_RUNNING, DOM_PAUSED, DOM_INCOMING };

/* What is in a VM, and what this host's hypervisord remembers of it. */
struct sim_guest {
	bool agent, dead;		 /* it has one; and that has died */
	bool hung;			 /* neither answers nor works, until it is reset */
	bool busy;			 /* does I/O all the time, or none */
	bool answered;			 /* its agent has, since it was started or reset */
	uint64_t ready_us;		 /* its agent answers from then on */
	uint64_t answered_us, worked_us; /* last time */
	uint64_t since_us;		 /* it is as it is */
	Hv__GuestTrouble trouble;
	bool storage_back;
	/* hypervisord */
	uint32_t heartbeat_s, idle_s; /* as it was told; 0: does not look */
	bool heard;		      /* it has answered since its start */
	bool inherits;		      /* was there before: the cluster knows whether it has */
	bool rebooted;		      /* and not heard since: outlives hypervisord */
	bool blind;		      /* could not look the last time */
	uint64_t silent_us, still_us, counted_us, blind_us;
	Hv__GuestHeartbeat beat, told_beat;
	uint32_t own_resets, told_own; /* by its own devices */
	bool idle, told_idle, told_back;
	Hv__GuestTrouble told_trouble;
	uint64_t gen; /* of its looks */
};

/* One VM on one host. */
struct domain {
	uint32_t units[SIM_NAMED_DEVICES], units_asked[SIM_NAMED_DEVICES]; /* (vms_units.h) */
	struct sim_guest guest;
	enum dom state;
	bool whole;	    /* INCOMING: all of its memory has arrived */
	bool outdated;	    /* INCOMING, whole: its source ran on since */
	bool arrived;	    /* hypervisord saw it arrive, and says INCOMING until it runs */
	bool stray;	    /* started, moved or let run by a person at the console: not our sin */
	bool left;	    /* absent by migration, as libvirt's log has it */
	bool unplanned;	    /* a person put it there: nobody reckoned with it */
	bool owed;	    /* it ran here, and nobody has proof of its end yet: I2 */
	bool deaf;	    /* the guest does not heed a shutdown */
	bool stalled;	    /* waits for its storage: no call about it returns */
	bool create_lost;   /* a call to create it is in libvirtd, and who made it is gone */
	hv_op_id reboot_op; /* which has asked its guest to restart: outlives hypervisord */
	hv_op_id obeyed_op; /* for which its guest has restarted last */
	bool rebooted;	    /* the guest has, since it was asked */
	unsigned disks, start_disks; /* has now; is to be started with (vms_devices.c) */
	bool finds_overlays;	     /* before it is started */
	bool restores;		     /* its start reads the memory file */
	uint64_t register_until_us;  /* hypervisord does not yet take its absence for proven */
	/* Of a disk that moves (vms_task_move.c): */
	enum { MIRROR_NONE, MIRROR_READY, MIRROR_PIVOTED } mirror;
};

/* A VM's latest complete memory file. */
struct memory_file {
	hv_op_id op;   /* which wrote it; 0: there is none */
	bool outdated; /* the guest has run since */
};

#define STORAGES 2 /* that VMs have their disks on */

/* One host's hypervisor layer. */
struct hyper {
	bool hung;     /* libvirtd answers nothing */
	bool down;     /* libvirtd is not there */
	bool hvd_down; /* hypervisord is not there */
	uint64_t life; /* of libvirtd: calls and migrations of an earlier one are over */
	bool bad;      /* hypervisord has said so */
	bool storage_bad[STORAGES], storage_hangs[STORAGES], storage_lasts[STORAGES];
	bool storage_bare[STORAGES]; /* not mounted: VMs that run have their files open */
	bool mains_lost;	     /* its power went by itself, and with it what shares it */
	bool outlet_off[2];	     /* a host with two power supplies */
	bool fence_cut;		     /* no agent that runs here reaches a fence device */
};

enum device_kind {
	DEVICE_BMC,	   /* good */
	DEVICE_BMC_SHARED, /* dead when its host's power is */
	DEVICE_OUTLET_A,   /* of two: the host is off when both are */
	DEVICE_OUTLET_B,
	DEVICE_LIAR,	/* accepts `off` and leaves the host on; its status says so */
	DEVICE_GARBAGE, /* its answers mean nothing */
	DEVICE_HANGS,	/* until the agent is killed */
	DEVICE_SLOW,
};
#define WIRED_AWAY 99 /* it is off, and stays so */
struct device {
	enum device_kind kind;
	uint32_t level, timeout_s, delay_s, delay_random_s;
	bool waited;	       /* the cluster is told that its success is not seen */
	bool require_seen;     /* and that its level is no proof then */
	bool unfence;	       /* its `on` is needed after each boot */
	uint64_t told_on_boot; /* the host's boot in which it was last told so */
	char name[16];
	bool broken;	  /* for a while */
	hv_node_id wired; /* it is the BMC of this host, 0: of its own, WIRED_AWAY: of none here */
};

/* A job that hypervisord or a fence agent works on. */
enum call_phase { CALL_WAITS, CALL_BEGUN, CALL_ANSWERS };
struct outcome {
	enum hv_rc rc;
	Hv__Observed observed;
	hv_node_id fenced;
	Hv__Power power;    /* what a fence device says of its host */
	hv_node_id machine; /* the host whose UUID the device tells; 0: none */
};
struct call {
	bool used, cancelled, superseded, orphan;
	bool checks_target;
	bool handed_over; /* a start that libvirtd works on: it is too late to cancel it */
	enum call_phase phase;
	uint32_t gen; /* of the slot: timers of an earlier use are void */
	hv_node_id host;
	uint64_t powers, incarnation; /* of the host and of the process that asked */
	hv_op_id op, parent;
	uint32_t attempt;
	enum op_kind kind;
	int vm;
	hv_node_id target, victim;
	uint32_t flags, timeout_s;
	int device;
	uint64_t began_us;		/* CLOCK_MONOTONIC of the host */
	uint64_t asked_us, deadline_us; /* simulated time */
	struct outcome out;
	Hv__Power found; /* by a fence device, before it switched */
};

/* libvirt's migration, protocol version 3, peer to peer. */
enum move_phase { MOVE_BEGIN, MOVE_PREPARE, MOVE_PERFORM, MOVE_FINISH, MOVE_CONFIRM };
struct move {
	bool used, cancel;
	bool hot;	 /* by a person, without VIR_MIGRATE_PAUSED */
	bool was_paused; /* and stays so */
	bool given_up; /* by the cluster, whose source is lost: what arrives is not reckoned with */
	uint32_t gen;
	enum move_phase phase;
	int vm;
	hv_node_id src, dst;
	uint64_t src_powers, dst_powers, src_life, dst_life, silent_us;
	uint64_t sends_us, sent_us; /* when PERFORM began, and when it is to end */
};

/* What happened to QEMUs, for whoever wants to know afterwards. */
enum vms_event_kind {
	VMS_START_TRIED, /* by the cluster; ok: it runs */
	VMS_STARTED,
	VMS_STOPPED, /* of itself or asked */
	VMS_MOVE_TRIED,
	VMS_MOVED, /* gone from `host`, whole on `other` */
	VMS_RESUMED,
	VMS_PAUSED,
	VMS_RESET,  /* its guest; ok: not by an administrator */
	VMS_FENCED, /* vm -1: `host` was switched off by `other`; not ok: it was off */
};
struct vms_event {
	uint64_t at_us;
	enum vms_event_kind kind;
	int vm;
	hv_node_id host, other;
	bool ok;
};

#endif
