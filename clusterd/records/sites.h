/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sites.h - where a VM's record belongs, and which host writes it there. No I/O.
 *
 * A *site* is a folder with own disks of the VM, or one of its images in a pool.
 */
#ifndef HV_CLUSTERD_RECORDS_SITES_H
#define HV_CLUSTERD_RECORDS_SITES_H

#include "hypervisor/definition/kept.h"
#include "proto/record_kind.h"
#include "resource/state/cluster.h"

struct record_site {
	char *name;
	const struct storage *storage;
	char **disks;
	size_t n_disks;
	Hv__VmRecord__Role role;
	bool is_prefix; /* as in RecordOrder */
	bool is_ours;	/* this host writes there */
};

/* Begins as {0}, and is valid until the state changes. */
struct record_sites {
	struct record_site *at;
	size_t count;
};
struct record_sites record_sites_of(const struct cluster *c, const struct vm *vm,
				    const struct kept_list *kept, hv_node_id self);
void record_sites_done(struct record_sites *sites);
#define _cleanup_record_sites_ _cleanup_(record_sites_done)
/* NULL: the VM has no such site. */
struct record_site *record_site_find(const struct record_sites *sites, const char *name);

/* NULL: it is in none. */
const struct storage *storage_of_site(const struct cluster *c, const char *site);
bool storage_takes_records(const struct storage *s);
/* Do other hosts see the same files? */
bool storage_shares_records(const struct storage *s);

/* The record of that site, without secrets. It lacks only the cluster, the index and the date. */
Hv__VmRecord *record_for_site(const struct cluster *c, const struct vm *vm,
			      const struct record_site *site);

#endif
