/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * list_address.h - a node gets another address while the cluster runs.
 *
 * PURE. corosync refuses a new address on a link that is in use: the link must be deleted and
 * created again on all nodes. A spare link carries the ring meanwhile. The spare has the node's new
 * address and the other nodes' present ones, so it also proves that the new address works.
 *
 *   phase           link   spare   checked before the next phase
 *   PREPARING       old    -       the host has the address, and a certificate for it
 *   ADDING_SPARE    old    new     every host reaches all others over the spare
 *   UNLINKING       -      new     the same
 *   RELINKING       new    new     every host reaches all others over the link
 *   DROPPING_SPARE  new    -       the same; migrations use the new address
 *
 * A failure in the first two phases undoes the change; later steps are retried. Successive files
 * share a link, so a host that is one phase behind can come back. The change therefore waits for
 * absent hosts. A host that is proven off is left behind after 10 minutes in a phase, and fetches
 * the file when it boots (setup/ring_fetch.c).
 */
#ifndef HV_RESOURCE_CONTROLLER_MEMBERS_LIST_ADDRESS_H
#define HV_RESOURCE_CONTROLLER_MEMBERS_LIST_ADDRESS_H

#include "resource/state/cluster_priv.h"

/* Records the new address. The list is still as before. */
void list_address_begin(struct cluster *c, const struct node *n, uint32_t link,
			const char *address);
/* Begins the checks of this phase. True when all have passed. Call when corosync has the list. */
bool list_address_checked(struct cluster *c, const struct node *n);
/* Changes the nodes' addresses for the next phase, and returns that. PHASE_NONE: finished. */
enum list_phase list_address_advance(struct cluster *c);
bool list_address_can_undo(const struct cluster *c);
void list_address_drop_spare(struct cluster *c);
/* A listed node that is not online and that the change needs; NULL: none. */
const struct node *list_address_absent(const struct cluster *c);
/* The link that OP_RING_CHECK is to check in this phase. */
uint32_t list_address_check_link(const struct cluster *c);

#endif
