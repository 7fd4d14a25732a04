/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * migration_link.h - the network, the bandwidth and the slots for memory, disks and copies that go from one host
 * to another.
 *
 * PURE. The hosts' addresses are not in the digest, so no decision of the brain may depend on them.
 */
#ifndef HV_RESOURCE_STATE_MIGRATION_LINK_H
#define HV_RESOURCE_STATE_MIGRATION_LINK_H

#include "resource/state/cluster.h"

#define MIGRATION_NETWORK "migration_network"

/* The address of `to` in the migration network. NULL: none is set, or one of the two lacks it. Malloc'ed. */
char *migration_address(const struct cluster *c, hv_node_id from, hv_node_id to);
/* Has the node reported its addresses, and none in `subnet`? */
bool migration_network_lacking(const struct node *n, const char *subnet);
/* For the setting migration_network: an online node that lacks that network. Else NULL. */
const struct node *migration_setting_refuser(const struct cluster *c, const char *key,
					     const char *value);
/* For each migration; 0: no limit. */
uint32_t migration_mib_per_s(const struct cluster *c);

/*
 * A host takes part in migrate_parallel migrations. Preparing one leaves the line idle, so with migrate_ahead one more may
 * begin when all others have nearly sent their guests.
 */
bool migration_slot_is_free(const struct cluster *c, const struct node *n);
bool migration_goes_ahead(const struct cluster *c);
/* Is the source to propose that this migration has nearly ended, or no longer? Only a host that sends all its VMs away does. */
bool migration_ending_is_news(const struct cluster *c, const struct operation *op, bool ending);
/* For the brain. */
void migration_note_ending(struct cluster *c, hv_node_id proposer, const Hv__MigrationEnding *ev);

#endif
