/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_finder.h - finds VMs by tag, project or named firewall group, without a look at each. Main thread only.
 *
 * The finder keeps a Bloom filter of 64 bits for each VM, so a result may have further VMs. Until the finder has
 * caught up with the state, a result has all VMs.
 */
#ifndef HV_CLUSTERD_FIREWALL_VM_FINDER_H
#define HV_CLUSTERD_FIREWALL_VM_FINDER_H

#include "resource/effects/excerpt.h"

/* False: call again in the next turn. */
bool vm_finder_catch_up(const struct cluster *c);
/* A vm_finder. */
struct set vm_finder_find(const struct cluster *c, const struct vm_labels *wanted);
void vm_finder_done(void);

#endif
