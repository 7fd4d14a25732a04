/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replica.h - the replicated part of other sites and of replicas (doc/internals/replica.md). PURE.
 *
 * A *peer site* is another cluster; site.h is about the shutdown of this one.
 */
#ifndef HV_RESOURCE_STATE_REPLICA_H
#define HV_RESOURCE_STATE_REPLICA_H

#include "base/text.h"
#include "proto/ids.h"
#include "proto/log.pb-c.h"
#include "resource/state/set.h"

#include <stdbool.h>

#define SITES_MAX 8
#define REPLICAS_MAX 1000 /* of a cluster; each has a process, and is in each word */
#define SITE_TOKENS_MAX 16
#define SITE_TAGS_MAX 16      /* whose VMs are replicated to one site */
#define SITE_ADDRESSES_MAX 32 /* of a site, and of one of its hosts */
#define SITE_NOTES_MAX (2 * REPLICAS_MAX)
#define REPLICA_LIST_MAX 32 /* storages, bridges or disks in a grant or in a VM's settings */
#define REPLICA_BYTES_MAX (UINT64_C(1) << 52) /* of one VM; the sum of all does not overflow */
#define REPLICA_DISKS_TEXT_MAX 160	      /* of a list of disks in a report or a word */
#define REPLICA_INTERVAL_S 30
#define REPLICA_INTERVAL_MIN_S 10
#define REPLICA_INTERVAL_MAX_S 86400
/* In place of a last round: the receiver's own disks count, after a discard or a refused handover. */
#define REPLICA_NO_ROUND UINT64_MAX

#define ROLE(name) HV__REPLICA_ROLE__REPLICA_##name

struct cluster;
struct vm;

struct site_host {
	char *name;
	char **addresses;
	size_t n_addresses;
};

/* As SiteGrant. */
struct site_grant {
	char **storages;
	size_t n_storages;
	uint64_t quota_bytes;
	char **bridges;
	size_t n_bridges;
};

struct site_token {
	char *id, *secret;
	char *name; /* "": that of the other cluster */
	uint64_t until_us;
	struct site_grant grant;
	char *ca; /* of the site that has used it; NULL: none has */
};

/* A word on a link that has no replica here: a refused offer, or what is left of a `replica remove`. */
struct site_note {
	char *uuid, *link, *name;
	uint64_t term; /* in which it was taken; 0: it was not, or that was heard */
	char *refusal;
	uint64_t retry_us;	   /* the offer is looked at again then; 0: now */
	struct vm_replica *former; /* until the other site has acknowledged the end; NULL: none */
	size_t n_former;	   /* 0 or 1 */
};

struct peer_site {
	char *name;
	char *ca; /* hexadecimal */
	char *cluster, *version;
	struct site_host *hosts;
	size_t n_hosts;
	char **addresses;
	size_t n_addresses;
	struct site_grant grant;
	uint64_t used_bytes;
	uint64_t paired_index; /* of the latest pairing */
	/* of the latest answer; questions that were sent before do not count */
	uint64_t heard_index;
	char *problem;	    /* why it does not answer; NULL: it does */
	uint64_t since_us;  /* since when it does, or does not */
	bool told;	    /* the journal has said that it does not */
	bool ended;	    /* by the other site */
	uint64_t forget_us; /* not 0: ended here; the other site is told so until then */
	uint32_t without_room;
	bool filters;		 /* it has the firewall */
	uint64_t rules_hash;	 /* of the rules that it has sent, as far as they applied */
	struct site_note *notes; /* ascending uuid */
	size_t n_notes;
	struct site_tag *tags; /* ascending */
	size_t n_tags;
};

struct peer_sites {
	struct peer_site *peers; /* oldest first */
	size_t n_peers;
	struct site_token *tokens;
	size_t n_tokens;
	/* derived: */
	struct set vms;	   /* that have a struct vm_replica, by uuid */
	struct set copied; /* that have a struct host_copy, by uuid */
	bool still;	   /* in a forecast: nothing is begun */
};

struct replica_map {
	char *from, *to;
	bool
	    given; /* a bridge's, by `replica set` at this site; else it may be the other one's, inverted */
};

/* As ReplicaSettings, but the maps always lead from this site to the other one. */
struct replica_settings {
	uint32_t interval_s;
	uint64_t bytes_per_s;
	char **skipped_disks;
	size_t n_skipped_disks;
	struct replica_map *storages;
	size_t n_storages;
	struct replica_map *bridges;
	size_t n_bridges;
	bool paused, starts_unasked;
};

/* VMs with this tag are replicated to a site, at first with these settings. */
struct site_tag {
	char *tag;
	struct replica_settings settings;
};

struct vm_replica {
	char *site, *ca; /* the site may be gone, and its name another one's */
	char *link;
	uint32_t role; /* Hv__ReplicaRole; NONE: ended, and `sender` removes the bitmaps */
	uint64_t term;
	uint64_t role_us;
	uint64_t since_index; /* of its creation */
	bool origin;	      /* `replica add` was given at this site */
	bool offered;	      /* the other site has never said that it has the copy */
	bool removed;	      /* ended at this site */
	struct replica_settings settings;
	uint32_t resyncs;
	/* the other site's latest word */
	uint64_t heard; /* its hash; 0: the next one is new in any case */
	bool absent;	/* it does not have the VM */
	uint32_t their_role;
	uint64_t their_term, their_round;
	bool their_started;
	char *their_problem;
	/* passing the VM on */
	hv_op_id op;	/* a client waits for this operation; several VMs may share it */
	uint64_t round; /* COPY: given away with this round. TAKING_OVER: expected; 0: unplanned */
	char *refusal;	/* COPY: why it has given the VM back */
	uint64_t former_round; /* an unplanned TAKING_OVER: `round`, should it be called off */
	bool started;	       /* is meant to run, while it may not */
	bool stay_stopped;     /* in this failover */
	bool forced;	       /* this failover takes a copy in doubt */
	bool start_due;	       /* when the others of its site are taken over, too */
	bool arrived;	       /* has not run here since it was taken over */
	uint64_t waits;	   /* the index of an outage, after which the other site has not answered */
	uint64_t waits_us; /* since when */
	bool waits_told;
	/* duties */
	hv_node_id sender, keeper;
	bool releasing;		/* the keeper's duty is withdrawn */
	uint64_t serial;	/* as in ReplicaDuty */
	uint64_t situation;	/* a hash of all that changes the serial */
	uint64_t keeper_serial; /* the keeper's earlier reports are of another role or hold */
	bool confirmed;
	bool last_whole;       /* HANDING_OVER: the copy has the last round */
	bool closed;	       /* the copy's disks are plain files, */
	uint64_t closed_round; /* with this last round */
	bool hold, want_frozen, held, held_frozen;
	uint64_t held_wall_ms; /* the date of the round that is held */
	uint64_t frozen_us;    /* when a frozen round was asked for last */
	/* the copy, as its sender or keeper has reported */
	bool whole;
	char *damage;  /* why it is no longer whole; NULL: it is, or never was */
	bool in_doubt; /* copy_doubt.h */
	/* Since its latest whole round, the sender has found a disk of the VM damaged or unreadable. */
	bool source_damaged;
	uint64_t age_ms, age_us, age_wall_ms; /* its age at that cluster time and date */
	uint64_t whole_s;		      /* as in KeepDuty; 0: it was not whole then */
	uint32_t permille;
	bool comparing;
	uint64_t progress_us; /* of the latest change of `permille` */
	uint64_t sent_bytes, disk_bytes;
	uint64_t counted_bytes; /* the latest `disk_bytes` that fitted in the quota */
	char *problem;
	uint64_t problem_us;		    /* since when there has been one */
	bool late;			    /* the journal has said that it is behind */
	char *copied_disks, *lacking_disks; /* as in ReplicaSeen, of the latest whole round */
	/* the round after a stop (controller/replica/last_round.h) */
	bool has_all_writes; /* the other site has it */
	uint64_t awaited_us; /* since when a shutdown waits for it; 0: none does */
	/* test failovers */
	uint64_t tested_s;
	char *test_vm; /* a UUID; NULL: none */
	bool test_counted;
	bool test_named; /* the test's disks are known to be named after that UUID */
};

/* Is the VM a copy, which a keeper may write to? */
static inline bool role_receives(uint32_t role)
{
	return role == ROLE(COPY) || role == ROLE(TAKING_OVER);
}

static inline bool role_sends(uint32_t role)
{
	return role == ROLE(SOURCE) || role == ROLE(HANDING_OVER);
}

static inline bool role_may_run(uint32_t role)
{
	return role == ROLE(NONE) || role == ROLE(SOURCE) || role == ROLE(TAKEN);
}

/* Of a copy: do its disks stay as they are? */
static inline bool replica_is_readable(const struct vm_replica *r)
{
	return r->held || r->closed;
}

const char *replica_role_name(uint32_t role);
const struct peer_sites *cluster_peer_sites(const struct cluster *c);
/* Both also find a site that was removed here. NULL: there is none. */
const struct peer_site *cluster_peer_site(const struct cluster *c, const char *name);
const struct peer_site *cluster_peer_site_by_ca(const struct cluster *c, const char *ca);
const struct site_note *site_note_find(const struct peer_site *s, const char *uuid);
bool site_is_paired(const struct peer_site *s); /* NULL is not */
struct trashed_vm;
/* The site of its replication; NULL: it had none, or that pairing has ended. `t` may be NULL. */
const struct peer_site *trashed_vm_site(const struct cluster *c, const struct trashed_vm *t);
/* The first of a list's tags that is replicated, and its site. NULL: there is none. */
const struct site_tag *site_tag_find(const struct cluster *c, const char *tags,
				     const struct peer_site **ret_site);

/* NULL: the VM is not replicated. */
const struct vm_replica *vm_replica(const struct vm *vm);
/* NULL also where the replica is of another site. */
const struct vm_replica *vm_replica_at(const struct vm *vm, const struct peer_site *s);
bool vm_is_replica_copy(const struct vm *vm);
/* Has either site ended the replication, or the pairing? */
bool replica_has_ended(const struct cluster *c, const struct vm_replica *r);
/* Has the other site taken the VM, and this one's role does not say so yet? */
bool replica_is_overtaken(const struct vm_replica *r);
uint32_t replica_interval_s(const struct vm_replica *r);
/* The age of the copy at cluster time `now_us`, which may be later than the state's. */
uint64_t replica_age_ms(const struct cluster *c, const struct vm_replica *r, uint64_t now_us);
/* The age from which a copy counts as behind. */
uint64_t replica_late_ms(const struct vm_replica *r);
/* The cluster time from which it does at any age, because its rounds keep failing; 0: they do not. */
uint64_t replica_failing_us(const struct cluster *c, const struct vm_replica *r);
bool replica_is_behind(const struct cluster *c, const struct vm_replica *r, uint64_t now_us);

/* Messages on the heap (proto/message.h). `inverted`: the maps lead to this site. */
Hv__ReplicaSettings *replica_settings_message(const struct replica_settings *s, bool inverted);
Hv__ReplicaMap *replica_map_message(const char *from, const char *to);
Hv__SiteGrant *site_grant_message(const struct site_grant *g);
Hv__SiteHost *site_host_message(const struct site_host *h);

/* ---- for resource/ */

void peer_sites_init(struct peer_sites *s);
void peer_sites_done(struct peer_sites *s);
/* Takes the VM's replica into the books, or out of them. */
void replica_index(struct cluster *c, struct vm *vm, bool add);
struct vm_replica *replica_make(struct cluster *c, struct vm *vm, const struct peer_site *s,
				const char *link);
void replica_forget(struct cluster *c, struct vm *vm);
void replica_set_keeper(struct cluster *c, struct vm *vm, hv_node_id node);
/* The copy had this age at cluster time `at_us`. */
void replica_set_age(const struct cluster *c, struct vm_replica *r, uint64_t age_ms,
		     uint64_t at_us);
/* Each replaces the former contents with a copy of the message. */
void replica_settings_set(struct replica_settings *s, const Hv__ReplicaSettings *m, bool inverted);
void site_grant_set(struct site_grant *g, const Hv__SiteGrant *m); /* NULL: nothing */
void site_hosts_set(struct peer_site *s, Hv__SiteHost *const *hosts, size_t count);
/* An empty one, in the place of a former one of that VM. NULL: there are too many. */
struct site_note *site_note_make(struct peer_site *s, const char *uuid, const char *link,
				 const char *name);
void site_note_forget(struct peer_site *s, const char *uuid);

#endif
