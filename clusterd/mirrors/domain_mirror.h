/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * domain_mirror.h - what the hypervisor layer said last of each domain of this host, by uuid, and
 * what the cluster was told of it. A domain that is not in it is absent.
 */
#ifndef HV_CLUSTERD_MIRRORS_DOMAIN_MIRROR_H
#define HV_CLUSTERD_MIRRORS_DOMAIN_MIRROR_H

#include "proto/ids.h"
#include "proto/log.pb-c.h"

#include <stdbool.h>
#include <stddef.h>

struct mirror_item {
	char uuid[HV_UUID_LEN + 1];
	char name[HV_NAME_MAX + 1]; /* cut if it is longer: an unmanaged domain's */
	Hv__Observed observed;
	Hv__Cause cause;
	bool confirmed; /* used while an inventory is read */
	/* The next inventory may be older than the start: a VM that it lacks may exist. */
	bool starting;
	bool stopped_here; /* this host has told the run to stop, without an operation */
	bool ran;	   /* seen running since it was last absent */
	bool unreported;   /* the run has ended since domain_mirror_may_report() */
	bool restarting; /* a start without an operation is under way, so absence proves nothing */
	bool restarted;	 /* such a start has succeeded, and the cluster has yet to be told */
	/* the proposal in flight, and what the cluster was told last */
	uint64_t mark;
	bool told;
	Hv__Observed told_observed;
	uint64_t told_epoch;
	unsigned told_state;
	uint64_t told_us;
};

struct domain_mirror;
struct domain_mirror *domain_mirror_new(void);
void domain_mirror_free(struct domain_mirror *m);
/* A complete list: whatever is not in it is absent now. */
void domain_mirror_replace(struct domain_mirror *m, Hv__DomainSeen *const *domains, size_t count);
void domain_mirror_set(struct domain_mirror *m, const Hv__DomainSeen *seen);
/* NULL: the domain is absent, and nothing else is known. Valid until the mirror changes. */
struct mirror_item *domain_mirror_find(struct domain_mirror *m, const char *uuid);
bool domain_mirror_has(struct domain_mirror *m, const char *uuid); /* not absent, or restarting */
Hv__Observed domain_mirror_observed(const struct domain_mirror *m, const char *uuid);
/* Any end so far may reach the log. */
void domain_mirror_may_report(struct domain_mirror *m);
/*
 * Adds an entry for an absent domain, to remember what the cluster was told. There must be none
 * yet.
 */
struct mirror_item *domain_mirror_add_absent(struct domain_mirror *m, const char *uuid);
/*
 * Drops absent domains of which the cluster was told nothing. Those that were migrated away or
 * stopped here stay, because intake_cause() asks for them later, and so do those for own_guests.h.
 */
void domain_mirror_forget_absent(struct domain_mirror *m);
/* All that are not absent, for a report. The caller frees both arrays; the strings are the
 * mirror's. */
size_t domain_mirror_present(const struct domain_mirror *m, Hv__DomainSeen **ret_items,
			     Hv__DomainSeen ***ret_list);

#endif
