/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * query.h - what clusterd asks the state about other sites and replicas (doc/internals/replica.md).
 *
 * PURE. Messages are on the heap (proto/message.h), and the caller frees them.
 */
#ifndef HV_RESOURCE_CONTROLLER_REPLICA_QUERY_H
#define HV_RESOURCE_CONTROLLER_REPLICA_QUERY_H

#include "proto/replicaduty.pb-c.h"
#include "resource/state/cluster.h"
#include "resource/state/replica.h"

#define REPLICA_SEEN_MAX 100 /* in one report: they fit with the longest problems */
#define SITE_ASK_S 2

/* ---- for other sites */
/* Is there a site or a token, so that the port has to be open? */
bool sites_listen(const struct cluster *c);
/* The name of the site of that host; NULL: it is none of a paired site. */
const char *site_of_caller(const struct cluster *c, const void *ca, size_t len, const char *host);
/* Has the command the id and the secret of a token? */
bool site_token_is_known(const struct cluster *c, const Hv__SiteAdd *cmd);
/* One page, with the VMs after that UUID. The addresses of the hosts are left to the caller. */
Hv__SiteWord *site_word(const struct cluster *c, const char *site, const char *after);
/* Without `xml`. NULL: that VM is not offered to that site. */
Hv__ReplicaOffer *replica_offer(const struct cluster *c, const char *site, const char *uuid);
/* Does that site's copy stay from a former replication that the site has ended, and suit a new one? */
bool replica_is_reusable(const struct vm *vm, const struct peer_site *s);

/* ---- for the coordinator */
/* The sites that it asks. */
size_t site_peer_count(const struct cluster *c);
Hv__ReplicaPeer *site_peer_at(const struct cluster *c, size_t i);
/*
 * The event for an answer with all its pages, or else for `problem`. It is valid and fits in the log,
 * whatever the word has; the next answer brings the rest. NULL: nothing is new.
 */
Hv__SiteHeard *site_news(const struct cluster *c, const char *site, uint64_t asked_at,
			 const Hv__SiteWord *word, const char *problem);
/* The grant for a plan, if that VM's offer is to be fetched and answered now; else NULL. */
Hv__KeepDuty *replica_wanted(const struct cluster *c, const char *site,
			     const Hv__ReplicaWord *word);

/* ---- for views */
/* Why a tag of site `s` does not begin the VM's replication. "": that passes by itself. NULL: it does. */
const char *replica_tag_obstacle(const struct cluster *c, const struct vm *vm,
				 const struct peer_site *s);

/* ---- for each host */
/* Does the VM's start need the other site's word, once this site may have missed a failover? */
bool replica_waits_after_outage(const struct cluster *c, const struct vm_replica *r);
/* The VMs for which a host may have a duty. */
size_t replica_vm_count(const struct cluster *c);
const struct vm *replica_vm_at(const struct cluster *c, size_t i);
/* Without `xml`. NULL: that node has none. */
Hv__ReplicaDuty *replica_duty(const struct cluster *c, const struct vm *vm, hv_node_id node);
/* The same for the job of a migration via the VM's copy. */
Hv__ReplicaDuty *copy_migration_duty(const struct cluster *c, const struct vm *vm);
/* Does a step wait for this report, so that it is to be proposed at once? */
bool replica_seen_is_awaited(const struct cluster *c, hv_node_id node, const Hv__ReplicaSeen *seen);

#endif
