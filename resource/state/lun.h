/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lun.h - the lock of a storage on shared LUNs, and its volumes' sizes and holds.
 *
 * PURE. doc/internals/lun.md has the rules. A host's *claims* are its locks and its holds. They
 * change often, so they are kept apart from the storage, on which forecasts and probes depend.
 */
#ifndef HV_RESOURCE_STATE_LUN_H
#define HV_RESOURCE_STATE_LUN_H

#include "resource/state/cluster.h"

/* Well above a storage's volumes: a host that dies may leave the record of a removed one. */
#define LUN_MAX_RECORDS 4096

struct lun_hold {
	hv_node_id node;
	bool writes;
};

struct lun_volume {
	uint64_t number, bytes;
	struct lun_hold *holds;
	size_t n_holds;
	uint64_t
	    write_holds; /* ever granted: whoever has checked the image sees that it is the same */
	bool is_cut_off; /* the last one has ended by a proof */
};

/* A host that has sent a request. */
struct lun_host {
	hv_node_id node;
	char *boot_id;	       /* to which its claims belong */
	uint64_t number;       /* of its latest request in that boot */
	uint64_t queued_index; /* it waits for the lock since this entry; 0: it does not */
	bool for_growth;
};

/* The most paths that a host has had, to all the storage's LUNs together. */
struct lun_paths {
	hv_node_id node;
	uint32_t count;
};

struct lun {
	char *storage;
	uint64_t serial;
	hv_node_id holder; /* of the lock; 0: it is free */
	uint64_t locked_us;
	uint64_t
	    blocked_us; /* since when the holder blocks growth (lun_blocker.h); 0: it does not */
	bool holder_resets; /* no device can fence the blocker, so it is to reset itself */
	struct lun_host *hosts;
	size_t n_hosts;
	struct lun_volume *volumes; /* ascending number */
	size_t n_volumes;
	struct lun_paths *paths;
	size_t n_paths;
	uint64_t paths_epoch; /* the entry that has dropped those; a count from before it is void */
	/* derived: */
	uint64_t hash; /* 0: it has changed */
};

size_t cluster_lun_count(const struct cluster *c);
const struct lun *cluster_lun_at(const struct cluster *c, size_t i);
/* These return NULL if there is none. `v` may be NULL. */
struct lun *cluster_lun(const struct cluster *c, const char *storage);
struct lun_host *lun_host(const struct lun *l, hv_node_id node);
struct lun_volume *lun_volume(const struct lun *l, uint64_t number);
Hv__LunMode lun_mode(const struct lun_volume *v, hv_node_id node);
uint32_t lun_count_holds(const struct lun *l, hv_node_id node);
/* 0: it is not known. */
uint32_t lun_path_count(const struct lun *l, hv_node_id node);
/* Does the host have more paths than the log knows of? `l` may be NULL. */
bool lun_paths_are_news(const struct cluster *c, const struct lun *l, hv_node_id node,
			const Hv__StorageSight *seen);
/* The state as this boot of the node is told it, with the result GRANTED. The caller frees it. */
Hv__LunAnswer *lun_describe(const struct cluster *c, const struct lun *l, hv_node_id node,
			    const char *boot_id, uint64_t volume);

/* ---- for the brain alone */
static inline void lun_touch(struct lun *l)
{
	l->hash = 0;
}
void lun_set_holder(struct cluster *c, struct lun *l, hv_node_id node, uint64_t now_us);
void lun_set_mode(struct lun *l, struct lun_volume *v, struct node *n, Hv__LunMode mode);
void lun_paths_seen(struct cluster *c, struct lun *l, hv_node_id node,
		    const Hv__StorageSight *seen);
void lun_recount_paths(const struct cluster *c, struct lun *l);
/* NULL: there are too many. */
struct lun_volume *lun_volume_make(struct lun *l, uint64_t number);
/* Both do nothing for a storage that needs no holds. */
void lun_storage_added(struct cluster *c, const struct storage *s);
void lun_storage_removed(struct cluster *c, const struct storage *s);
/* These need a proof that the boot has ended. The node also leaves the queue. */
void lun_free_claims(struct cluster *c, struct lun *l, struct node *n);
void luns_node_off(struct cluster *c, struct node *n);
void luns_forget_node(struct cluster *c, hv_node_id node);
/* After decoding: counts the nodes' claims. */
void luns_count(struct cluster *c);
/* NULL, or which invariant is broken. */
const char *luns_check(const struct cluster *c);

#endif
