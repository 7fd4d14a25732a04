/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage_told.h - the faults of storage on this host and what it sees of each storage, as
 * hypervisord has reported them last, in the form of the events that tell the cluster.
 */
#ifndef HV_CLUSTERD_MIRRORS_STORAGE_TOLD_H
#define HV_CLUSTERD_MIRRORS_STORAGE_TOLD_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

struct storage_told {
	bool known;	       /* hypervisord has reported its storage */
	Hv__StorageSeen **bad; /* ascending path; as many as fit in an event */
	size_t n_bad;
	Hv__StorageSight **sights; /* ascending place */
	size_t n_sights;
	struct storage_return {
		char *path;
		uint64_t at_us;
	} *returns; /* faults that have ended lately */
	size_t n_returns;
	bool agrees;	       /* the state had all of them ... */
	uint64_t inventory;    /* ... at this cluster_inventory() ... */
	uint32_t level;	       /* ... this level ... */
	uint32_t warn_percent; /* ... and this setting */
};

void storage_told_take(struct storage_told *t, const Hv__HvStorage *said, uint64_t now_us);
void storage_told_done(struct storage_told *t);
/* How many items every host of the cluster can read. */
size_t storage_told_count(const struct storage_told *t, const struct cluster *c);
/* Does the state have the same faults of this host? Names are compared, texts are not. */
bool storage_told_same(const struct storage_told *t, const struct cluster *c, const struct node *n);
/*
 * The sights that the state lacks, as many as fit in an event. Returns their number. The caller frees
 * the list, not its items.
 */
size_t storage_told_news(struct storage_told *t, const struct cluster *c, const struct node *n,
			 Hv__StorageSight ***ret);
/* Has hypervisord looked at every storage of this host? */
bool storage_told_all(const struct storage_told *t, const struct cluster *c, const struct node *n);
/* As storage_is_reached() for this host, whatever the state knows, and for STORAGE_GRACE_US by now. */
bool storage_told_reaches(const struct storage_told *t, const struct cluster *c,
			  const struct vm *vm, uint64_t now_us);

#endif
