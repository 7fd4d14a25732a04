/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * law_priv.h - what the parts of the law (law.h) have in common.
 *
 *   law_main.c     the command line, the names of cases, and the list of pairs
 *   law.c          one case from boot to verdict
 *   law_rack.c     the clusters, and the truth about their hosts
 *   law_steps.c    states and events
 *   law_views.c    the shipped views, fed as clusterd feeds them
 *   law_guests.c   G1 with its exceptions, and G2
 *   law_status.c   G3
 *   law_what_if.c  G4
 *   law_advice.c   G5
 *   law_trial.c    dry runs against real commands, which law_commands.c makes
 */
#ifndef HV_TESTS_SIM_LAW_PRIV_H
#define HV_TESTS_SIM_LAW_PRIV_H

#include "clusterd/requests/quorum_force.h"
#include "proto/message.h"
#include "tests/sim/law.h"
#include "tests/sim/vms_probes.h"

#define LAW_HOSTS 4
#define LAW_VMS (2 * LAW_HOSTS)
#define LAW_STEPS 5
#define LAW_COMMANDS 57 /* in a case; odd, so that the rows take turns from case to case */
#define LAW_NAME_MAX 200
#define LAW_FOR_GOOD_US (1000000 * SEC)

struct law;

struct law_cluster {
	const char *name;
	size_t hosts;
	bool bmcs, witness, disk_witness;
};
#define LAW_CLUSTERS 5
extern const struct law_cluster law_clusters[LAW_CLUSTERS];

enum law_flag {
	STEP_STATE = 1 << 0,	  /* a standing state; the others are events */
	STEP_LEAVES_OFF = 1 << 1, /* its host is off afterwards */
	STEP_FAILS_HOST = 1 << 2, /* the guests of its host may stop (G1) */
	STEP_LOSES_HOST = 1 << 3, /* protected guests must fail over (G2) */
	STEP_PASSES = 1 << 4,	  /* a daemon is back within seconds (G2) */
	STEP_IS_FRESH = 1 << 5,	  /* the next step follows at once */
	STEP_AT_BOOT = 1 << 6,	  /* only a case's first step */
	STEP_WITNESS = 1 << 7,	  /* only with a witness of either kind */
	STEP_ASKS_LOSS = 1 << 8,  /* `what-if lose` foretells it (G4) */
	STEP_ASKS_STORAGE = 1 << 9,
	STEP_RETURNS = 1 << 10, /* the only event of a host that is off */
};
struct law_kind {
	const char *name;
	unsigned flags;
	bool (*applies)(struct law *l, const struct host *h);
	void (*happen)(struct law *l, struct host *h);
};
extern const struct law_kind law_kinds[];
extern const size_t law_n_kinds;

static inline bool law_kind_fits(const struct law_kind *k, const struct law_cluster *c)
{
	return !(k->flags & STEP_WITNESS) || c->witness || c->disk_witness;
}

struct law_step {
	const struct law_kind *kind;
	hv_node_id host;
};
struct law_case {
	const struct law_cluster *cluster;
	uint64_t seed;
	struct law_step steps[LAW_STEPS];
	size_t n_steps;
};
struct law_plan {
	const struct law_case *cases; /* by number, from 1; NULL: the number seeds a sequence */
	bool tries_commands;	      /* in place of the sequence's further steps */
};

/* What `status` has warned of, on the hosts that could be asked. */
enum law_warning {
	WARNS_NO_SPARE = 1 << 0, /* may_lose is 0 on every host */
	WARNS_APART = 1 << 1,	 /* or lost, or `status` gets no answer there */
	WARNS_PROBES_LOST = 1 << 2,
	WARNS_LAST_HOST = 1 << 3,
};
/* The moment before a step. */
struct law_before {
	size_t n_log;
	hv_node_id works_on[LAW_VMS]; /* 0: the guest does not work */
	bool protected[LAW_VMS];
	bool deciding[LAW_HOSTS];
	unsigned warnings[LAW_HOSTS]; /* about each host */
};

/* What clusterd keeps for its views. */
struct law_daemon {
	uint64_t incarnation, mark;
	bool has_decided; /* since its start */
	struct node_set last_members;
	struct quorum_force force;
	unsigned unheard_s[LAW_HOSTS], needs_both_s, unwitnessed_s;
};
struct law_host {
	uint64_t powers;
	bool failed, lost_storage, was_reset; /* in this step */
	unsigned lacked; /* bits of the exceptions that have held in this step */
	bool is_last;	 /* of two: it has run all guests alone since the other went off */
	bool has_joined; /* since its boot; before that it sends no probes */
	bool cut;
	uint64_t storage_bad_us;
	struct law_daemon daemon;
};
struct law {
	struct sim s; /* first: law_of() */
	struct sim_options options;
	struct law_case c;
	struct law_host hosts[LAW_HOSTS];
	const struct law_step *step; /* in `c`: the latest that has begun */
	int n_vms;
	int crashed; /* the guest that this step has crashed; -1: none */
	bool witness_lost, disarmed;
	bool doubted; /* the latest what-if has named a fault that the state lacks, or its end */
};

static inline struct law *law_of(struct sim *s)
{
	return (struct law *)s;
}

static inline struct law_host *law_host(struct law *l, const struct host *h)
{
	return &l->hosts[h->id - 1];
}

static inline struct keeper *law_keeper(struct law *l, const struct host *h)
{
	return &vms_of(&l->s)->probes->hosts[h->id - 1];
}

static inline bool law_follows_return(const struct law *l)
{
	return l->step && l->step > l->c.steps && (l->step[-1].kind->flags & STEP_IS_FRESH);
}

#define LAW_EACH_HOST(l, h) for (struct host *h = (l)->s.hosts; h < (l)->s.hosts + (l)->s.n; h++)

/* law_main.c */
void law_case_name(const struct law_case *c, char name[LAW_NAME_MAX]);

/* law_rack.c */
void law_rack_begin(struct law *l); /* until all guests work */
void law_wait(struct law *l, uint64_t us);
struct host *law_host_named(struct law *l, const char *name); /* NULL: none */
bool law_linked(struct law *l, const struct host *a, const struct host *b);
bool law_daemons_run(const struct host *h); /* corosync and clusterd */
bool law_keeper_runs(struct law *l, const struct host *h);
bool law_is_well(struct law *l, const struct host *h);
struct host *law_runs_on(struct law *l, int vm);  /* NULL: nowhere */
struct host *law_works_on(struct law *l, int vm); /* it also has its storage */

/* law_steps.c: what the steps and the advice share */
void law_switch_off(struct law *l, struct host *h);
void law_switch_on(struct law *l, struct host *h);
void law_cable(struct law *l, struct host *h, bool cut);
void law_come_back(struct law *l, struct host *h); /* its power, cable, corosync and clusterd */
void law_witness(struct law *l, bool lost);
void law_restart_clusterd(struct law *l, struct host *h);
void law_restart_corosync(struct law *l, struct host *h);
void law_restart_keeper(struct law *l, struct host *h);
void law_restart_libvirtd(struct law *l, struct host *h);
void law_arm(struct law *l, struct host *at, bool disarm);
void law_resume(struct law *l, struct host *at, struct host *h);

/* law_views.c. The host's clusterd must run. The caller frees the answers. */
struct law_view {
	struct view v;
	struct vote_info votes;
	struct progress progress;
};
void law_view(struct law *l, struct host *h, struct law_view *ret);
Hv__ControlResponse *law_ask_status(struct law *l, struct host *h, Hv__ControlResponse **ret_vms);
void law_daemon_look(struct law *l, struct host *h); /* each second */
void law_force(struct law *l, struct host *h, struct host *off);

/* law_guests.c */
void law_look_before(struct law *l, struct law_before *ret);
struct host *law_stopped_on(struct law *l, const struct law_before *b,
			    int vm);			  /* NULL: it has not */
void law_note_lacks(struct law *l, const struct host *h); /* after each change */
void law_check_stops(struct law *l, const struct law_before *b);
void law_check_mended(struct law *l, const struct law_before *b, const struct law_step *step);

/* law_status.c */
void law_check_status(struct law *l);

/* law_what_if.c. NULL: the step has no question, or no host answers. The caller frees. */
Hv__ControlResponse *law_ask_what_if(struct law *l, const struct law_step *step);
void law_check_what_if(struct law *l, const struct law_before *b, const Hv__WhatIfResponse *said);

/* law_commands.c. The caller frees. Every second `number` is the next row's. */
Hv__Command *law_command_of(struct law *l, struct prng *r, Hv__Command__BodyCase body);
Hv__Command *law_any_command(struct law *l, struct prng *r, uint64_t number);

/* law_trial.c */
void law_try_commands(struct law *l, struct prng *r, uint64_t seed);

/* law_advice.c */
void law_follow_advice(struct law *l);

#endif
