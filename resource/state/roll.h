/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * roll.h - the latest roll: an update of the hosts, one after the other.
 *
 * PURE, no policy: resource/controller/maintenance/roll.h changes it. Enums are stored as numbers.
 */
#ifndef HV_RESOURCE_STATE_ROLL_H
#define HV_RESOURCE_STATE_ROLL_H

#include "proto/ids.h"
#include "proto/log.pb-c.h"

#include <stdbool.h>
#include <stddef.h>

#define ROLL_ACTOR "the roll"
#define ROLL_OUTPUT_MAX 1500	 /* the end of what an update program has printed */
#define ROLL_TIMEOUT_MAX_S 86400 /* of an update, and of a host's return */
#define ROLL_SHUTDOWN_WAIT_S 600 /* a host that goes down waits so long for its update program */

/* A stopped roll may be continued. */
enum roll_state { ROLL_NONE, ROLL_RUNNING, ROLL_STOPPED, ROLL_CANCELLED, ROLL_DONE };

/* name, word, what happens to the current host */
#define ROLL_PHASE_LIST(X)                                                                         \
	X(CHECKING, "checking", "is checked before any host is touched")                           \
	X(WAITING, "waiting", "is next")                                                           \
	X(FORECASTING, "forecasting", "is checked for a place for each of its VMs")                \
	X(DRAINING, "draining", "is being drained")                                                \
	X(DRAINED, "drained", "is drained")                                                        \
	X(UPDATING, "updating", "runs its update program")                                         \
	X(REBOOTING, "rebooting", "reboots")                                                       \
	X(VERIFYING, "verifying", "has to be healthy for some seconds")                            \
	X(RESUMING, "resuming", "is done, and moves of VMs come to an end")                        \
	X(STAGING, "staging", "gets the drill's VMs")                                              \
	X(CONFIRMING, "confirming", "is checked once more")                                        \
	X(STRIKING, "striking", "is being taken away")                                             \
	X(RECOVERING, "recovering", "was taken away, and the drill's VMs start elsewhere")         \
	X(RETURNING, "returning", "has to be back, and healthy for a while")                       \
	X(CLEANING, "cleaning", "waits until the drill's VMs are deleted")
enum roll_phase {
#define X(name, word, meaning) ROLL_##name,
	ROLL_PHASE_LIST(X)
#undef X
};

enum roll_outcome { ROLL_HOST_PENDING, ROLL_HOST_DONE, ROLL_HOST_SKIPPED, ROLL_HOST_REFUSED };

struct roll_host {
	hv_node_id node;
	char *name;
	enum roll_outcome outcome; /* REFUSED: by a dry run */
	bool rebooted;
	bool reboot_left; /* its program has asked for a reboot, and the roll makes none */
	char *finding;	  /* of its latest check */
	char *output;	  /* of its update program */
};

/* The roll's changes to the host whose turn it is. */
struct roll_turn {
	bool drained; /* by the roll, which therefore resumes it */
	bool unsure;  /* an update or reboot was begun, and has not ended well */
	bool updated;
	char *boot; /* a reboot is due while the host has this boot id; NULL: none is */
	/* the host before its update, as it has to be again */
	uint32_t storages_lacking;
	bool had_watchdog;
	uint32_t unfit_limit; /* it could not start fewer VMs than this; 0: not counted */
};

#define DRILL_VMS_MAX 16 /* their definitions fit in one event */

struct drill_vm {
	char *storage, *uuid;
	bool made;     /* by the drill, which still has to delete it */
	bool deleting; /* that was begun, and is not tried again */
	hv_op_id op;   /* its latest task */
	uint64_t forecast_us, running_us;
	char *note;
};

/* Of a roll that is a drill (resource/controller/maintenance/drill.h). Times count from `struck_us`; 0: none. */
struct drill {
	struct content *order; /* the packed Drill; NULL: the roll is no drill */
	bool by_watchdog;
	bool trust_wiring, hosts_idle; /* as in the order */
	struct drill_vm vms[DRILL_VMS_MAX];
	size_t n_vms;
	uint64_t struck_us; /* when the host was to go */
	uint64_t lost_forecast_us, proven_forecast_us, lost_us, proven_us, back_us;
	uint32_t rc; /* of its first fault */
	char *fault;
};

struct roll {
	enum roll_state state;
	enum roll_phase phase;
	struct roll_host hosts[HV_MAX_NODES]; /* in their order */
	size_t n_hosts;
	uint32_t at;	  /* whose turn it is */
	uint32_t checked; /* CHECKING: who is being checked */
	struct roll_turn turn;
	Hv__RollReboot reboot;
	bool restart_vms; /* VMs that cannot move live may be shut down for it */
	bool stop_tied;	  /* those that no other host can run may be down meanwhile */
	bool dry_run;
	uint32_t update_timeout_s, host_timeout_s;
	bool ending;	      /* cancelled, and the current host is being finished */
	hv_op_id op, step_op; /* its own, which is kept when it has ended; the current host's */
	uint64_t deadline_us; /* of the phase */
	uint64_t timer_us;    /* of a condition that has to last */
	uint32_t rc;	      /* why it has stopped */
	char *cause;
	struct drill drill;
	/* derived: */
	bool still; /* in a forecast's copy of the state, where the roll does not go on */
};

struct cluster;
const struct roll *cluster_roll(const struct cluster *c);
/* The host that the present phase is about; NULL: none. */
const struct roll_host *roll_current(const struct roll *r);
/* Is a drill of this host running, in that phase? */
bool drill_is_at(const struct roll *r, hv_node_id node, enum roll_phase phase);
bool drill_has_made(const struct roll *r, const char *uuid);

const char *roll_state_name(enum roll_state state);
const char *roll_phase_name(enum roll_phase phase);
const char *roll_phase_meaning(enum roll_phase phase);
const char *roll_outcome_name(enum roll_outcome outcome);

#endif
