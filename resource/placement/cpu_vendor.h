/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cpu_vendor.h - a guest's memory stays with processors of one vendor.
 *
 * PURE. KVM shows a guest its host's vendor, whatever the CPU model. The guest's kernel chooses
 * instructions and registers by that when it boots, and may crash on another vendor. So a live
 * migration, saved memory and a snapshot's memory are barred from such a host (BAR_VENDOR), unless an
 * administrator names it with --force. A VM that boots may go anywhere.
 *
 * An unknown vendor bars nothing. All are unknown while GATE_CPU_VENDOR is closed.
 */
#ifndef HV_RESOURCE_PLACEMENT_CPU_VENDOR_H
#define HV_RESOURCE_PLACEMENT_CPU_VENDOR_H

#include "resource/placement/fitness.h"
#include "resource/state/cluster_cpu.h"

/* `vendor` and `n` may be NULL. */
bool vendor_is_foreign(const char *vendor, const struct node *n);
/* The host's vendor for the state to keep, or NULL. */
char *vendor_copy(const struct node *n);
/* Is the VM's saved memory of another vendor, and has nobody forced it onto this host? */
bool vendor_rejects_saved(const struct cluster *c, const struct vm *vm, const struct node *n);
/* `moves`: a guest that runs would be moved as its settings say, and not started after a failure. */
bool vendor_bars(const struct cluster *c, const struct vm *vm, const struct node *n, bool moves,
		 char why[FITNESS_WHY_SIZE]);
/* Could only hosts of other vendors take the VM now? `vendor` may be NULL. */
bool vendor_is_missing(const struct cluster *c, const struct vm *vm, const char *vendor);

#endif
