/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sought.h - whose answer is missing when a new VM is looked for (vm->sought).
 *
 * PURE. Questions only; whereabouts.h has the search itself.
 */
#ifndef HV_RESOURCE_STATE_SOUGHT_H
#define HV_RESOURCE_STATE_SOUGHT_H

#include "resource/state/cluster_priv.h"

/* The node is lost, and only an administrator can prove it off. */
bool fencing_waits_for_a_person(const struct node *n);
/* The node is no member, and was not seen off: VMs may run there. */
bool whereabouts_doubtful(const struct node *n);
/* The node answers only after a person has done something. */
bool sought_needs_person(const struct node *n);
/* The host whose answer will take longest. */
const struct node *sought_slowest(const struct cluster *c, const struct vm *vm);
/* A former owner (whereabouts.h) that is still to answer; NULL: none. */
const struct node *sought_former_owner(const struct cluster *c, const struct vm *vm);
/* A host that is still to answer cannot do so now. */
bool whereabouts_stuck(const struct cluster *c, const struct vm *vm);

#endif
