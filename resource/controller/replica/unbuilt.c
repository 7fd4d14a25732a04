/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refuses what is not built yet. */
#include "resource/controller/admin.h"
#include "resource/controller/replica/query.h"

#define UNBUILT(member, Type) \
	struct answer admin_##member(struct cluster *c, const char *actor, const Hv__##Type *cmd) \
	{ return (struct answer){.rc = HV_REFUSED}; }
UNBUILT(site_token_add, SiteTokenAdd)
UNBUILT(site_add, SiteAdd)
UNBUILT(site_set, SiteSet)
UNBUILT(site_remove, SiteRemove)
UNBUILT(replica_add, ReplicaAdd)
UNBUILT(replica_set, ReplicaSet)
UNBUILT(replica_remove, ReplicaRemove)
UNBUILT(replica_switch, ReplicaSwitch)
UNBUILT(replica_accept, ReplicaAccept)

bool sites_listen(const struct cluster *c) { return false; }
size_t site_peer_count(const struct cluster *c) { return 0; }
Hv__ReplicaPeer *site_peer_at(const struct cluster *c, size_t i) { return NULL; }
const char *site_of_caller(const struct cluster *c, const void *ca, size_t len, const char *host) { return NULL; }
Hv__SiteWord *site_word(const struct cluster *c, const char *site, const char *after) { return NULL; }
Hv__ReplicaOffer *replica_offer(const struct cluster *c, const char *site, const char *uuid) { return NULL; }
Hv__SiteHeard *site_news(const struct cluster *c, const char *site, uint64_t asked_at, const Hv__SiteWord *word, const char *problem) { return NULL; }
Hv__KeepDuty *replica_wanted(const struct cluster *c, const char *site, const Hv__ReplicaWord *word) { return NULL; }
size_t replica_vm_count(const struct cluster *c) { return 0; }
const struct vm *replica_vm_at(const struct cluster *c, size_t i) { return NULL; }
Hv__ReplicaDuty *replica_duty(const struct cluster *c, const struct vm *vm, hv_node_id node) { return NULL; }
bool replica_seen_is_awaited(const struct cluster *c, hv_node_id node, const Hv__ReplicaSeen *seen) { return false; }
