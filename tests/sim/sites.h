/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sites.h - two brains that replicate VMs to each other: `hvsim sites`.
 *
 * The brains are the shipped ones. Each site's log is a function call, and hosts, senders, keepers
 * and the line are models. A disk is the number of the latest write that it has.
 */
#ifndef HV_TESTS_SIM_SITES_H
#define HV_TESTS_SIM_SITES_H

#include "resource/brain.h"
#include "resource/controller/replica/query.h"
#include "resource/state/action.h"
#include "tests/sim/prng.h"

#define SITE_HOSTS 3
#define SITE_VMS 3
#define TICK_US (500 * HV_US_PER_MS)

/* A vm-replica, with the duty that its host has seen last. */
struct program {
	Hv__ReplicaDuty *duty;
	bool viewing, read; /* sender: it has a view of the disks; it has sent a stopped VM's */
	uint64_t view, view_us, next_us;
	uint64_t whole_us, last_round;
	bool closed; /* keeper */
	uint64_t said_us;
};

struct site_host_sim {
	enum { HOST_UP, HOST_CUT, HOST_OFF } state; /* cut off, it goes on with what it does */
	bool member;
	uint64_t boot, seq, back_us;
	Hv__Observed runs[SITE_VMS];
	struct program programs[SITE_VMS];
};

struct site_disk {
	uint64_t version;
	bool whole;
	uint64_t term, moment_us, last_round; /* of the latest whole round */
	bool kept_as_is;		      /* since an unplanned failover */
	bool must_ask;	   /* the other site had taken the VM when this one came back */
	bool added_again;  /* and the other site has not taken that offer */
	uint64_t added_us; /* of the latest `replica add` */
	uint64_t dated_us; /* `added_us`, if the disks were discarded before its first round */
	uint32_t role;	   /* as after the former step */
};

struct site_sim {
	const char *name;
	uint8_t ca[32];
	struct cluster *c;
	struct site_host_sim hosts[SITE_HOSTS];
	struct site_disk disks[SITE_VMS];
	uint64_t off_us, back_us; /* the power is off since and until then; 0: it is on */
	uint64_t stood_us;	  /* for which cluster time has stood still */
	enum hv_rc rc;		  /* of the latest command */
	hv_op_id op;
	/* its question */
	uint64_t ask_us, answer_us, asked_at;
	Hv__SiteWord *answer;
};

struct sites_world {
	uint64_t seed, now_us, writes;
	struct prng prng;
	bool trace, faults;
	struct site_sim sites[2];
	uint64_t cut_until_us;
	struct {
		uint64_t latest;    /* the write that must not be lost */
		uint64_t synced_us; /* the moment of the latest whole round */
		bool unplanned; /* a failover was ordered, and the sites have not agreed since */
	} vms[SITE_VMS];
	uint64_t handovers, failovers, discards, rounds;
	uint64_t crossings; /* failovers that were heard of after a `replica remove` */
	char *failure;
};

extern const char *const site_vm_names[SITE_VMS], *const site_vm_uuids[SITE_VMS];

static inline struct site_sim *other_site(struct sites_world *w, const struct site_sim *s)
{
	return &w->sites[s == w->sites];
}

static inline const struct vm_replica *site_replica(const struct site_sim *s, int vm)
{
	return vm_replica(cluster_vm(s->c, site_vm_uuids[vm]));
}

static inline bool links_agree(const struct sites_world *w, int vm)
{
	const struct vm_replica *a = site_replica(&w->sites[0], vm);
	const struct vm_replica *b = site_replica(&w->sites[1], vm);

	return a && b && strcmp(a->link, b->link) == 0;
}

static inline bool line_works(const struct sites_world *w)
{
	return w->cut_until_us <= w->now_us && !w->sites[0].off_us && !w->sites[1].off_us;
}

/* ---- sites.c; 0: all seeds hold */
int sites_run(uint64_t first, uint64_t last, bool trace);

/* ---- sites_check.c */
void sites_fail(struct sites_world *w, const char *fmt, ...) _printf_(2, 3);
uint64_t site_now_us(const struct sites_world *w, const struct site_sim *s);
/* Applies the event, and checks the state. `host` 0: any that is up. */
void site_step(struct sites_world *w, struct site_sim *s, hv_node_id host, Hv__Event ev);
#define SITE_EVENT(w, s, host, BODY, member, message)                                              \
	site_step(w, s, host, (Hv__Event){.body_case = HV__EVENT__BODY_##BODY, .member = (message)})
#define SITE_COMMAND(w, s, BODY, member, message)                                                  \
	SITE_EVENT(w, s, 0, COMMAND, command,                                                      \
		   (&(Hv__Command){.base = PROTOBUF_C_MESSAGE_INIT(&hv__command__descriptor),      \
				   .actor = (char *)"root",                                        \
				   .body_case = HV__COMMAND__BODY_##BODY,                          \
				   .member = (message)}))
void sites_check(struct sites_world *w);
void sites_check_start(struct sites_world *w, struct site_sim *s, int vm);
/* The site has just stored the other one's present word. */
void sites_check_heard(struct sites_world *w, const struct site_sim *s);
/* Why the VM is not replicated as it should be (static); NULL: it is. */
const char *sites_unhealed(struct sites_world *w, int vm);

/* ---- sites_hosts.c */
void site_send_view(struct sites_world *w, struct site_sim *s, uint32_t outage_ms);
void site_host_off(struct site_host_sim *h);
void site_hosts_work(struct sites_world *w, struct site_sim *s);

/* ---- sites_programs.c */
void program_end(struct program *p);
void program_work(struct sites_world *w, struct site_sim *s, hv_node_id host, int vm);

#endif
